#include "processor/formats/csv/csv_decoder.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/characters.h"
#include "base/text/json_text.h"
#include "processor/expr/date_time.h"
#include "processor/expr/text.h"

namespace weir::processor {

using Outcome = RecordDecoder::Outcome;

namespace {

/// "Order ID" names the column order_id.
bool is_column_name(std::string_view field, std::string_view column) {
  auto take = [](std::string_view& s) {
    while (!s.empty() && std::string_view(" _-").find(s[0]) != std::string_view::npos) s.remove_prefix(1);
    if (s.empty()) return EOF;
    return static_cast<int>(lower_case(take_character(s)));
  };
  for (int c; (c = take(field)) == take(column);)
    if (c == EOF) return true;
  return false;
}

/// As databases and spreadsheets export it.
std::optional<bool> exported_boolean(std::string_view field) {
  for (const auto& [yes, no] : {std::pair("true", "false"), {"t", "f"}, {"1", "0"}, {"yes", "no"}, {"y", "n"}}) {
    if (equals_ignore_case(field, yes)) return true;
    if (equals_ignore_case(field, no)) return false;
  }
  return std::nullopt;
}

}  // namespace

CsvDecoder::CsvDecoder(const CsvFormat& format, const std::vector<RecordField>& fields, size_t value_count,
                       const std::vector<int>& wanted)
    : format_(format), values_(JsonFormat{}), storage_(value_count), columns_(value_count) {
  for (const RecordField& f : fields) {
    auto n = static_cast<size_t>(f.number);
    bool read = false;
    for (int w : wanted) read = read || w == f.number;
    if (read) {
      storage_[n].reset(f.column->type);
      columns_[n] = &storage_[n];
    }
    fields_.push_back({f.name, f.column->type, read ? &storage_[n] : nullptr});
  }
}

Outcome CsvDecoder::broken(std::string why) {
  if (format_.ignore_parse_errors) return Outcome::dropped;
  failure_ = std::move(why);
  return Outcome::failed;
}

bool CsvDecoder::take_field(std::string_view& rest, std::string_view& field, bool& last) {
  std::string text;
  size_t i = 0;
  auto is_space = [&](char c) { return format_.trim_spaces && (c == ' ' || c == '\t') && c != format_.delimiter; };
  while (!rest.empty() && is_space(rest[0])) rest.remove_prefix(1);
  const bool quoted = format_.quote && !rest.empty() && rest[0] == *format_.quote;
  bool copied = false;
  auto unescaped = [&](char c) { return c == '0' ? '\0' : c == 'n' ? '\n' : c == 'r' ? '\r' : c == 't' ? '\t' : c; };
  size_t begin = quoted ? 1 : 0, end = std::string_view::npos;
  for (i = begin; i < rest.size(); ++i) {
    char c = rest[i];
    bool quote = quoted && c == *format_.quote;
    if (quote && (i + 1 == rest.size() || rest[i + 1] != c)) break;
    if (!quoted && (c == format_.delimiter || c == '\n' || c == '\r')) break;
    if (quote || (format_.escape && c == *format_.escape)) {
      if (!copied) text.assign(rest.substr(begin, i - begin)), copied = true;
      if (++i < rest.size()) text += quote ? c : unescaped(rest[i]);
    } else if (copied) {
      text += c;
    }
  }
  end = i;
  field = copied ? values_.arena().copy(text) : rest.substr(begin, end - begin);
  if (quoted) {
    if (i == rest.size()) return false;
    for (++i; i < rest.size() && rest[i] == ' ';) ++i;
  }
  while (!quoted && !field.empty() && is_space(field.back())) field.remove_suffix(1);
  last = i >= rest.size() || rest[i] != format_.delimiter;
  if (last && i < rest.size() && rest[i] != '\n' && rest[i] != '\r') return false;
  rest.remove_prefix(std::min(rest.size(), i + 1));
  return true;
}

bool CsvDecoder::store(std::string_view field, Vector& out, size_t row) {
  if ((format_.null_literal && field == *format_.null_literal) ||
      (field.empty() &&
       (format_.empty_is_null || (format_.of_file && !out.type.is_text() && out.type.kind != TypeKind::bytes)))) {
    out.null[row] = 1;
    return true;
  }
  if (format_.of_file && out.type.is_boolean()) {
    const std::optional<bool> value = exported_boolean(trim_blanks(field));
    return value && values_.store_boolean(*value, out, row);
  }
  if (values_.store_string(out.type.is_any_timestamp() ? trim_blanks(field) : field, out, row)) return true;
  if (format_.times_as_in_json) return false;
  if (const size_t t = field.find('T'); format_.of_file && out.type.is_any_timestamp() && t == 10)
    return values_.store_string(std::string(field).replace(t, 1, " "), out, row);
  std::optional<int64_t> shorter;
  if (out.type.kind == TypeKind::date) shorter = parse_date(field, true);
  if (out.type.kind == TypeKind::time) shorter = parse_time(std::string(field) + ":00", false);
  if (shorter) out.ints[row] = *shorter, out.null[row] = 0;
  return shorter.has_value();
}

std::optional<Outcome> CsvDecoder::take_header(std::string_view rest) {
  if (rest.size() == 5 && rest.starts_with("sep=") && rest[4] == format_.delimiter) return Outcome::skipped;  // Excel's
  std::optional<std::string> misplaced;
  std::string_view field;
  bool last = false;
  for (const Field& f : fields_) {
    if (last || !take_field(rest, field, last)) return std::nullopt;
    auto named = [&](const Field& any) { return is_column_name(field, any.name); };
    if (named(f)) continue;
    if (std::none_of(fields_.begin(), fields_.end(), named)) return std::nullopt;
    if (!misplaced) misplaced = "its header has `" + std::string(field) + "` where the table has `" + f.name + "`";
  }
  if (!misplaced) return Outcome::skipped;
  failure_ = *misplaced + "; declare the columns in the order of the header";
  return Outcome::failed;  // whatever errors are ignored: the rows that follow would look right
}

std::string CsvDecoder::hint(std::string_view record) const {
  if (format_.of_file && !format_.escape && record.find("\\\"") != std::string_view::npos)
    return "; if a backslash escapes quotes, as with Spark, set 'csv.escape-character' = '\\'";
  for (const auto& [other, written] : {std::pair(';', ";"), std::pair('\t', "\\t"), std::pair(',', ",")})
    if (other != format_.delimiter &&
        static_cast<size_t>(std::count(record.begin(), record.end(), other)) + 1 >= std::max<size_t>(fields_.size(), 2))
      return std::string("; if `") + written + "` separates the fields, set 'csv.field-delimiter' = '" + written + "'";
  if (format_.of_file && !format_.trim_spaces &&
      record.substr(std::min(record.find(format_.delimiter), record.size()))
          .starts_with(std::string{format_.delimiter, ' '}))
    return "; if blanks follow the delimiters, set 'csv.trim-spaces' = 'true'";
  return {};
}

Outcome CsvDecoder::decode(std::string_view value, size_t /*readable*/, size_t row) {
  for (const Field& f : fields_)
    if (f.out) f.out->null[row] = 1;
  if (value.starts_with("\xEF\xBB\xBF")) value.remove_prefix(3);
  std::string_view rest = value, field;
  if (!format_.of_file) {  // files/file_rows.cc has left these out
    if (trim_blanks(rest).empty() && rest.find(format_.delimiter) == std::string_view::npos) return Outcome::skipped;
    if (format_.allow_comments && rest[0] == '#') return Outcome::skipped;
    if (const auto header = format_.header ? take_header(value) : std::nullopt) return *header;
  }
  size_t count = 0;
  for (bool last = false; !last; ++count) {
    if (count == fields_.size() && format_.ignore_more_fields) break;
    if (!take_field(rest, field, last))
      return broken("field " + std::to_string(count + 1) + " is not quoted properly" +
                    (format_.of_file || std::count(value.begin(), value.end(), *format_.quote) % 2 == 0
                         ? hint(value)
                         : "; `weir produce` ends a record at each line break, also inside a cell"));
    if (count == fields_.size()) {
      if (last && format_.allow_trailing_delimiter && trim_blanks(field).empty()) break;
      return broken("it has more fields than the " + std::to_string(count) + " columns" + hint(value));
    }
    const Field& f = fields_[count];
    if (!f.out) continue;
    if (f.type.is_text() && find_invalid_utf8(field) != std::string_view::npos)
      return broken("field `" + f.name + "` is not UTF-8; save the file with the encoding UTF-8");
    if (store(field, *f.out, row)) continue;
    f.out->null[row] = 1;
    if (!format_.ignore_parse_errors)
      return broken("field `" + f.name + "` is not a valid " + type_name(f.type) + ": " +
                    json_text(field.substr(0, 60)) +
                    (is_column_name(field, f.name) ? "; if this is a header, set 'csv.header' = 'true'" : hint(value)));
  }
  if (count < fields_.size() && (!format_.ignore_parse_errors || format_.needs_all_fields))
    return broken("it has " + std::to_string(count) + " fields for " + std::to_string(fields_.size()) + " columns" +
                  hint(value));
  return Outcome::decoded;
}

}  // namespace weir::processor
