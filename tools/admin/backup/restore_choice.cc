#include "tools/admin/backup/restore_choice.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/topic_lineage.h"
#include "base/text/printable.h"
#include "tools/admin/backup/history.h"
#include "tools/admin/backup/restore_plan.h"
#include "tools/admin/copy/faults.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

/// What a backup has of one topic.
struct TopicInBackup {
  int64_t backup = 0, records = 0;  // Each offset counts as a record.
  Uuid id{};
  std::vector<Offset> ends{};
};
using TopicsInBackup = std::map<std::string, TopicInBackup>;

TopicsInBackup chosen_topics_in(const Manifest& manifest, const copy::TopicPattern& pattern) {
  TopicsInBackup topics;
  for (const auto& [tp, saved] : manifest.partitions) {
    if (!pattern.matches(tp.topic)) continue;
    TopicInBackup& topic = topics[tp.topic];
    topic.backup = manifest.number;
    topic.id = saved.topic_id;
    topic.ends.push_back(saved.end);
    if (!saved.extents.empty()) topic.records += saved.end - std::max(saved.start, saved.extents.front().base);
  }
  return topics;
}

std::vector<std::string> patterns_missing_in(const TopicsInBackup& topics, const copy::TopicPattern& pattern) {
  std::set<std::string> names;
  for (const auto& [name, topic] : topics) names.insert(name);
  return pattern.unmatched(names);
}

/// Senders of metrics fill their topic in any cluster, so it counts only if it is named.
bool is_meant(const std::string& topic, const copy::TopicPattern& pattern) {
  return !topic.empty() && pattern.matches(topic) && (topic != "metrics" || pattern.names(topic));
}

Error ask_to_choose(const std::string& why) { return manage::failed(why + ". Choose one with --backup"); }

/// A cluster that replaces another may continue in its target. Clusters that take turns there run side by side, and
/// it is chance which of them has made the newest backup.
Status check_is_not_shared(Repository& repository, const Manifest& newest) {
  constexpr size_t kComparedMax = 100;
  std::optional<int64_t> foreign;
  for (const int64_t number : repository.numbers() | std::views::reverse | std::views::take(kComparedMax)) {
    const auto earlier = repository.manifest(number);
    if (is_damage(earlier.code())) continue;
    if (!earlier) return earlier.error();
    if (earlier->cluster_id != newest.cluster_id) {
      foreign = foreign.value_or(number);
    } else if (foreign) {
      return ask_to_choose(
          fmt::format("several clusters use this target: backup {} is from the cluster {}, and backup {} from another, "
                      "as `weir backup ls` shows",
                      newest.number, printable(newest.cluster_id), *foreign));
    }
  }
  return {};
}

/// One backup serves all topics only if no later one has more of any.
Status check_serves_all(const Manifest& chosen, const TopicsInBackup& latest, const copy::TopicPattern& pattern) {
  const TopicsInBackup own = chosen_topics_in(chosen, pattern);
  std::map<int64_t, std::vector<std::string>> by_backup;
  for (const auto& [name, topic] : latest) {
    const bool is_same = own.contains(name) && own.at(name).id == topic.id && own.at(name).ends == topic.ends;
    by_backup[is_same ? chosen.number : topic.backup].push_back(name);
  }
  if (by_backup.size() == 1 || copy::faults().one_backup_for_all) return {};
  std::vector<std::string> parts;
  parts.reserve(by_backup.size());
  for (const auto& [number, names] : by_backup)
    parts.push_back(fmt::format("backup {} has {}", number, some_names(names)));
  return ask_to_choose(
      fmt::format("no single backup has the last state of all these topics, so each needs a restore of its own: {}",
                  fmt::join(parts, "; ")));
}

/// A topic is often missed only after the next backup.
Result<Manifest> newest_with_topics(Repository& repository, Manifest chosen, const copy::Breaks& breaks,
                                    const RestoreOptions& options, std::vector<std::string>& warnings) {
  const copy::TopicPattern& pattern = options.topics;
  const int64_t newest = chosen.number;
  TopicsInBackup latest = chosen_topics_in(chosen, pattern);
  const auto missing = [&] {
    std::vector<std::string> names = patterns_missing_in(latest, pattern);
    for (const copy::Break& at : breaks) {
      if (at.records > 0 && is_meant(at.tp.topic, pattern) && !latest.contains(at.tp.topic) &&
          std::ranges::count(names, at.tp.topic) == 0)
        names.push_back(at.tp.topic);
    }
    return names;
  };
  const std::string lack = fmt::format("no topic in backup {} matches {}", newest, some_names(missing()));
  for (auto at = repository.numbers().rbegin() + 1; at != repository.numbers().rend(); ++at) {
    if (options.number || missing().empty()) break;
    TRY_ASSIGN(Manifest earlier, repository.manifest(*at));
    if (earlier.cluster_id != chosen.cluster_id) continue;
    const size_t known = latest.size();
    latest.merge(chosen_topics_in(earlier, pattern));
    if (latest.size() > known) chosen = std::move(earlier);
  }
  if (!patterns_missing_in(latest, pattern).empty())
    return manage::failed(fmt::format("{}; `weir backup ls TARGET --backup {}` lists its topics", lack, newest));
  if (chosen.number == newest) return chosen;
  TRY(check_serves_all(chosen, latest, pattern));
  warnings.push_back(fmt::format("{}, so backup {} is used", lack, chosen.number));
  return chosen;
}

