#include "processor/sinks/cassandra/values.h"

#include <arpa/inet.h>

#include <bit>
#include <charconv>
#include <cmath>
#include <set>

#include "base/text/ascii.h"
#include "base/text/hex.h"
#include "processor/expr/collection.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/formats/unscaled_bytes.h"

namespace weir::processor::cassandra {
namespace {

Error unfit(std::string why) { return {ErrorCode::invalid_record, kSystem, std::move(why)}; }

bool is_fixed_integer(CqlKind kind) {
  return kind == CqlKind::tinyint || kind == CqlKind::smallint || kind == CqlKind::int_ || kind == CqlKind::bigint;
}

/// unscaled / 10^scale
struct DecimalNumber {
  Int128 unscaled = 0;
  int32_t scale = 0;

  /// Without zeros at its end, but with at least this scale.
  DecimalNumber reduced(int32_t scale_min = INT32_MIN) const {
    DecimalNumber out = unscaled == 0 ? DecimalNumber() : *this;
    while (out.scale > scale_min && out.unscaled != 0 && out.unscaled % 10 == 0) {
      out.unscaled /= 10;
      --out.scale;
    }
    return out;
  }
  bool operator==(const DecimalNumber&) const = default;
};

/// The fewest digits that read back as this finite number.
template <class Real>
DecimalNumber digits_of(Real real) {
  char buffer[32];
  const std::string_view text(buffer, std::to_chars(buffer, std::end(buffer), real, std::chars_format::scientific).ptr);
  const size_t exponent = text.find('e');
  DecimalNumber out{0, static_cast<int32_t>(-1 - *parse_int(text.substr(exponent + 1)))};
  for (const char c : text.substr(0, exponent)) {
    if (is_digit(c)) {
      out.unscaled = out.unscaled * 10 + (real < 0 ? '0' - c : c - '0');
      ++out.scale;
    }
  }
  return out;
}

DecimalNumber number_of(const Vector& v) {
  if (v.type.is_decimal()) return {load_decimal(v.strings[0]), v.type.scale};
  if (v.type.kind == TypeKind::float_) return digits_of(static_cast<float>(v.reals[0]));
  return v.type.is_float() ? digits_of(v.reals[0]) : DecimalNumber{v.ints[0], 0};
}

/// In that many bytes; 0: in as few as it needs.
Status put_integer(std::string& out, const Vector& v, size_t size) {
  const DecimalNumber number = number_of(v).reduced(0);
  if (number.scale != 0) return unfit("a number has a fraction");
  const std::string bytes = unscaled_bytes(number.unscaled);
  if (size > 0 && bytes.size() > size) return unfit("a number is out of range");
  out.append(size > 0 ? size - bytes.size() : 0, number.unscaled < 0 ? '\xFF' : '\0') += bytes;
  return {};
}

/// A number fits if the result has its value, or is printed with its digits.
template <class Real, class Bits>
Status put_real(std::string& out, const TypedValue& value) {
  const Vector& v = value.vector;
  double wide = v.type.is_float() ? v.reals[0] : *parse_double(value.text());
  if (v.type.kind == TypeKind::float_) wide = static_cast<float>(wide);
  const auto real = static_cast<Real>(wide);
  const bool equal = v.type.is_float() ? real == wide || std::isnan(wide)
                                       : v.type.is_integer() && static_cast<Int128>(real) == v.ints[0];
  if (!equal && (std::isinf(real) || digits_of(real).reduced() != number_of(v).reduced()))
    return unfit("a number would be rounded; CAST it in the script");
  put_number(out, std::bit_cast<Bits>(real));
  return Status();
}

Status put_decimal_number(std::string& out, const Vector& v) {
  if (v.type.is_float() && !std::isfinite(v.reals[0])) return unfit("a number is not finite");
  const DecimalNumber number = number_of(v);
  put_number(out, number.scale);
  out += unscaled_bytes(number.unscaled);
  return Status();
}

Status put_instant(std::string& out, const Vector& v, const TimeZone* zone) {
  FineTime time = v.type.is_fine_timestamp() ? load_fine_time(v.strings[0]) : FineTime{v.ints[0], 0};
  if (time.nanos != 0)
    return unfit(std::string("a time is finer than milliseconds; cut it in the INSERT with CAST(… AS ") +
                 (v.type.is_instant() ? "TIMESTAMP_LTZ(3))" : "TIMESTAMP(3))"));
  if (v.type.is_timestamp()) time.millis = truncate_millis(time.millis, v.type.precision);
  if (zone && v.type.is_any_timestamp() && !v.type.is_instant()) time.millis = zone->to_utc(time.millis);
  put_number(out, time.millis);
  return Status();
}

Status put_uuid(std::string& out, const Vector& v, bool of_time) {
  const std::string_view given = v.strings[0];
  const std::string bytes = v.type.is_text() ? uuid_as_bytes(given).value_or("") : std::string(given);
  if (bytes.size() != 16) return unfit("a value is not a UUID");
  if (of_time && (bytes[6] & 0xF0) != 0x10) return unfit("a UUID does not have version 1");
  out += bytes;
  return Status();
}

Status put_address(std::string& out, const std::string& text) {
  char bytes[16];
  const bool v6 = text.find(':') != std::string::npos;
  if (text.find('\0') != std::string::npos || ::inet_pton(v6 ? AF_INET6 : AF_INET, text.c_str(), bytes) != 1)
    return unfit("a value is not an IP address");
  out.append(bytes, v6 ? 16 : 4);
  return Status();
}

Status put_as_text(std::string& out, const TypedValue& value, bool ascii) {
  if (value.type().is_decimal()) {
    append_json_value(out, value.vector, 0, {.plain_decimals = true});
    return Status();
  }
  const std::string text = value.text();
  if (ascii && std::ranges::any_of(text, [](char c) { return (c & 0x80) != 0; })) return unfit("a text is not ASCII");
  out += text;
  return Status();
}

/// An element of a collection, which holds it as JSON.
TypedValue element_value(std::string_view json, const TableColumn& column, Arena& arena) {
  TypedValue out{column.name, Vector(column.type, 1)};
  store_element(json, out.vector, 0, arena);
  if (out.is_null()) return out;
  for (const TableColumn& field : column.fields)
    out.fields.push_back(element_value(map_value(json, field.name).value_or("null"), field, arena));
  return out;
}

/// The keys of a MAP are text, so those for a column with whole numbers are parsed.
TableColumn map_key_column(const CqlType& to) { return {.type = is_fixed_integer(to.kind) ? kBigint : kString}; }

/// Bytes that sort as Cassandra sorts a value of a simple type. It sorts only the outermost set or map itself.
std::string order_of(std::string bytes, CqlKind kind) {
  const bool real = kind == CqlKind::float_ || kind == CqlKind::double_;
  if (real && (bytes[0] & 0x80))
    for (char& c : bytes) c = static_cast<char>(~c);
  else if (real || is_fixed_integer(kind) || kind == CqlKind::timestamp)
    bytes[0] ^= '\x80';
  return bytes;
}

Status put_map_key(std::string& out, std::string_view json, const CqlType& to, Arena& arena) {
  const TableColumn column = map_key_column(to);
  if (column.type == kBigint && !parse_int(json = json.substr(1, json.size() - 2)))
    return unfit("a key of a map is not a whole number");
  return put_value(out, element_value(json, column, arena), column, to, nullptr);
}

Status put_collection(std::string& out, std::string_view json, const TableColumn& element, const CqlType& to,
                      const TimeZone* zone) {
  constexpr size_t kLengthBytes = 4;
  const bool is_map = to.kind == CqlKind::map, is_set = to.kind == CqlKind::set, is_vector = to.floats > 0;
  std::map<std::string, std::string> sorted;
  std::string all;
  uint32_t count = 0;
  Arena arena(256);
  for (Elements in(json); in.next(); arena.clear()) {
    const TypedValue value = element_value(in.value(), element, arena);
    if (value.is_null()) return unfit("a collection holds NULL");
    std::string key, bytes;
    if (is_map) TRY(put_map_key(key, in.key(), to.parts[0], arena));
    TRY(put_value(is_set ? key : bytes, value, element, to.parts.back(), zone));
    if (key.empty()) {
      all.append(bytes, is_vector ? kLengthBytes : 0);
      ++count;
    } else if (sorted.emplace(order_of(key.substr(kLengthBytes), to.parts[0].kind), key + bytes).second) {
      ++count;
    } else if (is_map) {
      return unfit("a map has a key twice");
    }
  }
  for (const auto& [order, bytes] : sorted) all += bytes;
  if (is_vector && count != to.floats) return unfit("an ARRAY does not have the size of the vector");
  if (!is_vector) put_number(out, count);
  out += all;
  return Status();
}

/// Where a field of a ROW goes: by name in a user-defined type, and by position in a tuple.
std::optional<size_t> place_of(const TableColumn& row, size_t field, const CqlType& to) {
  if (to.kind == CqlKind::udt) return find_name(to.field_names, row.fields[field].name);
  return row.fields.size() == to.parts.size() ? std::optional(field) : std::nullopt;
}

Status put_fields(std::string& out, const TypedValue& value, const TableColumn& row, const CqlType& to,
                  const TimeZone* zone) {
  std::vector<std::string> parts(to.parts.size());
  for (size_t f = 0; f < row.fields.size(); ++f) {
    const size_t place = *place_of(row, f, to);
    TRY(put_value(parts[place], value.fields[f], row.fields[f], to.parts[place], zone));
  }
  for (const std::string& part : parts) out += part.empty() ? "\xFF\xFF\xFF\xFF" : part;  // NULL
  return {};
}

bool fields_convert(const TableColumn& row, const CqlType& to) {
  std::set<size_t> taken;
  for (size_t f = 0; f < row.fields.size(); ++f) {
    const std::optional<size_t> place = place_of(row, f, to);
    if (!place || !taken.insert(*place).second || !converts(row.fields[f], to.parts[*place])) return false;
  }
  return true;
}

Status put_contents(std::string& out, const TypedValue& value, const TableColumn& column, const CqlType& to,
                    const TimeZone* zone) {
  using enum CqlKind;
  const Vector& v = value.vector;
  switch (to.kind) {
    case ascii:
    case text:
      return put_as_text(out, value, to.kind == ascii);
    case blob:
      out += v.strings[0];
      return Status();
    case boolean:
      put_number<uint8_t>(out, v.ints[0] != 0);
      return Status();
    case tinyint:
      return put_integer(out, v, 1);
    case smallint:
      return put_integer(out, v, 2);
    case int_:
      return put_integer(out, v, 4);
    case bigint:
      return put_integer(out, v, 8);
    case varint:
      return put_integer(out, v, 0);
    case decimal:
      return put_decimal_number(out, v);
    case float_:
      return put_real<float, uint32_t>(out, value);
    case double_:
      return put_real<double, uint64_t>(out, value);
    case timestamp:
      return put_instant(out, v, zone);
    case date:
      if (!std::in_range<int32_t>(v.ints[0])) return unfit("a date is out of range");
      put_number(out, static_cast<uint32_t>(v.ints[0] - INT32_MIN));
      return Status();
    case time:
      put_number(out, v.ints[0] * kNanosPerMilli);
      return Status();
    case uuid:
    case timeuuid:
      return put_uuid(out, v, to.kind == timeuuid);
    case inet:
      return put_address(out, value.text());
    case udt:
    case tuple:
      return put_fields(out, value, column, to, zone);
    default:
      if (column.element) return put_collection(out, v.strings[0], *column.element, to, zone);  // without a copy
      return put_collection(out, v.strings[0], column.element_column(), to, zone);
  }
}

}  // namespace

std::optional<size_t> find_name(const std::vector<std::string>& names, const std::string& name) {
  const auto similar = [&](const std::string& other) { return equals_ignore_case(other, name); };
  auto found = std::ranges::find(names, name);
  if (found == names.end()) found = std::ranges::find(names, ascii_lower(name));
  if (found == names.end() && std::ranges::count_if(names, similar) == 1) found = std::ranges::find_if(names, similar);
  return found == names.end() ? std::nullopt : std::optional<size_t>(found - names.begin());
}

bool converts(const TableColumn& from, const CqlType& to) {
  using enum CqlKind;
  const Type type = from.type;
  switch (to.kind) {
    case ascii:
    case text:
      return type.kind != TypeKind::bytes;
    case blob:
    case uuid:
    case timeuuid:
      return type.is_text() || type.kind == TypeKind::bytes;
    case boolean:
      return type.is_boolean();
    case tinyint:
    case smallint:
    case int_:
    case bigint:
    case varint:
      return type.is_integer() || type.is_decimal();
    case decimal:
    case float_:
    case double_:
      return type.is_numeric() || type.is_decimal();
    case timestamp:
      return type.is_any_timestamp() || type.kind == TypeKind::bigint;
    case date:
      return type.kind == TypeKind::date;
    case time:
      return type.kind == TypeKind::time;
    case inet:
      return type.is_text();
    case udt:
    case tuple:
      return type.kind == TypeKind::row && fields_convert(from, to);
    case list:
    case set:
    case custom:
      return type.kind == TypeKind::array && !to.parts.empty() && converts(from.element_column(), to.parts[0]);
    case map:
      return type.kind == TypeKind::map && converts(map_key_column(to.parts[0]), to.parts[0]) &&
             converts(from.element_column(), to.parts[1]);
    default:
      return false;
  }
}

Status put_value(std::string& out, const TypedValue& value, const TableColumn& column, const CqlType& to,
                 const TimeZone* zone) {
  put_number<int32_t>(out, -1);
  if (value.is_null()) return {};
  const size_t begin = out.size();
  TRY(put_contents(out, value, column, to, zone));
  store_be(reinterpret_cast<uint8_t*>(&out[begin - sizeof(int32_t)]), static_cast<uint32_t>(out.size() - begin));
  return {};
}

}  // namespace weir::processor::cassandra
