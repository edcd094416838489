#include "processor/formats/json/json_writer.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/util/check.h"
#include "base/util/short_bytes.h"
#include "processor/expr/decimal.h"
#include "processor/expr/text.h"

namespace weir::processor {
namespace {

constexpr size_t kShortValueBytes = 64;

/// Writes a value of the most common types, if it takes at most kShortValueBytes. Returns its end, or else null.
char* put_short_value(char* out, const Vector& v, size_t row, const JsonStyle& style) {
  switch (v.type.kind) {
    case TypeKind::integer:
    case TypeKind::bigint:
      return std::to_chars(out, out + kShortValueBytes, v.ints[row]).ptr;
    case TypeKind::timestamp:
      *out++ = '"';
      out = put_timestamp(out, truncate_millis(v.ints[row], v.type.precision), style.separator);
      break;
    case TypeKind::string:
      if (v.strings[row].size() > kShortValueBytes - 2) return nullptr;
      *out++ = '"';
      for (char c : v.strings[row]) {
        // Bytes beyond ASCII are negative here: they have to be checked for UTF-8.
        if (static_cast<signed char>(c) < 0x20 || c == '"' || c == '\\') return nullptr;
        *out++ = c;
      }
      break;
    default:
      return nullptr;
  }
  *out++ = '"';
  return out;
}

}  // namespace

JsonWriter::JsonWriter(const JsonFormat& format, const std::vector<RecordField>& fields)
    : style_{format.timestamps == TimestampFormat::sql ? ' ' : 'T', format.plain_decimals},
      leave_out_nulls_(format.ignore_null_fields) {
  for (const RecordField& f : fields) fields_.push_back(field_of(f.name, *f.column, static_cast<size_t>(f.number)));
}

JsonWriter::Field JsonWriter::field_of(const std::string& name, const TableColumn& column, size_t index) const {
  Field f{{}, index, {}};
  if (column.type.is_collection() && (style_.separator != ' ' || style_.plain_decimals || leave_out_nulls_))
    f.restyled = std::make_shared<const TableColumn>(column);
  append_json_string(f.name, name);
  f.name += ':';
  for (size_t i = 0; i < column.fields.size(); ++i)
    f.fields.push_back(field_of(column.fields[i].name, column.fields[i], i));
  return f;
}

void JsonWriter::append(std::string& out, const std::vector<const Vector*>& values, size_t row) const {
  append_object(out, fields_, values, row);
}

void JsonWriter::append_object(std::string& out, const std::vector<Field>& fields,
                               const std::vector<const Vector*>& values, size_t row) const {
  // Short fields are collected on the stack, as every append to a string is a call.
  char text[512];
  char* end = text;
  auto flush = [&] { out.append(text, static_cast<size_t>(std::exchange(end, text) - text)); };
  *end++ = '{';
  bool first = true;
  for (const Field& f : fields) {
    const Vector& v = *values[f.index];
    if (v.null[row] && leave_out_nulls_) continue;
    if (!std::exchange(first, false)) *end++ = ',';
    if (!v.null[row] && f.name.size() + kShortValueBytes + 1 <= static_cast<size_t>(std::end(text) - end)) {
      copy_bytes(end, f.name.data(), f.name.size());
      if (char* value_end = put_short_value(end + f.name.size(), v, row, style_)) {
        end = value_end;
        continue;
      }
    }
    flush();
    out += f.name;
    if (v.null[row]) {
      out += "null";
    } else if (v.type.kind == TypeKind::row) {
      append_object(out, f.fields, v.fields, row);
    } else if (f.restyled) {
      JsonReader in(v.strings[row]);
      append_restyled(out, in, *f.restyled);
    } else {
      append_json_value(out, v, row, style_);
    }
  }
  *end++ = '}';
  flush();
}

/// Copies the next value of a collection, which holds its values as the format writes them by default.
void JsonWriter::append_restyled(std::string& out, JsonReader& in, const TableColumn& column) const {
  const bool array = column.type.kind == TypeKind::array, is_row = column.type.kind == TypeKind::row;
  if ((is_row || column.type.is_collection()) && in.accept(array ? '[' : '{')) {
    const TableColumn element = column.element_column();
    out += array ? '[' : '{';
    const size_t begin = out.size();
    std::string name;
    for (size_t f = 0; !in.accept(array ? ']' : '}') && !in.at_end(); ++f) {
      const size_t before = out.size();
      in.accept(',');
      if (before > begin) out += ',';
      if (!array && in.name(name)) append_json_string(out, name), out += ':';
      append_restyled(out, in, is_row && f < column.fields.size() ? column.fields[f] : element);
      if (is_row && leave_out_nulls_ && out.ends_with(":null")) out.resize(before);
    }
    out += array ? ']' : '}';
    return;
  }
  JsonReader::Value value;
  const bool read = in.value(value);
  CHECK(read, "a collection is JSON", in.problem());
  std::optional<Int128> decimal;
  if (value.kind == JsonReader::Kind::string) {
    if (column.type.is_any_timestamp()) std::ranges::replace(value.text, ' ', style_.separator);
    append_json_string(out, value.text);
  } else if (style_.plain_decimals && column.type.is_decimal() && parse_decimal(value.text, column.type, decimal) &&
             decimal) {
    append_decimal(out, *decimal, column.type.scale);
  } else {
    out += value.text;
  }
}

}  // namespace weir::processor
