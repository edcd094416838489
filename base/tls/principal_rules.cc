#include "base/tls/principal_rules.h"

#include <re2/re2.h>

#include <clocale>
#include <cwctype>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/printable.h"
#include "base/text/utf8.h"

namespace weir::tls {
namespace {

/// Takes what stands before the next slash that no backslash escapes, and that slash.
std::optional<std::string> take_to_slash(std::string_view& text) {
  size_t end = 0;
  while (end < text.size() && text[end] != '/') end += text[end] == '\\' ? 2 : 1;
  if (end >= text.size()) return std::nullopt;
  std::string part(text.substr(0, end));
  text.remove_prefix(end + 1);
  return part;
}

void skip_any_of(std::string_view& text, const char* characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

/// As in Java, $12 is group 12 if there is one, and else group 1 and a 2. As in Kafka, a group that does not exist
/// stays as it is written.
void append_replacement(std::string& out, const std::string& replacement, const std::vector<re2::StringPiece>& groups) {
  const auto digit_at = [&](size_t i) {
    return replacement[i] >= '0' && replacement[i] <= '9' ? static_cast<size_t>(replacement[i] - '0')
                                                          : groups.size() + 10;
  };
  for (size_t i = 0; i < replacement.size(); ++i) {
    if (replacement[i] == '$' && digit_at(i + 1) < groups.size()) {
      size_t group = digit_at(++i);
      while (group * 10 + digit_at(i + 1) < groups.size()) group = group * 10 + digit_at(++i);
      out.append(groups[group].begin(), groups[group].end());
    } else {
      out += replacement[replacement[i] == '\\' ? ++i : i];
    }
  }
}

/// Java's String.replaceAll(), which may find shorter matches than the whole text.
std::string replace_each_match(const RE2& pattern, const std::string& text, const std::string& replacement) {
  std::vector<re2::StringPiece> groups(static_cast<size_t>(pattern.NumberOfCapturingGroups()) + 1);
  std::string out;
  size_t copied = 0;
  for (size_t from = 0; from <= text.size() && pattern.Match(text, from, text.size(), RE2::UNANCHORED, groups.data(),
                                                             static_cast<int>(groups.size()));) {
    const auto begin = static_cast<size_t>(groups[0].data() - text.data());
    out.append(text, copied, begin - copied);
    append_replacement(out, replacement, groups);
    from = copied = begin + groups[0].size();
    if (groups[0].empty())
      from += from < text.size() ? std::max<size_t>(1, utf8_length(std::string_view(text).substr(from))) : 1;
  }
  return out.append(text, copied);
}

std::string in_letter_case(std::string_view text, bool upper) {
  static const auto unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  if (unicode == nullptr || find_invalid_utf8(text) != std::string_view::npos)
    return upper ? ascii_upper(text) : ascii_lower(text);
  std::string out;
  for (size_t length = 0; !text.empty(); text.remove_prefix(length)) {
    length = utf8_length(text);
    uint32_t letter = static_cast<uint8_t>(text[0]) & (length == 1 ? 0x7fU : 0x7fU >> length);
    for (size_t i = 1; i < length; ++i) letter = letter << 6 | (static_cast<uint8_t>(text[i]) & 0x3fU);
    append_utf8(out, upper ? towupper_l(letter, unicode) : towlower_l(letter, unicode));
  }
  return out;
}

}  // namespace

Result<PrincipalRules> PrincipalRules::parse(std::string_view text) {
  constexpr size_t kRulesMax = 1000;
  PrincipalRules out;
  for (skip_any_of(text, ", \t\r\n"); !text.empty(); skip_any_of(text, ", \t\r\n")) {
    const auto invalid = [whole = text](std::string_view why) {
      return Error(
          ErrorCode::invalid_config, "tls",
          fmt::format("ssl.principal.mapping.rules: the rule at '{}' {}", printable(whole.substr(0, 100)), why));
    };
    constexpr std::string_view kForms = "is neither DEFAULT nor RULE:PATTERN/REPLACEMENT/, optionally with L or U";
    if (out.rules_.size() == kRulesMax) return invalid(fmt::format("is beyond the limit of {} rules", kRulesMax));
    Rule& rule = out.rules_.emplace_back();
    if (text.starts_with("DEFAULT")) {
      text.remove_prefix(7);
    } else if (text.starts_with("RULE:")) {
      text.remove_prefix(5);
      const auto pattern = take_to_slash(text), replacement = take_to_slash(text);
      if (!pattern || !replacement) return invalid(kForms);
      rule.pattern = std::make_shared<const RE2>(*pattern, RE2::Quiet);
      if (!rule.pattern->ok())
        return invalid("has a pattern that RE2 does not take (it has no look-around or back references): " +
                       printable(rule.pattern->error()));
      if (replacement->find("${") != std::string::npos) return invalid("refers to a group by name; use its number");
      rule.replacement = *replacement;
      if (text.starts_with('L') || text.starts_with('U')) {
        rule.letter_case = text[0];
        text.remove_prefix(1);
      }
    } else {
      return invalid(kForms);
    }
    skip_any_of(text, " \t\r\n");
    if (!text.empty() && text[0] != ',') return invalid(kForms);
  }
  return out;
}

std::optional<std::string> PrincipalRules::apply(const std::string& subject) const {
  for (const Rule& rule : rules_) {
    if (!rule.pattern) return subject;
    if (!RE2::FullMatch(subject, *rule.pattern)) continue;
    const std::string name = replace_each_match(*rule.pattern, subject, rule.replacement);
    return rule.letter_case == 0 ? name : in_letter_case(name, rule.letter_case == 'U');
  }
  return std::nullopt;
}

}  // namespace weir::tls
