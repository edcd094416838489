#include "processor/formats/lines/known_lines.h"

#include <algorithm>
#include <optional>

#include <re2/re2.h>

#include "base/text/ascii.h"
#include "processor/expr/text.h"
#include "processor/formats/json/json_reader.h"
#include "processor/formats/json/json_repair.h"
#include "processor/formats/lines/free_text.h"

namespace weir::processor {
namespace {

constexpr size_t kNowhere = std::string_view::npos;
/// A line's further fields are ignored, so that looking one up stays cheap.
constexpr size_t kLineFieldsMax = 1000;

bool skip_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

/// Takes the text before the next `end`, and that character.
std::string_view take_until(std::string_view& text, char end) {
  const std::string_view taken = text.substr(0, text.find(end));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

std::string_view take_last_word(std::string_view& text) {
  const std::string_view word = text.substr(text.rfind(' ') + 1);
  text.remove_suffix(std::min(word.size() + 1, text.size()));
  return word;
}

/// Takes a text in double quotes, in which a backslash escapes the next character. The result keeps the escapes.
std::optional<std::string_view> take_in_quotes(std::string_view& text) {
  if (!text.starts_with('"')) return std::nullopt;
  for (size_t end = text.find('"', 1); end != kNowhere; end = text.find('"', end + 1)) {
    if ((end - text.find_last_not_of('\\', end - 1)) % 2 == 0) continue;
    const std::string_view inside = text.substr(1, end - 1);
    text.remove_prefix(end + 1);
    return inside;
  }
  return std::nullopt;
}

bool is_count_or_dash(std::string_view text) {
  return text == "-" || (!text.empty() && std::ranges::all_of(text, is_digit));
}

/// Scanners send requests that are none, so a line needs no part of one.
void split_request(std::string_view request, LineFields& out) {
  const std::string_view method = take_until(request, ' ');
  if (request.empty() || !std::ranges::all_of(method, [](char c) { return (c >= 'A' && c <= 'Z') || c == '-'; }))
    return;
  out.add("method", method);
  std::string_view target = request;
  const std::string_view protocol = take_last_word(target);
  const bool has_protocol = protocol.starts_with("HTTP/");
  if (!has_protocol) target = request;
  out.add("path", take_until(target, '?'));
  out.add_unless_empty("query", target);
  if (has_protocol) out.add("protocol", protocol);
}

void add_unless_nil(std::string_view name, std::string_view value, LineFields& out) {
  if (value != "-") out.add_unless_empty(name, value);
}

bool split_rfc5424(std::string_view line, LineFields& out) {
  static const RE2 kData(R"(-|(?:\[(?:[^\]"]|"(?:[^"\\]|\\.)*")*\])+)", RE2::Latin1);
  for (const char* name : {"time", "host", "program", "pid"}) add_unless_nil(name, take_until(line, ' '), out);
  take_until(line, ' ');  // the kind of the message
  re2::StringPiece rest(line.data(), line.size());
  if (!RE2::Consume(&rest, kData)) return false;
  line.remove_prefix(line.size() - rest.size());
  skip_prefix(line, " ");
  skip_prefix(line, "\xEF\xBB\xBF");
  out.add("message", trim_blanks(line));
  return true;
}

/// Takes "program[pid]:" if that comes next.
bool take_tag(std::string_view& line, LineFields& out) {
  std::string_view rest = line;
  std::string_view tag = take_until(rest, ' ');
  if (tag.size() < 2 || !tag.ends_with(':')) return false;
  tag.remove_suffix(1);
  out.add("program", take_until(tag, '['));
  out.add_unless_empty("pid", take_until(tag, ']'));
  line = rest;
  return true;
}

std::string_view unescaped(std::string_view quoted, LineFields& out) {
  if (quoted.find('\\') == kNowhere) return quoted;
  const std::string json = repaired_json("\"" + std::string(quoted) + "\"");
  std::string text;
  return JsonReader(json).string(&text) ? out.keep(text) : quoted;
}

bool split_strict_json(std::string_view json, LineFields& out) {
  JsonReader in(json);
  if (!in.accept('{')) return false;
  for (std::string name; !in.accept('}'); name.clear(), in.accept(',')) {
    const std::string_view value = in.name(name) ? in.raw_value() : "";
    if (value.empty()) return false;
    if (out.all().size() < kLineFieldsMax) out.add(out.keep(name), value, true);
  }
  return true;
}

/// Takes a field and its delimiter. A quote that does not end reaches to the end of the line.
std::string_view take_csv_field(std::string_view& line, char delimiter, LineFields& out) {
  if (!skip_prefix(line, "\"")) return trim_blanks(take_until(line, delimiter));
  std::string text(take_until(line, '"'));
  while (skip_prefix(line, "\"")) text.append(1, '"').append(take_until(line, '"'));
  take_until(line, delimiter);
  return out.keep(text);
}

}  // namespace

