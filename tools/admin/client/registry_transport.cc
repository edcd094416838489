#include "tools/admin/client/registry_transport.h"

#include <mutex>

#include "base/text/json_fields.h"
#include "base/wire/messages/weir_call.h"
#include "tools/admin/client/route_call.h"

namespace weir::client {
namespace {

Result<schema::RegistryReply> ask_registry_at(const Result<Connection*>& node, const wire::WeirCallRequest& request) {
  const Error missing = Error::complete(
      ErrorCode::unsupported_version, "schema registry",
      "this cluster has no schema registry inside, because it is not Weir. Name an outside registry");
  TRY_ASSIGN(Connection * connection, node);
  if (!connection->has_api(wire::WeirCallRequest::kApiKey)) return missing;
  TRY_ASSIGN(const auto response, (connection->call<wire::WeirCallRequest, wire::WeirCallResponse>(request)));
  schema::RegistryReply reply{response.status, {response.body.begin(), response.body.end()}};
  if (reply.status / 100 == 2) return reply;
  const auto error = JsonFields::parse<schema::ErrorDocument>(reply.body);
  if (!error || error->error_code == 0) return reply.status == 404 ? missing : refusal_in(reply.status, reply.body);
  if (reply.status == 503) return Error::complete(ErrorCode::leader_not_available, "schema registry", error->message);
  return reply;
}

}  // namespace

schema::Transport registry_transport(ClientOptions options) {
  return [client = std::make_shared<Client>(std::move(options)),
          mutex = std::make_shared<std::mutex>()](const schema::RegistryRequest& r) {
    const wire::WeirCallRequest request{
        r.method, r.path, r.query, schema::kRegistryContentType, {r.body.begin(), r.body.end()}};
    const std::lock_guard lock(*mutex);
    return client->retry([&] { return ask_registry_at(client->any(), request); });
  };
}

}  // namespace weir::client
