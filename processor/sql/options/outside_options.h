#pragma once
#include <string>

#include "base/util/result.h"
#include "processor/plan/plan.h"
#include "processor/sql/syntax/ast.h"

namespace weir::processor {

/// Checks each option by itself, and adds the defaults.
Result<OutsideTable> bind_outside_options(const ast::Name& table, const OutsideConnector& connector,
                                          const std::vector<ast::Option>& options);

/// Makes the `jdbc` and `filesystem` tables among the inputs bounded, with rows that never change, and each on a
/// "topic" that differs if its rows may. Savepoints depend on that name.
void plan_database_inputs(CompiledJob& job);

/// Without the empty ones.
std::vector<std::string> parts_between(const std::string& text, char separator);

}  // namespace weir::processor
