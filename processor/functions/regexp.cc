#include <map>

#include <re2/re2.h>

#include "base/text/characters.h"
#include "processor/expr/text.h"
#include "processor/functions/each_row.h"
#include "processor/functions/like.h"
#include "processor/functions/registry.h"

namespace weir::processor {

namespace {

using Text = std::string_view;

re2::StringPiece piece(Text s) { return {s.data(), s.size()}; }
Text text_of(const re2::StringPiece& s) { return {s.data(), s.size()}; }

RE2::Options quiet() {
  RE2::Options options;
  options.set_log_errors(false);
  return options;
}

/// A regular expression. RE2 takes linear time, whatever the pattern, and has no lookaround and no back references.
struct Regex {
  explicit Regex(Text pattern) : re(piece(pattern), quiet()) {}
  RE2 re;

  static std::unique_ptr<Regex> compile(Text pattern) {
    auto regex = std::make_unique<Regex>(pattern);
    return regex->re.ok() ? std::move(regex) : nullptr;
  }
};

/// The compiled argument `k`, to search `s` with. RE2 may run every instruction for every byte, and cannot be
/// interrupted meanwhile.
template <class Pattern>
const Pattern* pattern_for(Row& row, Text s, size_t k, Text text) {
  constexpr size_t kCostMax = 2'000'000'000;
  const auto* pattern = row.compiled<Pattern>(k, text);
  if (pattern && s.size() * static_cast<size_t>(pattern->re.ProgramSize()) > kCostMax)
    throw CostlyRow("the regular expression could take too long on this text; simplify it, or shorten the text");
  return pattern;
}

/// The matches one after another, as java.util.regex.Matcher.find() gives them: an empty match may follow directly on
/// one with text.
class Matches {
 public:
  Matches(const RE2& re, Text s) : re_(re), s_(s) {}
  bool next() {
    stop_if_overdue();
    if (from_ > s_.size() || !re_.Match(piece(s_), from_, s_.size(), RE2::UNANCHORED, &match_, 1)) return false;
    begin_ = static_cast<size_t>(match_.data() - s_.data());
    end_ = begin_ + match_.size();
    from_ = match_.empty() ? end_ + std::max<size_t>(1, byte_of_character(s_.substr(end_), 1)) : end_;
    return true;
  }
  size_t begin() const { return begin_; }
  size_t end() const { return end_; }

