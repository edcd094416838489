#pragma once
#include <string>
#include <vector>

#include "processor/monitor/alert/rule.h"

/// Tells rules that were written for Prometheus what they will not find here (promql/differences.h).
namespace weir::processor::alert {

/// What the expression can never find, whichever series there are; empty if there is nothing.
std::string lasting_differences(const std::string& expr);

/// Sentences on the rules' differences, for whoever applies them. `source` may be null.
std::vector<std::string> rule_advice(const std::vector<RuleGroup>& groups, const SeriesSource* source, int64_t now,
                                     bool with_lasting);

}  // namespace weir::processor::alert
