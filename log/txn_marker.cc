#include "log/txn_marker.h"

#include "base/util/varint.h"
#include "base/wire/codec.h"
#include "base/wire/record_batch.h"
#include "base/wire/records/end_txn_marker.h"

namespace weir::log {
namespace {

/// A zigzag varint at *p; false when it does not end before `end`.
bool take_varint(const uint8_t*& p, const uint8_t* end, int64_t& out) {
  uint64_t v = 0;
  const size_t taken = get_uvarint<64>(p, end, v);
  p += taken;
  out = unzigzag64(v);
  return taken > 0;
}

}  // namespace

std::optional<TxnMarker> read_txn_marker(BatchHeader batch) {
  // Control batches are never compressed. Record: length, attributes, timestamp delta, offset delta, key (version i16,
  // type i16), value (version i16, coordinator epoch i32).
  const uint8_t* p = batch.data() + BatchHeader::kSize;
  const uint8_t* end = batch.data() + batch.size();
  int64_t skip = 0, key_size = 0, value_size = 0;
  if (!take_varint(p, end, skip) || p >= end) return std::nullopt;
  ++p;
  if (!take_varint(p, end, skip) || !take_varint(p, end, skip) || !take_varint(p, end, key_size)) return std::nullopt;
  if (key_size < 4 || end - p < key_size) return std::nullopt;
  int16_t type = load_be<int16_t>(p + 2);
  p += key_size;
  if (!take_varint(p, end, value_size) || value_size < 6 || end - p < value_size) return std::nullopt;
  if (type != 0 && type != 1) return std::nullopt;
  return TxnMarker{type == 1, load_be<int32_t>(p + 2)};
}

Buffer make_txn_marker(ProducerId id, ProducerEpoch epoch, TxnMarker marker, WallMillis now) {
  wire::RecordBatchBuilder batch({.producer_id = id, .producer_epoch = epoch, .transactional = true, .control = true});
  batch.append_control(marker.commit ? wire::ControlType::commit : wire::ControlType::abort, now,
                       wire::encode_versioned(wire::EndTxnMarker{marker.coordinator_epoch}));
  return batch.build();
}

}  // namespace weir::log
