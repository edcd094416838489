#include "tools/admin/manage/acls.h"
#include "tools/admin/manage/settings.h"
#include "tools/admin/manage/users.h"
#include "tools/services/console/action_route.h"
#include "tools/services/console/client_routes.h"

namespace weir::console {
namespace {

Result<service::Reply> serve_broker_settings(client::Client& client, const service::Request& request) {
  TRY(action_body<NoFields>(request));
  TRY_ASSIGN(const auto settings, manage::describe_settings(client, manage::Resource::broker, request.names[0]));
  return object_reply([&](JsonWriter& w) {
    w.key("settings").begin_array();
    for (const manage::Setting& s : settings) {
      w.begin_object().field("name", s.name).field("value", s.value);
      w.field("text", manage::shown_value(s.name, s.value)).field("secret", s.is_secret);
      w.field("default", s.is_default).field("source", s.source).field("documentation", s.documentation).end_object();
    }
    w.end_array();
  });
}

Result<service::Reply> serve_users(client::Client& client, const service::Request& request) {
  TRY(action_body<NoFields>(request));
  TRY_ASSIGN(const auto users, manage::list_users(client));
  return object_reply([&](JsonWriter& w) { w.field("users", users); });
}

Result<service::Reply> serve_acls(client::Client& client, const service::Request& request) {
  TRY(action_body<NoFields>(request));
  const auto acls = manage::list_acls(client);
  if (!acls && acls.code() != ErrorCode::security_disabled) return acls.error();
  return object_reply([&](JsonWriter& w) {
    manage::write_acls(w.field("enforced", acls.ok()).key("acls"), acls ? *acls : std::set<auth::Acl>());
  });
}

}  // namespace

void add_cluster_routes(service::RouteTable& routes, ClientWork& work) {
  using auth::Operation;
  const auto needs = [](Operation operation) {
    return service::reads(operation, service::cluster(), auth::Quota::none);
  };
  routes.add(work.route("GET", "/v1/nodes/NODE/settings", needs(Operation::describe_configs), serve_broker_settings));
  routes.add(work.route("GET", "/v1/users", needs(Operation::describe), serve_users));
  routes.add(work.route("GET", "/v1/acls", needs(Operation::describe), serve_acls));
}

}  // namespace weir::console