 private:
  const RE2& re_;
  Text s_;
  size_t from_ = 0, begin_ = 0, end_ = 0;
  re2::StringPiece match_;
};

bool regexp(Row& row, Text s, Text pattern) {
  const Regex* r = pattern_for<Regex>(row, s, 1, pattern);
  return r && !pattern.empty() && RE2::PartialMatch(piece(s), r->re);
}

std::optional<Text> regexp_extract(Row& row, Text s, Text pattern, std::optional<int64_t> group) {
  constexpr int kGroupsMax = 100;
  const Regex* r = pattern_for<Regex>(row, s, 1, pattern);
  int64_t k = group.value_or(0);
  if (!r || k < 0 || k > r->re.NumberOfCapturingGroups() || k >= kGroupsMax) return std::nullopt;
  re2::StringPiece groups[kGroupsMax];
  if (!r->re.Match(piece(s), 0, s.size(), RE2::UNANCHORED, groups, static_cast<int>(k) + 1)) return std::nullopt;
  if (!groups[k].data()) return std::nullopt;
  return text_of(groups[k]);
}

/// Group 1 of every match, or another group.
std::optional<Text> regexp_extract_all(Row& row, Text s, Text pattern, std::optional<int64_t> group) {
  constexpr int kGroupsMax = 100;
  const Regex* r = pattern_for<Regex>(row, s, 1, pattern);
  const int64_t k = group.value_or(1);
  if (!r || k < 0 || k > r->re.NumberOfCapturingGroups() || k >= kGroupsMax) return std::nullopt;
  std::string& out = row.buffer();
  out += '[';
  re2::StringPiece groups[kGroupsMax];
  for (Matches m(r->re, s); m.next();) {
    r->re.Match(piece(s), m.begin(), m.end(), RE2::ANCHOR_BOTH, groups, static_cast<int>(k) + 1);
    if (out.size() > 1) out += ',';
    if (groups[k].data())
      append_json_string(out, text_of(groups[k]));
    else
      out += "null";
  }
  return row.keep(out += ']');
}

/// The texts between the matches, as String.split() gives them: without empty ones at the end.
std::vector<Text> parts_between(const Regex& separator, Text s, size_t most = SIZE_MAX) {
  std::vector<Text> out;
  size_t from = 0;
  for (Matches m(separator.re, s); out.size() + 1 < most && m.next(); from = m.end())
    if (m.end() > 0) out.push_back(s.substr(from, m.begin() - from));
  out.push_back(s.substr(from));
  while (most == SIZE_MAX && out.size() > 1 && out.back().empty()) out.pop_back();
  return out;
}

std::optional<Text> str_to_map(Row& row, Text s, std::optional<Text> between, std::optional<Text> behind_key) {
  const Regex *pairs = pattern_for<Regex>(row, s, 1, between.value_or(",")),
              *pair = pattern_for<Regex>(row, s, 2, behind_key.value_or("="));
  if (!pairs || !pair) return std::nullopt;
  std::map<Text, std::optional<Text>> map;
  if (!s.empty()) {
    std::vector<Text> all = parts_between(*pairs, s);
    if (all.back().empty()) all.clear();  // there are only separators
    for (Text one : all) {
      const std::vector<Text> parts = parts_between(*pair, one, 2);
      map[parts[0]] = parts.size() > 1 ? std::optional(parts[1]) : std::nullopt;
    }
  }
  std::string& out = row.buffer();
  for (const auto& [key, value] : map) {
    out += out.empty() ? '{' : ',';
    append_json_string(out, key);
    out += ':';
    if (value)
      append_json_string(out, *value);
    else
      out += "null";
  }
  return row.keep(out.empty() ? "{}" : out += '}');
}

std::optional<Text> regexp_replace(Row& row, Text s, Text pattern, Text by) {
  const Regex* r = pattern_for<Regex>(row, s, 1, pattern);
  if (!r) return std::nullopt;
  std::string& out = row.buffer();
  size_t done = 0;
  for (Matches m(r->re, s); m.next(); done = m.end()) {
    out += s.substr(done, m.begin() - done);
    append_repeated(out, by);
  }
  out += s.substr(done);
  return row.keep(out);
}

std::optional<int64_t> regexp_count(Row& row, Text s, Text pattern) {
  const Regex* r = pattern_for<Regex>(row, s, 1, pattern);
  if (!r) return std::nullopt;
  int64_t n = 0;
  for (Matches m(r->re, s); m.next();) ++n;
  return n;
}

std::optional<int64_t> regexp_instr(Row& row, Text s, Text pattern) {
  const Regex* r = pattern_for<Regex>(row, s, 1, pattern);
  if (!r) return std::nullopt;
  Matches m(r->re, s);
  return m.next() ? character_count(s.substr(0, m.begin())) + 1 : 0;
}

std::optional<Text> regexp_substr(Row& row, Text s, Text pattern) { return regexp_extract(row, s, pattern, 0); }

/// The pattern of SIMILAR TO, which has to match the whole text.
struct SimilarPattern {
  RE2 re;
  explicit SimilarPattern(const std::string& pattern) : re(pattern, quiet()) {}

