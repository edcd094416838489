#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Parses timestamps in the layouts that Flink accepts. Results are milliseconds since 1970 in UTC.
namespace weir::processor {

enum class TimeLayout : uint8_t {
  sql,      // yyyy-MM-dd HH:mm:ss[.fraction]        JSON, json.timestamp-format.standard = SQL
  sql_utc,  // the same followed by Z                TIMESTAMP_LTZ in JSON
  iso,      // yyyy-MM-ddTHH:mm[:ss[.fraction]]      JSON, json.timestamp-format.standard = ISO-8601
  iso_utc,  // the same followed by Z                TIMESTAMP_LTZ in JSON
  cast,     // yyyy-M-d[ H:m:s[.fraction]]           CAST, TO_TIMESTAMP, TIMESTAMP '…'
};

/// The time, or nullopt if the text does not match the layout. As in Java's "smart" resolution, the 29th to 31st of a
/// shorter month means its last day and 24:00:00 the next midnight; `iso` is strict and rejects both. `finer` gets the
/// nanoseconds after the milliseconds.
std::optional<int64_t> parse_timestamp(std::string_view text, TimeLayout layout = TimeLayout::sql,
                                       int64_t* finer = nullptr);

/// A time with its offset, as databases and other programs export it: a blank or `T` after the day, and at the end `Z`,
/// `UTC`, `+02`, `+0200` or `+02:00`, with or without a blank before it. The day must exist.
std::optional<int64_t> parse_instant(std::string_view text, int64_t* finer = nullptr);

/// A pattern of Java's DateTimeFormatter for numeric dates, such as "dd.MM.yyyy HH:mm": the second argument of
/// TO_TIMESTAMP. Letters: y u M d H h m s S a X x, 'quoted text' and [optional parts].
class TimePattern {
 public:
  /// nullopt if the pattern has an unsupported part, which `why` then names.
  static std::optional<TimePattern> compile(std::string_view pattern, std::string& why);
  /// Fields that the pattern lacks default to 1970-01-01 00:00:00. An offset (X, x) is parsed but has no effect.
  std::optional<int64_t> parse(std::string_view text) const;

 private:
  struct Part {
    char letter;  // of the pattern; '\'' for literal text, '[' and ']'
    int count = 0;
    std::string text;
    size_t end = 0;  // for '[': index of the part after its ']'
  };
  std::vector<Part> parts_;
};

}  // namespace weir::processor
