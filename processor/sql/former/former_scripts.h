#pragma once
#include <string_view>

#include "base/util/result.h"
#include "processor/expr/dialect.h"
#include "processor/plan/plan.h"

/// Scripts that earlier releases have stored, and that today's rules refuse or read differently. Errors: those of
/// compile().
namespace weir::processor {

/// Releases 0.1.0 and 0.1.1 ignored settings, hints and options that compile() implements or refuses. These stay
/// without effect, and are named in the job's `warnings`.
Result<CompiledJob> compile_released(std::string_view script);

/// Release 0.3.0 took the later of 'format' and 'value.format'. A job that it has stored keeps that rule.
Result<CompiledJob> compile_marked(std::string_view script, Dialect dialect);

}  // namespace weir::processor
