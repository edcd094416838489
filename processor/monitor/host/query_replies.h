#pragma once
#include "base/service/routes.h"
#include "processor/monitor/promql/api.h"

/// The HTTP side of /v1/query and of Prometheus' API under /api/v1/.
namespace weir::processor::monitor {

/// The parameters come from a form in the body, and from the URL. Errors: invalid_argument.
Result<promql::ApiRequest> query_request(const service::Request& request);
/// `data` is JSON. An error's code decides its type and status.
service::Reply query_reply(std::string_view path, const Result<std::string>& data,
                           const std::vector<std::string>& warnings = {});

}  // namespace weir::processor::monitor
