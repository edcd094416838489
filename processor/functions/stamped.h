#pragma once
#include <optional>
#include <string>
#include <vector>

#include "processor/expr/function.h"

namespace weir::processor {

/// Functions of the clock and of chance are computed from the columns of a row's stamp (job/format.md). They are bound
/// with placeholders, which sql/stamps.h replaces by those columns.
inline constexpr Type kStampTypes[] = {kTimestampLtz3, kBigint, kBigint};  // the time, a seed, and the row's number
inline constexpr size_t kStampColumns = std::size(kStampTypes);

/// The placeholder for the time.
ExprPtr stamp_time(Position at);
/// Where the script has a call in `e` that still needs a stamp. `e` may be null.
std::optional<Position> unstamped_call(const ExprPtr& e);
/// Whether such a call draws random numbers.
bool draws_unstamped(const ExprPtr& e);
/// Lets `e` read a stamp whose columns begin at `first`. `calls` collects the calls that draw from this stamp: each
/// gets numbers of its own, and copies of one call get the same.
ExprPtr with_stamp(const ExprPtr& e, int first, std::vector<std::pair<int, int>>& calls);
/// How many of the first arguments of a call do not stand in the script.
size_t hidden_arguments(const Expr& call);
/// Whether the function is written without parentheses, like CURRENT_DATE.
bool is_clock_keyword(std::string_view name);
/// An error if the dialect has no journal.
Status require_journal(Dialect dialect, Position at, const std::string& what);

}  // namespace weir::processor
