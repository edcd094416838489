#pragma once
#include <string>

#include "processor/monitor/alert/rule.h"

namespace weir::processor::alert {

/// Labels identify an alert, so one that prints a value or the time begins a new alert whenever that changes. Returns
/// a clause about the first such label of the rule; empty if there is none. A label that only chooses between a few
/// texts, such as a severity, does not count.
std::string changing_label_problem(const Rule& rule);

}  // namespace weir::processor::alert
