#pragma once
#include <bit>
#include <cstdint>
#include <string>
#include <string_view>

namespace weir::processor {

/// Writes a message of Protocol Buffers field by field.
class ProtobufMessage {
 public:
  ProtobufMessage& number(uint32_t field, uint64_t value) {
    varint(uint64_t{field} << 3);
    varint(value);
    return *this;
  }
  ProtobufMessage& fixed(uint32_t field, uint64_t value) {
    varint(uint64_t{field} << 3 | 1);
    return append_fixed(value);
  }
  ProtobufMessage& real(uint32_t field, double value) { return fixed(field, std::bit_cast<uint64_t>(value)); }
  ProtobufMessage& bytes(uint32_t field, std::string_view value) {
    varint(uint64_t{field} << 3 | 2);
    varint(value.size());
    text_ += value;
    return *this;
  }
  ProtobufMessage& message(uint32_t field, const ProtobufMessage& value) { return bytes(field, value.text_); }
  /// Without a field: for packed numbers.
  ProtobufMessage& append_fixed(uint64_t value) {
    for (int i = 0; i < 8; ++i) text_ += static_cast<char>(value >> (8 * i));
    return *this;
  }
  ProtobufMessage& varint(uint64_t value) {
    for (; value >= 0x80; value >>= 7) text_ += static_cast<char>(value | 0x80);
    text_ += static_cast<char>(value);
    return *this;
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

}  // namespace weir::processor
