#include "processor/monitor/channels/chat_text.h"

#include <re2/re2.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "base/text/json_text.h"
#include "base/text/printable.h"
#include "base/text/url_text.h"
#include "base/text/utf8.h"

namespace weir::processor::alert {
namespace {

// The stand-ins are Unicode's 32 noncharacters from U+FDD0 on, one for each punctuation mark of ASCII.
constexpr std::string_view kPunctuation = R"x(!"#$%&'()*+,-./:;<=>?@[\]^_`{|}~)x";
constexpr std::string_view kStandInStart = "\xEF\xB7", kEncodedStandInStart = "%EF%B7";
constexpr size_t kFirstStandIn = 0x90;

/// What is written in place of `c`; empty if it means nothing to the service.
std::string escape_of(char c, Dialect dialect) {
  const auto among = [c](std::string_view set) { return set.find(c) != std::string_view::npos; };
  const auto backslash_for = [&](std::string_view set) { return among(set) ? std::string{'\\', c} : std::string(); };
  // Where a service has no escapes, a space without width keeps the character from forming markup with the next.
  const auto space_after = [&](std::string_view set) { return among(set) ? c + std::string("\u200B") : std::string(); };
  switch (dialect) {
    case Dialect::plain:
      return "";
    case Dialect::html:
      return c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : "";
    case Dialect::slack:
      return c == '@' ? space_after("@") : escape_of(c, Dialect::html);
    case Dialect::dingtalk:
      return among("<&") ? escape_of(c, Dialect::html) : backslash_for("\\`*_~[]#");
    case Dialect::discord:
      return c == '@' ? space_after("@") : backslash_for("\\`*_~[]#<>|");
    case Dialect::mattermost:
      return c == '@' ? space_after("@") : escape_of(c, Dialect::dingtalk);
    case Dialect::teams:
    case Dialect::wecom:
      return space_after("<]*#&");
    case Dialect::feishu:
      return space_after("<]");
    case Dialect::telegram_markdown:
      return backslash_for("_*`[");
    case Dialect::telegram_markdown_v2:
      return backslash_for("\\_*[]()~`>#+-=|{}.!");
  }
  return "";
}

bool is_letter_at(std::string_view text, size_t at) {
  return at < text.size() && std::isalnum(static_cast<uint8_t>(text[at])) != 0;
}

/// The @ in a mail address is not a mention.
bool begins_mention(std::string_view text, size_t at) { return text[at] == '@' && !is_letter_at(text, at - 1); }

bool is_markup(std::string_view text, size_t at, Dialect dialect) {
  static const RE2 kEntity(R"(&\w{1,32};)", RE2::Latin1);
  if (escape_of(text[at], dialect).empty()) return false;
  const bool markdown = dialect == Dialect::dingtalk || dialect == Dialect::discord || dialect == Dialect::mattermost;
  re2::StringPiece rest(text.data() + at, text.size() - at);
  switch (text[at]) {
    case '_':  // CommonMark §6.2: within a word, it is a letter. Names stay as they are for DingTalk's keyword filter.
      return !markdown || !is_letter_at(text, at - 1) || !is_letter_at(text, at + 1);
    case '&':  // CommonMark §2.5: &NewLine; and &rlm; stand for what without_controls() has removed.
      return dialect == Dialect::html || dialect == Dialect::slack || RE2::Consume(&rest, kEntity);
    case '>':  // It begins a quotation.
      return dialect != Dialect::discord || at == 0 || text[at - 1] == '\n';
    case '@':
      return dialect != Dialect::slack || begins_mention(text, at);
    default:
      return true;
  }
}

/// The punctuation mark whose stand-in ends with this byte; 0 if there is none.
char mark_of(std::string_view last_byte) {
  const size_t index = last_byte.size() == 1 ? static_cast<uint8_t>(last_byte[0]) - kFirstStandIn : SIZE_MAX;
  return index < kPunctuation.size() ? kPunctuation[index] : '\0';
}

/// The bytes of the longest beginning of `text` that stays within `max`.
size_t fitting_bytes(std::string_view text, size_t max, TextLimit::Unit unit) {
  constexpr size_t kReplacementBytes = 3;  // a byte that is not UTF-8 is sent as U+FFFD
  size_t at = 0;
  while (at < text.size()) {
    const size_t length = utf8_length(text.substr(at));
    size_t cost = length == 0 ? kReplacementBytes : length;
    if (unit == TextLimit::Unit::characters) cost = length == 4 ? 2 : 1;
    if (unit == TextLimit::Unit::json_bytes && length == 1) cost = json_text(text.substr(at, 1)).size() - 2;
    if (cost > max) break;
    max -= cost;
    at += std::max<size_t>(length, 1);
  }
  return at;
}

}  // namespace

std::string without_controls(std::string_view text, std::string_view kept) {
  static const RE2 kLineSeparator(R"(\x{2028})");
  static const RE2 kParagraphSeparator(R"(\x{2029})");
  std::string out = printable(text, kept);
  RE2::GlobalReplace(&out, kLineSeparator, R"(\\xe2\\x80\\xa8)");
  RE2::GlobalReplace(&out, kParagraphSeparator, R"(\\xe2\\x80\\xa9)");
  return out;
}

bool has_line_break(std::string_view text) { return text.find_first_of("\r\n") != std::string_view::npos; }

std::string on_one_line(std::string text) {
  static const RE2 kAtAnEnd(R"(^\s*[\r\n]\s*|\s*[\r\n]\s*$)", RE2::Latin1);
  static const RE2 kWithin(R"(\s*[\r\n]\s*)", RE2::Latin1);
  RE2::GlobalReplace(&text, kAtAnEnd, "");
  RE2::GlobalReplace(&text, kWithin, " ");
  return text;
}

std::string without_mentions(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    out += text[i];
    if (begins_mention(text, i)) out += "\u200B";
  }
  return out;
}

