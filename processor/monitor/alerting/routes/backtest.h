#pragma once
#include <string>
#include <vector>

#include "processor/monitor/alert/rule_set.h"
#include "processor/monitor/alerting/desk/metric_catalog.h"
#include "processor/monitor/alerting/routes/rule_checks.h"
#include "processor/monitor/promql/query.h"

namespace weir::processor::alert {

/// An alert that a rule would have raised.
struct PastAlert {
  Labels labels;
  Labels annotations;  // when it fired
  int64_t fired_ms = 0;
  int64_t resolved_ms = 0;  // 0: it was still firing at the end

  template <class V>
  void fields(V& v) {
    v.field("labels", labels);
    v.field("annotations", annotations);
    v.field("fired_ms", fired_ms);
    v.field("resolved_ms", resolved_ms);
  }
};

/// What the rules of a file would have done.
struct Backtest {
  std::vector<PastAlert> alerts;      // by the time at which they fired
  std::vector<std::string> problems;  // of rules that could not be evaluated, each once
  std::vector<RuleCheck> rules{};     // as things stand at the end
};

struct BacktestOptions {
  int64_t from_ms = 0, to_ms = 0;
  RuleOptions rules{};
  promql::QueryLimits limits{};
  size_t recorded_bytes_max = 32 << 20;
  monitor::MetricCatalog catalog{};
};

/// Evaluates the rules of a file over the past, at the times at which they would have been evaluated. What they record
/// hides the same series of `source`. Errors: those of parse_rules(), and those of QueryLimits::proceed.
Result<Backtest> run_backtest(const std::string& rules, const SeriesSource& source, const BacktestOptions& options);

}  // namespace weir::processor::alert
