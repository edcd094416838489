#include "processor/sql/syntax/punctuation.h"

#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/utf8.h"
#include "processor/sql/syntax/lexer.h"

namespace weir::processor {

namespace {

constexpr std::pair<std::string_view, std::string_view> kLookalikeSigns[] = {
    {"、", ","}, {"،", ","}, {"؛", ";"}, {"。", "."}, {"【", "["}, {"】", "]"}, {"《", "<"}, {"》", ">"},
    {"‘", "'"},  {"’", "'"}, {"“", "'"}, {"”", "'"},  {"´", "'"},  {"′", "'"},  {"‐", "-"},  {"‑", "-"},
    {"–", "-"},  {"—", "-"}, {"−", "-"}, {"×", "*"},  {"÷", "/"},  {"≤", "<="}, {"≥", ">="}, {"≠", "<>"}};

/// What to write for one character; "" if it resembles nothing in ASCII.
std::string ascii_lookalike(std::string_view character) {
  for (const auto& [sign, ascii] : kLookalikeSigns)
    if (sign == character) return std::string(ascii);
  if (character < "！" || character > "～") return "";
  constexpr uint32_t kFullWidthDistance = 0xFEE0;
  for (char ascii = '!'; ascii <= '~'; ++ascii) {
    std::string wide;
    append_utf8(wide, static_cast<uint32_t>(ascii) + kFullWidthDistance);
    if (wide == character) return {ascii};
  }
  return "";
}

/// The advice for the first such sign in an unquoted name; "" if it has none.
std::string advice_in_name(const Token& token) {
  if (token.kind != TokenKind::identifier || token.is_secret) return "";
  for (size_t i = 0; i < token.text.size(); ++i)
    if (const std::string advice = punctuation_advice(std::string_view(token.text).substr(i)); !advice.empty())
      return token.text.size() == utf8_length(token.text) ? "; " + advice
                                                          : fmt::format("; in {}, {}", token.shown(), advice);
  return "";
}

}  // namespace

std::string punctuation_advice(std::string_view text) {
  const std::string_view character = text.substr(0, utf8_length(text));
  const std::string ascii = character.size() > 1 ? ascii_lookalike(character) : "";
  return ascii.empty() ? "" : fmt::format("`{}` is not ASCII; write `{}` instead", character, ascii);
}

Error with_punctuation_advice(Error error, std::string_view script) {
  const std::optional<Position> at = position_of(error);
  const Result<std::vector<Token>> tokens = tokenize(script);
  if (!at || !tokens) return error;
  std::string advice;
  for (const Token& token : *tokens) {
    if (token.is(";") && token.at >= *at) break;
    if (token.is(";")) advice.clear();
    // The last sign up to the error is its likeliest cause.
    if (token.at > *at && !advice.empty()) break;
    if (std::string found = advice_in_name(token); !found.empty()) advice = std::move(found);
  }
  error.detail += advice;
  return error;
}

}  // namespace weir::processor
