#include "processor/monitor/host/promql_expressions.h"

namespace weir::processor::monitor {

using processor::Series;
namespace promql = processor::promql;

constexpr size_t kQueriesMax = 10'000;

std::string PromqlExpressions::check(const std::string& expr) {
  auto query = promql::Query::parse(expr);
  return query ? "" : query.error().detail;
}

Result<std::vector<Series>> PromqlExpressions::evaluate(const std::string& expr, Range range) {
  auto known = queries_.find(expr);
  if (known == queries_.end()) {
    if (queries_.size() >= kQueriesMax) queries_.clear();  // of rules that are gone
    TRY_ASSIGN(promql::Query query, promql::Query::parse(expr));
    known = queries_.emplace(expr, std::move(query)).first;
  }
  const promql::Query& query = known->second;
  const bool instant = range.start_ms == range.end_ms;
  TRY_ASSIGN(promql::Value value, instant ? query.at(*source_, range.start_ms)
                                          : query.over(*source_, range.start_ms, range.end_ms, range.step_ms));
  if (auto* series = std::get_if<std::vector<Series>>(&value); series && !instant) return std::move(*series);
  std::vector<Series> out;
  if (auto* number = std::get_if<double>(&value)) {
    out.push_back({{}, {{range.start_ms, *number}}});
  } else if (auto* vector = std::get_if<std::vector<promql::VectorSample>>(&value)) {
    for (promql::VectorSample& s : *vector) out.push_back({std::move(s.labels), {s.sample}});
  } else {
    return Error(ErrorCode::invalid_argument, "alert rule", "the expression gives no number for each series");
  }
  return out;
}

}  // namespace weir::processor::monitor
