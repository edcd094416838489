// The part of a restore's plan that finds out what damage, --until and retention leave of the records.
#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/util/check.h"
#include "tools/admin/backup/restore_plan.h"
#include "tools/admin/manage/quantities.h"

namespace weir::backup {
namespace {

std::string names_of_set(const std::set<std::string>& names) { return some_names({names.begin(), names.end()}); }

std::string gap_text(const Gap& gap) {
  return fmt::format(
      "offsets {} to {} of {}{}", gap.offsets.from, gap.offsets.end - 1, gap.tp.to_string(),
      gap.producer ? fmt::format(" (only a transaction of producer {}, whose outcome is unknown)", *gap.producer) : "");
}

void judge_damage(const BackupContents& contents, RestorePlan& plan) {
  constexpr size_t kGapsShown = 100;
  const std::vector<Gap> gaps = contents.salvage.gaps();
  if (contents.damage.empty()) {
    CHECK(gaps.empty(), "records are lost only through damage that is reported");
    CHECK(contents.lost_pieces.empty(), "state is lost only through damage that is reported");
    return;
  }
  std::string text = some_names(contents.damage) + ".";
  if (contents.lost_pieces.contains(0))
    text += " Users, the brokers' settings, jobs, savepoints, rules and panels are lost.";
  else if (!contents.lost_pieces.empty())
    text += " A part of the jobs' state is lost, and the jobs that need it will fail.";
  text += gaps.empty() ? " No record of the chosen topics is lost" : " These records are lost:";
  for (size_t i = 0; i < std::min(gaps.size(), kGapsShown); ++i) text += (i == 0 ? " " : "; ") + gap_text(gaps[i]);
  if (gaps.size() > kGapsShown) text += fmt::format("; and {} more, which --json lists", gaps.size() - kGapsShown);
  plan.review.object(
      text + ". The rest is whole. `weir backup verify TARGET` shows whether another --backup lacks less.",
      "--salvage");
}

/// Ends the partitions at the time.
void apply_until(const Until& until, const RestoreOptions& options, RestorePlan& plan) {
  std::set<std::string> compacted, deleted, emptied, filled;
  int64_t kept = 0;
  for (auto& entry : plan.manifest.partitions) {
    const TopicPartition& tp = entry.first;
    SavedPartition& saved = entry.second;
    if (until.alters(tp)) plan.altered[saved.topic_id] = service::Altered::by_choice;
    const Offset first = saved.extents.empty() ? saved.end : std::max(saved.start, saved.extents.front().base);
    const Offset whole_end = std::exchange(saved.end, std::max(saved.start, until.end(tp, saved.end)));
    std::erase_if(saved.extents, [&](const Extent& extent) { return extent.base >= saved.end; });
    CHECK(saved.end <= whole_end, "--until adds no offsets", tp.to_string());
    kept += std::max<Offset>(0, saved.end - first);
    if (first < whole_end) (first < saved.end ? filled : emptied).insert(tp.topic);
    if (saved.compacted > saved.end) compacted.insert(tp.topic);
    if (saved.start > 0 && saved.end == saved.start) deleted.insert(tp.topic);
  }
  copy::Review& review = plan.review;
  const std::string accept = copy::accept_option(kMissingRecords), time = manage::format_time(*options.until) + " UTC";
  // Among many topics, one may well be younger than that time.
  std::erase_if(emptied, [&](const std::string& topic) { return filled.contains(topic); });
  const auto is_named = [&](const std::string& topic) {
    return options.topics.names(topic) || std::ranges::count(options.renames, topic, &Renames::value_type::second) > 0;
  };
  if (!emptied.empty()) {
    std::string text = fmt::format("--until means {}, which is before all records of {}.", time, names_of_set(emptied));
    if (filled.empty() || std::ranges::any_of(emptied, is_named))
      review.object(text + " Give a later time, such as 2026-01-31T12:00:00Z or 2h.", accept);
    else
      review.warnings.push_back(std::move(text));
  }
  if (!compacted.empty())
    review.object(
        fmt::format("Records of {} were compacted after {}, so keys may lack the values that they had then. An "
                    "earlier --backup may have them.",
                    names_of_set(compacted), time),
        accept);
  if (!deleted.empty())
    review.warnings.push_back("an earlier --backup may have records of that time that were deleted in " +
                              names_of_set(deleted));
  if (until.has_late_commits())
    review.warnings.emplace_back(
        "transactions that were committed after that time are aborted, although their records have earlier timestamps");
  // A few records are out of order wherever there are several producers.
  if (const int64_t count = until.earlier_records_left_out(); count > 0) {
    std::string text = fmt::format(
        "A partition ends before its first later record, which also leaves out {} with an earlier timestamp.",
        manage::count_text(count, "record"));
    if (count > kept)
      review.object(text + " That is more than would be restored.", accept);
    else
      review.warnings.push_back(std::move(text));
  }
}

/// What retention would delete of one topic. Each offset counts as a record.
struct RetentionLoss {
  int64_t records = 0, deleted = 0;
  std::set<std::string> settings{};  // the causes
};

/// The settings of one topic that decide what retention deletes.
class RetentionRules {
 public:
  RetentionRules(manage::SettingValues settings, const copy::Destination& destination, WallMillis now_ms)
      : settings_(std::move(settings)), now_ms_(now_ms) {
    settings_.insert(destination.defaults.begin(), destination.defaults.end());
  }

  bool deletes() const { return !settings_.contains("cleanup.policy") || settings_.at("cleanup.policy") != "compact"; }
  bool is_expired(WallMillis time) const {
    const int64_t retention_ms = number("retention.ms", -1);
    return retention_ms >= 0 && time >= 0 && time < now_ms_ - retention_ms;
  }

