#pragma once
#include <functional>
#include <memory>
#include <string_view>

#include "web/http/routes.h"

namespace weir::web {

/// Whether the path belongs to the HTTP API of Prometheus, as far as it reads series, or to /v1/query.
bool is_prom_path(std::string_view path);

/// Handles such a request as Prometheus does: parameters come in the URL or as a form, results and errors in its
/// envelope (those of /v1/query as everywhere under /v1). `done` is called on the web thread.
void handle_prom(const HttpRequest& request, std::string_view path, std::string_view query, Backend& backend,
                 std::shared_ptr<Loop> loop, std::function<void(HttpReply)> done);

}  // namespace weir::web
