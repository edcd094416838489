#pragma once
#include <map>
#include <string>

#include "processor/monitor/alert/evaluation.h"
#include "processor/monitor/promql/query.h"

namespace weir::processor::monitor {

/// The expressions of alert rules are PromQL. Keeps the parsed queries. Lives on the monitor thread.
class PromqlExpressions final : public processor::alert::Expressions {
 public:
  /// What is wrong with an expression; empty if nothing is.
  static std::string check(const std::string& expr);

  /// Where the next evaluations read.
  void read_from(const processor::SeriesSource& source) { source_ = &source; }
  Result<std::vector<processor::Series>> evaluate(const std::string& expr, Range range) override;

 private:
  const processor::SeriesSource* source_ = nullptr;
  std::map<std::string, processor::promql::Query> queries_;
};

}  // namespace weir::processor::monitor
