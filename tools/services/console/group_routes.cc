#include "tools/admin/manage/group_reset.h"
#include "tools/services/console/action_route.h"
#include "tools/services/console/client_routes.h"

namespace weir::console {
namespace {

Result<service::Reply> serve_group_reset(client::Client& client, const service::Request& request, bool applies) {
  TRY_ASSIGN(const auto wanted, action_body<manage::ResetRequest>(request));
  // The command creates a group that is missing, but here that would hide a mistyped name.
  TRY(manage::find_group(client, request.names[0]));
  TRY_ASSIGN(const auto plan, manage::plan_reset(client, request.names[0], wanted));
  if (applies) TRY(manage::apply_reset(client, plan));
  return object_reply([&](JsonWriter& w) { plan.fields(w); });
}

Result<service::Reply> serve_group_deletion(client::Client& client, const service::Request& request) {
  TRY(action_body<NoFields>(request));
  TRY(manage::delete_group(client, request.names[0]));
  return object_reply([&](JsonWriter& w) { w.field("deleted", request.names[0]); });
}

}  // namespace

void add_group_routes(service::RouteTable& routes, ClientWork& work) {
  using auth::Operation, auth::Quota, service::reads, service::writes;
  routes.add(work.route("POST", "/v1/groups/GROUP/reset", writes(Operation::read, service::kGroupInPath, Quota::none),
                        applying(serve_group_reset, true)));
  routes.add(work.route("POST", "/v1/groups/GROUP/reset/preview",
                        reads(Operation::describe, service::kGroupInPath, Quota::none),
                        applying(serve_group_reset, false)));
  routes.add(work.route("DELETE", "/v1/groups/GROUP", writes(Operation::remove, service::kGroupInPath, Quota::none),
                        serve_group_deletion));
}

}  // namespace weir::console
