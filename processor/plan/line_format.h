#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace weir::processor {

/// How 'format' = 'log' splits a line into fields (docs/monitor/log-formats.md).
struct LineFormat {
  enum class Kind : uint8_t { json, combined, syslog, logfmt, csv, text, pattern };
  /// The names of the kinds, in their order. A pattern has an option of its own.
  static constexpr std::string_view kKindNames[] = {"json", "combined", "syslog", "logfmt", "csv", "text"};

  Kind kind = Kind::text;
  std::string pattern{};   // each named group is a field
  std::string header{};    // the first line of a CSV file
  std::string in{};        // the line is the text in this field of the record
  bool has_times = false;  // so a line without one continues the line before it

  std::string_view kind_name() const {
    return kind == Kind::pattern ? "pattern" : kKindNames[static_cast<size_t>(kind)];
  }
  bool operator==(const LineFormat&) const = default;
};

}  // namespace weir::processor