bool split_combined(std::string_view line, LineFields& out) {
  const size_t time = line.find(" [");
  if (time == kNowhere) return false;
  std::string_view head = line.substr(0, time);
  line.remove_prefix(time + 2);
  const std::string_view user = take_last_word(head);
  take_last_word(head);  // what identd has said
  // Apache's vhost_combined begins with the site, and a proxy's list of clients has commas.
  const size_t blank = head.find(' ');
  if (blank != kNowhere && blank > 0 && head[blank - 1] != ',') out.add("host", take_until(head, ' '));
  const bool is_behind_header = head.find(": ") != kNowhere;  // such as that of syslog
  if (head.empty() || is_behind_header) return false;
  out.add("client", head);
  out.add("user", user);
  out.add("time", take_until(line, ']'));
  const std::optional<std::string_view> request = skip_prefix(line, " ") ? take_in_quotes(line) : std::nullopt;
  if (!request || !skip_prefix(line, " ")) return false;
  split_request(*request, out);
  for (const std::string_view name : {"status", "bytes"}) {
    const std::string_view number = take_until(line, ' ');
    if (!is_count_or_dash(number)) return false;
    out.add(name, number);
  }
  for (const std::string_view name : {"referer", "agent"}) {
    if (const std::optional<std::string_view> text = take_in_quotes(line)) out.add(name, *text);
    skip_prefix(line, " ");
  }
  out.add_unless_empty("rest", line);
  return true;
}

bool split_syslog(std::string_view line, LineFields& out) {
  static const RE2 kPriority(R"(<(1?\d?\d)>)");
  static const RE2 kTime(R"((?:[A-Z][a-z]{2} +\d\d? (?:\d{4} )?|\d{4}-\d\d-\d\dT)\d\d:\d\d:\d\d(?:[.,]\d+)?)"
                         R"((?:Z|[+-]\d\d:?\d\d)? )");
  re2::StringPiece rest(line.data(), line.size());
  if (int priority = 0; line.starts_with('<') && RE2::Consume(&rest, kPriority, &priority)) {
    out.add("level", level_of_priority(priority));
    line.remove_prefix(line.size() - rest.size());
    if (skip_prefix(line, "1 ")) return split_rfc5424(line, out);
  }
  if (!RE2::Consume(&rest, kTime)) return false;
  out.add("time", line.substr(0, line.size() - rest.size() - 1));
  line.remove_prefix(line.size() - rest.size());
  if (!take_tag(line, out)) {
    out.add("host", take_until(line, ' '));
    take_tag(line, out);
  }
  out.add("message", trim_blanks(line));
  return true;
}

bool is_surely_syslog(const LineFields& fields) {
  if (fields.find("level")) return true;
  const LineFields::Field *host = fields.find("host"), *program = fields.find("program");
  if (!program || !level_of_word(program->value).empty()) return false;
  if (!host) return fields.find("pid") != nullptr;
  static const RE2 kHost(R"(\w[\w.:-]*)");
  return RE2::FullMatch(host->value, kHost) && level_of_word(host->value).empty();
}

bool split_logfmt(std::string_view line, LineFields& out) {
  for (bool is_first = true; !line.empty() && out.all().size() < kLineFieldsMax; is_first = false) {
    const std::string_view key = line.substr(0, line.find_first_of("= \""));
    const bool has_value = !key.empty() && line.substr(key.size()).starts_with('=');
    if (!has_value && is_first) return false;
    if (!has_value) {
      take_until(line, ' ');
      continue;
    }
    line.remove_prefix(key.size() + 1);
    const bool is_quoted = line.starts_with('"');
    const std::optional<std::string_view> quoted = take_in_quotes(line);
    if (is_quoted && !quoted) return false;  // the line is cut off
    out.add(key, quoted ? unescaped(*quoted, out) : take_until(line, ' '));
  }
  return !out.all().empty();
}

bool split_json(std::string_view line, LineFields& out) {
  if (!JsonReader(line).accept('{')) return false;
  if (split_strict_json(line, out)) return true;
  out.forget();
  return split_strict_json(out.keep(repaired_json(line)), out);
}

bool split_container(std::string_view line, LineFields& out) {
  out.add("time", take_until(line, ' '));
  const std::string_view stream = take_until(line, ' '), part = take_until(line, ' ');
  out.add("stream", stream);
  out.add("log", line);
  return (stream == "stdout" || stream == "stderr") && (part == "F" || part == "P");
}

CsvLines::CsvLines(std::string_view header) {
  for (const char c : {';', '\t', '|'})
    if (std::ranges::count(header, c) > std::ranges::count(header, delimiter_)) delimiter_ = c;
  LineFields memory;
  while (!header.empty() && names_.size() < kLineFieldsMax)
    names_.emplace_back(take_csv_field(header, delimiter_, memory));
}

bool CsvLines::split(std::string_view line, LineFields& out) const {
  const size_t absent = line.ends_with(delimiter_) ? 1 : 0;  // an empty last field
  size_t count = 0;
  for (; !line.empty() && count < names_.size(); ++count)
    out.add_unless_empty(names_[count], take_csv_field(line, delimiter_, out));
  return line.empty() && count + absent >= names_.size();
}

}  // namespace weir::processor
