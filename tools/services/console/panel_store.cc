#include "tools/services/console/panel_store.h"

#include <fmt/format.h>

#include "base/service/owner.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "base/util/shares.h"

namespace weir::console {
namespace {

constexpr uint64_t kPanelsShrinkBytes = 16 << 20;
constexpr Duration kPanelsWait = std::chrono::seconds(3);

Error panels_unavailable() {
  return {ErrorCode::broker_not_available, "panel",
          fmt::format("this node cannot reach the leader of {}, or is starting or stopping", kPanelsTopic)};
}

/// Release 0.3.0 and older ones stored only the user who has pinned it.
std::optional<service::Owner> author_of(const Panel& panel) {
  if (!panel.author.empty()) return service::owner_of_field(panel.author);
  return panel.user.empty() ? std::nullopt : std::optional(service::Owner{{panel.user}});
}

service::Reply refusal_of_action(const std::string& outside) {
  return service::error_reply(403, error_name(ErrorCode::action_required),
                              fmt::format("the query uses {}, outside the cluster, so it cannot be a panel. Let a job "
                                          "write these rows to a topic, and query that",
                                          outside));
}

service::Reply panel_reply(const Panel& panel) { return service::json_reply(JsonWriter().value(panel).take()); }

}  // namespace

PanelStore::PanelStore(service::Node& node, HasSecret has_secret)
    : node_(node),
      has_secret_(has_secret),
      log_(node.state_log(kPanelsTopic, *this, kPanelsShrinkBytes)),
      routes_(node, service::error_reply(panels_unavailable())) {}

void PanelStore::stop(std::function<void()> done) {
  if (!lifetime_.ended()) {
    lifetime_.end();
    log_->stop();
    routes_.stop();
  }
  done();
}

void PanelStore::add_routes(service::RouteTable& routes) {
  table_ = &routes;
  const auto route = [&](const std::string& method, const char* path, Handler handler) {
    const auto permission = method == "GET"
                                ? service::reads(auth::Operation::describe, service::kNoResource, auth::Quota::time)
                                : service::writes(auth::Operation::alter, service::cluster(auth::kPanels),
                                                  auth::Quota::time);
    routes.add(routes_.route(method, path, permission, std::bind_front(&PanelStore::handle, this, handler)));
  };
  route("GET", "/v1/panels", &PanelStore::list);
  route("GET", "/v1/panels/ID/result", &PanelStore::result);
  route("POST", "/v1/panels", &PanelStore::add);
  route("POST", "/v1/panels/ID", &PanelStore::edit);
  route("POST", "/v1/panels/ID/move", &PanelStore::move);
  route("DELETE", "/v1/panels/ID", &PanelStore::remove);
}

Status PanelStore::handle(Handler handler, const service::Request& request, const service::Respond& respond) {
  if (handler == &PanelStore::result && panels_.find(request.names[0])) return result(request, respond);
  log_->catch_up(kPanelsWait, [this, handler, request, respond](const Status& current) {
    // The wall is needed most when the cluster is ill, so it gets the panels that this node knows.
    const bool serves = current || (handler == &PanelStore::list && panels_.size() > 0);
    const Status taken = serves ? (this->*handler)(request, respond) : panels_unavailable();
    if (!taken) respond(service::error_reply(taken.error()));
  });
  return {};
}

Status PanelStore::list(const service::Request& request, const service::Respond& respond) {
  const bool shown = request.rights.may(auth::Operation::describe, auth::ResourceType::cluster, auth::kPanels);
  const std::vector<Panel> panels = shown ? panels_.list() : std::vector<Panel>();
  respond(service::json_reply(JsonWriter().begin_object().field("panels", panels).end_object().take()));
  return {};
}

Status PanelStore::result(const service::Request& request, const service::Respond& respond) {
  TRY(request.rights.require(auth::Operation::describe, auth::ResourceType::cluster, auth::kPanels));
  TRY_ASSIGN(const Panel panel, panels_.find(request.names[0]));
  std::string times;
  for (const char* name : {"range", "start", "end", "step"})
    if (const std::string value = query_value(request.query, name); !value.empty())
      times += fmt::format("&{}={}", name, url_encoded(value));
  run_query(panel, times, request.rights.shared_with(service::rights_of(node_, author_of(panel))), respond);
  return {};
}

Status PanelStore::add(const service::Request& request, const service::Respond& respond) {
  TRY_ASSIGN(const auto change, JsonFields::parse<PanelChange>(request.body, JsonFields::Check::names));
  Panel fresh;
  fresh.id = change.id.value_or(fmt::format("{:08x}", node_.runtime.random().next() >> 32));
  fresh.user = service::share_holder(request.rights);
  fresh.author = service::owner_field(service::owner_for(request.rights));
  fresh.created_ms = node_.runtime.wall_now();
  TRY_ASSIGN(const Panel panel, changed_panel(fresh, change));
  try_query(panel, request.rights, respond, [this, panel, respond]() -> Status {
    if (const auto known = panels_.find(panel.id)) {
      if (known->query != panel.query || known->title != panel.title || known->range != panel.range)
        return Error(ErrorCode::already_exists, "panel", fmt::format("another panel has the id `{}`", panel.id));
      respond(panel_reply(*known));  // the request was repeated
    } else if (!Shares::of(panels_.list(), &Panel::user).has_room(panel.user, Panels::kPanelsMax)) {
      return Error(ErrorCode::limit_reached, "panel",
                   fmt::format("the wall holds {} panels; remove one first", Panels::kPanelsMax));
    } else {
      write(Panels::put(panel), panel, respond);
    }
    return {};
  });
  return {};
}

Status PanelStore::edit(const service::Request& request, const service::Respond& respond) {
  TRY_ASSIGN(const auto change, JsonFields::parse<PanelChange>(request.body, JsonFields::Check::names));
  TRY_ASSIGN(const Panel before, panels_.find(request.names[0]));
  if (change.id.value_or(before.id) != before.id)
    return Error(ErrorCode::invalid_argument, "panel", "the id of a panel cannot be changed");
  TRY_ASSIGN(Panel panel, changed_panel(before, change));
  const bool keeps_query = panel.query == before.query && panel.language == before.language;
  if (!keeps_query) panel.author = service::owner_field(service::owner_for(request.rights));
  const auto save = [this, panel, respond]() -> Status {
    if (const auto found = panels_.find(panel.id); !found) return found.error();  // removed meanwhile
    write(Panels::put(panel), panel, respond);
    return {};
  };
  if (keeps_query) return save();
  try_query(panel, request.rights, respond, save);
  return {};
}

Status PanelStore::move(const service::Request& request, const service::Respond& respond) {
  int64_t position = 0;
  TRY(JsonFields::parse(request.body, JsonFields::Check::names,
                        [&](JsonFields& in) { in.field("position", position); }));
  TRY_ASSIGN(const Panel panel, panels_.find(request.names[0]));
  TRY_ASSIGN(service::StateRecord record, panels_.move(panel.id, position));
  write(std::move(record), panel, respond);
  return {};
}

Status PanelStore::remove(const service::Request& request, const service::Respond& respond) {
  TRY_ASSIGN(const Panel panel, panels_.find(request.names[0]));
  write(Panels::remove(panel.id), panel, respond);
  return {};
}

void PanelStore::run_query(const Panel& panel, const std::string& times, auth::Rights rights,
                           const service::Respond& respond) {
  table_->call({.method = "POST",
                .path = "/v1/query",
                .body = (panel.language == "sql" ? "sql=" : "query=") + url_encoded(panel.query) + times,
                .content_type = "application/x-www-form-urlencoded",
                .rights = std::move(rights)},
               [respond](service::Reply reply) {
                 respond(reply.action.empty() ? std::move(reply) : refusal_of_action(reply.action));
               });
}

/// Runs the query over the last second, and responds with its refusal or else calls `then`.
void PanelStore::try_query(const Panel& panel, const auth::Rights& rights, const service::Respond& respond,
                           std::function<Status()> then) {
  if (panel.language == "sql" && has_secret_(panel.query)) {
    return respond(service::error_reply(
        Error(ErrorCode::invalid_argument, "panel",
              "all who see the wall could read the query's password; remove it, or use 'password-file'")));
  }
  run_query(panel, "&range=1s", rights,
            [&loop = node_.runtime, alive = lifetime_.watch(), respond, then = std::move(then)](service::Reply reply) {
              if (reply.status != 200) return respond(std::move(reply));
              loop.post([alive, respond, then] {
                if (const Status taken = alive ? then() : panels_unavailable(); !taken)
                  respond(service::error_reply(taken.error()));
              });
            });
}

void PanelStore::write(service::StateRecord record, const Panel& panel, const service::Respond& respond) {
  log_->request(std::move(record), [this, alive = lifetime_.watch(), panel, respond](const Status& written) {
    if (!written) return respond(service::error_reply(written.error()));
    if (!alive) return respond(panel_reply(panel));
    log_->catch_up(kPanelsWait, [panel, respond](const Status&) { respond(panel_reply(panel)); });  // it is committed
                                                                                                    // in any case
  });
}

void PanelStore::on_reset() { panels_ = {}; }

Status PanelStore::replay(const wire::RecordView& record, bool /*again*/) {
  return panels_.replay(as_string(*record.key), record.value ? std::optional(as_string(*record.value)) : std::nullopt);
}

}  // namespace weir::console
