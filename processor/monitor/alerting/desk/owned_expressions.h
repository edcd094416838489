#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "processor/monitor/alerting/desk/promql_expressions.h"
#include "processor/monitor/host/monitor.h"
#include "processor/monitor/series/series_reader.h"

namespace weir::processor::monitor {

/// Evaluates the rules of one turn, each on the series that its owner may see. Lives on the monitor thread.
class OwnedExpressions final : public alert::Expressions {
 public:
  /// All arguments must outlive this. `promql` reads through it from now on.
  OwnedExpressions(const service::Node& node, const Monitor& monitor, PromqlExpressions& promql,
                   const SeriesStore& store, const alert::RecordedSeries& recorded, const std::string& recorded_topic,
                   const JobMetrics& jobs);

  Result<std::vector<Series>> evaluate(const std::string& expr, Range range) override {
    return promql_.evaluate(expr, range);
  }
  Status each_series(const std::string& selector, SampleTimes times, const SeriesSource::Take& take) override {
    return promql_.each_series(selector, times, take);
  }
  void limit_time(int64_t ms) override { promql_.limit_time(ms); }
  std::optional<alert::MissingData> missing_data(const std::string& expr, int64_t time_ms) override;
  Status act_for(const std::optional<auth::Identity>& owner, const std::string& known, bool records) override;
  std::string sources() const override;

 private:
  void read_as(const auth::Rights& rights);
  bool reads_recent(const std::string& sources, const Labels& labels);

  const service::Node& node_;
  const Monitor& monitor_;
  PromqlExpressions& promql_;
  const SeriesStore& store_;
  const std::string& recorded_topic_;
  const JobMetrics& jobs_;
  std::optional<MetricCatalog> catalog_;  // for the present owner, once it is needed
  std::shared_ptr<SeriesRights> rights_;  // null without an authorizer
  SeriesFilter filter_, filter_without_rights_;
  std::map<std::string, bool, std::less<>> uncontested_;  // by metric
  std::string known_;
  const SeriesReader stored_;
  const alert::RecordedSeries::Over all_;
};

}  // namespace weir::processor::monitor
