#pragma once
#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "base/util/bytes.h"
#include "base/util/check.h"
#include "base/util/varint.h"

namespace weir::processor {

inline void append_uleb128(std::string& out, uint64_t value) {
  uint8_t bytes[kVarint64Max];
  out += as_string({bytes, put_uvarint(bytes, value)});
}

/// A struct or union in Thrift's compact protocol, in which Parquet has its headers and its footer. Fields are added in
/// the order of their ids, which parquet.thrift of apache/parquet-format defines.
class ThriftStruct {
 public:
  enum class Kind : uint8_t { yes = 1, no = 2, i8 = 3, i32 = 5, i64 = 6, binary = 8, list = 9, structure = 12 };

  ThriftStruct& flag(int id, bool value) { return field(id, value ? Kind::yes : Kind::no); }
  ThriftStruct& i8(int id, char value) { return field(id, Kind::i8).raw({&value, 1}); }
  /// Takes any integer or enum that is not negative.
  ThriftStruct& i32(int id, auto value) { return field(id, Kind::i32).varint(static_cast<uint64_t>(value) * 2); }
  ThriftStruct& i64(int id, uint64_t value) { return field(id, Kind::i64).varint(value * 2); }
  ThriftStruct& binary(int id, std::string_view value) { return field(id, Kind::binary).item(value); }
  ThriftStruct& nested(int id, const ThriftStruct& value) { return field(id, Kind::structure).raw(value.bytes()); }

  /// The items follow with item(), or as the bytes() of structs with raw().
  ThriftStruct& list(int id, Kind kind, size_t count) {
    field(id, Kind::list).tag(std::min<size_t>(count, 15), kind);
    return count < 15 ? *this : varint(count);
  }
  ThriftStruct& item(std::string_view value) { return varint(value.size()).raw(value); }
  ThriftStruct& item(uint64_t value) { return varint(value * 2); }
  ThriftStruct& raw(std::string_view bytes) {
    fields_ += bytes;
    return *this;
  }

  std::string bytes() const { return fields_ + '\0'; }

 private:
  ThriftStruct& field(int id, Kind kind) {
    CHECK(id > last_id_ && id - last_id_ < 16, "the ids of fields ascend in small steps", id, last_id_);
    return tag(static_cast<size_t>(id - std::exchange(last_id_, id)), kind);
  }
  ThriftStruct& tag(size_t high, Kind kind) {
    fields_ += static_cast<char>(high << 4 | static_cast<size_t>(kind));
    return *this;
  }
  ThriftStruct& varint(uint64_t value) {
    append_uleb128(fields_, value);
    return *this;
  }

  std::string fields_;
  int last_id_ = 0;
};

}  // namespace weir::processor
