#include "processor/functions/like.h"

#include "base/text/characters.h"
#include "base/util/long_step.h"

namespace weir::processor {

namespace {

/// Appends a character that stands for itself.
void append_plain(std::string& out, char c) {
  if (std::string_view("\\.[]{}()<>*+-=!?^$|").find(c) != std::string_view::npos) out += '\\';
  out += c;
}

constexpr std::string_view kSpecials = "_%^[]|*+-?{}()";

}  // namespace

bool like_matches(std::string_view s, std::string_view p, char escape) {
  size_t i = 0, j = 0, star = std::string_view::npos, mark = 0;
  while (true) {
    bool escaped = false;
    char c = 0;
    if (j < p.size()) {
      c = p[j];
      if (escape && c == escape && j + 1 < p.size()) escaped = true, c = p[j + 1];
    }
    if (j < p.size() && c == '%' && !escaped) {
      star = ++j;
      mark = i;
      continue;
    }
    if (i >= s.size()) return j >= p.size();
    if (j < p.size() && c == '_' && !escaped) {
      ++i, ++j;
      while (i < s.size() && is_continuation(s[i])) ++i;
      continue;
    }
    if (j < p.size() && c == s[i]) {
      ++i;
      j += escaped ? 2 : 1;
      continue;
    }
    if (star == std::string_view::npos) return false;
    if (j > star) stop_if_overdue();
    j = star;
    i = ++mark;
  }
}

/// As in Flink, `.` is not escaped: it stands for any character here, too.
std::optional<std::string> similar_to_regexp(std::string_view p, char escape) {
  constexpr std::string_view kClasses[][2] = {
      {"[:ALPHA:]", "[:alpha:]"}, {"[:UPPER:]", "[:upper:]"}, {"[:LOWER:]", "[:lower:]"}, {"[:DIGIT:]", "\\d"},
      {"[:SPACE:]", " "},         {"[:WHITESPACE:]", "\\s"},  {"[:ALNUM:]", "[:alnum:]"}};
  std::string out;
  bool in_set = false;
  for (size_t i = 0; i < p.size(); ++i) {
    char c = p[i];
    if (escape && c == escape) {
      if (++i == p.size() || (kSpecials.find(p[i]) == std::string_view::npos && p[i] != escape)) return std::nullopt;
      append_plain(out, p[i]);
    } else if (in_set && c == '[') {
      size_t end = p.find(":]", i);
      if (end == std::string_view::npos) return std::nullopt;
      std::string name;
      for (char l : p.substr(i, end + 2 - i)) name += static_cast<char>(l >= 'a' && l <= 'z' ? l - 32 : l);
      size_t before = out.size();
      for (const auto& [sql, regexp] : kClasses)
        if (name == sql) out += regexp;
      if (out.size() == before) return std::nullopt;
      i = end + 1;
    } else if (c == '[' || c == ']') {
      if (in_set != (c == ']')) return std::nullopt;
      in_set = c == '[';
      out += c;
    } else if (in_set && c != '-' && c != '^' && kSpecials.find(c) != std::string_view::npos) {
      return std::nullopt;
    } else if (!in_set && c == '_') {
      out += '.';
    } else if (!in_set && c == '%') {
      out += "(?s:.*)";
    } else if (c == '\\' || c == '$') {
      append_plain(out, c);
    } else {
      out += c;
    }
  }
  if (in_set) return std::nullopt;
  return out;
}

}  // namespace weir::processor
