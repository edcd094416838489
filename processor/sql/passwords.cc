#include "processor/sql/passwords.h"

#include <re2/re2.h>

#include "processor/sql/lexer.h"

namespace weir::processor {
namespace {

std::string shown_option_value(const std::string& key, const std::string& value) {
  static const RE2 kSecretOption(R"((?is)(.*\.)?(password|token|secret|jaas\.config|keystore\.key))", RE2::Latin1);
  if (RE2::FullMatch(key, kSecretOption)) return "***";
  return key.ends_with("url") ? hide_url_passwords(value) : value;
}

std::string as_string_literal(std::string text) {
  static const RE2 kQuote("'", RE2::Latin1);
  RE2::GlobalReplace(&text, kQuote, "''");
  return "'" + text + "'";
}

}  // namespace

std::string hide_passwords(std::string_view script) {
  const auto tokens = tokenize(script);
  if (!tokens) return hide_url_passwords(std::string(script));
  std::string out;
  size_t copied = 0;
  for (size_t i = 2; i < tokens->size(); ++i) {
    const Token &key = (*tokens)[i - 2], &value = (*tokens)[i];
    if (key.kind != TokenKind::string || !(*tokens)[i - 1].is("=") || value.kind != TokenKind::string) continue;
    const std::string shown = shown_option_value(key.text, value.text);
    if (shown == value.text) continue;
    const size_t from = offset_of(script, value.at);
    out.append(script.substr(copied, from - copied)).append(as_string_literal(shown));
    copied = from + (script[from] == '\'' ? as_string_literal(value.text) : value.text).size();
  }
  return out.append(script.substr(copied));
}

}  // namespace weir::processor
