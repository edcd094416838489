#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/util/result.h"
#include "processor/formats/lines/known_lines.h"
#include "processor/table/line_format.h"

namespace re2 {
class RE2;
}

namespace weir::processor {

/// Turns the records of a log into named fields. Not thread-safe.
class LineSplitter {
 public:
  enum class Fit : uint8_t {
    fits,
    nothing,    // it is blank, the header of a CSV file, or kept as the first line of an entry
    continues,  // it has no time in a log that has times, so it belongs to the line before it
    misfit,
  };

  /// A line of any format has its time somewhere in here.
  static constexpr size_t kAnyTimeStartMax = 256;

  /// Errors: a pattern is none, is too costly or names no field; a header is missing.
  static Status check(const LineFormat& format);

  /// The format must have passed check().
  explicit LineSplitter(LineFormat format);
  ~LineSplitter();

  /// The fields are valid until the next call, and as long as the record. Unless the record fits, it has only `line`
  /// and the fields around that. If the record and its line have a field of the same name, the record's is
  /// `outer.NAME`.
  ///
  /// In the format `two-line`, a line with a time waits in `first_line`, and the next line gives the fields of its
  /// entry. The caller keeps that text for each partition. Without it, each line is split by itself, as `text`.
  Fit split(std::string_view record, std::string* first_line = nullptr);
  const LineFields& fields() const { return fields_; }
  /// The line of the last record.
  std::string_view line() const { return line_; }
  /// False if that record lacks the field `in`; line() is then all of it.
  bool has_line() const { return is_unwrapped_; }
  /// Why it was a misfit.
  std::string misfit() const;

  /// All fields as a JSON object. Those that a line of this format may have are null.
  std::string as_json() const;

 private:
  /// Fills `outer_`, and returns the text in the field `in`.
  std::optional<std::string_view> unwrap(std::string_view record);
  Fit split_line(std::string* first_line);
  Fit split_entry(std::string& first_line);
  bool has_layout();
  bool match_pattern();

  const LineFormat format_;
  const CsvLines csv_;
  std::unique_ptr<const re2::RE2> pattern_;
  LineFields fields_, outer_;
  std::string_view line_;
  bool is_unwrapped_ = false;
};

/// The fields of one line as a JSON object, by the format that this line alone suggests. Empty if it is JSON itself.
std::string guessed_line_fields(std::string_view line);

}  // namespace weir::processor
