#include "tests/sim/workload/ledger.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::sim {

void Ledger::sent(const TopicPartition& tp, uint32_t client, SentBatch batch) {
  Partition& p = partitions_[tp];
  int64_t& end = p.sent_end[client];
  if (p.retention) p.batches[{client, end}] = batch;
  sent_ += static_cast<uint64_t>(batch.end_n - end);
  end = batch.end_n;
}

void Ledger::acknowledged(const TopicPartition& tp, uint32_t client, int64_t first_n, int count, Offset base) {
  Partition& p = partitions_[tp];
  int64_t& end = p.acked_end[client];
  if (first_n < end || !p.acked_early.emplace(std::pair{client, first_n}, count).second) {
    return fail(fmt::format("{}: client {}'s batch {} was acknowledged twice", tp.to_string(), client, first_n));
  }
  // With two leaders, the newer one may answer first.
  for (auto it = p.acked_early.find({client, end}); it != p.acked_early.end(); it = p.acked_early.find({client, end})) {
    end += it->second;
    p.acked_early.erase(it);
  }
  acknowledged_ += static_cast<uint64_t>(count);
  for (int i = 0; base >= 0 && i < count; ++i) put(tp, p, base + i, {client, first_n + i}, "acknowledgement");
}

void Ledger::seen(const TopicPartition& tp, Offset offset, RecordId id, const char* by) {
  ++seen_;
  put(tp, partitions_[tp], offset, id, by);
}

void Ledger::put(const TopicPartition& tp, Partition& p, Offset offset, RecordId id, const char* by) {
  const auto at = static_cast<size_t>(offset);
  if (p.content.size() <= at) p.content.resize(at + 1);
  RecordId& slot = p.content[at];
  if (slot.n >= 0) {
    if (!(slot == id)) {
      fail(fmt::format("{} offset {}: {} has record {}/{}, known was {}/{}: a committed record was lost or replaced",
                       tp.to_string(), offset, by, id.client, id.n, slot.client, slot.n));
    }
    return;
  }
  slot = id;
  advance(tp, p);
}

void Ledger::advance(const TopicPartition& tp, Partition& p) {
  for (; p.checked < p.content.size(); ++p.checked) {
    const RecordId& r = p.content[p.checked];
    if (r.n < 0) {
      if (static_cast<Offset>(p.checked) >= p.deleted) return;
      for (const auto& [client, sent] : p.sent_end) p.behind_holes.insert(client);
      continue;
    }
    int64_t& next = p.next_n[r.client];
    const bool hole = p.behind_holes.erase(r.client) > 0;
    if (r.n != next && !(hole && r.n > next)) {
      const char* what = r.n < next ? "doubled or reordered" : "lost or reordered";
      return fail(fmt::format("{} offset {}: client {}'s record {} where {} was next: {}", tp.to_string(), p.checked,
                              r.client, r.n, next, what));
    }
    next = r.n + 1;
  }
}

void Ledger::deletion_asked(const TopicPartition& tp, Offset offset) {
  Offset& deletable = partitions_[tp].deletable;
  deletable = std::max(deletable, offset);
}

Offset Ledger::deletable(const TopicPartition& tp) const {
  auto it = partitions_.find(tp);
  return it == partitions_.end() ? 0 : it->second.deletable;
}

void Ledger::skipped(const TopicPartition& tp, Offset position, Offset start, const char* by) {
  Partition& p = partitions_[tp];
  if (start > p.deletable) {
    return fail(fmt::format("{}: {} had read to {} and is told that the log starts at {}; deletions went up to {}",
                            tp.to_string(), by, position, start, p.deletable));
  }
  p.deleted = std::max(p.deleted, start);
  advance(tp, p);
}

void Ledger::set_retention(const TopicPartition& tp, Retention retention) {
  partitions_[tp].retention = retention;
  deletion_asked(tp, INT64_MAX);  // readers cannot tell; check_retention() can
}

bool Ledger::has_retention(const TopicPartition& tp) const {
  const auto it = partitions_.find(tp);
  return it != partitions_.end() && it->second.retention;
}

void Ledger::check_retention(const TopicPartition& tp, Offset start, WallMillis now) {
  const Partition& p = partitions_.at(tp);
  uint64_t left = 0;  // an upper bound: some of the batches may not be in the log yet
  for (const auto& [first, batch] : p.batches) left += batch.bytes;
  for (size_t at = 0; at < std::min(p.content.size(), static_cast<size_t>(start)); ++at) {
    const auto batch = p.batches.find({p.content[at].client, p.content[at].n});
    if (batch == p.batches.end()) continue;
    left -= batch->second.bytes;
    const int64_t age_ms = now - batch->second.timestamp;
    if (left >= p.retention->bytes || age_ms > p.retention->ms) continue;
    return fail(fmt::format("{} offset {}: deleted at an age of {} ms, with {} bytes after it", tp.to_string(), at,
                            age_ms, left));
  }
}

Offset Ledger::end(const TopicPartition& tp) const {
  auto it = partitions_.find(tp);
  return it == partitions_.end() ? -1 : static_cast<Offset>(it->second.content.size());
}

const std::vector<RecordId>* Ledger::content(const TopicPartition& tp) const {
  auto it = partitions_.find(tp);
  return it == partitions_.end() ? nullptr : &it->second.content;
}

bool Ledger::complete(std::string& why) const {
  for (const auto& [tp, p] : partitions_) {
    for (const auto& [client, sent] : p.sent_end) {
      auto acked = p.acked_end.find(client);
      int64_t acked_end = acked == p.acked_end.end() ? 0 : acked->second;
      if (acked_end < sent) {
        why = fmt::format("{}: client {} sent {} records, {} acknowledged", tp.to_string(), client, sent, acked_end);
        return false;
      }
      auto next = p.next_n.find(client);
      if (p.behind_holes.count(client) && p.checked == p.content.size()) continue;  // its last ones may be deleted
      if (next == p.next_n.end() || next->second < sent) {
        why = fmt::format("{}: of client {}'s {} acknowledged records {} are in sequence", tp.to_string(), client, sent,
                          next == p.next_n.end() ? 0 : next->second);
        return false;
      }
    }
  }
  return true;
}

void Ledger::offset_committed(const std::string& group, const TopicPartition& tp, Offset offset) {
  ++commits_;
  auto [it, made] = committed_.try_emplace({group, tp}, offset);
  it->second = std::max(it->second, offset);
}

Offset Ledger::committed_floor(const std::string& group, const TopicPartition& tp) const {
  auto it = committed_.find({group, tp});
  return it == committed_.end() ? -1 : it->second;
}

bool Ledger::group_caught_up(const std::string& group, const std::string& topic, std::string& why) const {
  for (const auto& [tp, p] : partitions_) {
    if (tp.topic != topic || committed_floor(group, tp) >= static_cast<Offset>(p.content.size())) continue;
    why = fmt::format("group {}: {} has offset {} committed of {}", group, tp.to_string(), committed_floor(group, tp),
                      p.content.size());
    return false;
  }
  return true;
}

void Ledger::offset_fetched(const std::string& group, const TopicPartition& tp, Offset floor, Offset offset) {
  if (offset < floor)
    fail(fmt::format("group {}: {} had offset {} committed, a later fetch brought {}", group, tp.to_string(), floor,
                     offset));
}

}  // namespace weir::sim
