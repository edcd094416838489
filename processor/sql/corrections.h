#pragma once
#include "processor/plan/table.h"
#include "processor/sql/dialect.h"

/// Release 0.3.0 corrected the results of some casts, functions and formats. A job of an older dialect has to compute
/// again what it has computed before, so its plan is marked wherever a result could differ. The marks also keep a
/// savepoint's state from being mixed with corrected values (job/state_meaning.h).
namespace weir::processor {

/// The expression with Expr::uncorrected set as the dialect needs it.
ExprPtr with_results_of(Dialect dialect, const ExprPtr& e);
/// Sets CsvFormat::times_as_in_json as the dialect needs it.
void keep_results_of(Dialect dialect, Table& table);

}  // namespace weir::processor
