#pragma once
#include <map>
#include <string>

#include "processor/monitor/alert/rule_set.h"
#include "processor/monitor/alerting/desk/metric_catalog.h"
#include "processor/monitor/promql/query.h"

namespace weir::processor::monitor {

/// The expressions of alert rules are PromQL. Keeps the parsed queries. Lives on one thread.
class PromqlExpressions final : public processor::alert::Expressions {
 public:
  /// What is wrong with an expression; empty if nothing is.
  static std::string check(const std::string& expr);
  static processor::alert::RuleOptions::Reach reach(const std::string& expr);

  /// limit_time() gives no more than `time_max_ms`; 0: it has no effect.
  explicit PromqlExpressions(promql::QueryLimits limits = {}, int64_t time_max_ms = 0)
      : limits_(std::move(limits)), time_max_ms_(time_max_ms) {}

  /// Where the next evaluations read.
  void read_from(const processor::SeriesSource& source) { source_ = &source; }
  void limit_time(int64_t ms) override;
  Result<std::vector<processor::Series>> evaluate(const std::string& expr, Range range) override;
  Status each_series(const std::string& selector, SampleTimes times, const SeriesSource::Take& take) override;
  /// Without a catalog, missing_data() finds nothing.
  void consult(const MetricCatalog* catalog) { catalog_ = catalog; }
  std::optional<alert::MissingData> missing_data(const std::string& expr, int64_t time_ms) override;

 private:
  Result<const processor::promql::Query*> parsed(const std::string& expr);

  const MetricCatalog* catalog_ = nullptr;
  const processor::SeriesSource* source_ = nullptr;
  promql::QueryLimits limits_;
  const int64_t time_max_ms_;
  std::map<std::string, processor::promql::Query> queries_;
};

}  // namespace weir::processor::monitor
