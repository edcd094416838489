#include "processor/formats/csv/csv_writer.h"

#include <algorithm>

#include "processor/expr/decimal.h"
#include "processor/expr/text.h"
#include "processor/formats/json/json_values.h"

namespace weir::processor {

namespace {

/// Jackson's CsvEncoder quotes every longer text instead of looking into it.
constexpr size_t kCheckedMax = 24;

size_t utf16_length(std::string_view s) {
  size_t n = 0;
  for (char c : s) n += (static_cast<unsigned char>(c) & 0xC0) != 0x80, n += static_cast<unsigned char>(c) >= 0xF0;
  return n;
}

}  // namespace

CsvWriter::CsvWriter(const CsvFormat& format, const std::vector<RecordField>& fields) : format_(format) {
  for (const RecordField& f : fields) columns_.push_back(static_cast<size_t>(f.number));
}

void CsvWriter::append_text(std::string& out, std::string_view text) const {
  auto special = [&](char c) {
    return (format_.quote && c == *format_.quote) || (format_.escape && c == *format_.escape);
  };
  // Up to the greater of delimiter and quote, any character may be special: a blank or a plus sign is quoted too.
  auto highest = static_cast<unsigned char>(std::max(format_.delimiter, format_.quote.value_or('\0')));
  bool quoted = format_.quote &&
                (utf16_length(text) > kCheckedMax || std::any_of(text.begin(), text.end(), [&](char c) {
                   return static_cast<unsigned char>(c) <= highest || special(c);
                 }));
  if (!quoted) return void(out += text);
  out += *format_.quote;
  for (char c : text) {
    if (special(c)) out += c;
    out += c;
  }
  out += *format_.quote;
}

void CsvWriter::append(std::string& out, const std::vector<const Vector*>& values, size_t row) const {
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (i) out += format_.delimiter;
    const Vector& v = *values[columns_[i]];
    if (v.null[row]) {
      out += format_.null_literal.value_or("");
      continue;
    }
    std::string text;
    if (v.type.is_text()) {
      text = v.strings[row];
    } else if (v.type.is_decimal() && !format_.short_decimals) {
      append_decimal(text, load_decimal(v.strings[row]), v.type.scale);
    } else {
      append_json_value(text, v, row, {});
      if (text[0] == '"') text = text.substr(1, text.size() - 2);
    }
    if (v.type.is_numeric() || v.type.is_boolean() || (v.type.is_decimal() && !format_.quotes_decimals))
      out += text;
    else
      append_text(out, text);
  }
}

}  // namespace weir::processor
