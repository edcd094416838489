#include "tools/weir/reloader.h"

#include "base/text/diag.h"
#include "base/text/printable.h"
#include "base/util/gather.h"

namespace weir::main {

void Reloader::add_routes(service::RouteTable& routes) {
  const auto handle = [this](const service::Request&, service::Respond respond) {
    loop_.post([this, respond = std::move(respond)] { reload(respond); });
  };
  routes.add({"POST", "/-/reload",
              service::writes(auth::Operation::alter_configs, service::cluster(), auth::Quota::time), handle});
}

void Reloader::reload(const service::Respond& respond) {
  manager_.begin_reload();
  const auto refuse = [&manager = manager_, respond](int status, ErrorCode code, const std::string& why) {
    WEIR_WARN("the reload has failed: {}", printable(why));
    manager.end_reload(why);
    respond(service::error_reply(status, error_name(code), why));
  };
  if (!serving_) return refuse(503, ErrorCode::broker_not_available, "this node is starting or stopping; try again");
  const Gather<std::string> all([&manager = manager_, respond, refuse](const std::string& failures) {
    if (!failures.empty()) return refuse(500, ErrorCode::invalid_config, failures);  // Prometheus' status
    WEIR_INFO("reloaded certificates, issuers' keys and scrape files; changed settings need a restart");
    manager.end_reload("");
    respond(service::text_reply(200, ""));
  });
  for (const Part& part : parts_) {
    part([failures = all.part()](const Status& outcome) {
      if (!outcome) failures->append(failures->empty() ? "" : "; and ").append(outcome.error().detail);
      failures.done();
    });
  }
  all.seal();
}

}  // namespace weir::main
