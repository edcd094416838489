#pragma once
#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include "base/text/ascii.h"
#include "base/text/name_hint.h"
#include "base/util/error.h"

namespace weir::processor {

/// Where a token starts in the script, counted from 1; columns count bytes.
struct Position {
  int line = 1;
  int column = 1;
  auto operator<=>(const Position&) const = default;
};

/// Where in the script's bytes it is.
size_t offset_of(std::string_view script, Position at);

/// An error in a script: invalid_argument with the detail "LINE:COLUMN: MESSAGE". Every error of sql/ is made here.
Error sql_error(Position at, std::string message, ErrorCode code = ErrorCode::invalid_argument);
/// The position that sql_error() has given to an error.
std::optional<Position> position_of(const Error& error);
/// The detail of such an error without its position.
std::string without_position(const std::string& detail);
/// Has the code unknown_column, which ScriptBinder::run() turns into invalid_argument.
Error unknown_column_error(Position at, const std::string& name, const std::string& hint = "");
/// The error for an expression deeper than kExprHeightMax.
Error too_deep(Position at);

}  // namespace weir::processor
