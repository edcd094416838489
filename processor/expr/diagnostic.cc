#include "processor/expr/diagnostic.h"

#include <re2/re2.h>

#include "processor/expr/limits.h"

namespace weir::processor {

size_t offset_of(std::string_view script, Position at) {
  size_t line = 0;
  for (int l = 1; l < at.line; ++l) line = script.find('\n', line) + 1;
  return line + static_cast<size_t>(at.column) - 1;
}

Error sql_error(Position at, std::string message, ErrorCode code) {
  return Error(code, "sql", std::to_string(at.line) + ":" + std::to_string(at.column) + ": " + std::move(message));
}

std::optional<Position> position_of(const Error& error) {
  static const RE2 kPosition(R"(^([1-9]\d*):([1-9]\d*):)");
  Position at;
  return RE2::PartialMatch(error.detail, kPosition, &at.line, &at.column) ? std::optional(at) : std::nullopt;
}

std::string without_position(const std::string& detail) { return detail.substr(detail.find(' ') + 1); }

Error unknown_column_error(Position at, const std::string& name, const std::string& hint) {
  return sql_error(at, "unknown column `" + name + "`" + hint, ErrorCode::unknown_column);
}

Error too_deep(Position at) {
  return sql_error(
      at, "the expression is more than " + std::to_string(kExprHeightMax) +
              " operations deep; halve the chain with parentheses, (… + …) + (… + …), or write many ORs as IN (…)");
}

}  // namespace weir::processor
