#include "tools/admin/backup/until.h"

#include <algorithm>

namespace weir::backup {
namespace {

template <class Take>
Status each_record_of(const wire::RecordBatchView& batch, const Take& take) {
  TRY_ASSIGN(auto records, wire::RecordIterator::open(batch));
  while (const auto record = records.next()) take(*record);
  return records.status();
}

/// None unless the batch is a commit marker. Those are never compressed, so the record lies in the batch.
std::optional<wire::RecordView> commit_marker_in(const wire::RecordBatchView& batch) {
  if (!batch.is_control() || batch.compression() != wire::Compression::none) return std::nullopt;
  auto records = wire::RecordIterator::open(batch);
  const auto record = records ? records->next() : std::nullopt;
  if (!record || !record->value) return std::nullopt;
  const auto type = wire::parse_control_key(*record);
  return type && *type == wire::ControlType::commit ? record : std::nullopt;
}

/// With LogAppendTime, the leader has replaced the coordinator's time, but only in the maximum. Compaction may put a
/// later time into the base.
WallMillis time_of_marker(const wire::RecordBatchView& batch) {
  constexpr int16_t kHasDeleteHorizon = 1 << 6;
  return batch.attributes() & kHasDeleteHorizon ? batch.max_timestamp() : batch.base_timestamp();
}

wire::RecordBatchBuilder builder_like(const wire::RecordBatchView& batch) {
  return wire::RecordBatchBuilder({.compression = batch.compression(),
                                   .base_offset = batch.base_offset(),
                                   .leader_epoch = batch.leader_epoch(),
                                   .producer_id = batch.producer_id(),
                                   .producer_epoch = batch.producer_epoch(),
                                   .base_sequence = batch.base_sequence(),
                                   .transactional = batch.is_transactional(),
                                   .control = batch.is_control()});
}

}  // namespace

Status Until::scan(const TopicPartition& tp, ConstBytes batches) {
  Partition& partition = partitions_[tp];
  wire::BatchIterator all(batches);
  while (const auto batch = all.next()) {
    const ProducerId producer = batch->producer_id();
    if (batch->is_control()) {
      const auto open = partition.open.extract(producer);
      if (!commit_marker_in(*batch)) continue;
      const Commit commit = partition.last_commits[producer] = {time_of_marker(*batch), batch->producer_epoch()};
      if (commit.time <= time_ && batch->base_offset() < partition.end) continue;
      late_commits_ |= open && batch->base_offset() < partition.end;
      Commit& from = aborted_from_[producer];
      from.time = std::min(from.time, commit.time);
      if (open && open.mapped() < commit.epoch) from.epoch = std::min(from.epoch, commit.epoch);
      continue;
    }
    if (batch->is_transactional()) partition.open[producer] = batch->producer_epoch();
    if (batch->max_timestamp() <= time_) {
      if (batch->base_offset() >= partition.end) earlier_left_out_ += batch->records_count();
      continue;
    }
    TRY(each_record_of(*batch, [&](const wire::RecordView& record) {
      if (record.timestamp > time_)
        partition.end = std::min(partition.end, record.offset);
      else if (record.offset >= partition.end)
        ++earlier_left_out_;
    }));
  }
  return all.status();
}

bool Until::is_aborted(ProducerId producer, const Commit& commit) const {
  const auto from = aborted_from_.find(producer);
  return from != aborted_from_.end() && (commit.time >= from->second.time || commit.epoch >= from->second.epoch);
}

Offset Until::end(const TopicPartition& tp, Offset whole_end) const {
  return partitions_.contains(tp) ? std::min(whole_end, partitions_.at(tp).end) : whole_end;
}

bool Until::alters(const TopicPartition& tp) const {
  const auto aborted = [this](const auto& last) { return is_aborted(last.first, last.second); };
  return partitions_.contains(tp) &&
         (partitions_.at(tp).end != INT64_MAX || std::ranges::any_of(partitions_.at(tp).last_commits, aborted));
}

Result<std::string> Until::apply(const TopicPartition& tp, ConstBytes batches) const {
  const Offset limit = end(tp, INT64_MAX);
  std::string out;
  wire::BatchIterator all(batches);
  for (auto batch = all.next(); batch && batch->base_offset() < limit; batch = all.next()) {
    wire::RecordBatchBuilder other = builder_like(*batch);
    const auto marker = commit_marker_in(*batch);
    if (marker && is_aborted(batch->producer_id(), {time_of_marker(*batch), batch->producer_epoch()})) {
      other.append_control(wire::ControlType::abort, marker->timestamp, *marker->value);
    } else if (batch->end_offset() > limit) {
      TRY(wire::validate_batch(batch->bytes(), {.consecutive_offsets = false, .records = true}));
      TRY(each_record_of(*batch, [&](const wire::RecordView& r) {
        if (r.offset < limit) other.append_at(r.offset, r.timestamp, r.key, r.value, r.headers());
      }));
    } else {
      out += as_string(batch->bytes());
    }
    if (!other.empty()) out += as_string(other.build());
  }
  if (!all.status()) return all.status().error();
  return out;
}

}  // namespace weir::backup
