#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/promql/query.h"

namespace weir::processor::promql {

/// How many steps a range query may have.
inline constexpr int64_t kStepsMax = 11'000;

/// The path of our own request for a query, which needs no other parameter: for scripts and people.
inline constexpr std::string_view kShortQuery = "/v1/query";
/// Lists the functions and aggregations, for completion.
inline constexpr std::string_view kFunctionNames = "/v1/query/functions";

/// A request of the HTTP API of Prometheus for `/api/v1/PATH`, or for one of the paths above. `parameters` are those of
/// the URL and of the form in the body, decoded.
struct ApiRequest {
  std::string path;
  std::vector<std::pair<std::string, std::string>> parameters;

  /// The first parameter of the name, or "".
  std::string_view get(std::string_view name) const;
};

/// The first time that a request of kShortQuery asks for: `start`, or `range` before the end. Errors: invalid_argument.
Result<std::optional<int64_t>> start_of(const ApiRequest& request, int64_t end_ms);

/// The parameter `timeout`, if it is shorter than `most_ms`. Errors: invalid_argument.
Result<int64_t> timeout_of(const ApiRequest& request, int64_t most_ms);

/// The JSON for `data` in the response; `warnings` gets that field, unless it is null. Errors: resource_not_found for
/// an unknown path, invalid_argument for a request that is wrong, otherwise as Query::at().
Result<std::string> respond(const ApiRequest& request, const SeriesSource& source, int64_t now_ms,
                            QueryLimits limits = {}, std::vector<std::string>* warnings = nullptr);

}  // namespace weir::processor::promql
