#pragma once
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>

namespace weir::processor {

/// How 'format' = 'log' splits a line into fields (docs/monitor/log-formats.md).
struct LineFormat {
  enum class Kind : uint8_t { json, combined, syslog, logfmt, csv, text, two_line, pattern };
  /// The names of the kinds, in their order. A pattern has an option of its own.
  static constexpr std::string_view kKindNames[] = {"json", "combined", "syslog", "logfmt", "csv", "text", "two-line"};

  Kind kind = Kind::text;
  std::string pattern{};   // each named group is a field
  std::string header{};    // the first line of a CSV file
  std::string in{};        // the line is the text in this field of the record
  bool has_times = false;  // so a line without one continues the line before it

  static std::optional<Kind> kind_named(std::string_view name) {
    for (size_t i = 0; i < std::size(kKindNames); ++i)
      if (kKindNames[i] == name) return static_cast<Kind>(i);
    return std::nullopt;
  }
  std::string_view kind_name() const {
    return kind == Kind::pattern ? "pattern" : kKindNames[static_cast<size_t>(kind)];
  }
  bool operator==(const LineFormat&) const = default;
};

}  // namespace weir::processor
