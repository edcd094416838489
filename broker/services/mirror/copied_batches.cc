#include "broker/services/mirror/copied_batches.h"

#include <algorithm>

#include "base/util/flatten.h"
#include "base/wire/record_batch.h"
#include "log/txn_marker.h"

namespace weir::broker {
namespace {

constexpr int32_t kCopiersCoordinatorEpoch = -1;

bool is_copiers_marker(const wire::RecordBatchView& batch) {
  const auto marker = batch.is_control() ? log::read_txn_marker(log::BatchHeader(batch.bytes().data())) : std::nullopt;
  return marker && marker->coordinator_epoch == kCopiersCoordinatorEpoch;
}

std::optional<wire::RecordBatchView> next_comparable(wire::BatchIterator& batches) {
  auto batch = batches.next();
  while (batch && (batch->records_count() == 0 || is_copiers_marker(*batch))) batch = batches.next();
  return batch;
}

bool same_record(const wire::RecordView& a, const wire::RecordView& b) {
  const auto same = [](std::optional<ConstBytes> x, std::optional<ConstBytes> y) {
    return x && y ? std::ranges::equal(*x, *y) : !x && !y;
  };
  return a.timestamp == b.timestamp && same(a.key, b.key) && same(a.value, b.value) &&
         same(a.header_bytes, b.header_bytes);
}

Status compare_records(const wire::RecordBatchView& ours, const wire::RecordBatchView& theirs, Overlap& found) {
  TRY_ASSIGN(auto our_records, wire::RecordIterator::open(ours));
  TRY_ASSIGN(auto their_records, wire::RecordIterator::open(theirs));
  auto other = their_records.next();
  for (auto own = our_records.next(); own && !found.differs_at; own = our_records.next()) {
    while (other && other->offset < own->offset) other = their_records.next();
    if (!other || other->offset != own->offset) continue;
    found.common = true;
    if (!same_record(*own, *other)) found.differs_at = own->offset;
  }
  return their_records.status();
}

}  // namespace

Result<FetchedBatches> whole_batches(const Buffer& records, Offset from) {
  FetchedBatches found{.end = from};
  size_t skipped = 0, size = 0;
  wire::BatchIterator batches(records);
  while (const auto batch = batches.next()) {
    if (batch->base_offset() < (size > 0 ? found.end : 0) || batch->end_offset() <= batch->base_offset()) {
      if (size == 0) return ErrorCode::corrupt_message;
      break;
    }
    if (batch->end_offset() <= from) {
      skipped += batch->size_in_bytes();
      continue;
    }
    if (size == 0) found.base = batch->base_offset();
    size += batch->size_in_bytes();
    found.thinned |= batch->base_offset() > found.end || batch->records_count() <= batch->last_offset_delta();
    found.end = batch->end_offset();
    found.last_epoch = batch->leader_epoch();
  }
  if (size == 0 && !batches.status()) return batches.status().error();
  if (size > 0) found.bytes = records.slice(skipped, size);
  return found;
}

Result<Overlap> compare_overlap(ConstBytes ours, ConstBytes theirs) {
  Overlap found;
  wire::BatchIterator our_batches(ours), their_batches(theirs);
  auto other = next_comparable(their_batches);
  for (auto own = next_comparable(our_batches); own && !found.differs_at; own = next_comparable(our_batches)) {
    while (other && other->end_offset() <= own->base_offset()) other = next_comparable(their_batches);
    if (!other || other->base_offset() >= own->end_offset()) continue;
    if (!other->crc_matches()) return ErrorCode::corrupt_message;
    // Compaction keeps the offsets and the producer in a batch's header.
    if (own->base_offset() != other->base_offset() || own->end_offset() != other->end_offset() ||
        own->producer_id() != other->producer_id())
      found.differs_at = std::max(own->base_offset(), other->base_offset());
    else if (own->crc() == other->crc())
      found.common = true;
    else
      TRY(compare_records(*own, *other, found));
  }
  return found;
}

void drop_present(OrphanedTxns& orphans, ConstBytes theirs, Offset end) {
  wire::BatchIterator batches(theirs);
  for (auto batch = batches.next(); batch && batch->base_offset() < end; batch = batches.next()) {
    const auto orphan = orphans.find(batch->producer_id());
    if (orphan != orphans.end() && batch->is_transactional() && batch->end_offset() > orphan->second.first_offset)
      orphans.erase(orphan);
  }
}

Buffer abort_in_gaps(OrphanedTxns& orphans, const Buffer& batches, Offset from, WallMillis now) {
  BufferChain out;
  const auto add_marker = [&](OrphanedTxns::iterator orphan, Offset at) {
    out.push_back(log::make_txn_marker(orphan->first, orphan->second.epoch, {false, kCopiersCoordinatorEpoch}, now));
    wire::set_base_offset(out.back().mutable_bytes(), at);
    orphans.erase(orphan);
  };
  size_t position = 0;
  wire::BatchIterator all(batches);
  for (auto batch = all.next(); batch && !orphans.empty(); batch = all.next()) {
    const auto most_urgent = [&] {
      return orphans.contains(batch->producer_id()) ? orphans.find(batch->producer_id()) : orphans.begin();
    };
    while (from < batch->base_offset() && !orphans.empty()) add_marker(most_urgent(), from++);
    // A batch without records is as good as a gap. Kafka leaves one in place of a producer's last marker.
    const bool usable = orphans.contains(batch->producer_id()) || (!batch->is_idempotent() && !orphans.empty());
    if (batch->records_count() == 0 && usable) {
      add_marker(most_urgent(), batch->last_offset());
    } else {
      out.push_back(batches.slice(position, batch->size_in_bytes()));
      orphans.erase(batch->producer_id());
    }
    position += batch->size_in_bytes();
    from = batch->end_offset();
  }
  out.push_back(batches.slice(position));
  return flatten(out);
}

}  // namespace weir::broker
