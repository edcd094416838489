#include "tools/admin/backup/history.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/cluster/copy_mark.h"
#include "base/cluster/era.h"
#include "base/cluster/own_topics.h"
#include "base/cluster/topic_lineage.h"
#include "base/util/check.h"
#include "base/wire/record_batch.h"
#include "tools/admin/copy/faults.h"

namespace weir::backup {
namespace {

using BreakKind = copy::Break::Kind;

/// -1 if the topic has no such limit, or if it is unknown.
int64_t retention_limit(const copy::Topic& topic, const char* key) {
  int64_t limit = -1;
  for (const auto* values : {&topic.inherited, &topic.settings}) {
    if (const auto found = values->find(key); found != values->end())
      std::from_chars(found->second.data(), found->second.data() + found->second.size(), limit);
  }
  return limit;
}

/// Compares two backups, partition by partition.
class HistoryStep {
 public:
  HistoryStep(const OpenBackup& earlier, const OpenBackup& now, const Evidence& evidence,
              const std::vector<int64_t>& numbers)
      : earlier_(earlier), now_(now), evidence_(evidence), numbers_(numbers), has_same_disks_(has_same_disks()) {
    CHECK(std::ranges::is_sorted(numbers), "the numbers of backups rise");
  }

  copy::Breaks run() const {
    copy::Breaks found;
    if (!has_same_disks_ || now_.catalog.state_losses > earlier_.catalog.state_losses)
      found.push_back({.backup = earlier_.manifest.number, .backup_ms = earlier_.manifest.time_ms});
    std::set<TopicPartition> truncated;
    for (const auto& [tp, saved] : earlier_.manifest.partitions) {
      const std::optional<copy::Break> at = break_of(tp, saved);
      check_break(tp, saved, at);
      if (at) found.push_back(*at);
      if (at && at->kind == BreakKind::truncation) truncated.insert(tp);
    }
    copy::Breaks all = earlier_.catalog.breaks.value_or(copy::Breaks());
    // Some applications truncate all the time.
    std::erase_if(all, [&](const copy::Break& at) {
      return !still_matters(at) || (at.kind == BreakKind::truncation && truncated.contains(at.tp));
    });
    all.insert(all.end(), found.begin(), found.end());
    for (copy::Break& at : all) {
      const bool was_loss = at.kind == BreakKind::loss, was_open = at.is_open_loss();
      review_deletion(at);
      note_restore(at);
      CHECK(!was_loss || !was_open || at.is_open_loss() || at.restored, "only a restore ends a loss", at.tp.topic);
      CHECK(at.kind != BreakKind::unread, "what an earlier backup could not read is not taken over", at.tp.topic);
    }
    return all;
  }

 private:
  static const SavedPartition* find(const OpenBackup& backup, const TopicPartition& tp) {
    const auto found = backup.manifest.partitions.find(tp);
    return found == backup.manifest.partitions.end() ? nullptr : &found->second;
  }

  const wire::TopicHistory* recorded(const Uuid& topic_id) const {
    return evidence_.topics && evidence_.topics->contains(topic_id) ? &evidence_.topics->at(topic_id) : nullptr;
  }

  /// No restore copies the id of an internal topic. Release 0.3.0 did not store them, and a new cluster has none.
  bool has_same_disks() const {
    const std::vector<std::string>&before = earlier_.catalog.internal_topic_ids, &ids = now_.catalog.internal_topic_ids;
    if (!before.empty() && !ids.empty()) return std::ranges::find_first_of(before, ids) != before.end();
    return std::ranges::any_of(earlier_.manifest.partitions, [&](const auto& entry) {
      const SavedPartition* next = find(now_, entry.first);
      return (next && next->topic_id == entry.second.topic_id) || recorded(entry.second.topic_id);
    });
  }

  bool still_matters(const copy::Break& at) const {
    const int64_t last = last_backup_before(at, numbers_);
    return at.kind != BreakKind::unread && last != 0 && (last == at.backup || at.is_open_loss());
  }

