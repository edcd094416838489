#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/sql/syntax/ast.h"
#include "processor/table/no_effect.h"

/// The settings of Flink 2.3 that Weir does not implement.
namespace weir::processor {

/// Why a setting that settings.h does not know has no effect; null if it has one, or is unknown.
const NoEffect* idle_flink_setting(std::string_view key);

/// Accepts a setting that only tunes Flink's runtime, or that has the value by which Weir works anyway. Errors: any
/// other one; `implemented` are further keys that the user may have meant.
Status check_flink_setting(const ast::Option& setting, std::vector<std::string> implemented);

/// Whether `value` is one of the words of `values`, which spaces separate, in any letter case. "0" stands for every
/// duration of that length.
bool is_one_of(std::string_view value, std::string_view values);

}  // namespace weir::processor