  /// `text` is the escape character, or a zero byte, and the pattern.
  static std::unique_ptr<SimilarPattern> compile(Text text) {
    auto pattern = similar_to_regexp(text.substr(1), text[0]);
    if (!pattern) return nullptr;
    auto out = std::make_unique<SimilarPattern>(*pattern);
    return out->re.ok() ? std::move(out) : nullptr;
  }
};

bool similar_to(Row& row, Text s, Text pattern, std::optional<Text> escape) {
  std::string& key = row.buffer();
  key += escape ? escape->front() : '\0';
  key += pattern;
  const SimilarPattern* p = pattern_for<SimilarPattern>(row, s, 1, key);
  if (!p) return row.fail("'" + std::string(pattern) + "' is not a pattern of SIMILAR TO"), false;
  return RE2::FullMatch(piece(s), p->re);
}

Status check_regexp_at(const CallSite& site, size_t k) {
  const Expr& pattern = *site.args[k];
  if (pattern.op != Op::literal || pattern.null) return {};
  static const RE2 kIntersection(R"((^|[^\\])\[[^\]]+&&\[)");
  if (site.dialect >= Dialect::v0_3 && RE2::PartialMatch(pattern.text, kIntersection))
    return sql_error(site.args_at[k],
                     "regular expressions have no `&&` between sets of characters; list the characters instead");
  RE2 re(pattern.text, quiet());
  if (re.ok()) return {};
  return sql_error(site.args_at[k], "wrong regular expression: " + re.error() +
                                        "; the syntax is that of RE2, without lookaround and back references");
}

Status check_regexp(const CallSite& site) { return check_regexp_at(site, 1); }

/// A stored script of an older dialect may have a wrong pattern here, which gives NULL.
Status check_all_regexps(const CallSite& site) {
  for (size_t k = 1; k < site.args.size() && site.dialect >= Dialect::v0_3; ++k)
    if (site.args[k]->type.is_text()) TRY(check_regexp_at(site, k));
  return {};
}

}  // namespace

const std::vector<Function>& regexp_functions() {
  static const std::vector<Function> rows = {
      {.name = "REGEXP",
       .parameters = "STRING, STRING",
       .result = kBoolean,
       .eval = each_row<regexp>,
       .check = check_regexp,
       .text = "Whether a part of the text matches.",
       .examples = {{"REGEXP('100-200', '(\\d+)')", "TRUE"}}},
      {.name = "REGEXP_EXTRACT",
       .parameters = "STRING, STRING [, INT]",
       .result = kString,
       .eval = each_row<regexp_extract>,
       .check = check_regexp,
       .text = "The first match, or one of its groups; NULL if there is none.",
       .examples = {{"REGEXP_EXTRACT('foothebar', 'foo(.*?)(bar)', 1)", "the"}}},
      {.name = "REGEXP_EXTRACT_ALL",
       .parameters = "STRING, STRING [, INT]",
       .result = {TypeKind::array, 0, 0, TypeKind::string},
       .eval = each_row<regexp_extract_all>,
       .check = check_all_regexps,
       .text = "Group 1 of each match, or another group, as an `ARRAY`; 0 is the whole match.",
       .examples = {{"ARRAY_JOIN(REGEXP_EXTRACT_ALL('a1 b22', '[a-z](\\d+)'), '-')", "1-22"}}},
      {.name = "STR_TO_MAP",
       .parameters = "STRING [, STRING, STRING]",
       .result = {TypeKind::map, 0, 0, TypeKind::string},
       .eval = each_row<str_to_map>,
       .check = check_all_regexps,
       .text = "A map of the keys and values in a text. The regular expressions between the pairs and within them are "
               "`,` and `=` unless the call has others.",
       .examples = {{"STR_TO_MAP('a=1,b=2')['b']", "2"}}},
      {.name = "REGEXP_REPLACE",
       .parameters = "STRING, STRING, STRING",
       .result = kString,
       .eval = each_row<regexp_replace>,
       .check = check_regexp,
       .text = "Replaces each match by the third text, which is taken literally.",
       .examples = {{"REGEXP_REPLACE('/users/17/posts/4', '\\d+', '{id}')", "/users/{id}/posts/{id}"}}},
      {.name = "REGEXP_COUNT",
       .parameters = "STRING, STRING",
       .result = kInt,
       .eval = each_row<regexp_count>,
       .check = check_regexp,
       .text = "Number of matches.",
       .examples = {{"REGEXP_COUNT('banana', 'an')", "2"}}},
      {.name = "REGEXP_INSTR",
       .parameters = "STRING, STRING",
       .result = kInt,
       .eval = each_row<regexp_instr>,
       .check = check_regexp,
       .text = "Where the first match begins, counted from 1; 0 if there is none.",
       .examples = {{"REGEXP_INSTR('banana', 'n')", "3"}}},
      {.name = "REGEXP_SUBSTR",
       .parameters = "STRING, STRING",
       .result = kString,
       .eval = each_row<regexp_substr>,
       .check = check_regexp,
       .text = "The first match; NULL if there is none.",
       .examples = {{"REGEXP_SUBSTR('took 15 ms', '\\d+ ms')", "15 ms"}}},
      {.name = "SIMILAR TO",
       .parameters = "STRING, STRING [, STRING]",
       .result = kBoolean,
       .eval = each_row<similar_to>,
       .text = "As `LIKE`, with the groups, alternatives and repetitions of regular expressions.",
       .examples = {{"'error 503' SIMILAR TO '(warning|error) 5[0-9]+'", "TRUE"}},
       .usage = "STRING [NOT] SIMILAR TO STRING [ESCAPE character]"},
  };
  return rows;
}

}  // namespace weir::processor
