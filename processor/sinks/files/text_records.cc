#include "processor/sinks/files/text_records.h"

#include <algorithm>

#include "base/text/ascii.h"

namespace weir::processor {
namespace {

constexpr size_t kNoRecordEnd = std::string_view::npos;
constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
constexpr int kRecordDepthMax = 1000;
/// How much may be searched in vain for the ends of broken records: a base, and a multiple of the text so far.
constexpr uint64_t kVainBytesBase = 4 * TextRecords::kBytesMax, kVainBytesPerByte = 8;

bool breaks_line(char c) { return c == '\n' || c == '\r'; }
size_t first_line_length(std::string_view text) { return text.find_first_of("\r\n"); }

}  // namespace

int64_t TextRecords::line() const {
  int64_t number = lines_before_ + 1;
  const std::string_view before(text_.data(), record_at_);
  for (const char c : {'\n', '\r'})
    for (size_t i = before.find(c); i != kNoRecordEnd; i = before.find(c, i + 1))
      number += c == '\n' || text_[i + 1] != '\n';
  return number;
}

TextRecords::RecordEnd TextRecords::csv_end(std::string_view text, bool is_all) const {
  const CsvFormat& csv = *csv_;
  if (csv.allow_comments && text.starts_with('#')) return {first_line_length(text)};
  bool quoted = false, may_open = true;  // at the start of a field, or in a doubled quote
  size_t fields = 1;
  size_t inner_break = kNoRecordEnd;  // the first line break in the quotes of this field
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == csv.quote && (quoted || may_open)) {
      quoted = !quoted;
      may_open = true;
    } else if (quoted) {
      if (c == csv.escape)
        ++i;
      else if (breaks_line(c) && rules_ != CountingRules::v0_3)
        inner_break = std::min(inner_break, i);
    } else if (inner_break != kNoRecordEnd && c != csv.delimiter && c != ' ' && !breaks_line(c)) {
      return {inner_break, i};  // what has closed the quote was meant to open another one
    } else if (c == csv.escape) {
      ++i;
      may_open = false;
    } else if (breaks_line(c)) {
      return checked_by_columns(text.substr(0, i), fields);
    } else {
      may_open = c == csv.delimiter || (may_open && csv.trim_spaces && (c == ' ' || c == '\t'));
      if (c != csv.delimiter) continue;
      ++fields;
      inner_break = kNoRecordEnd;
    }
  }
  return is_all && !quoted ? checked_by_columns(text, fields) : RecordEnd{kNoRecordEnd};
}

TextRecords::RecordEnd TextRecords::checked_by_columns(std::string_view record, size_t fields) const {
  const CsvFormat& csv = *csv_;
  const bool has_spare_delimiter = csv.allow_trailing_delimiter && record.ends_with(csv.delimiter);
  const bool fits = fields == columns_ ||
                    (fields > columns_ && (csv.ignore_more_fields || (fields == columns_ + 1 && has_spare_delimiter)));
  const size_t first = fits || columns_ < 2 || rules_ == CountingRules::v0_3 ? kNoRecordEnd : first_line_length(record);
  if (first == kNoRecordEnd) return {record.size()};
  std::string_view second = record.substr(std::min(record.find_first_not_of("\r\n", first), record.size()));
  second = second.substr(0, first_line_length(second));
  const auto is_full = [&](std::string_view line) {
    return static_cast<size_t>(std::ranges::count(line, csv.delimiter)) + 1 >= columns_;
  };
  // A record may just lack its last fields. So it is only cut if its first two lines look like rows of one table.
  const bool are_rows = is_full(second) && (fields > columns_ || (is_full(record.substr(0, first)) &&
                                                                  is_digit(record[0]) == is_digit(second[0])));
  return {are_rows ? first : record.size(), record.size()};
}

TextRecords::RecordEnd TextRecords::json_end(std::string_view text) const {
  if (!text.starts_with('{')) return {in_array_ ? text.find_first_of(",]\r\n") : first_line_length(text)};
  int depth = 0;
  char before = ':';
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') {
      for (++i; i < text.size() && text[i] != '"'; i += text[i] == '\\' ? 2 : 1)
        if (breaks_line(text[i])) return {first_line_length(text), i};
    } else if (c == '{') {
      if (++depth > kRecordDepthMax || (before != ':' && before != ',' && before != '['))
        return {first_line_length(text), i};
    } else if (c == '}' && --depth == 0) {
      return {i + 1};
    }
    if (c > ' ') before = c;
  }
  return {kNoRecordEnd};
}

void TextRecords::skip_separators() {
  // A CR stays until it is known whether an LF follows.
  while (at_ + (ended_ ? 0 : 1) < text_.size()) {
    const char c = text_[at_];
    if (std::string_view(text_).substr(at_).starts_with(kUtf8Mark)) {
      at_ += kUtf8Mark.size();
    } else if (!csv_ && c == (in_array_ ? ']' : '[')) {
      ++at_;
      in_array_ = !in_array_;
    } else if (!csv_ && (c == ' ' || c == '\t' || c == ',' || breaks_line(c))) {
      ++at_;
    } else {
      return;
    }
  }
}

Status TextRecords::read_more() {
  lines_before_ = line() - 1;
  text_.erase(0, at_);
  record_at_ = at_ = 0;
  // next() searches an unfinished record from its start, so the text doubles between two searches.
  const size_t enough = std::min(2 * text_.size(), kBytesMax + 1);
  do {
    TRY_ASSIGN(const bool more, read_(text_));
    ended_ = !more;
  } while (!ended_ && text_.size() < enough);
  return {};
}

Result<std::optional<std::string_view>> TextRecords::next() {
  for (;;) {
    skip_separators();
    record_at_ = at_;
    const std::string_view rest = std::string_view(text_).substr(at_), text = rest.substr(0, kBytesMax);
    if (rest.empty() && ended_) return std::optional<std::string_view>();
    const bool is_long = rest.size() > kBytesMax, is_all = ended_ && !is_long;
    RecordEnd end = csv_ ? csv_end(text, is_all) : json_end(text);
    if (end.length == kNoRecordEnd && (ended_ || is_long)) end = {first_line_length(text), text.size()};
    if (end.length == kNoRecordEnd && is_long) return ErrorCode::message_too_large;
    const size_t length = std::min(end.length, rest.size());
    if (!ended_ && length + 2 > rest.size()) {
      TRY(read_more());
      continue;
    }
    record_bytes_ += length;
    vain_bytes_ += end.searched - std::min(end.searched, length);
    if (vain_bytes_ > kVainBytesBase + kVainBytesPerByte * record_bytes_) return ErrorCode::invalid_record;
    at_ += length;
    if (csv_ && length < rest.size()) at_ += rest.substr(length).starts_with("\r\n") ? 2 : 1;
    return std::optional(text.substr(0, length));
  }
}

}  // namespace weir::processor
