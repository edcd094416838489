#include "processor/monitor/ingest/exposition_reader.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <map>
#include <optional>
#include <string>

#include "base/text/utf8.h"

namespace weir::processor {
namespace {

using Types = std::map<std::string, std::string, std::less<>>;  // by the name after "# TYPE"

void skip_spaces(std::string_view& line) {
  while (!line.empty() && (line[0] == ' ' || line[0] == '\t')) line.remove_prefix(1);
}

/// Takes everything before the next of `ends`.
std::string_view take_until(std::string_view& line, std::string_view ends) {
  const std::string_view word = line.substr(0, line.find_first_of(ends));
  line.remove_prefix(word.size());
  return word;
}

bool take(std::string_view& line, char c) {
  if (line.empty() || line[0] != c) return false;
  line.remove_prefix(1);
  return true;
}

/// The rest of a quoted string, up to and including the closing quote.
std::optional<std::string> take_quoted(std::string_view& line) {
  std::string out;
  while (!line.empty()) {
    const char c = line[0];
    line.remove_prefix(1);
    if (c == '"') return out;
    if (c != '\\') {
      out += c;
      continue;
    }
    if (line.empty()) return std::nullopt;
    if (line[0] != 'n' && line[0] != '"' && line[0] != '\\') out += '\\';  // no escape, as in C:\data
    out += line[0] == 'n' ? '\n' : line[0];
    line.remove_prefix(1);
  }
  return std::nullopt;
}

/// A name, which is in quotes if it has unusual characters.
std::optional<std::string> take_name(std::string_view& line, std::string_view ends) {
  return take(line, '"') ? take_quoted(line) : std::string(take_until(line, ends));
}

bool read_real(std::string_view text, double& out) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (text.empty() || end != text.data() + text.size()) return false;
  if (error == std::errc()) return std::isnan(out) ? (out = NAN, true) : true;
  out = std::strtod(std::string(text).c_str(), nullptr);  // too small a number is 0
  return std::isfinite(out);
}

/// In milliseconds, or in seconds in OpenMetrics.
bool read_timestamp(std::string_view text, PageFormat format, int64_t& time_ms) {
  if (format == PageFormat::prometheus) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), time_ms);
    return error == std::errc() && end == text.data() + text.size();
  }
  double seconds = 0;
  if (!read_real(text, seconds) || !std::isfinite(seconds)) return false;
  time_ms = static_cast<int64_t>(std::clamp(seconds * 1000, -1e18, 1e18));
  return true;
}

/// The samples of a histogram "x" are called x_bucket, x_sum and x_count; in OpenMetrics, that of a counter is x_total.
std::string type_of(const Types& types, std::string_view name) {
  if (auto found = types.find(name); found != types.end()) return found->second;
  for (std::string_view suffix : {"_bucket", "_sum", "_count", "_total"}) {
    if (!name.ends_with(suffix)) continue;
    auto found = types.find(name.substr(0, name.size() - suffix.size()));
    if (found != types.end() && found->second != "gauge" && (found->second == "counter") == (suffix == "_total"))
      return found->second;
  }
  return {};
}

/// Reads what follows a `{`, where the metric's name may be, too. Returns the error, or nullptr.
const char* read_labels(std::string_view& line, std::string& metric, Labels& out) {
  constexpr size_t kLabelsOfLineMax = 10'000;
  for (skip_spaces(line); !take(line, '}'); skip_spaces(line)) {
    const bool quoted = line.starts_with('"');
    auto name = take_name(line, "= \t},");
    if (!name) return "a name has no closing quote";
    skip_spaces(line);
    if (take(line, '=')) {
      skip_spaces(line);
      if (!take(line, '"')) return "the value of a label must be in quotes";
      auto value = take_quoted(line);
      if (!value) return "the value of a label has no closing quote";
      if (name->empty()) return "a label has no name";
      if (out.size() == kLabelsOfLineMax) return "it has too many labels";
      out.push_back({std::move(*name), std::move(*value)});
    } else if (quoted && metric.empty()) {
      metric = std::move(*name);
    } else {
      return "a label has no value";
    }
    skip_spaces(line);
    if (!take(line, ',') && !line.starts_with('}')) return "labels must be separated by commas";
  }
  return nullptr;
}

/// Returns the error, or nullptr.
const char* read_sample(std::string_view line, PageFormat format, const Types& types, MetricRecord& out,
                        bool& has_time) {
  if (find_invalid_utf8(line) != std::string_view::npos) return "it is not valid UTF-8";
  std::string name(take_until(line, "{ \t"));
  skip_spaces(line);
  if (const char* wrong = take(line, '{') ? read_labels(line, name, out.labels) : nullptr) return wrong;
  if (name.empty()) return "the name of the metric is missing";
  out.type = type_of(types, name);
  out.labels.push_back({kMetricName, std::move(name)});
  std::ranges::sort(out.labels);
  if (std::ranges::adjacent_find(out.labels, {}, &Label::name) != out.labels.end()) return "a label occurs twice";
  normalize(out.labels);
  if (format == PageFormat::open_metrics) line = line.substr(0, line.find(" #"));  // an exemplar
  skip_spaces(line);
  if (!read_real(take_until(line, " \t"), out.sample.value)) return "the value is not a number";
  skip_spaces(line);
  has_time = !line.empty();
  if (has_time && !read_timestamp(take_until(line, " \t"), format, out.sample.time_ms)) {
    return format == PageFormat::prometheus ? "the timestamp must be a number of milliseconds"
                                            : "the timestamp must be a number of seconds";
  }
  skip_spaces(line);
  return line.empty() ? nullptr : "there is more after the timestamp";
}

}  // namespace

Status read_exposition(std::string_view text, PageFormat format, int64_t default_ms,
                       const std::function<Status(MetricRecord, bool has_time)>& take_sample) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  Types types;
  bool ended = text.empty();
  for (size_t number = 1; !text.empty(); ++number) {
    const auto malformed = [&](const char* what) {
      return Error(ErrorCode::malformed, "metrics", "line " + std::to_string(number) + ": " + what);
    };
    std::string_view line = take_until(text, "\n");
    take(text, '\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    skip_spaces(line);
    if (line.empty()) continue;
    if (ended) return malformed("there is more after `# EOF`");
    ended = format == PageFormat::open_metrics && line == "# EOF";
    if (take(line, '#')) {
      skip_spaces(line);
      if (take_until(line, " \t") != "TYPE") continue;
      skip_spaces(line);
      const auto name = take_name(line, " \t");
      skip_spaces(line);
      const std::string_view type = take_until(line, " \t");
      if (name && is_metric_type(type)) types[*name] = type;
      continue;
    }
    MetricRecord record;
    record.sample.time_ms = default_ms;
    bool has_time = false;
    if (const char* wrong = read_sample(line, format, types, record, has_time)) return malformed(wrong);
    TRY(take_sample(std::move(record), has_time));
  }
  if (format == PageFormat::prometheus || ended) return {};
  return Error(ErrorCode::malformed, "metrics", "the page is cut off: OpenMetrics ends with `# EOF`");
}

Result<std::vector<MetricRecord>> parse_exposition(std::string_view text, int64_t default_ms) {
  std::vector<MetricRecord> out;
  TRY(read_exposition(text, PageFormat::prometheus, default_ms, [&](MetricRecord record, bool) {
    if (is_metric_time(record.sample.time_ms)) out.push_back(std::move(record));
    return Status();
  }));
  return out;
}

}  // namespace weir::processor
