#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace weir::processor {

enum class TypeKind : uint8_t {
  null,
  boolean,
  tinyint,
  smallint,
  integer,
  bigint,
  float_,
  double_,
  string,
  timestamp,
  timestamp_ltz,
  interval,
  date,
  time,
  row,
  // Held as bytes, like `string`.
  decimal,
  bytes,
  array,
  map,
  fine_timestamp,  // TIMESTAMP(4) to TIMESTAMP(9): fine_time.h
  fine_timestamp_ltz
};

/// Integers, booleans, dates (in days), times of the day, timestamps and intervals (in milliseconds) are held as int64,
/// FLOAT and DOUBLE as double, and the rest as views of bytes: a DECIMAL as decimal.h says, an ARRAY or MAP as JSON. Of
/// a ROW, a column holds only whether there is one; its fields are columns of their own.
struct Type {
  TypeKind kind = TypeKind::null;
  int32_t precision = 0;              // fractional digits of a time's seconds; digits of a DECIMAL
  int32_t scale = 0;                  // of a DECIMAL
  TypeKind element = TypeKind::null;  // of an ARRAY's elements and a MAP's values, whose precision and scale these are

  bool is_integer() const { return kind >= TypeKind::tinyint && kind <= TypeKind::bigint; }
  bool is_float() const { return kind == TypeKind::float_ || kind == TypeKind::double_; }
  /// A number that a machine register holds, so not a DECIMAL.
  bool is_numeric() const { return is_integer() || is_float(); }
  bool is_decimal() const { return kind == TypeKind::decimal; }
  /// Held as a view of bytes. Two values of one type compare as their bytes do.
  bool is_string() const { return kind == TypeKind::string || kind >= TypeKind::decimal; }
  /// STRING itself.
  bool is_text() const { return kind == TypeKind::string; }
  /// With at most milliseconds, as all event times are.
  bool is_timestamp() const { return kind == TypeKind::timestamp || kind == TypeKind::timestamp_ltz; }
  bool is_fine_timestamp() const { return kind >= TypeKind::fine_timestamp; }
  bool is_any_timestamp() const { return is_timestamp() || is_fine_timestamp(); }
  /// TIMESTAMP_LTZ, of any precision.
  bool is_instant() const { return kind == TypeKind::timestamp_ltz || kind == TypeKind::fine_timestamp_ltz; }
  /// The type with milliseconds for a finer TIMESTAMP; any other type as it is.
  Type in_millis() const {
    if (!is_fine_timestamp()) return *this;
    return {is_instant() ? TypeKind::timestamp_ltz : TypeKind::timestamp, 3};
  }
  bool is_boolean() const { return kind == TypeKind::boolean; }
  bool is_collection() const { return kind == TypeKind::array || kind == TypeKind::map; }
  bool is_nested() const { return kind == TypeKind::row || is_collection(); }
  /// The type of an ARRAY's elements and a MAP's values. If that is a collection or a ROW, Expr::element says more.
  Type element_type() const { return {element, precision, scale}; }
  /// An ARRAY of such elements, or a MAP with such values.
  static Type collection_of(TypeKind kind, Type element) {
    return {kind, element.precision, element.scale, element.kind};
  }
  bool operator==(const Type&) const = default;
};

inline constexpr Type kBoolean{TypeKind::boolean}, kInt{TypeKind::integer}, kBigint{TypeKind::bigint},
    kDouble{TypeKind::double_}, kString{TypeKind::string}, kInterval{TypeKind::interval},
    kTimestamp3{TypeKind::timestamp, 3}, kTimestampLtz3{TypeKind::timestamp_ltz, 3}, kDate{TypeKind::date},
    kBytes{TypeKind::bytes}, kRow{TypeKind::row};

/// As SQL writes it: BIGINT, TIMESTAMP(3).
std::string type_name(Type type);

/// Wraps the value to this integer width: the low bits, sign-extended (Java's arithmetic).
inline int64_t wrap_to(TypeKind kind, int64_t v) {
  switch (kind) {
    case TypeKind::tinyint:
      return static_cast<int8_t>(v);
    case TypeKind::smallint:
      return static_cast<int16_t>(v);
    case TypeKind::integer:
      return static_cast<int32_t>(v);
    default:
      return v;
  }
}

}  // namespace weir::processor
