#pragma once
#include <string_view>

#include "base/util/result.h"

/// How large a new script may be. Nodes compile scripts while their clients wait.
namespace weir::processor {

inline constexpr size_t kScriptBytesMax = 1 << 20;
/// Each CREATE, INSERT, SELECT, JOIN and OVER is a part.
inline constexpr int kScriptPartsMax = 2000;
/// Limits the items of a list with commas, and the columns of one query.
inline constexpr size_t kListItemsMax = 10'000;
/// In one FROM. Each join has the columns of all tables before it.
inline constexpr size_t kJoinsMax = 250;
/// Limits the columns of all tables and views, counted once for each time that a query names them.
inline constexpr size_t kColumnsReadMax = 1'000'000;

/// Errors: invalid_argument, with a position: the script is beyond a limit, or is no UTF-8 text.
Status check_script(std::string_view script);

}  // namespace weir::processor
