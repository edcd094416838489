#pragma once
#include <algorithm>
#include <bit>
#include <cstring>

#include "base/schema/avro.h"
#include "base/util/long_step.h"
#include "base/util/varint.h"

/// Avro 1.12, "Binary Encoding".
namespace weir::schema {

static_assert(std::endian::native == std::endian::little);

/// Takes values off a payload. The functions return false if the bytes hold no such value.
///
/// Nulls and empty records take no bytes, so a short payload could stand for any number of them. Therefore the number
/// of values, and the size of their text, are limited in proportion to the payload.
class AvroInput {
 public:
  explicit AvroInput(std::string_view payload = {})
      : at_(payload.data()), end_(at_ + payload.size()), size_(payload.size()), values_left_(4096 + 16 * size_) {}

  /// Like Java, it ignores the bits beyond 64.
  bool take_long(int64_t& out) {
    uint64_t bits = 0;
    const char* at = at_;
    for (int shift = 0; at != end_ && shift < 70; shift += 7) {
      const auto byte = static_cast<uint8_t>(*at++);
      bits |= static_cast<uint64_t>(byte & 0x7F) << shift;
      if (byte < 0x80) {
        at_ = at;
        out = unzigzag64(bits);
        return true;
      }
    }
    return false;
  }
  bool take_int(int64_t& out) { return take_long(out) && out == static_cast<int32_t>(out); }
  /// A branch of a union or a symbol of an enum.
  bool take_index(size_t count, size_t& out) {
    int64_t index = 0;
    return take_long(index) && (out = static_cast<size_t>(index)) < count;
  }
  bool take_fixed(size_t size, std::string_view& out) {
    if (size > bytes_left()) return false;
    out = {at_, size};
    at_ += size;
    return true;
  }
  bool take_bytes(std::string_view& out) {
    int64_t size = 0;
    return take_long(size) && take_fixed(static_cast<size_t>(size), out);
  }
  template <class T>
  bool take_real(double& out) {
    T value;
    if (sizeof value > bytes_left()) return false;
    std::memcpy(&value, at_, sizeof value);
    at_ += sizeof value;
    out = static_cast<double>(value);
    return true;
  }

  /// A value without parts. A decimal has its unscaled value in `bytes`, and its scale in `whole`.
  struct Scalar {
    int64_t whole = 0;
    double real = 0;
    std::string_view bytes{};  // also the symbol of an enum
  };
  static bool is_scalar(const AvroType& type) {
    return type.kind == AvroType::Kind::record ? type.logical != AvroType::Logical::none
                                               : type.kind < AvroType::Kind::array;
  }
  bool take_scalar(const AvroType& type, Scalar& out);

  /// Calls `take(key)` for each element of an array or a map, while it returns true.
  template <class F>
  bool take_elements(const AvroType& type, F take) {
    for (int64_t count = 0, bytes = 0; take_long(count);) {
      if (count == 0) return true;
      if (count < 0 && (count == INT64_MIN || !take_long(bytes))) return false;
      for (count = std::abs(count); count > 0; --count) {
        std::string_view key;
        if (!count_value() || (type.kind == AvroType::Kind::map && !take_bytes(key)) || !take(key)) return false;
      }
    }
    return false;
  }
  bool skip(const AvroType& type, int depth = 0);

  /// Both return false at the limit.
  bool count_value(int depth = 0) {
    if (values_left_ % 1024 == 0) stop_if_overdue();
    if (values_left_ == 0 || depth > kDepthMax) {
      values_left_ = 0;
      return false;
    }
    --values_left_;
    return true;
  }
  bool allows_text(size_t bytes) {
    if (bytes > std::min((64 << 10) + 256 * size_, (32 << 20) + 8 * size_)) values_left_ = 0;
    return !at_limit();
  }
  bool at_limit() const { return values_left_ == 0; }
  static constexpr const char*
      kAtLimit = "the Avro record is nested too deeply, or stands for too much data for its size";
  size_t bytes_left() const { return static_cast<size_t>(end_ - at_); }

 private:
  const char *at_, *end_;
  size_t size_, values_left_;
};

inline void append_avro_long(std::string& out, int64_t value) {
  uint8_t bytes[kVarint64Max];
  out.append(reinterpret_cast<const char*>(bytes), put_uvarint(bytes, zigzag64(value)));
}
inline void append_avro_bytes(std::string& out, std::string_view bytes) {
  append_avro_long(out, static_cast<int64_t>(bytes.size()));
  out += bytes;
}
/// The reverse of take_scalar(). False: the value is out of range, has another size, or is not a symbol.
bool append_avro_scalar(std::string& out, const AvroType& type, const AvroInput::Scalar& value);

/// Whether a payload lacks its length: the serializers of Confluent write the schema "bytes" that way.
inline bool is_bare_payload(const AvroType& root) { return root.kind == AvroType::Kind::bytes; }

/// A number in two's complement, highest byte first, without the bytes that only repeat the sign.
std::string_view without_sign_bytes(std::string_view number);

}  // namespace weir::schema
