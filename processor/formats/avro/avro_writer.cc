#include <bit>

#include "base/text/characters.h"
#include "base/util/bytes.h"
#include "base/util/varint.h"
#include "processor/expr/collection.h"
#include "processor/expr/fine_time.h"
#include "processor/formats/avro/avro_format.h"

namespace weir::processor {

namespace {

void append_number(std::string& out, int64_t v) {
  uint8_t bytes[kVarint64Max];
  out.append(reinterpret_cast<const char*>(bytes), put_uvarint(bytes, zigzag64(v)));
}

void append_bytes(std::string& out, std::string_view bytes) {
  append_number(out, static_cast<int64_t>(bytes.size()));
  out += bytes;
}

template <class T>
void append_fixed(std::string& out, T bits) {
  uint8_t bytes[sizeof bits];
  store_le(bytes, bits);
  out += as_string(bytes);
}

/// The shortest form in two's complement, highest byte first.
void append_unscaled(std::string& out, Int128 v) {
  char bytes[sizeof v];
  for (size_t i = sizeof v; i-- > 0; v >>= 8) bytes[i] = static_cast<char>(v);
  std::string_view text(bytes, sizeof bytes);
  auto says_sign = [&] {  // and nothing else
    const auto first = static_cast<uint8_t>(text[0]), second = static_cast<uint8_t>(text[1]);
    return (first == 0 && second < 0x80) || (first == 0xFF && second >= 0x80);
  };
  while (text.size() > 1 && says_sign()) text.remove_prefix(1);
  append_bytes(out, text);
}

/// A value that is neither null, nor a ROW, nor a collection.
void append_scalar(std::string& out, const Vector& v, size_t row) {
  const Type type = v.type;
  if (type.is_decimal())
    append_unscaled(out, load_decimal(v.strings[row]));
  else if (type.is_fine_timestamp())
    append_number(out, type.precision > 6 ? static_cast<int64_t>(load_decimal(v.strings[row]))
                                          : load_fine_time(v.strings[row]).millis * 1000 +
                                                load_fine_time(v.strings[row]).nanos / 1000);
  else if (type.is_text() && find_invalid_utf8(v.strings[row]) != std::string_view::npos)
    append_bytes(out, [&] {
      std::string text;
      append_decoded(text, v.strings[row]);
      return text;
    }());
  else if (type.is_string())
    append_bytes(out, v.strings[row]);
  else if (type.kind == TypeKind::float_)
    append_fixed(out, std::bit_cast<uint32_t>(static_cast<float>(v.reals[row])));
  else if (type.is_float())
    append_fixed(out, std::bit_cast<uint64_t>(v.reals[row]));
  else if (type.is_boolean())
    out += static_cast<char>(v.ints[row] != 0);
  else
    append_number(out, v.ints[row]);
}

void append_collection(std::string& out, const TableColumn& collection, std::string_view json);

/// An element of a collection in the form of expr/collection.h.
void append_element(std::string& out, const TableColumn& element, std::string_view json) {
  if (!element.not_null) append_number(out, json != "null");
  if (json == "null") return;
  if (element.type.is_collection()) return append_collection(out, element, json);
  if (element.type.kind == TypeKind::row) {
    for (const TableColumn& f : element.fields) append_element(out, f, map_value(json, f.name).value_or("null"));
    return;
  }
  Arena arena(64);
  Vector value(element.type, 1);
  store_element(json, value, 0, arena);
  append_scalar(out, value, 0);
}

void append_collection(std::string& out, const TableColumn& collection, std::string_view json) {
  const TableColumn element = collection.element_column();
  Vector key(kString, 1);
  int64_t count = 0;
  for (Elements e(json); e.next();) ++count;
  if (count > 0) append_number(out, count);
  for (Elements e(json); e.next();) {
    if (collection.type.kind == TypeKind::map) {
      Arena arena(64);
      store_element(e.key(), key, 0, arena);
      append_bytes(out, key.strings[0]);
    }
    append_element(out, element, e.value());
  }
  append_number(out, 0);
}

void append_field(std::string& out, const AvroField& field, const std::vector<const Vector*>& values, size_t row) {
  const Vector& v = *values[field.index];
  if (!field.column.not_null) append_number(out, !v.null[row]);
  if (v.null[row]) return;  // not if the column is NOT NULL: the plan has checked it
  if (v.type.kind == TypeKind::row)
    for (const AvroField& f : field.fields) append_field(out, f, v.fields, row);
  else if (v.type.is_collection())
    append_collection(out, field.column, v.strings[row]);
  else
    append_scalar(out, v, row);
}

AvroField written_field(const TableColumn& column, size_t index) {
  AvroField out{column.name, column, index, nullptr, {}};
  for (size_t f = 0; f < column.fields.size(); ++f) out.fields.push_back(written_field(column.fields[f], f));
  return out;
}

}  // namespace

AvroWriter::AvroWriter(const std::vector<RecordField>& fields) {
  for (const RecordField& f : fields) fields_.push_back(written_field(*f.column, static_cast<size_t>(f.number)));
}

void AvroWriter::append(std::string& out, const std::vector<const Vector*>& values, size_t row) const {
  for (const AvroField& f : fields_) append_field(out, f, values, row);
}

}  // namespace weir::processor
