#include "log/producers/producer_state.h"

#include <algorithm>
#include <utility>

#include "base/cluster/era.h"

namespace weir::log {
namespace {

constexpr size_t kUndoMax = 4096;  // batches

bool follows(int32_t last, int32_t next) { return next == int64_t{last} + 1 || (last == INT32_MAX && next == 0); }

ProducerInfo producer_info(const ProducerEntry& e) {
  return {e.id, e.epoch, e.last_sequence(), e.last_timestamp, e.coordinator_epoch, e.txn_first_offset};
}

}  // namespace

void ProducerState::add_to_index(const Entry& entry) {
  if (entry.txn_first_offset)
    open_txns_[*entry.txn_first_offset] = entry.id;
  else
    idle_.emplace_hint(idle_.end(), entry.last_timestamp, entry.id);
}

void ProducerState::remove_from_index(const Entry& entry) {
  if (entry.txn_first_offset)
    open_txns_.erase(*entry.txn_first_offset);
  else
    idle_.erase({entry.last_timestamp, entry.id});
}

template <class Change>
void ProducerState::edit(ProducerId id, const Change& change) {
  Entry& entry = image_.table.edit(id);
  remove_from_index(entry);
  change(entry);
  add_to_index(entry);
}

void ProducerState::erase(ProducerId id) {
  if (const Entry* entry = find(id)) remove_from_index(*entry);
  image_.table.erase(id);
}

std::optional<ProducerInfo> ProducerState::describe(ProducerId id) const {
  const Entry* e = find(id);
  if (e == nullptr) return std::nullopt;
  return producer_info(*e);
}

std::vector<ProducerInfo> ProducerState::describe_all() const {
  std::vector<ProducerInfo> out;
  out.reserve(size());
  image_.table.for_each([&](const Entry& e) { out.push_back(producer_info(e)); });
  return out;
}

std::vector<ProducerInfo> ProducerState::describe_open() const {
  std::vector<ProducerInfo> out;
  out.reserve(open_txns_.size());
  for (const auto& [first, id] : open_txns_) out.push_back(producer_info(*find(id)));
  return out;
}

Status ProducerState::check_sequence(const Entry* entry, BatchHeader batch) const {
  // Kafka 4 ProducerAppendInfo.checkSequence: without any state, every sequence is accepted (retention, DeleteRecords
  // or deleting and recreating the topic may have removed the state); a new epoch begins at 0. Stopping a batch that
  // overtook a refused one is the broker's job (broker/context/refused_batches.h).
  if (entry == nullptr || entry->epoch < 0) return {};
  int32_t first = batch.base_sequence();
  if (batch.producer_epoch() != entry->epoch) {
    if (first == 0) return {};
    return Error(ErrorCode::out_of_order_sequence_number, "producer state", "a new epoch must begin with sequence 0");
  }
  if (follows(entry->last_sequence(), first)) return {};
  return Error(ErrorCode::out_of_order_sequence_number, "producer state",
               "sequence " + std::to_string(first) + " after " + std::to_string(entry->last_sequence()));
}

Result<std::optional<Offset>> ProducerState::check(BatchHeader batch, PartitionLog::Origin origin) const {
  CHECK(batch.has_producer(), "a batch without a producer has no state");
  const Entry* entry = find(batch.producer_id());
  if (entry != nullptr && batch.producer_epoch() < entry->epoch) {
    return Error(ErrorCode::invalid_producer_epoch, "producer state",
                 "epoch " + std::to_string(batch.producer_epoch()) + " below " + std::to_string(entry->epoch));
  }
  if (batch.is_control()) {
    auto marker = read_txn_marker(batch);
    if (marker && entry != nullptr && entry->coordinator_epoch > marker->coordinator_epoch) {
      return Error(ErrorCode::transaction_coordinator_fenced, "producer state", "marker of an older coordinator");
    }
    return std::optional<Offset>();
  }
  if (batch.base_sequence() >= 0 && entry != nullptr && entry->epoch == batch.producer_epoch()) {
    for (const Batch& known : entry->batches) {
      if (known.first_sequence == batch.base_sequence() && known.last_sequence == batch.last_sequence())
        return std::optional<Offset>(known.base_offset);
    }
  }
  if (origin == PartitionLog::Origin::client) TRY(check_sequence(entry, batch));
  if (entry != nullptr && entry->txn_first_offset && !batch.is_transactional()) {
    return Error(ErrorCode::invalid_txn_state, "producer state", "a plain batch inside of a transaction");
  }
  return std::optional<Offset>();
}

std::optional<AbortedTxnEntry> ProducerState::end_txn(Entry& entry, BatchHeader marker_batch, TxnMarker marker) {
  std::optional<AbortedTxnEntry> aborted;
  entry.coordinator_epoch = std::max(entry.coordinator_epoch, marker.coordinator_epoch);
  if (entry.txn_first_offset) {
    Offset first = *entry.txn_first_offset;
    CHECK(first <= marker_batch.base_offset(), "a transaction ends before it begins", first,
          marker_batch.base_offset());
    entry.txn_first_offset.reset();
    if (marker_batch.last_offset() >= high_watermark_) image_.ended_txns[first] = marker_batch.last_offset();
    if (!marker.commit) {
      Offset stable = open_txns_.empty() ? marker_batch.end_offset() : open_txns_.begin()->first;
      aborted = AbortedTxnEntry{marker_batch.producer_id(), first, marker_batch.last_offset(), stable};
    }
  }
  return aborted;
}

void ProducerState::enter_era(LeaderEpoch epoch) {
  // It may also be an earlier one: a former leader of the new era may have to fetch the rest of the old.
  if (epoch < 0 || era_of(epoch) == image_.era) return;
  image_.era = era_of(epoch);
  ProducerTable in_transaction;
  for (const auto& [first, id] : open_txns_) in_transaction.edit(id) = *find(id);
  image_.table = std::move(in_transaction);
  idle_.clear();
  drop_all_undo();
}

std::optional<AbortedTxnEntry> ProducerState::update(BatchHeader batch, WallMillis now) {
  CHECK(batch.has_producer(), "a batch without a producer has no state");
  enter_era(batch.leader_epoch());
  note_undo(batch.producer_id(), batch.base_offset());
  image_.last_offset_seen = std::max(image_.last_offset_seen, batch.base_offset());
  std::optional<AbortedTxnEntry> aborted;
  edit(batch.producer_id(), [&](Entry& entry) {
    const auto marker = batch.is_control() ? read_txn_marker(batch) : std::nullopt;
    if (batch.is_control() && !marker) return;
    if (batch.producer_epoch() != entry.epoch) entry.batches.clear();
    entry.epoch = batch.producer_epoch();
    entry.last_timestamp = now;
    entry.changed_at = batch.base_offset();
    if (marker) {
      aborted = end_txn(entry, batch, *marker);
      return;
    }
    if (entry.batches.size() == kBatchesKept) entry.batches.erase(entry.batches.begin());
    entry.batches.push_back({batch.base_sequence(), batch.last_sequence(), batch.base_offset(), batch.last_offset(),
                             batch.max_timestamp()});
    if (batch.is_transactional() && !entry.txn_first_offset) entry.txn_first_offset = batch.base_offset();
  });
  return aborted;
}

Status ProducerState::fence(BatchHeader fence, Offset log_end, WallMillis now) {
  const Entry* known = find(fence.producer_id());
  if (known != nullptr && known->epoch > fence.producer_epoch()) {
    return Error(ErrorCode::invalid_producer_epoch, "producer state",
                 "epoch " + std::to_string(fence.producer_epoch()) + " below " + std::to_string(known->epoch));
  }
  if (known != nullptr && known->epoch == fence.producer_epoch()) return {};  // a retry
  // The transaction's marker would have too low an epoch, and could never end it.
  if (known != nullptr && known->txn_first_offset)
    return Error(ErrorCode::invalid_txn_state, "producer state", "a fence inside a transaction");
  note_undo(fence.producer_id(), log_end);
  edit(fence.producer_id(), [&](Entry& entry) {
    entry.epoch = fence.producer_epoch();
    entry.last_timestamp = now;
    entry.batches = {{0, 0, log_end - 1, log_end - 1, now}};
  });
  return {};
}

std::optional<Offset> ProducerState::first_unstable_offset() const {
  std::optional<Offset> out;
  if (!open_txns_.empty()) out = open_txns_.begin()->first;
  if (!image_.ended_txns.empty()) out = std::min(out.value_or(INT64_MAX), image_.ended_txns.begin()->first);
  return out;
}

void ProducerState::on_high_watermark(Offset hw) {
  high_watermark_ = std::max(high_watermark_, hw);
  std::erase_if(image_.ended_txns, [&](const auto& txn) { return txn.second < hw; });
  while (!undo_.empty() && undo_.front().offset < hw) drop_oldest_undo();
}

void ProducerState::forget_txn(ProducerId id) {
  drop_all_undo();
  edit(id, [](Entry& entry) {
    CHECK(entry.txn_first_offset.has_value(), "no transaction to forget", entry.id);
    entry.txn_first_offset.reset();
  });
}

void ProducerState::clear() {
  ProducerState empty;
  empty.high_watermark_ = high_watermark_;
  *this = std::move(empty);
}

void ProducerState::copy_producer(const ProducerState& other, ProducerId id) {
  if (const Entry* known = other.find(id)) edit(id, [&](Entry& entry) { entry = *known; });
}

// --- truncation

void ProducerState::note_undo(ProducerId id, Offset offset) {
  if (size() <= kFewProducers) return drop_all_undo();
  if (undo_from_ == INT64_MAX) undo_from_ = std::max(offset, image_.last_offset_seen + 1);
  const Entry* before = find(id);
  undo_.push_back({offset, id, before ? std::optional(*before) : std::nullopt, image_.last_offset_seen});
  if (undo_.size() > kUndoMax) drop_oldest_undo();
}

void ProducerState::drop_oldest_undo() {
  undo_from_ = std::max(undo_from_, undo_.front().offset + 1);
  undo_.pop_front();
}

void ProducerState::drop_all_undo() {
  undo_.clear();
  undo_from_ = INT64_MAX;
}

bool ProducerState::undo_from(Offset end) {
  if (end < undo_from_) return false;
  for (; !undo_.empty() && undo_.back().offset >= end; undo_.pop_back()) {
    Undo& undo = undo_.back();
    image_.last_offset_seen = undo.last_offset_seen;
    if (undo.before)
      edit(undo.id, [&](Entry& entry) { entry = std::move(*undo.before); });
    else
      erase(undo.id);
  }
  std::erase_if(image_.ended_txns, [&](const auto& txn) { return txn.second >= end; });
  high_watermark_ = std::min(high_watermark_, end);
  return true;
}

// --- idle producers

std::optional<WallMillis> ProducerState::idle_since() const {
  return idle_.empty() ? std::nullopt : std::optional(idle_.begin()->first);
}

Offset ProducerState::forget_idlest() {
  CHECK(!idle_.empty(), "no idle producer to forget");
  const ProducerId id = idle_.begin()->second;
  const Offset changed_at = find(id)->changed_at;
  erase(id);
  return changed_at;
}

void ProducerState::set_last_time(ProducerId id, WallMillis time) {
  if (find(id) == nullptr) return;
  edit(id, [&](Entry& entry) {
    entry.last_timestamp = time;
    entry.changed_at = image_.last_offset_seen;
  });
}

void ProducerState::limit_times(WallMillis limit, WallMillis now) {
  CHECK(now <= limit, "times are moved beyond their limit", now, limit);
  while (!idle_.empty() && idle_.rbegin()->first > limit) set_last_time(idle_.rbegin()->second, now);
}

Result<ProducerState> ProducerState::decode(ConstBytes bytes, Offset expected_offset) {
  ProducerState state;
  TRY_ASSIGN(state.image_, ProducerImage::decode(bytes, expected_offset));
  state.image_.table.for_each([&](const Entry& entry) { state.add_to_index(entry); });
  return state;
}

void ProducerState::check_invariants() const {
  CHECK(open_txns_.size() + idle_.size() == size(), "producers are missing from the indexes", idle_.size(), size());
  for (const auto& [first, id] : open_txns_) {
    const Entry* e = find(id);
    CHECK(e != nullptr, "an open transaction of an unknown producer", id);
    CHECK(e->txn_first_offset == first, "open transactions disagree", id, first);
  }
  image_.table.for_each([&](const Entry& e) {
    CHECK(e.txn_first_offset || idle_.contains({e.last_timestamp, e.id}), "a producer would never expire", e.id);
    CHECK(e.batches.size() <= kBatchesKept, "too many batches kept", e.id, e.batches.size());
    for (size_t i = 1; i < e.batches.size(); ++i)
      CHECK(e.batches[i - 1].last_offset < e.batches[i].base_offset, "batches out of order", e.id);
  });
}

}  // namespace weir::log
