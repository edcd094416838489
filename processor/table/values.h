#pragma once

namespace weir::processor {

/// The topic of the input behind `FROM (VALUES …)`. No topic can have this name: its only record, an empty object,
/// comes from ValuesSource (job/values_source.h), and is repeated for the rows that stand in the script.
inline constexpr const char* kValuesTopic = "(VALUES)";

}  // namespace weir::processor
