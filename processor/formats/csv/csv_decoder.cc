#include "processor/formats/csv/csv_decoder.h"

#include <algorithm>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/characters.h"
#include "base/text/json_text.h"
#include "processor/expr/date_time.h"
#include "processor/expr/text.h"

namespace weir::processor {

using Outcome = RecordDecoder::Outcome;

namespace {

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
    : format_(format), headers_(format, fields), values_(JsonFormat{}), storage_(value_count), columns_(value_count) {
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
  if (const size_t t = field.find('T'); format_.of_file && out.type.is_any_timestamp() && t == 10)
    return values_.store_string(std::string(field).replace(t, 1, " "), out, row);
  std::optional<int64_t> shorter;
  if (out.type.kind == TypeKind::date) shorter = parse_date(field, true);
  if (out.type.kind == TypeKind::time) shorter = parse_time(std::string(field) + ":00", false);
  if (shorter) out.ints[row] = *shorter, out.null[row] = 0;
  return shorter.has_value();
}

bool CsvDecoder::is_value(std::string_view field, Type type) {
  if (type.is_boolean()) return exported_boolean(trim_blanks(field)).has_value();
  tried_.reset(type, 1);
  return store(field, tried_, 0);
}

bool CsvDecoder::begins_like_header(std::string_view record) {
  if (record.empty() || (is_digit(record[0]) && !headers_.may_begin_name(record[0]))) return false;
  std::string_view field;
  bool last = false;
  for (int i = 0; i < 2 && !last && !record.empty(); ++i) {
    const char first = record[0];
    if (headers_.may_begin_name(first) || first == format_.quote || first == '\t' || format_.escape) {
      if (!take_field(record, field, last)) return false;
      if (headers_.names_column(field)) return true;
    } else {
      const size_t end = record.find(format_.delimiter);
      if (end == std::string_view::npos) return false;
      record.remove_prefix(end + 1);
    }
  }
  return false;
}

CsvLine CsvDecoder::kind_of(std::string_view record, bool at_top) {
  if (!at_top && !begins_like_header(record)) return {};
  std::string_view rest = record, field;
  CsvHeaders::Cells cells;
  for (bool last = false; !last && take_field(rest, field, last);) {
    const Type type = cells.texts.size() < fields_.size() ? fields_[cells.texts.size()].type : kString;
    if (!type.is_text() && type != kBytes && !trim_blanks(field).empty())
      ++(is_value(field, type) ? cells.values : cells.misfits);
    cells.texts.push_back(field);
  }
  if (const auto other = at_top && cells.texts.size() < fields_.size() ? other_delimiter(record) : std::nullopt) {
    std::string first(record.substr(0, record.find(*other)));
    std::erase(first, '"');
    if (headers_.names_column(first)) return {CsvLine::Kind::misfit, "its header has too few fields" + hint(record)};
  }
  return headers_.judge(cells, at_top);
}

std::optional<char> CsvDecoder::other_delimiter(std::string_view record) const {
  for (const char other : {';', '\t', ',', '|'})
    if (other != format_.delimiter &&
        static_cast<size_t>(std::ranges::count(record, other)) + 1 >= std::max<size_t>(fields_.size(), 2))
      return other;
  return std::nullopt;
}

bool CsvDecoder::is_foreign(std::string_view record, size_t count, std::string_view last_field) {
  if (count == 1 && !is_value(last_field, fields_[0].type)) return true;
  // Within quotes or in a later field, another delimiter is just text.
  const std::optional<char> other = other_delimiter(record);
  return other && record[0] != format_.quote && record.find(*other) < record.find(format_.delimiter);
}

std::string CsvDecoder::hint(std::string_view record) const {
  if (format_.of_file && !format_.escape && record.find("\\\"") != std::string_view::npos)
    return "; if a backslash escapes quotes, as with Spark, set 'csv.escape-character' = '\\'";
  if (const std::optional<char> other = other_delimiter(record)) {
    const std::string written = other == '\t' ? "\\t" : std::string(1, *other);
    return "; if `" + written + "` separates the fields, set 'csv.field-delimiter' = '" + written + "'";
  }
  if (format_.of_file && !format_.trim_spaces &&
      record.substr(std::min(record.find(format_.delimiter), record.size()))
          .starts_with(std::string{format_.delimiter, ' '}))
    return "; if blanks follow the delimiters, set 'csv.trim-spaces' = 'true'";
  return {};
}

std::optional<Outcome> CsvDecoder::take_header(std::string_view record) {
  using Kind = CsvLine::Kind;
  if (format_.header && record.size() == 5 && record.starts_with("sep=") && record[4] == format_.delimiter)
    return Outcome::skipped;  // Excel's
  const CsvLine line = kind_of(record, false);
  if (line.kind == Kind::row) return std::nullopt;
  if (line.kind == Kind::header || (line.kind == Kind::doubtful && format_.header)) return Outcome::skipped;
  std::string why = line.problem + (format_.header ? "" : ", or set 'csv.header' = 'false' if this is a row");
  if (line.kind == Kind::doubtful) return broken(std::move(why));
  failure_ = std::move(why);
  return Outcome::failed;  // whatever errors are ignored: the rows that follow would look right
}

Outcome CsvDecoder::decode(std::string_view value, size_t /*readable*/, size_t row) {
  for (const Field& f : fields_)
    if (f.out) f.out->null[row] = 1;
  if (value.starts_with("\xEF\xBB\xBF")) value.remove_prefix(3);
  std::string_view rest = value, field;
  if (!format_.of_file) {  // files/file_rows.cc has left these out
    if (trim_blanks(rest).empty() && rest.find(format_.delimiter) == std::string_view::npos) return Outcome::skipped;
    if (format_.allow_comments && rest[0] == '#') return Outcome::skipped;
    if (const auto header = format_.no_header ? std::nullopt : take_header(value)) return *header;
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
                    json_text(field.substr(0, 60)) + std::string(time_zone_hint(trim_blanks(field), f.type)) +
                    (is_column_name(field, f.name) ? "; if this is a header, set 'csv.header' = 'true'" : hint(value)));
  }
  if (count < fields_.size() &&
      (!format_.ignore_parse_errors || format_.needs_all_fields || is_foreign(value, count, field)))
    return broken("it has " + std::to_string(count) + " fields for " + std::to_string(fields_.size()) + " columns" +
                  hint(value));
  return Outcome::decoded;
}

}  // namespace weir::processor