/// Decides whether the user may mean a backup from before a break. Clients create a missing topic again, and a timer
/// backs up what they write.
class BreakDoubts {
 public:
  BreakDoubts(const Manifest& chosen, const RestoreOptions& options, const copy::Topics& present)
      : chosen_(chosen), options_(options), present_(present), topics_(chosen_topics_in(chosen, options.topics)) {
    for (const auto& [name, topic] : topics_) has_records_ |= topic.records > 0 && is_meant(name, options.topics);
  }

  Status judge(const copy::Breaks& breaks, const std::vector<int64_t>& numbers,
               std::vector<std::string>& warnings) const {
    // The newest break comes first. Its partitions count together.
    std::map<std::pair<int64_t, std::string>, copy::Break, std::greater<>> by_topic;
    for (const copy::Break& at : breaks) {
      const int64_t last = last_backup_before(at, numbers);
      if (last == 0 || at.is_of_cluster() || at.kind == Kind::unread) continue;
      if (chosen_.partitions.empty())
        return ask_to_choose(fmt::format("backup {} is the newest, but has no topics; backup {} is the last with some",
                                         chosen_.number, last_backup_before(last_with_topics(breaks), numbers)));
      if (at.records == 0 || !is_meant(at.tp.topic, options_.topics)) continue;
      const auto [sum, is_new] = by_topic.try_emplace({last, at.tp.topic}, at);
      if (!is_new) sum->second.records += at.records;
      if (at.kind == Kind::loss) sum->second.kind = at.kind;
    }
    std::map<std::pair<int64_t, Verdict>, std::vector<std::string>, std::greater<>> doubts;
    for (const auto& [key, at] : by_topic) doubts[{key.first, verdict_on(at)}].push_back(key.second);
    for (auto& [key, names] : doubts) {
      const auto [last, verdict] = key;
      if (verdict == Verdict::none) continue;
      std::ranges::sort(names);
      const bool is_empty = std::ranges::all_of(names, [this](const auto& name) { return records_of(name) == 0; });
      std::string text = fmt::format(
          "backup {} {} records of {}, but backup {} has some from before a loss, a deletion or a truncation",
          chosen_.number, is_empty ? "has no" : "lacks earlier", some_names(names), last);
      if (verdict == Verdict::refuse) return ask_to_choose(text);
      warnings.push_back(std::move(text));
    }
    return {};
  }

 private:
  using Kind = copy::Break::Kind;
  enum class Verdict : uint8_t { none, warn, refuse };

  static copy::Break last_with_topics(const copy::Breaks& breaks) {
    return std::ranges::max(breaks, {}, [](const copy::Break& at) { return at.is_of_cluster() ? 0 : at.backup; });
  }
  int64_t records_of(const std::string& topic) const { return topics_.contains(topic) ? topics_.at(topic).records : 0; }

  /// Only a loss is never intended. The other breaks are in doubt if the user asks for that topic.
  Verdict verdict_on(const copy::Break& at) const {
    const std::string& name = at.tp.topic;
    if (at.kind == Kind::loss) return at.restored ? Verdict::warn : Verdict::refuse;
    const bool is_deleted = at.kind == Kind::deletion || at.kind == Kind::doubt;
    if (is_deleted && !at.restored && !has_records_) return Verdict::refuse;
    const bool is_renamed = options_.renames.contains(name);
    if (!topics_.contains(name) || (options_.is_whole() && !is_renamed)) return Verdict::none;
    if (at.restored) return Verdict::warn;
    const bool is_beside_itself = is_renamed && present_.contains(name) &&
                                  same_lineage(present_.at(name).id, topics_.at(name).id);
    const bool is_smaller = records_of(name) < at.records;
    const bool refuses = is_deleted ? is_beside_itself || is_smaller : is_beside_itself && is_smaller;
    return refuses ? Verdict::refuse : Verdict::warn;
  }

  const Manifest& chosen_;
  const RestoreOptions& options_;
  const copy::Topics& present_;
  const TopicsInBackup topics_;
  bool has_records_ = false;
};

}  // namespace

Result<Manifest> choose_backup(Repository& repository, const RestoreOptions& options, const copy::Topics& present,
                               std::vector<std::string>& warnings) {
  if (!repository.index_status() && !options.number && !options.salvage) return repository.index_status().error();
  if (!repository.index_status()) warnings.push_back(repository.index_status().error().detail);
  if (repository.numbers().empty()) return manage::failed("no backup in this target is complete");
  TRY_ASSIGN(Manifest chosen, repository.manifest(options.number.value_or(repository.numbers().back())));
  if (options.number) return newest_with_topics(repository, std::move(chosen), {}, options, warnings);
  TRY(check_is_not_shared(repository, chosen));
  TRY_ASSIGN(copy::Breaks breaks, history_of(repository, chosen));
  if (!options.is_whole()) {
    TRY_ASSIGN(chosen, newest_with_topics(repository, std::move(chosen), breaks, options, warnings));
  }
  if (chosen.number != repository.numbers().back()) {
    TRY_ASSIGN(breaks, history_of(repository, chosen));
  }
  TRY(BreakDoubts(chosen, options, present).judge(breaks, repository.numbers(), warnings));
  const auto at = std::ranges::find(repository.numbers(), chosen.number);
  if (!options.until || at == repository.numbers().begin()) return chosen;
  if (const auto earlier = repository.manifest(*std::prev(at)); earlier && earlier->time_ms >= *options.until)
    warnings.push_back(fmt::format(
        "backup {} lacks what was deleted since that time; an earlier --backup is nearer to it", chosen.number));
  return chosen;
}

}  // namespace weir::backup