  /// Says why a topic is gone. Its deletion alone proves nothing: a restore needs the name of a topic that is lost.
  BreakKind kind_of_absence(const copy::Break& at, LeaderEpoch epoch) const {
    const wire::TopicHistory* history = recorded(at.topic_id);
    const bool is_deleted = evidence_.topics ? history && history->deleted : has_same_disks_;
    if (!is_deleted || evidence_.has_loss(at.topic_id, at.tp.partition, epoch)) return BreakKind::loss;
    const Offset end = end_at_deletion(at);
    if (at.records == 0 || end >= at.end) return BreakKind::deletion;
    return end < 0 ? BreakKind::doubt : BreakKind::loss;
  }

  /// Negative unless a replica that had all committed records has told it.
  Offset end_at_deletion(const copy::Break& at) const {
    const wire::PartitionHistory* partition = evidence_.find(at.topic_id, at.tp.partition);
    return partition ? partition->end : kNoOffset;
  }

  /// A node that returns may tell the end late. A restore that is under way still needs its backup.
  void review_deletion(copy::Break& at) const {
    if (at.kind != BreakKind::deletion && at.kind != BreakKind::doubt) return;
    const std::string mark = fmt::format("{}{}-", kRestoreMark, last_backup_before(at, numbers_));
    if (std::ranges::any_of(evidence_.restores, [&](const std::string& other) { return other.starts_with(mark); }))
      at.kind = BreakKind::doubt;
    else if (end_at_deletion(at) >= at.end)
      at.kind = BreakKind::deletion;
  }

  /// Whether a partition that has kept its topic id is another log than the one that was saved.
  bool has_diverged(const TopicPartition& tp, const SavedPartition& saved, const SavedPartition& next) const {
    if (next.end < saved.end || evidence_.diverged.contains(tp)) return true;
    if (saved.extents.empty() || next.leader_epoch == saved.leader_epoch) return false;
    // A log that begins above the saved end has forgotten that epoch.
    if (evidence_.epoch_ends.contains(tp) && next.start < saved.end) return evidence_.epoch_ends.at(tp) < saved.end;
    return evidence_.has_loss(saved.topic_id, tp.partition, saved.leader_epoch);
  }

  /// The rule that `prune` relies on: saved records are continued, or a break says what has become of them.
  void check_break(const TopicPartition& tp, const SavedPartition& saved, const std::optional<copy::Break>& at) const {
    const SavedPartition* next = find(now_, tp);
    const bool is_gone = !next || next->topic_id != saved.topic_id;
    if (!at) {
      const bool is_continued = !is_gone && (next->end >= saved.end || copy::faults().only_disks_get_lost);
      CHECK(is_continued || saved.end <= 0, "no record vanishes without a break", tp.topic, tp.partition);
      return;
    }
    CHECK(at->backup == earlier_.manifest.number, "a new break follows the earlier backup", at->backup);
    CHECK(is_gone || at->kind == BreakKind::loss || at->kind == BreakKind::truncation,
          "a topic that exists is not deleted", tp.topic);
    CHECK(at->kind != BreakKind::deletion || at->records == 0 || end_at_deletion(*at) >= saved.end,
          "deleted records were there until their deletion", tp.topic, tp.partition);
  }

  /// Whether the start has passed records that the topic's retention would have kept.
  bool was_truncated(const TopicPartition& tp, const SavedPartition& saved, Offset start) const {
    const copy::Topic& topic = earlier_.catalog.topics.at(tp.topic);
    if (start <= saved.start || retention_limit(topic, "retention.bytes") >= 0) return false;
    const int64_t retention_ms = retention_limit(topic, "retention.ms");
    return std::ranges::any_of(saved.extents, [&](const Extent& extent) {
      return extent.base < start && (retention_ms < 0 || now_.manifest.time_ms - extent.oldest_ms < retention_ms);
    });
  }

