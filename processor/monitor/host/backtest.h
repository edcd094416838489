#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "processor/monitor/host/alert_desk.h"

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

/// Evaluates the rules of a file over the past, at the times at which they would have been evaluated.
class Backtest {
 public:
  /// Errors: those of parse_rules().
  static Result<Backtest> start(const std::string& rules, CheckExpression check, int64_t from_ms, int64_t to_ms);

  /// Evaluates the rules that are due next; false if none are left. The caller stores the series of recording rules,
  /// which are appended to `recorded` and which later evaluations may read.
  bool step(Expressions& expressions, std::vector<Series>& recorded);

  int64_t from_ms() const { return from_ms_; }
  int64_t to_ms() const { return to_ms_; }
  /// By the time at which they fired.
  const std::vector<PastAlert>& alerts() const { return alerts_; }
  /// Of rules that could not be evaluated, each once.
  const std::vector<std::string>& problems() const { return problems_; }

 private:
  Backtest(CheckExpression check, int64_t from_ms, int64_t to_ms)
      : desk_(check), from_ms_(from_ms), to_ms_(to_ms), evaluated_ms_(from_ms - 1) {}

  AlertDesk desk_;
  int64_t from_ms_, to_ms_, evaluated_ms_;
  std::vector<PastAlert> alerts_;
  std::vector<std::string> problems_;
  std::map<std::string, size_t> firing_;  // index in `alerts_` by the key of their record
};

}  // namespace weir::processor::alert
