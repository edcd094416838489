#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "processor/formats/lines/line_fields.h"

/// Splits the lines whose layout is known. Each function returns false if the line has another one, and may then have
/// added some fields.
namespace weir::processor {

/// The combined and the common format of web servers.
bool split_combined(std::string_view line, LineFields& out);
/// RFC 3164, RFC 5424, and what rsyslog writes to files.
bool split_syslog(std::string_view line, LineFields& out);
/// Whether the fields of split_syslog() are plausible. Many programs begin a line in that way, but go on with a level.
bool is_surely_syslog(const LineFields& fields);
bool split_logfmt(std::string_view line, LineFields& out);
bool split_json(std::string_view line, LineFields& out);
/// What containerd and CRI-O write for Kubernetes. It gets the fields that Docker has: `time`, `stream` and `log`.
bool split_container(std::string_view line, LineFields& out);

/// The first line of a CSV file, which names the fields of the others.
class CsvLines {
 public:
  /// The delimiter is the most frequent of comma, semicolon, tab and bar.
  explicit CsvLines(std::string_view header);
  const std::vector<std::string>& names() const { return names_; }
  bool split(std::string_view line, LineFields& out) const;

 private:
  char delimiter_ = ',';
  std::vector<std::string> names_;
};

}  // namespace weir::processor
