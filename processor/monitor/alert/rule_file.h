#pragma once
#include <string>

#include "processor/monitor/alert/rule.h"

namespace weir::processor::alert {

/// Checks an expression and says what is wrong with it; empty if nothing is.
using CheckExpression = std::string (*)(const std::string& expr);

/// Reads a rule file of Prometheus, as YAML or JSON, which may have our fields `clear`, `min_count`, `absent`,
/// `change`, `ewma`, `robust_z` and `seasonal` (docs/monitor/alerts.md). It may have several documents, and each may be
/// a PrometheusRule of Kubernetes or a list of them. Errors: invalid_argument with line, column and, for a misspelt
/// name, the likely one.
Result<std::vector<RuleGroup>> parse_rules(const std::string& text, CheckExpression check);
/// For a file that is in force. Released versions took one whatever followed its first document, so a mistake there
/// leaves the first document in force.
Result<std::vector<RuleGroup>> parse_stored_rules(const std::string& text, CheckExpression check);

}  // namespace weir::processor::alert