  std::optional<copy::Break> break_of(const TopicPartition& tp, const SavedPartition& saved) const {
    const Offset first = saved.extents.empty() ? saved.end : std::max(saved.start, saved.extents.front().base);
    copy::Break at{BreakKind::loss,           tp,        saved.topic_id,   earlier_.manifest.number,
                   earlier_.manifest.time_ms, saved.end, saved.end - first};
    const SavedPartition* next = find(now_, tp);
    if (!next || next->topic_id != saved.topic_id) {
      at.kind = kind_of_absence(at, saved.leader_epoch);
      return saved.end > 0 || tp.partition == 0 ? std::optional(at) : std::nullopt;
    }
    if (copy::faults().only_disks_get_lost && has_same_disks_) return std::nullopt;
    const wire::TopicHistory* history = recorded(saved.topic_id);
    const bool is_refilled = history && !history->restored_from.empty() && has_arrived(tp) && at.records > 0;
    if (has_diverged(tp, saved, *next) || is_refilled) {
      if (at.records == 0) at.kind = BreakKind::truncation;
      return at;
    }
    if (!was_truncated(tp, saved, next->start)) return std::nullopt;
    at.kind = BreakKind::truncation;
    at.records = std::max<Offset>(0, std::min(next->start, saved.end) - first);
    return at;
  }

  /// Whether the partition was filled as a copy between the two backups. That begins an era (log/format.md).
  bool has_arrived(const TopicPartition& tp) const {
    const SavedPartition *before = find(earlier_, tp), *next = find(now_, tp);
    const bool is_related = before && same_lineage(before->topic_id, next->topic_id);
    return era_of(next->leader_epoch) > (is_related ? era_of(before->leader_epoch) : 0);
  }

  void note_restore(copy::Break& at) const {
    const TopicPartition first{at.tp.topic, 0};
    const SavedPartition* topic = find(now_, first);
    if (!topic || !same_lineage(topic->topic_id, at.topic_id) || !has_arrived(first)) return;
    at.restored = true;
    const SavedPartition* next = find(now_, at.tp);
    if (next && !evidence_.has_loss(next->topic_id, at.tp.partition, 0) && brings_all_back(at, *next)) at.records = 0;
  }

  /// A restore leaves room for the offsets that were given out, so the end proves nothing. It has to do only for
  /// the backups of releases that recorded no history.
  bool brings_all_back(const copy::Break& at, const SavedPartition& next) const {
    const wire::TopicHistory* history = recorded(next.topic_id);
    if (!history || history->restored_from.empty()) return !evidence_.topics && next.end >= at.end;
    const std::string& mark = history->restored_from;
    const int64_t last = last_backup_before(at, numbers_);
    const std::string source = last == at.backup ? fmt::format("{}{}-{}", kRestoreMark, last, at.backup_ms)
                                                 : fmt::format("{}{}-", kRestoreMark, last);
    return mark.starts_with(source) && mark.find(kUntilInMark) == std::string::npos;
  }

