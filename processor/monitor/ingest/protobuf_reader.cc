#include "processor/monitor/ingest/protobuf_reader.h"

namespace weir::processor {
namespace {

bool take_varint(std::string_view& from, uint64_t& out) {
  out = 0;
  for (unsigned shift = 0; shift < 64 && !from.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(from[0]);
    from.remove_prefix(1);
    out |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

/// Little-endian.
bool take_fixed(std::string_view& from, size_t size, uint64_t& out) {
  if (from.size() < size) return false;
  out = 0;
  for (size_t i = 0; i < size; ++i) out |= uint64_t{static_cast<uint8_t>(from[i])} << (8 * i);
  from.remove_prefix(size);
  return true;
}

}  // namespace

bool ProtobufReader::next() {
  bytes_ = {};
  number_ = 0;
  has_bytes_ = false;
  if (!ok_ || left_.empty()) return false;
  uint64_t tag = 0, size = 0;
  ok_ = take_varint(left_, tag) && tag >> 3 > 0 && tag >> 3 < 1u << 29;
  if (!ok_) return false;
  field_ = static_cast<uint32_t>(tag >> 3);
  switch (tag & 7) {
    case 0:
      return ok_ = take_varint(left_, number_);
    case 1:
      return ok_ = take_fixed(left_, 8, number_);
    case 2:
      has_bytes_ = ok_ = take_varint(left_, size) && size <= left_.size();
      if (!ok_) return false;
      bytes_ = left_.substr(0, size);
      left_.remove_prefix(size);
      return true;
    case 5:
      return ok_ = take_fixed(left_, 4, number_);
    default:  // groups, which proto3 does not have
      return ok_ = false;
  }
}

bool ProtobufReader::append_varints(std::vector<uint64_t>& out) {
  if (!has_bytes_) out.push_back(number_);
  for (std::string_view packed = bytes_; !packed.empty();) {
    if (!take_varint(packed, out.emplace_back())) return ok_ = false;
  }
  return true;
}

bool ProtobufReader::append_fixed64(std::vector<uint64_t>& out) {
  if (!has_bytes_) out.push_back(number_);
  for (std::string_view packed = bytes_; !packed.empty();) {
    if (!take_fixed(packed, 8, out.emplace_back())) return ok_ = false;
  }
  return true;
}

}  // namespace weir::processor
