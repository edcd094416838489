#pragma once
#include <bit>
#include <cstdint>
#include <string_view>
#include <vector>

namespace weir::processor {

/// Reads the fields of a protobuf message in the order in which they are encoded:
///   ProtobufReader in(message);
///   while (in.next()) if (in.field() == 1) name = in.bytes();
///   if (!in.ok()) …
class ProtobufReader {
 public:
  explicit ProtobufReader(std::string_view message) : left_(message) {}
  /// False at the end, and if the message is malformed.
  bool next();
  bool ok() const { return ok_; }

  uint32_t field() const { return field_; }
  /// The value of an integer, an enum or a fixed64; 0 for other types.
  uint64_t number() const { return number_; }
  double as_double() const { return std::bit_cast<double>(number_); }
  /// The value of a string, a message or packed numbers; empty for other types.
  std::string_view bytes() const { return bytes_; }
  /// Append the numbers of a repeated field, which may be packed or not. False if they are malformed.
  bool append_varints(std::vector<uint64_t>& out);
  bool append_fixed64(std::vector<uint64_t>& out);

 private:
  std::string_view left_, bytes_;
  uint64_t number_ = 0;
  uint32_t field_ = 0;
  bool has_bytes_ = false;
  bool ok_ = true;
};

}  // namespace weir::processor
