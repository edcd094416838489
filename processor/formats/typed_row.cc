#include "processor/formats/typed_row.h"

#include <cstring>

#include "base/text/characters.h"
#include "base/util/check.h"
#include "processor/expr/text.h"

namespace weir::processor {
namespace {

template <class T>
void put_native(std::string& out, T value) {
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}

std::string_view take_typed_bytes(std::string_view& in, size_t size) {
  CHECK(size <= in.size(), "a typed row is complete", size, in.size());
  const std::string_view bytes = in.substr(0, size);
  in.remove_prefix(size);
  return bytes;
}

template <class T>
T take_native(std::string_view& in) {
  T value{};
  std::memcpy(&value, take_typed_bytes(in, sizeof value).data(), sizeof value);
  return value;
}

void put_typed(std::string& out, const TableColumn& column, const Vector& v, size_t row) {
  if (v.null[row]) return put_native(out, TypeKind::null);
  put_native(out, v.type.kind);
  put_native(out, static_cast<uint8_t>(v.type.precision));
  put_native(out, static_cast<uint8_t>(v.type.scale));
  if (v.type.kind == TypeKind::row) {
    for (size_t f = 0; f < column.fields.size(); ++f) put_typed(out, column.fields[f], *v.fields[f], row);
  } else if (v.type.is_string()) {
    put_native(out, static_cast<uint32_t>(v.strings[row].size()));
    out += v.strings[row];
  } else if (v.type.is_float()) {
    put_native(out, v.reals[row]);
  } else {
    put_native(out, v.ints[row]);
  }
}

void take_typed(std::string_view& in, TypedValue& out) {
  Vector& v = out.vector;
  Type type = v.type;
  type.kind = take_native<TypeKind>(in);
  v.null[0] = type.kind == TypeKind::null;
  if (out.is_null()) return;
  type.precision = take_native<uint8_t>(in);
  type.scale = take_native<uint8_t>(in);
  if (type != v.type) v.reset(type, 1);
  if (type.kind == TypeKind::row) {
    for (TypedValue& field : out.fields) take_typed(in, field);
  } else if (type.is_string()) {
    const auto size = take_native<uint32_t>(in);
    v.strings[0] = take_typed_bytes(in, size);
  } else if (type.is_float()) {
    v.reals[0] = take_native<double>(in);
  } else {
    v.ints[0] = take_native<int64_t>(in);
  }
}

TypedValue typed_value_for(const std::string& name, const TableColumn& column) {
  TypedValue out{name, Vector(column.type, 1)};
  for (const TableColumn& field : column.fields) out.fields.push_back(typed_value_for(field.name, field));
  return out;
}

}  // namespace

TypedRowWriter::TypedRowWriter(const std::vector<RecordField>& fields) {
  for (const RecordField& f : fields) columns_.emplace_back(*f.column).number = f.number;
}

void TypedRowWriter::append(std::string& out, const std::vector<const Vector*>& values, size_t row) const {
  for (const TableColumn& c : columns_) put_typed(out, c, *values[static_cast<size_t>(c.number)], row);
}

void TypedValue::append_json(std::string& out) const {
  if (is_null()) {
    out += "null";
  } else if (type().kind != TypeKind::row) {
    append_json_value(out, vector, 0, {});
  } else {
    out += '{';
    for (const TypedValue& field : fields) {
      if (&field != fields.data()) out += ',';
      append_json_string(out, field.name);
      field.append_json(out += ':');
    }
    out += '}';
  }
}

std::string TypedValue::text() const {
  std::string out;
  if (type().is_text() && !is_null()) return append_decoded(out, vector.strings[0]), out;
  append_json(out);
  return out.starts_with('"') ? out.substr(1, out.size() - 2) : out;  // other types need no escapes
}

TypedRow::TypedRow(const std::vector<RecordField>& fields) : row_{{}, Vector(kRow, 1)} {
  for (const RecordField& f : fields) row_.fields.push_back(typed_value_for(f.name, *f.column));
}

Status TypedRow::read(std::string_view bytes) {
  if (!bytes.starts_with('{')) {
    for (TypedValue& value : row_.fields) take_typed(bytes, value);
    return {};
  }
  json_values_.arena().clear();
  if (JsonReader in(bytes); read_json(in, bytes, row_)) return {};
  return Error::complete(ErrorCode::invalid_record, "job", "a value is outside the range of its column's type");
}

void TypedRow::make_json(std::string& bytes) {
  if (!bytes.empty() && !bytes.starts_with('{') && read(bytes)) bytes = json();
}

bool TypedRow::read_json(JsonReader& in, std::string_view json, TypedValue& out) {
  if (out.type().kind == TypeKind::row && in.accept('{')) {
    out.vector.null[0] = 0;
    std::string name;
    for (TypedValue& field : out.fields) {
      in.accept(',');
      if (!in.name(name) || !read_json(in, json, field)) return false;
    }
    return in.accept('}');
  }
  const size_t from = in.position();
  JsonReader::Value value;
  if (!out.type().is_collection()) return in.value(value) && json_values_.store(value, out.vector, 0);
  if (!in.skip_value()) return false;
  out.vector.strings[0] = json.substr(from, in.position() - from);
  out.vector.null[0] = out.vector.strings[0] == "null";
  return true;
}

}  // namespace weir::processor
