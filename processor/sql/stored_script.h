#pragma once
#include <string_view>

#include "base/util/result.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// Compiles the script of an existing job, which any release may have accepted. Release 6ccb596 ignored hints and many
/// of Flink's options and settings, which compile() refuses; they stay without effect for such a job.
/// Errors: those of compile().
Result<CompiledJob> compile_stored(std::string_view script);

}  // namespace weir::processor