  /// Adds the partition's records, and those of the segments that would go, to `loss`.
  void count(const SavedPartition& saved, const std::map<Offset, ExtentTimes>& times, RetentionLoss& loss) const {
    const std::vector<Segment> segments = segments_of(saved, times);
    const int64_t retention_bytes = number("retention.bytes", -1);
    int64_t bytes_left = 0;
    for (const Segment& segment : segments) {
      bytes_left += segment.bytes;
      loss.records += segment.records;
    }
    for (const Segment& segment : segments) {
      bytes_left -= segment.bytes;
      const bool expired = is_expired(segment.times.newest_ms);
      if (!expired && (retention_bytes < 0 || bytes_left < retention_bytes)) break;
      loss.settings.insert(expired ? "retention.ms" : "retention.bytes");
      loss.deleted += segment.records;
    }
    CHECK(loss.deleted <= loss.records, "retention deletes only restored records", loss.deleted, loss.records);
  }

 private:
  struct Segment {
    ExtentTimes times{};
    int64_t bytes = 0, records = 0;
  };

  /// Each extent is appended at once, so it lies within one segment. One without known times counts as old as its
  /// oldest batch.
  std::vector<Segment> segments_of(const SavedPartition& saved, const std::map<Offset, ExtentTimes>& times) const {
    std::vector<Segment> segments;
    for (const Extent& extent : saved.extents) {
      if (extent.end <= saved.start) continue;
      const ExtentTimes own = times.contains(extent.base) ? times.at(extent.base)
                                                          : ExtentTimes{extent.oldest_ms, extent.oldest_ms};
      const auto bytes = static_cast<int64_t>(extent.bytes);
      const auto is_full = [&](const Segment& last) {
        return last.bytes + bytes > number("segment.bytes", INT32_MAX) ||
               (last.times.first_ms >= 0 && own.first_ms - last.times.first_ms > number("segment.ms", INT64_MAX));
      };
      if (segments.empty() || is_full(segments.back())) segments.push_back({own});
      Segment& last = segments.back();
      last.times.newest_ms = std::max(last.times.newest_ms, own.newest_ms);
      last.bytes += bytes;
      last.records += std::min(extent.end, saved.end) - std::max(extent.base, saved.start);
    }
    return segments;
  }

  int64_t number(const char* key, int64_t value) const {
    if (const auto found = settings_.find(key); found != settings_.end())
      std::from_chars(found->second.data(), found->second.data() + found->second.size(), value);
    return value;
  }

  manage::SettingValues settings_;
  WallMillis now_ms_;
};

std::map<Offset, ExtentTimes> times_of_extents(const BackupContents& contents, const TopicPartition& tp,
                                               const RestoreOptions& options) {
  auto times = contents.times.contains(tp) ? contents.times.at(tp) : std::map<Offset, ExtentTimes>();
  for (auto& [base, own] : times) own.newest_ms = std::min(own.newest_ms, options.until.value_or(INT64_MAX));
  return times;
}

std::string option_that_lifts(const std::string& key, const std::set<std::string>& topics) {
  return fmt::format("--config {}:{}=-1", fmt::join(topics, ","), key);
}

/// A busy topic loses its oldest records all the time, so only the loss of most of them is an objection.
void judge_retention(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan) {
  copy::Notes notes;
  std::map<std::string, std::set<std::string>> emptied, shortened;  // topics, by setting
  std::set<std::string> old;
  for (const copy::NewCopy& topic : topics_to_create(plan, options, facts.destination, notes)) {
    const RetentionRules rules(topic.settings, facts.destination, facts.now_ms);
    RetentionLoss loss;
    for (PartitionId p = 0; p < topic.partitions && rules.deletes(); ++p) {
      const SavedPartition& saved = plan.manifest.partitions.at({topic.name, p});
      const auto is_old = [&](const Extent& extent) { return rules.is_expired(extent.oldest_ms); };
      if (std::ranges::any_of(saved.extents, is_old)) old.insert(topic.name);
      if (facts.contents) rules.count(saved, times_of_extents(*facts.contents, {topic.name, p}, options), loss);
    }
    plan.may_expire |= old.contains(topic.name);
    if (loss.deleted > 0) old.erase(topic.name);
    for (const std::string& key : loss.settings)
      (loss.deleted > loss.records / 2 ? emptied : shortened)[key].insert(topic.name);
  }
  for (const auto& [key, topics] : emptied)
    plan.review.object(fmt::format("Retention would delete all or most restored records of {} at once, because of "
                                   "{}. To keep them, restore with {}. That ends the limit until you set it again.",
                                   names_of_set(topics), key, option_that_lifts(key, topics)),
                       copy::accept_option(kExpiredRecords));
  for (const auto& [key, topics] : shortened)
    plan.review.warnings.push_back(
        fmt::format("retention will delete the oldest restored records of {} at once; {} keeps them",
                    names_of_set(topics), option_that_lifts(key, topics)));
  if (!old.empty())
    plan.review.warnings.push_back(fmt::format(
        "some records of {} are older than retention.ms. They stay as long as a younger record shares their segment",
        names_of_set(old)));
  for (std::string& line : lines_of_notes(notes)) plan.review.warnings.push_back(std::move(line));
}

}  // namespace

void plan_restored_records(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan) {
  CHECK(!facts.contents || !options.until || facts.contents->until, "--until is never ignored");
  if (facts.contents) judge_damage(*facts.contents, plan);
  if (facts.contents && facts.contents->until) apply_until(*facts.contents->until, options, plan);
  if (!plan.finishing) judge_retention(facts, options, plan);
}

}  // namespace weir::backup
