#include "tools/admin/backup/history.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/util/copy_mark.h"
#include "base/util/era.h"
#include "base/util/topic_lineage.h"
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
      : earlier_(earlier), now_(now), evidence_(evidence), numbers_(numbers), has_same_disks_(has_same_disks()) {}

  copy::Breaks run() const {
    copy::Breaks found;
    if (!has_same_disks_) found.push_back({.backup = earlier_.manifest.number, .backup_ms = earlier_.manifest.time_ms});
    std::set<TopicPartition> truncated;
    for (const auto& [tp, saved] : earlier_.manifest.partitions) {
      const std::optional<copy::Break> at = break_of(tp, saved);
      if (at) found.push_back(*at);
      if (at && at->kind == BreakKind::truncation) truncated.insert(tp);
    }
    copy::Breaks all = earlier_.catalog.breaks.value_or(copy::Breaks());
    // Some applications truncate all the time.
    std::erase_if(all, [&](const copy::Break& at) {
      return !still_matters(at) || (at.kind == BreakKind::truncation && truncated.contains(at.tp));
    });
    all.insert(all.end(), found.begin(), found.end());
    for (copy::Break& at : all) note_restore(at);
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

  bool was_deleted(const TopicPartition& tp, const SavedPartition& saved) const {
    if (evidence_.has_loss(saved.topic_id, tp.partition, saved.leader_epoch)) return false;
    if (evidence_.deleted.contains(tp.topic) || !evidence_.topics) return has_same_disks_;
    const wire::TopicHistory* history = recorded(saved.topic_id);
    return history && history->deleted;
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
      if (was_deleted(tp, saved)) at.kind = BreakKind::deletion;
      return saved.end > 0 || tp.partition == 0 ? std::optional(at) : std::nullopt;
    }
    if (copy::faults().only_disks_get_lost && has_same_disks_) return std::nullopt;
    const wire::TopicHistory* history = recorded(saved.topic_id);
    const bool is_refilled = history && !history->restored_from.empty() && has_arrived(tp) && at.records > 0;
    if (next->end < saved.end || evidence_.diverged.contains(tp) || is_refilled) {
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

  /// A restore leaves room for the offsets that were given out, so the end tells only if the metadata cannot.
  bool brings_all_back(const copy::Break& at, const SavedPartition& next) const {
    const wire::TopicHistory* history = recorded(next.topic_id);
    if (!history || history->restored_from.empty()) return next.end >= at.end;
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

bool Evidence::has_loss(const Uuid& topic_id, PartitionId partition, LeaderEpoch after) const {
  if (!topics || !topics->contains(topic_id)) return false;
  const std::vector<wire::PartitionHistory>& partitions = topics->at(topic_id).partitions;
  return partition < std::ssize(partitions) && partitions[static_cast<size_t>(partition)].loss_epoch > after;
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
                                                            const std::vector<int64_t>& numbers) {
  std::map<int64_t, std::vector<std::string>> lost;
  for (const copy::Break& at : breaks) {
    const int64_t last = last_backup_before(at, numbers);
    if (at.is_open_loss() && at.records > 0 && last != 0) lost[last].push_back(at.tp.to_string());
  }
  return lost;
}

}  // namespace weir::backup
