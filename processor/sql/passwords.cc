#include "processor/sql/passwords.h"

#include <re2/re2.h>

#include "processor/sql/lexer.h"

namespace weir::processor {
namespace {

/// Byte by byte, because scripts need not be valid UTF-8.
RE2::Options bytes_in_any_case() {
  RE2::Options options(RE2::Latin1);
  options.set_case_sensitive(false);
  options.set_dot_nl(true);
  return options;
}

std::string shown_option_value(const std::string& key, const std::string& value) {
  static const RE2 kSecretOption(R"((.*\.)?(password|token|secret|jaas\.config|keystore\.key))", bytes_in_any_case());
  if (RE2::FullMatch(key, kSecretOption)) return "***";
  return key.ends_with("url") ? hide_url_passwords(value) : value;
}

std::string as_string_literal(std::string text) {
  static const RE2 kQuote("'", RE2::Latin1);
  RE2::GlobalReplace(&text, kQuote, "''");
  return "'" + text + "'";
}

}  // namespace

std::string hide_url_passwords(std::string text) {
  // A password with a slash is malformed, but still a password; digits before a slash are a port.
  static const RE2 kAfterUser(R"((://[^/:?\[\n]*:)(?:[^/\n]*|[0-9]*[^0-9/\n][^\n]*)@)", bytes_in_any_case());
  static const RE2 kInQuery(R"(([?&;](?:[\w.-]*(?:password|passwd|pwd|token|secret|api[_-]?key)|p|sig)=)[^&\n]*)",
                            bytes_in_any_case());
  // libpq also takes "host=db password='a b'".
  static const RE2 kAsKeyword(R"(((?:^|[\s:'])\w*password\s*=\s*)(?:'(?:[^'\\]|\\.)*'|(?:[^\s\\]|\\.)+))",
                              bytes_in_any_case());
  RE2::GlobalReplace(&text, kInQuery, R"(\1***)");
  RE2::GlobalReplace(&text, kAfterUser, R"(\1***@)");
  RE2::GlobalReplace(&text, kAsKeyword, R"(\1***)");
  return text;
}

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
