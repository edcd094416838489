#include <bit>

#include "base/util/varint.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/formats/avro/avro_format.h"
#include "processor/formats/json/json_values.h"

namespace weir::processor {

namespace {

void set_null(const AvroField& field, size_t row) {
  if (field.out) field.out->null[row] = 1;
  for (const AvroField& f : field.fields) set_null(f, row);
}

/// A number in two's complement, highest byte first; nullopt if it has more than 128 bits.
std::optional<Int128> unscaled(std::string_view bytes) {
  auto negative = [&] { return !bytes.empty() && (bytes[0] & 0x80) != 0; };
  const bool sign = negative();
  Int128 v = sign ? -1 : 0;
  while (bytes.size() > sizeof v && bytes[0] == static_cast<char>(v)) bytes.remove_prefix(1);
  if (bytes.size() > sizeof v || negative() != sign) return std::nullopt;
  for (char c : bytes) v = static_cast<Int128>(static_cast<unsigned __int128>(v) << 8 | static_cast<unsigned char>(c));
  return v;
}

}  // namespace

AvroDecoder::AvroDecoder(const std::vector<RecordField>& fields, size_t value_count, const std::vector<int>& wanted)
    : storage_(value_count), columns_(value_count) {
  for (int number : wanted) columns_[static_cast<size_t>(number)] = &storage_[static_cast<size_t>(number)];
  for (const RecordField& f : fields) fields_.push_back(field_of(f.name, *f.column, f.number));
  for (size_t i = 0; i < columns_.size(); ++i)
    if (storage_[i].null.empty()) columns_[i] = nullptr;  // a value of another part of the record
}

AvroField AvroDecoder::field_of(const std::string& path, const TableColumn& column, int number) {
  AvroField out{path, column, static_cast<size_t>(number), nullptr, {}};
  if (columns_[out.index]) {
    out.out = &storage_[out.index];
    out.out->reset(column.type);
  }
  for (const TableColumn& f : column.fields) out.fields.push_back(field_of(path + "." + f.name, f, f.number));
  return out;
}

/// Unlike get_uvarint(), it ignores the bits beyond 64.
bool AvroDecoder::take_number(int64_t& out) {
  uint64_t v = 0;
  for (size_t i = 0; i < rest_.size() && i < 10; ++i) {
    const auto byte = static_cast<uint8_t>(rest_[i]);
    v |= static_cast<uint64_t>(byte & 0x7F) << 7 * i;
    if (byte & 0x80) continue;
    rest_.remove_prefix(i + 1);
    out = unzigzag64(v);
    return true;
  }
  return false;
}

bool AvroDecoder::take_int(int64_t& out) {
  return take_number(out) && out == static_cast<int64_t>(static_cast<int32_t>(out));
}

bool AvroDecoder::take_bytes(std::string_view& out) {
  int64_t size = 0;
  if (!take_number(size) || size < 0 || static_cast<uint64_t>(size) > rest_.size()) return false;
  out = rest_.substr(0, static_cast<size_t>(size));
  rest_.remove_prefix(out.size());
  return true;
}

bool AvroDecoder::take_fixed(size_t size, uint64_t& out) {
  if (rest_.size() < size) return false;
  out = 0;
  for (size_t i = size; i-- > 0;) out = out << 8 | static_cast<uint8_t>(rest_[i]);
  rest_.remove_prefix(size);
  return true;
}

bool AvroDecoder::take_null(bool not_null, bool& null) {
  int64_t branch = 1;
  if (!not_null && !take_number(branch)) return false;
  null = branch == 0;
  return null || branch == 1;
}

/// Reads a value that is neither a ROW nor a collection. `out` may be null.
bool AvroDecoder::read_value(Type type, Vector* out, size_t row) {
  int64_t whole = 0;
  double real = 0;
  uint64_t bits = 0;
  std::string_view bytes;
  switch (type.kind) {
    case TypeKind::boolean:
      if (!take_fixed(1, bits)) return false;
      whole = bits == 1;
      break;
    case TypeKind::tinyint:
    case TypeKind::smallint:
    case TypeKind::integer:
      if (!take_int(whole)) return false;
      whole = wrap_to(type.kind, whole);
      break;
    case TypeKind::date:
    case TypeKind::time:
      if (!take_int(whole)) return false;
      if (type.kind == TypeKind::time) whole = truncate_millis(whole, type.precision);
      break;
    case TypeKind::float_:
      if (!take_fixed(sizeof(float), bits)) return false;
      real = static_cast<double>(std::bit_cast<float>(static_cast<uint32_t>(bits)));
      break;
    case TypeKind::double_:
      if (!take_fixed(sizeof(double), bits)) return false;
      real = std::bit_cast<double>(bits);
      break;
    case TypeKind::string:
    case TypeKind::bytes:
    case TypeKind::decimal:
      if (!take_bytes(bytes)) return false;
      break;
    default:
      if (!take_number(whole)) return false;
      if (type.is_timestamp()) whole = truncate_millis(whole, type.precision);
      break;
  }
  if (!out) return true;
  out->null[row] = 0;
  if (type.is_decimal()) {
    std::optional<Int128> v = unscaled(bytes);
    if (v) v = rescale(*v, type.scale, type);
    out->null[row] = !v;
    if (v) out->strings[row] = store_decimal(*v, arena_);
  } else if (type.is_fine_timestamp()) {
    out->strings[row] = store_decimal(Int128{whole} * (type.precision > 6 ? 1 : 1000), arena_);
  } else if (type.is_string()) {
    out->strings[row] = bytes;
  } else if (type.is_float()) {
    out->reals[row] = real;
  } else {
    out->ints[row] = whole;
  }
  return true;
}

/// Appends an element of a collection in the form of expr/collection.h.
bool AvroDecoder::append_element(const TableColumn& element, std::string& json) {
  bool null = false;
  if (!take_null(element.not_null, null)) return false;
  if (null) return json += "null", true;
  if (element.type.is_collection()) return append_collection(element, json);
  if (element.type.kind != TypeKind::row) {
    Vector value(element.type, 1);
    if (!read_value(element.type, &value, 0)) return false;
    if (value.null[0])
      json += "null";
    else
      append_json_value(json, value, 0, {});
    return true;
  }
  json += '{';
  for (const TableColumn& f : element.fields) {
    if (json.back() != '{') json += ',';
    append_json_string(json, f.name);
    json += ':';
    if (!append_element(f, json)) return false;
  }
  json += '}';
  return true;
}

bool AvroDecoder::append_collection(const TableColumn& collection, std::string& json) {
  const bool map = collection.type.kind == TypeKind::map;
  const TableColumn element = collection.element_column();
  json += map ? '{' : '[';
  bool first = true;
  for (;;) {
    int64_t count = 0, bytes = 0;
    if (!take_number(count)) return false;
    if (count == 0) break;
    // Before a negative count stands the size of the block, for readers that skip it.
    if (count < 0 && (count == INT64_MIN || !take_number(bytes))) return false;
    for (int64_t n = count < 0 ? -count : count; n > 0; --n) {
      if (!std::exchange(first, false)) json += ',';
      std::string_view key;
      if (map) {
        if (!take_bytes(key)) return false;
        append_json_string(json, key);
        json += ':';
      }
      if (!append_element(element, json)) return false;
    }
  }
  json += map ? '}' : ']';
  return true;
}

bool AvroDecoder::read(const AvroField& field, size_t row) {
  bool null = false, ok = take_null(field.column.not_null, null);
  if (ok && null) return set_null(field, row), true;
  const Type type = field.column.type;
  if (ok && type.kind == TypeKind::row) {
    if (field.out) field.out->null[row] = 0, field.out->ints[row] = 0;
    return std::all_of(field.fields.begin(), field.fields.end(), [&](const AvroField& f) { return read(f, row); });
  }
  if (ok && type.is_collection()) {
    std::string json;
    ok = append_collection(field.column, json);
    if (ok && field.out) field.out->null[row] = 0, field.out->strings[row] = arena_.copy(json);
  } else if (ok) {
    ok = read_value(type, field.out, row);
  }
  if (!ok)
    failure_ = "no " + type_name(type) + (field.column.not_null ? " NOT NULL" : "") + " for field `" + field.path +
               "` in this Avro record";
  return ok;
}

RecordDecoder::Outcome AvroDecoder::decode(std::string_view value, size_t /*readable*/, size_t row) {
  rest_ = value;
  for (const AvroField& f : fields_)
    if (!read(f, row)) return Outcome::failed;
  return Outcome::decoded;
}

}  // namespace weir::processor
