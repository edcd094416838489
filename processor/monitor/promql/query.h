#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/series/series.h"

/// PromQL, with the results of Prometheus 2.42 and what Prometheus 3 has corrected. docs/monitor/promql.md lists the
/// differences.
namespace weir::processor::promql {

struct Expr;

struct VectorSample {
  Labels labels;
  Sample sample;  // its time is that of the query
};

/// A scalar, a string, an instant vector or a matrix: series by labels, each with its samples.
using Value = std::variant<double, std::string, std::vector<VectorSample>, std::vector<Series>>;

/// How long a sample counts as the current value of its series, unless a stale marker ends it earlier.
inline constexpr int64_t kLookbackMs = 5 * 60 * 1000;

/// A query that needs more fails with limit_reached.
struct QueryLimits {
  size_t samples_max = 20'000'000;     // held at one time; 16 bytes each at most
  size_t visits_max = 2'000'000'000;   // samples looked at: each one counts again for every range that contains it
  size_t label_bytes_max = 512 << 20;  // at one time
  /// Called at least every few milliseconds with the memory that the query holds. An error ends the query.
  std::function<Status(size_t bytes)> proceed{};
  int64_t lookback_ms = kLookbackMs;
};

/// Of subqueries that do not name their own.
inline constexpr int64_t kSubqueryStepMs = 60 * 1000;

/// A query that is known to be valid. Copies are cheap; evaluation changes nothing, so any thread may do it.
class Query {
 public:
  /// The detail of an error reads "LINE:COLUMN: what is wrong and what would be right". Its code is unsupported for
  /// functions that do not exist here, otherwise invalid_argument.
  static Result<Query> parse(std::string_view text);

  /// The value at one time. Errors: invalid_request if the data does not fit the query, for example if several series
  /// match where only one may; limit_reached; unsupported; those of QueryLimits::proceed.
  Result<Value> at(const SeriesSource& source, int64_t time_ms, const QueryLimits& limits = {}) const;
  /// The values at start, start + step, …, not after end, as a matrix. Errors: as at(); also invalid_argument for
  /// strings and range vectors.
  Result<Value> over(const SeriesSource& source, int64_t start_ms, int64_t end_ms, int64_t step_ms,
                     const QueryLimits& limits = {}) const;

  /// The query as PromQL in one line, always written in the same way.
  std::string text() const;
  const Expr& tree() const { return *expr_; }

 private:
  explicit Query(std::shared_ptr<const Expr> expr) : expr_(std::move(expr)) {}
  std::shared_ptr<const Expr> expr_;
};

}  // namespace weir::processor::promql
