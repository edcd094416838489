#include "processor/monitor/ingest/exposition_reader.h"

#include <charconv>
#include <map>
#include <optional>
#include <string>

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
    out += line[0] == 'n' ? '\n' : line[0];
    line.remove_prefix(1);
  }
  return std::nullopt;
}

template <class Number>
bool read_number(std::string_view text, Number& out) {
  if (text.starts_with('+')) text.remove_prefix(1);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size() && !text.empty();
}

/// The samples of a histogram "x" are called x_bucket, x_sum and x_count.
std::string type_of(const Types& types, std::string_view name) {
  if (auto found = types.find(name); found != types.end()) return found->second;
  for (std::string_view suffix : {"_bucket", "_sum", "_count"}) {
    if (!name.ends_with(suffix)) continue;
    auto found = types.find(name.substr(0, name.size() - suffix.size()));
    if (found != types.end() && (found->second == "histogram" || found->second == "summary")) return found->second;
  }
  return {};
}

/// Returns the error, or nullptr.
const char* read_sample(std::string_view line, const Types& types, MetricRecord& out) {
  out.labels.push_back({kMetricName, std::string(take_until(line, "{ \t"))});
  if (out.labels[0].value.empty()) return "the name of the metric is missing";
  out.type = type_of(types, out.labels[0].value);
  skip_spaces(line);
  if (take(line, '{')) {
    for (skip_spaces(line); !take(line, '}'); skip_spaces(line)) {
      std::string name(take_until(line, "= \t}"));
      skip_spaces(line);
      if (!take(line, '=')) return "a label has no value";
      skip_spaces(line);
      if (!take(line, '"')) return "the value of a label must be in quotes";
      auto value = take_quoted(line);
      if (!value) return "the value of a label has no closing quote";
      out.labels.push_back({std::move(name), std::move(*value)});
      skip_spaces(line);
      if (!take(line, ',') && !line.starts_with('}')) return "labels must be separated by commas";
    }
  }
  skip_spaces(line);
  if (!read_number(take_until(line, " \t"), out.sample.value)) return "the value is not a number";
  skip_spaces(line);
  const std::string_view time = take_until(line, " \t");
  if (!time.empty() && !read_number(time, out.sample.time_ms)) return "the timestamp must be a number of milliseconds";
  normalize(out.labels);
  return refuse_record(out);
}

}  // namespace

Result<std::vector<MetricRecord>> parse_exposition(std::string_view text, int64_t default_ms) {
  std::vector<MetricRecord> out;
  Types types;
  for (size_t number = 1; !text.empty(); ++number) {
    std::string_view line = take_until(text, "\n");
    take(text, '\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    skip_spaces(line);
    if (line.empty()) continue;
    if (take(line, '#')) {
      skip_spaces(line);
      if (take_until(line, " \t") != "TYPE") continue;
      skip_spaces(line);
      const std::string name(take_until(line, " \t"));
      skip_spaces(line);
      const std::string_view type = take_until(line, " \t");
      if (is_metric_type(type)) types[name] = type;
      continue;
    }
    MetricRecord record;
    record.sample.time_ms = default_ms;
    if (const char* wrong = read_sample(line, types, record))
      return Error(ErrorCode::malformed, "metrics", "line " + std::to_string(number) + ": " + wrong);
    out.push_back(std::move(record));
  }
  return out;
}

}  // namespace weir::processor
