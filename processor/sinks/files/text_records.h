#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/util/result.h"
#include "processor/table/table.h"

namespace weir::processor {

/// The rules that decide what counts as a record of a file. Checkpoints count records, so a job that has begun to read
/// its files keeps its rules. The numbers are stored.
enum class CountingRules : uint8_t {
  v0_3 = 0,  // a stray quote reaches to the next one, and a header is only the first line with all the names
  current = 1,
};

/// Cuts text into the records of CSV or JSON, which may span lines. The elements of a JSON array are records, too. A
/// record without a proper end ends with its first line, so that the decoder refuses only that. The records do not
/// depend on the pieces in which the text comes, and change only with new CountingRules.
class TextRecords {
 public:
  static constexpr size_t kBytesMax = 16 << 20;
  /// Appends text; false at the end.
  using Read = std::function<Result<bool>(std::string&)>;
  /// `format` must outlive it. `columns` is how many fields a record of CSV should have, or 0 if that is unknown.
  TextRecords(const Format& format, Read read, size_t columns = 0, CountingRules rules = CountingRules::current)
      : csv_(std::get_if<CsvFormat>(&format)), read_(std::move(read)), columns_(columns), rules_(rules) {}

  /// Valid until the next call; nothing at the end. Errors: those of `read`; message_too_large for a line over
  /// kBytesMax; invalid_record once so many records have lacked their end that the search would take quadratic time.
  Result<std::optional<std::string_view>> next();
  /// Where the last record begins.
  int64_t line() const;
  bool is_in_array() const { return in_array_; }

 private:
  struct RecordEnd {
    size_t length;
    size_t searched = 0;  // if the record is broken: how far its end was looked for
  };

  void skip_separators();
  /// The length of the first record; npos if it does not end within the text.
  RecordEnd csv_end(std::string_view text, bool is_all) const;
  /// For a record whose quotes are in order. Where it spans lines, these may still be rows between two stray quotes.
  RecordEnd checked_by_columns(std::string_view record, size_t fields) const;
  RecordEnd json_end(std::string_view text) const;
  Status read_more();

  const CsvFormat* csv_;  // null: JSON
  const Read read_;
  const size_t columns_;
  const CountingRules rules_;
  std::string text_;
  size_t record_at_ = 0, at_ = 0;
  int64_t lines_before_ = 0;  // text_
  uint64_t record_bytes_ = 0, vain_bytes_ = 0;
  bool ended_ = false, in_array_ = false;
};

}  // namespace weir::processor
