#pragma once
#include "base/util/result.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// Passes each table's 'scan.watermark.late-records.max-age' on to the windows that read the table. Errors: another
/// step would drop the table's late rows, or COUNT_LATE() could never count one.
Status plan_late_rows(CompiledJob& job);

}  // namespace weir::processor
