#include "processor/formats/json/json_writer.h"

#include <charconv>
#include <utility>

#include "base/util/short_bytes.h"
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
        if (static_cast<unsigned char>(c) < 0x20 || c == '"' || c == '\\') return nullptr;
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

JsonWriter::Field JsonWriter::field_of(const std::string& name, const TableColumn& column, size_t index) {
  Field f{{}, index, {}};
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
    if (v.null[row])
      out += "null";
    else if (v.type.kind == TypeKind::row)
      append_object(out, f.fields, v.fields, row);
    else
      append_json_value(out, v, row, style_);
  }
  *end++ = '}';
  flush();
}

}  // namespace weir::processor
