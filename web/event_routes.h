#pragma once
#include <functional>
#include <memory>
#include <string_view>

#include "web/http/routes.h"

namespace weir::web {

/// Whether the path belongs to the events of an entity: /v1/events/TOPIC/KEY (docs/events.md).
bool is_event_path(std::string_view path);

/// Hands such a request to the backend, if its sender may make it. `done` is called on the web thread.
void handle_events(const HttpRequest& request, std::string_view path, std::string_view query, Backend& backend,
                   const AccessRules& rules, std::shared_ptr<Loop> loop, std::function<void(HttpReply)> done);

}  // namespace weir::web
