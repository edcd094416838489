#include "log/producers/producer_snapshot.h"

#include <algorithm>
#include <functional>
#include <tuple>

#include "log/checksum.h"
#include "log/le_fields.h"
#include "log/producers/producer_state.h"

namespace weir::log {
namespace {

constexpr uint32_t kSnapshotMagic = 0x31535057;  // "WPS1"
constexpr size_t kSnapshotFrame = 36;            // everything but the transactions that ended, producers and era
constexpr size_t kProducerBytes = 31, kProducerBatchBytes = 32;
constexpr size_t kProducerBytesMax = kProducerBytes + kProducerBatchBytes * ProducerState::kBatchesKept;

template <class... Fields>
void put_all(std::vector<uint8_t>& out, Fields... fields) {
  (put(out, fields), ...);
}

/// How many of its batches end below the offset.
size_t batches_before(const ProducerEntry& e, Offset offset) {
  return static_cast<size_t>(std::ranges::lower_bound(e.batches, offset, {}, &ProducerEntry::Batch::last_offset) -
                             e.batches.begin());
}

void put_producer(std::vector<uint8_t>& out, const ProducerEntry& e, Offset offset) {
  const size_t batches = batches_before(e, offset);
  const Offset txn = e.txn_first_offset && *e.txn_first_offset < offset ? *e.txn_first_offset : Offset{-1};
  put_all(out, e.id, e.epoch, e.coordinator_epoch, e.last_timestamp, txn, static_cast<uint8_t>(batches));
  for (size_t i = 0; i < batches; ++i) {
    const ProducerEntry::Batch& b = e.batches[i];
    put_all(out, b.first_sequence, b.last_sequence, b.base_offset, b.last_offset, b.timestamp);
  }
}

bool take_producer(FieldReader& r, ProducerTable& table) {
  ProducerEntry& e = table.edit(r.take<ProducerId>());
  e.epoch = r.take<ProducerEpoch>();
  e.coordinator_epoch = r.take<int32_t>();
  e.last_timestamp = r.take<WallMillis>();
  if (const auto txn = r.take<Offset>(); txn >= 0) e.txn_first_offset = txn;
  const auto batches = r.take<uint8_t>();
  if (batches > ProducerState::kBatchesKept) return false;
  e.batches.resize(batches);
  for (ProducerEntry::Batch& b : e.batches)
    b = {r.take<int32_t>(), r.take<int32_t>(), r.take<Offset>(), r.take<Offset>(), r.take<WallMillis>()};
  return !r.bad;
}

}  // namespace

std::vector<uint8_t> ProducerImage::encode(Offset offset, size_t bytes_max) const {
  std::vector<const ProducerEntry*> kept;
  size_t bytes = kSnapshotFrame + sizeof era + 2 * sizeof(Offset) * ended_txns.size();
  table.for_each([&](const ProducerEntry& e) {
    const size_t batches = batches_before(e, offset);
    if (batches == 0 && !e.batches.empty()) return;
    kept.push_back(&e);
    bytes += kProducerBytes + kProducerBatchBytes * batches;
  });
  const size_t frame = kSnapshotFrame + (era != 0 ? sizeof era : 0);
  if (const size_t room = (bytes_max - std::min(bytes_max, frame)) / kProducerBytesMax; kept.size() > room) {
    const auto worth = [](const ProducerEntry* e) {
      return std::tuple(e->txn_first_offset.has_value(), e->last_timestamp, e->id);
    };
    std::ranges::nth_element(kept, kept.begin() + static_cast<ptrdiff_t>(room), std::greater(), worth);
    kept.resize(room);
    std::ranges::sort(kept, {}, &ProducerEntry::id);
  }
  std::vector<uint8_t> out;
  out.reserve(std::min(bytes, bytes_max));
  const auto ended = std::ranges::count_if(ended_txns, [&](const auto& txn) { return txn.second < offset; });
  put_all(out, kSnapshotMagic, static_cast<uint32_t>(kept.size()), offset, std::min(last_offset_seen, offset - 1),
          static_cast<uint32_t>(ended));
  for (const auto& [first, last] : ended_txns) {
    if (last < offset) put_all(out, first, last);
  }
  for (const ProducerEntry* e : kept) put_producer(out, *e, offset);
  if (era != 0 && !kept.empty()) put(out, era);
  put(out, xxh3(out));
  return out;
}

Result<ProducerImage> ProducerImage::decode(ConstBytes bytes, Offset expected_offset) {
  const Error bad(ErrorCode::malformed, "producer snapshot");
  if (bytes.size() < kSnapshotFrame) return bad;
  FieldReader r{bytes.first(bytes.size() - sizeof(uint64_t))};
  if (load_le<uint64_t>(bytes.data() + r.left.size()) != xxh3(r.left)) return bad;
  if (r.take<uint32_t>() != kSnapshotMagic) return bad;
  auto count = r.take<uint32_t>();
  if (r.take<Offset>() != expected_offset) return bad;
  ProducerImage image;
  image.last_offset_seen = r.take<Offset>();
  for (auto n = r.take<uint32_t>(); n > 0 && !r.bad; --n) {
    const auto first = r.take<Offset>();
    image.ended_txns[first] = r.take<Offset>();
  }
  for (; count > 0; --count) {
    if (!take_producer(r, image.table)) return bad;
  }
  if (!r.bad && !r.left.empty()) image.era = r.take<LeaderEpoch>();
  if (r.bad || !r.left.empty()) return bad;
  return image;
}

ProducerSnapshot::ProducerSnapshot(Offset offset, const ProducerImage& image)
    : offset_(offset), large_(image.table.size() > kFewProducers) {
  if (large_)
    image_ = image;
  else
    bytes_ = std::make_shared<std::vector<uint8_t>>(image.encode(offset));
}

const ProducerSnapshot::Encoded& ProducerSnapshot::bytes() {
  if (!bytes_) set_encoded(std::make_shared<std::vector<uint8_t>>(image_.encode(offset_)));
  return bytes_;
}

void ProducerSnapshot::set_encoded(Encoded bytes) {
  bytes_ = std::move(bytes);
  image_ = {};
}

}  // namespace weir::log
