#pragma once
#include <cstddef>
#include <string_view>

#include "base/util/result.h"

/// Limits on the replies of other systems, besides their size in bytes. docs/reference/limits.md lists them all.
namespace weir {

inline constexpr size_t kReplyDepthMax = 100, kReplyValuesMax = 1'000'000;

/// Call it before parsing JSON: a value of three bytes may become a struct of hundreds. It allocates nothing, and
/// leaves the syntax to the parser. Errors: limit_reached, with a reason that begins with "it".
Status check_json_limits(std::string_view json, size_t values_max = kReplyValuesMax);

/// Whether a listing has taken too many pages for the different entries that they have brought. Servers may send short
/// and empty pages, but one that always has another page must not keep its client for ever.
inline bool listing_is_endless(size_t pages, size_t entries) { return pages > 1000 + entries / 10; }

}  // namespace weir
