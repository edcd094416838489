#include "processor/monitor/service/target_api.h"

#include <set>
#include <sstream>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "base/text/json_writer.h"
#include "base/text/time_text.h"
#include "base/text/url_text.h"
#include "base/util/gather.h"

namespace weir::processor::monitor {
namespace {

/// Nodes ask each other here. The reply has two lines for each target that the node scrapes: its id and its JSON.
constexpr const char* kOwnTargetsPath = "/v1/targets/own";

std::string target_json(const ScrapeTarget& target, BrokerId node, const TargetHealth& health) {
  JsonWriter json;
  json.begin_object().key("discoveredLabels").raw(labels_json(target.discovered));
  json.field("scrapePool", target.job->name);
  if (target.dropped) return json.end_object().take();
  json.key("labels").raw(labels_json(target.labels));
  json.field("scrapeUrl", target.url_text()).field("globalUrl", target.url_text());
  json.field("health", health.time_ms == 0 ? "unknown" : health.error.empty() ? "up" : "down");
  json.field("lastError", health.error).field("lastWarning", health.warning);
  json.field("lastScrape", health.time_ms == 0 ? "0001-01-01T00:00:00Z" : rfc3339(health.time_ms));
  json.field("lastScrapeDuration", health.seconds).field("scrapeInterval", duration_text(target.interval_ms));
  json.field("scrapeTimeout", duration_text(target.timeout_ms));
  return json.field("node", node == kNoBroker ? std::nullopt : std::optional(node)).end_object().take();
}

/// `told`: the JSON of targets by their ids.
std::string targets_document(const Scraper& scraper, const std::string& query,
                             const std::map<std::string, std::string>& told) {
  const std::string state = query_value(query, "state"), job = query_value(query, "scrapePool");
  JsonWriter json;
  json.begin_object().field("status", "success").key("data").begin_object();
  for (const bool dropped : {false, true}) {
    json.key(dropped ? "droppedTargets" : "activeTargets").begin_array();
    for (const ScrapeTarget& target : scraper.list().targets) {
      if (target.dropped != dropped || state == (dropped ? "active" : "dropped")) continue;
      if (!job.empty() && job != target.job->name) continue;
      const auto found = dropped ? told.end() : told.find(target.id());
      json.raw(found == told.end() ? target_json(target, scraper.node_of(target), {}) : found->second);
    }
    json.end_array();
  }
  json.end_object();
  if (!scraper.list().warnings.empty()) json.field("warnings", scraper.list().warnings);
  return json.end_object().take();
}

service::Reply scraper_is_stopping() {
  return service::error_reply(503, "broker_not_available", "this node is stopping");
}

}  // namespace

TargetApi::TargetApi(service::Node& node, Scraper& scraper)
    : node_(node), scraper_(scraper), routes_(node, scraper_is_stopping()) {}

void TargetApi::add_routes(service::RouteTable& routes) {
  const auto add = [&](const char* method, std::string_view path, service::Permission permission, auto handler) {
    service::Route route = routes_.route(method, std::string(path), permission, std::bind_front(handler, this));
    route.for_commands = path == kOwnTargetsPath;
    routes.add(std::move(route));
  };
  const auto reads = service::reads(auth::Operation::describe, service::cluster(), auth::Quota::time);
  add("GET", "/api/v1/targets", reads, &TargetApi::list);
  add("GET", kOwnTargetsPath, reads, &TargetApi::list_own);
  add("POST", "/v1/targets/resume", service::writes(auth::Operation::alter, service::cluster(), auth::Quota::time),
      &TargetApi::resume);
}

void TargetApi::stop() {
  lifetime_.end();
  routes_.stop();
}

Status TargetApi::list(const service::Request& request, const service::Respond& respond) {
  std::set<BrokerId> nodes;
  for (const ScrapeTarget& target : scraper_.list().targets)
    if (!target.dropped) nodes.insert(scraper_.node_of(target));
  nodes.erase(kNoBroker);
  using Told = std::map<std::string, std::string>;
  const Gather<Told> all([this, alive = lifetime_.watch(), query = request.query, respond](const Told& told) {
    respond(alive ? service::json_reply(targets_document(scraper_, query, told)) : scraper_is_stopping());
  });
  for (const BrokerId node : nodes) {
    const auto on_reply = [part = all.part()](const Result<service::Reply>& reply) {
      std::istringstream lines(reply && reply->status == 200 ? reply->body : "");
      for (std::string id, json; std::getline(lines, id) && std::getline(lines, json);) (*part)[id] = json;
      part.done();
    };
    node_.call(node, {"GET", kOwnTargetsPath}, std::chrono::seconds(3), on_reply);
  }
  all.seal();
  return {};
}

Status TargetApi::list_own(const service::Request&, const service::Respond& respond) {
  std::string text;
  for (const ScrapeTarget& target : scraper_.list().targets)
    if (!target.dropped && scraper_.node_of(target) == node_.node_id())
      text += target.id() + '\n' + target_json(target, node_.node_id(), scraper_.health(target)) + '\n';
  respond(service::text_reply(200, std::move(text)));
  return {};
}

Status TargetApi::resume(const service::Request&, const service::Respond& respond) {
  scraper_.paused().resume_all([respond](const Result<size_t>& count) {
    respond(count ? service::json_reply(fmt::format("{{\"resumed\":{}}}", *count))
                  : service::error_reply(count.error()));
  });
  return {};
}

}  // namespace weir::processor::monitor
