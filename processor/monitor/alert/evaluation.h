#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/auth/rights.h"
#include "processor/monitor/alert/rule_state.h"
#include "processor/monitor/series/reserved_series.h"

namespace weir::processor::alert {

/// Why an expression can find nothing.
struct MissingData {
  std::string why;  // "there is no metric `up`"
  bool no_such_metric = false;
  bool stopped = false;  // the series exist, but get no more samples
  bool partial = false;  // only one side of an `or` finds nothing
  std::string metric{};
};

/// Where rules get the values of their expressions: PromQL over the node's series, or a test.
class Expressions {
 public:
  virtual ~Expressions() = default;
  struct Range {
    int64_t start_ms = 0, end_ms = 0, step_ms = 0;
  };
  /// The values at each step, as in a range query; one step for an instant. Errors: invalid_argument, with the reason.
  virtual Result<std::vector<Series>> evaluate(const std::string& expr, Range range) = 0;
  /// Hands over the series of a selector with their samples at these times. Errors: as evaluate().
  virtual Status each_series(const std::string& /*selector*/, SampleTimes /*times*/,
                             const SeriesSource::Take& /*take*/) {
    return ErrorCode::unsupported;
  }
  /// From now on, evaluations fail with request_timed_out once they have taken this long together.
  virtual void limit_time(int64_t /*ms*/) {}
  /// Nothing if it has data, or if that is not known.
  virtual std::optional<MissingData> missing_data(const std::string& /*expr*/, int64_t /*time_ms*/) { return {}; }

  /// From now on, evaluations read what `owner` may, and sources() begins with `known`. Errors: a denial if the owner
  /// may no longer read those, or may not write what the rule `records`.
  virtual Status act_for(const std::optional<auth::Identity>& /*owner*/, const std::string& /*known*/,
                         bool /*records*/) {
    return {};
  }
  /// Of all series that were read since then (sources.h); empty without an authorizer.
  virtual std::string sources() const { return {}; }
};

/// What a rule finds at a time. The result depends only on the samples up to that time.
Result<std::vector<Finding>> evaluate(const Rule& rule, int64_t time_ms, int64_t interval_ms, Expressions& expressions);
/// Why a rule can find nothing at a time.
std::optional<MissingData> missing_data_for(const Rule& rule, int64_t time_ms, Expressions& expressions);
/// The series of a recording rule at a time. Errors: also invalid_argument if two have the same labels, and
/// limit_reached if there are more than `limit`, unless that is 0.
Result<std::vector<Series>> record_rule(const Rule& rule, int64_t time_ms, int64_t limit, Expressions& expressions);
/// `ALERTS` and `ALERTS_FOR_STATE` for the pending and firing alerts of a rule.
std::vector<Series> alert_series(const RuleState& state);
/// Names the ended alerts whose series has no more samples: nobody knows whether their cause is gone. Gives nothing for
/// rules whose expression does not tell (Rule::compared_expr).
Result<std::set<uint64_t>> ended_without_samples(const RuleState& state, const std::set<uint64_t>& ended,
                                                 int64_t time_ms, Expressions& expressions);

}  // namespace weir::processor::alert
