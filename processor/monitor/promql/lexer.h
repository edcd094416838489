#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace weir::processor::promql {

enum class TokenKind : uint8_t { identifier, number, duration, string, symbol, end };

struct Token {
  TokenKind kind = TokenKind::end;
  std::string text;   // as written; of a string: without quotes, escapes undone
  double number = 0;  // of a number; of a duration, its seconds
  int64_t ms = 0;     // of a duration
  size_t at = 0;      // where it starts in the query, in bytes

  bool is(std::string_view symbol) const { return kind == TokenKind::symbol && text == symbol; }
  bool has_number() const { return kind == TokenKind::number || kind == TokenKind::duration; }
  /// Keywords are the same in upper and lower case.
  bool is_word(std::string_view lower) const;
  /// How errors show it: `sum`, "text", the end of the query.
  std::string shown() const;
};

/// The tokens of a query; the last one is of kind `end`. Comments begin with `#`.
Result<std::vector<Token>> tokenize(std::string_view query);

/// An error with the detail "LINE:COLUMN: MESSAGE". Its code is invalid_argument for a query that is wrong and
/// unsupported for one that needs something that is not offered here.
Error error_at(std::string_view query, size_t at, std::string message, ErrorCode code = ErrorCode::invalid_argument);

}  // namespace weir::processor::promql
