#include "tools/cli/sql/sql_report.h"

#include <algorithm>

#include <fmt/format.h>

#include "processor/expr/diagnostic.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::cli {

namespace {

constexpr size_t kLineBytesMax = 110, kBytesBefore = 50;

bool continuation(char c) { return (static_cast<unsigned char>(c) & 0xc0) == 0x80; }

struct Excerpt {
  std::string text;
  size_t place;  // in `text`
};

/// The line, or if it is long the part around `place`, with … where it is cut. This keeps the caret visible in scripts
/// that consist of a single line.
Excerpt excerpt(const std::string& line, size_t place) {
  if (line.size() <= kLineBytesMax) return {line, place};
  size_t from = place > kBytesBefore ? place - kBytesBefore : 0;
  if (line.size() - from < kLineBytesMax) from = line.size() - kLineBytesMax;
  size_t to = std::min(from + kLineBytesMax, line.size());
  while (from > 0 && continuation(line[from])) --from;
  while (to < line.size() && continuation(line[to])) ++to;
  std::string before = from > 0 ? "…" : "", behind = to < line.size() ? "…" : "";
  return {before + line.substr(from, to - from) + behind, before.size() + place - from};
}

}  // namespace

std::string sql_report(const Error& error, std::string_view script, std::string_view file) {
  const std::string& detail = error.detail;
  auto at = processor::position_of(error);
  if (!at) return detail.empty() ? error.message() : detail;
  const std::string hidden = processor::hide_passwords(script, &*at);
  const auto line = static_cast<size_t>(at->line), column = static_cast<size_t>(at->column);
  script = hidden;
  std::string out = file.empty() || file == "-" ? detail : fmt::format("{}:{}", file, detail);
  for (size_t i = 1; i < line; ++i) {
    size_t newline = script.find('\n');
    if (newline == std::string_view::npos) return out;
    script.remove_prefix(newline + 1);
  }
  std::string shown(script.substr(0, script.find('\n')));
  while (!shown.empty() && shown.back() == '\r') shown.pop_back();
  Excerpt part = excerpt(shown, std::min(column - 1, shown.size()));
  shown = part.text;
  // Columns count bytes, but the caret belongs under a character: skip continuation bytes and keep tabs.
  std::string under;
  for (size_t i = 0; i < part.place; ++i) {
    if (!continuation(shown[i])) under += shown[i] == '\t' ? '\t' : ' ';
  }
  std::string number = std::to_string(line);
  return fmt::format("{}\n  {} | {}\n  {} | {}^", out, number, shown, std::string(number.size(), ' '), under);
}

}  // namespace weir::cli
