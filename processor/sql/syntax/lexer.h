#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/expr/diagnostic.h"

namespace weir::processor {

enum class TokenKind { identifier, quoted_identifier, integer, decimal, string, binary, symbol, end };

struct Token {
  TokenKind kind = TokenKind::end;
  std::string text;   // without quotes, escapes undone; of x'41', the digits
  std::string upper;  // of an unquoted identifier, for comparison with keywords
  Position at;
  bool is_secret = false;    // it may be the value of a secret option
  bool has_escapes = false;  // U&'…'; `at` is that of the quote

  bool is(std::string_view symbol_or_keyword) const {
    return (kind == TokenKind::symbol && text == symbol_or_keyword) ||
           (kind == TokenKind::identifier && upper == symbol_or_keyword);
  }
  /// How errors show it: `WHERE`, 'text', end of the script.
  std::string shown() const;
};

/// The tokens of the whole script; the last one is of kind `end`. Comments (`--` and `/* */`) are skipped. Hints are
/// kept: `/*+` and `*/` are symbols around a hint's tokens.
Result<std::vector<Token>> tokenize(std::string_view script);
/// Whether tokenize() fails because the script ends between quotes or inside a comment.
bool ends_inside_token(std::string_view script);

}  // namespace weir::processor