  const OpenBackup &earlier_, &now_;
  const Evidence& evidence_;
  const std::vector<int64_t>& numbers_;
  const bool has_same_disks_;
};

/// Its number is 0 if it is damaged, or of a later release.
Result<OpenBackup> open_if_readable(Repository& repository, int64_t number) {
  TRY(repository.lock().renew());
  auto manifest = repository.manifest(number);
  if (!manifest && !is_damage(manifest.code()) && manifest.code() != ErrorCode::unsupported) return manifest.error();
  auto catalog = manifest ? catalog_of(*manifest) : manifest.error();
  return catalog ? OpenBackup{std::move(*manifest), std::move(*catalog)} : OpenBackup();
}

}  // namespace

const wire::PartitionHistory* Evidence::find(const Uuid& topic_id, PartitionId partition) const {
  if (!topics || !topics->contains(topic_id)) return nullptr;
  const std::vector<wire::PartitionHistory>& partitions = topics->at(topic_id).partitions;
  return partition >= 0 && partition < std::ssize(partitions) ? &partitions[static_cast<size_t>(partition)] : nullptr;
}

bool Evidence::has_loss(const Uuid& topic_id, PartitionId partition, LeaderEpoch after) const {
  const wire::PartitionHistory* history = find(topic_id, partition);
  return history && history->loss_epoch > after;
}

std::optional<int64_t> Evidence::state_losses() const {
  if (!topics) return std::nullopt;
  int64_t sum = 0;
  for (const auto& [id, topic] : *topics) {
    if (topic.name != kJobsTopic && topic.name != kAlertsTopic && topic.name != kSchemasTopic) continue;
    for (const wire::PartitionHistory& partition : topic.partitions) sum += partition.loss_epoch;
  }
  return sum > 0 ? std::optional(sum) : std::nullopt;
}

bool Evidence::awaits_ends(const Manifest& earlier) const {
  return std::ranges::any_of(earlier.partitions, [this](const auto& entry) {
    const auto& [tp, saved] = entry;
    const wire::PartitionHistory* history = find(saved.topic_id, tp.partition);
    return !saved.extents.empty() && history && history->reporter != kNoBroker && history->end < 0;
  });
}

bool contradicts(const SavedPartition& saved, Offset from, const Recorder::Fetched& fetched, bool is_compacted) {
  if (saved.extents.empty() || from >= saved.extents.back().end) return false;
  const Offset end = saved.extents.back().end;
  wire::BatchIterator batches(fetched.batches);
  auto batch = batches.next();
  while (batch && batch->end_offset() < end) batch = batches.next();
  if (!batch || fingerprint_of(*batch) == saved.last_batch) return false;
  if (!is_compacted && std::max({fetched.compacted, fetched.compacting, fetched.purged}) < end) return true;
  // Compaction keeps a batch's leader epoch.
  constexpr size_t kEpochAt = 12;
  return batch->base_offset() < end && saved.last_batch.size() > kEpochAt &&
         fingerprint_of(*batch).substr(kEpochAt, sizeof(LeaderEpoch)) !=
             std::string_view(saved.last_batch).substr(kEpochAt, sizeof(LeaderEpoch));
}

copy::Breaks continue_history(const OpenBackup& earlier, const OpenBackup& now, const Evidence& evidence,
                              const std::vector<int64_t>& numbers) {
  return earlier.manifest.number == 0 ? copy::Breaks() : HistoryStep(earlier, now, evidence, numbers).run();
}

Result<copy::Breaks> history_of(Repository& repository, const Manifest& manifest) {
  TRY_ASSIGN(copy::Catalog catalog, catalog_of(manifest));
  if (catalog.breaks) return std::move(*catalog.breaks);
  std::map<std::string, OpenBackup> newest;  // by cluster id
  std::string last_cluster;
  for (const int64_t number : repository.numbers()) {
    if (number > manifest.number) break;
    TRY_ASSIGN(OpenBackup next, open_if_readable(repository, number));
    if (next.manifest.number == 0) continue;
    const std::string cluster = next.manifest.cluster_id;
    const auto earlier = newest.find(newest.contains(cluster) ? cluster : last_cluster);
    if (!next.catalog.breaks && earlier != newest.end())
      next.catalog.breaks = continue_history(earlier->second, next, {}, repository.numbers());
    newest[last_cluster = cluster] = std::move(next);
  }
  return newest[manifest.cluster_id].catalog.breaks.value_or(copy::Breaks());
}

Result<OpenBackup> predecessor_of(Repository& repository, const std::string& cluster_id) {
  OpenBackup found;
  for (auto at = repository.numbers().rbegin(); at != repository.numbers().rend(); ++at) {
    TRY_ASSIGN(OpenBackup next, open_if_readable(repository, *at));
    const bool is_own = next.manifest.number != 0 && next.manifest.cluster_id == cluster_id;
    if (is_own || found.manifest.number == 0) found = std::move(next);
    if (is_own) break;
  }
  if (found.manifest.number != 0 && !found.catalog.breaks) {
    TRY_ASSIGN(found.catalog.breaks, history_of(repository, found.manifest));
  }
  return found;
}

int64_t last_backup_before(const copy::Break& at, const std::vector<int64_t>& numbers) {
  const auto after = std::ranges::upper_bound(numbers, at.backup);
  return after == numbers.begin() ? 0 : *std::prev(after);
}

std::map<int64_t, std::vector<std::string>> lost_partitions(const copy::Breaks& breaks,
                                                            const std::vector<int64_t>& numbers, BreakKind kind) {
  std::map<int64_t, std::vector<std::string>> lost;
  for (const copy::Break& at : breaks) {
    const int64_t last = last_backup_before(at, numbers);
    if (at.kind == kind && at.records > 0 && last != 0) lost[last].push_back(at.tp.to_string());
  }
  return lost;
}

}  // namespace weir::backup