std::string as_text(std::string_view text, Dialect dialect) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i)
    is_markup(text, i, dialect) ? out += escape_of(text[i], dialect) : out += text[i];
  return out;
}

std::string with_stand_ins(std::string_view text, Dialect dialect) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool markup = is_markup(text, i, dialect);
    if (markup) out += kStandInStart;
    out += markup ? static_cast<char>(kFirstStandIn + kPunctuation.find(text[i])) : text[i];
  }
  return out;
}

std::string without_stand_ins(std::string_view text, Dialect dialect) {
  std::string out;
  while (!text.empty()) {
    if (const char mark = text.starts_with(kStandInStart) ? mark_of(text.substr(2, 1)) : '\0') {
      const std::string escape = escape_of(mark, dialect);
      out += escape.empty() ? std::string(1, mark) : escape;
      text.remove_prefix(3);
    } else if (const char in_url = text.starts_with(kEncodedStandInStart) ? mark_of(path_decode(text.substr(6, 3)))
                                                                          : '\0') {
      out += as_text(url_encoded({&in_url, 1}), dialect);  // it went through `urlquery`
      text.remove_prefix(9);
    } else {
      out += text[0];
      text.remove_prefix(1);
    }
  }
  return out;
}

std::string visible_text(std::string html) {
  constexpr std::pair<const char*, const char*> kInOrder[] = {{"<[^>]*>", ""},        {"&lt;", "<"},  {"&gt;", ">"},
                                                              {"&#34;|&quot;", "\""}, {"&#39;", "'"}, {"&#43;", "+"},
                                                              {"&amp;", "&"}};
  for (const auto& [pattern, shown] : kInOrder) RE2::GlobalReplace(&html, RE2(pattern, RE2::Latin1), shown);
  return html;
}

bool TextLimit::allows(std::string_view text) const { return fitting_bytes(text, max, unit) == text.size(); }

std::string TextLimit::cut(std::string_view text) const {
  if (allows(text)) return std::string(text);
  const size_t ellipsis = unit == Unit::characters ? 1 : 3;
  return std::string(text.substr(0, fitting_bytes(text, max - std::min(max, ellipsis), unit))) + "…";
}

}  // namespace weir::processor::alert
