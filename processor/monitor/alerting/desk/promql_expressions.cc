#include "processor/monitor/alerting/desk/promql_expressions.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "processor/monitor/alerting/desk/missing_data.h"
#include "processor/monitor/promql/parser.h"

namespace weir::processor::monitor {

using processor::Series;
namespace promql = processor::promql;

namespace {

constexpr size_t kParsedQueriesMax = 10'000;

using Reach = processor::alert::RuleOptions::Reach;

/// `outer`: the times for which the subqueries around `e` evaluate it.
void add_reach(const promql::Expr* e, Reach outer, Reach& out) {
  if (!e) return;
  std::visit(
      [&](const auto& node) {
        if constexpr (requires { node.shift; }) {
          constexpr int64_t kFar = INT64_MAX / 4;
          outer.newest_ms = std::clamp(outer.newest_ms + node.shift.offset_ms, -kFar, kFar);
          outer.oldest_ms = std::clamp(outer.oldest_ms + node.shift.offset_ms + node.range_ms, -kFar, kFar);
          out = {std::max(out.oldest_ms, outer.oldest_ms), std::max(out.newest_ms, outer.newest_ms)};
        }
        if constexpr (requires { node.expr; }) add_reach(node.expr.get(), outer, out);
        if constexpr (requires { node.parameter; }) add_reach(node.parameter.get(), outer, out);
        if constexpr (requires { node.left; })
          for (const promql::Expr* side : {node.left.get(), node.right.get()}) add_reach(side, outer, out);
        if constexpr (requires { node.args; })
          for (const promql::ExprPtr& arg : node.args) add_reach(arg.get(), outer, out);
      },
      e->node);
}

}  // namespace

Result<const promql::Query*> PromqlExpressions::parsed(const std::string& expr) {
  auto known = queries_.find(expr);
  if (known == queries_.end()) {
    if (queries_.size() >= kParsedQueriesMax) queries_.clear();  // of rules that are gone
    TRY_ASSIGN(promql::Query query, promql::Query::parse(expr));
    known = queries_.emplace(expr, std::move(query)).first;
  }
  const promql::Query* query = &known->second;
  return query;
}

std::optional<alert::MissingData> PromqlExpressions::missing_data(const std::string& expr, int64_t time_ms) {
  if (!catalog_) return std::nullopt;
  const Result<const promql::Query*> query = parsed(expr);
  if (!query) return std::nullopt;
  Reach reach;
  add_reach(&(*query)->tree(), {}, reach);
  return find_missing_data((*query)->tree(), *source_, *catalog_, time_ms, reach.oldest_ms);
}

Reach PromqlExpressions::reach(const std::string& expr) {
  Reach out;
  if (const auto tree = promql::parse(expr)) add_reach(tree->get(), {}, out);
  return out;
}

void PromqlExpressions::limit_time(int64_t ms) {
  if (time_max_ms_ == 0) return;
  ms = std::min(ms, time_max_ms_);
  limits_.proceed = [ms, deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(ms)](size_t) {
    if (std::chrono::steady_clock::now() < deadline) return Status();
    return Status(Error(ErrorCode::request_timed_out, "alert rule",
                        fmt::format("it timed out after {}; select fewer series or shorter ranges, or record a part "
                                    "of it with a rule of its own",
                                    duration_text(ms))));
  };
}

std::string PromqlExpressions::check(const std::string& expr) {
  auto query = promql::Query::parse(expr);
  return query ? "" : query.error().detail;
}

Status PromqlExpressions::each_series(const std::string& selector, SampleTimes times, const SeriesSource::Take& take) {
  TRY_ASSIGN(const promql::Query* query, parsed(selector));
  const auto* plain = std::get_if<promql::Selector>(&query->tree().node);
  if (!plain) return Error(ErrorCode::invalid_argument, "alert rule", "`" + selector + "` is not the name of a metric");
  return source_->each(plain->matchers, times, limits_.samples_max, [&](Series& series) -> Status {
    if (limits_.proceed) TRY(limits_.proceed(0));
    return take(series);
  });
}

Result<std::vector<Series>> PromqlExpressions::evaluate(const std::string& expr, Range range) {
  if (limits_.proceed) TRY(limits_.proceed(0));
  TRY_ASSIGN(const promql::Query* known, parsed(expr));
  const promql::Query& query = *known;
  const bool instant = range.start_ms == range.end_ms;
  TRY_ASSIGN(promql::Value value, instant ? query.at(*source_, range.start_ms, limits_)
                                          : query.over(*source_, range.start_ms, range.end_ms, range.step_ms, limits_));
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
