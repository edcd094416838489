#include "processor/formats/rows/typed_row.h"

#include "base/text/characters.h"
#include "base/util/short_bytes.h"
#include "processor/expr/text.h"

namespace weir::processor {
namespace {

/// Collects short values on the stack, because each append to a string costs more than such a value.
class TypedOutput {
 public:
  explicit TypedOutput(std::string& out) : out_(out) {}

  /// Returns how much of the buffer is in use afterwards. `is_top`: the columns have their indexes as numbers.
  size_t put(const std::vector<TableColumn>& columns, const Vector* const* values, size_t row, size_t used,
             bool is_top) {
    for (const TableColumn& column : columns) {
      const Vector& v = is_top ? *values[column.number] : **values++;
      const TypedCell cell = typed_cell(v, row);
      if (used + 11 + kShortBytes > sizeof buffer_) used = flush(used);
      buffer_[used++] = static_cast<uint8_t>(cell.type.kind);
      if (cell.type.kind == TypeKind::null) continue;
      buffer_[used++] = static_cast<uint8_t>(cell.type.precision);
      buffer_[used++] = static_cast<uint8_t>(cell.type.scale);
      if (cell.type.kind == TypeKind::row) {
        used = put(column.fields, v.fields.data(), row, used, false);
      } else if (!cell.type.is_string()) {
        store_le(buffer_ + used, cell.word);
        used += 8;
      } else {
        store_le(buffer_ + used, static_cast<uint32_t>(cell.bytes.size()));
        used += 4;
        if (cell.bytes.size() > kShortBytes) {
          used = flush(used);
          out_ += cell.bytes;
        } else {
          copy_bytes(buffer_ + used, cell.bytes.data(), cell.bytes.size());
          used += cell.bytes.size();
        }
      }
    }
    return used;
  }
  size_t flush(size_t used) {
    out_ += as_string({buffer_, used});
    return 0;
  }

 private:
  static constexpr size_t kShortBytes = 128;
  std::string& out_;
  uint8_t buffer_[512];
};

void take_typed(std::string_view& in, TypedValue& out) {
  Vector& v = out.vector;
  TypedCell cell = take_typed_cell(in);
  v.null[0] = cell.type.kind == TypeKind::null;
  if (out.is_null()) return;
  cell.type.element = v.type.element;
  if (cell.type != v.type) v.reset(cell.type, 1);
  if (v.type.kind == TypeKind::row) {
    for (TypedValue& field : out.fields) take_typed(in, field);
  } else if (v.type.is_string()) {
    v.strings[0] = cell.bytes;
  } else if (v.type.is_float()) {
    v.reals[0] = std::bit_cast<double>(cell.word);
  } else {
    v.ints[0] = cell.word;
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
  TypedOutput output(out);
  output.flush(output.put(columns_, values.data(), row, 0, true));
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
  if (type().is_text() && !is_null()) {
    append_decoded(out, vector.strings[0]);
    return out;
  }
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
