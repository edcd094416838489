#include "tools/services/mirror/mirror_service.h"

#include <algorithm>

#include "base/cluster/own_topics.h"
#include "base/metrics/exposition.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/util/check.h"
#include "base/util/gather.h"

namespace weir::mirror {
namespace {

constexpr Duration kReportTimeout = std::chrono::seconds(3);

Error bad_mirror_request(const char* why) { return {ErrorCode::invalid_argument, "mirror", why}; }

Result<Order> order_in(const std::string& action, const std::string& body) {
  constexpr int64_t kWaitMsMax = 86'400'000;
  if (action != "start" && action != "verify" && action != "cutover" && action != "back" && action != "stop")
    return bad_mirror_request("the action must be start, verify, cutover, back or stop");
  if (body.size() > size_t{1} << 20)
    return bad_mirror_request("the request, with its certificates, may have at most 1 MiB");
  TRY_ASSIGN(Order order, JsonFields::parse<Order>(body.empty() ? "{}" : body, JsonFields::Check::names));
  if (!order.id.empty() && !check_mirror_name(order.id))
    return bad_mirror_request("'id' has the form of a mirror's name");
  if ((action == "stop" && !order.options.topics.empty()) || (action != "back" && order.options.cancel))
    return bad_mirror_request("stop takes no 'topics', and only back takes 'cancel'");
  if (order.options.dry_run && (action == "start" || action == "verify"))
    return bad_mirror_request("only cutover, back and stop take 'dry_run'");
  for (const std::string& kind : order.options.accept) {
    const auto is_it = [&](const AcceptKind& known) { return known.action == action && known.kind == kind; };
    if (std::ranges::none_of(kAcceptKinds, is_it)) return bad_mirror_request("'accept' has a kind that is not known");
  }
  if (order.rate.value_or(0) < 0) return bad_mirror_request("'rate' must not be negative");
  for (const int64_t ms : {order.options.timeout_ms, order.options.quiet_ms})
    if (ms < 0 || ms > kWaitMsMax) return bad_mirror_request("a time must be between 0 and one day");
  if (action == "start" && (order.from.empty() || order.from.size() > 4096))
    return bad_mirror_request("'from' must name the source, in at most 4,096 bytes");
  return order;
}

service::Reply document_reply(const auto& document) { return service::json_reply(JsonWriter().value(document).take()); }

StateStore::Done respond_when_stored(const service::Respond& respond) {
  return [respond](const Status& stored) {
    respond(stored ? service::json_reply("{}") : service::error_reply(stored.error()));
  };
}

}  // namespace

MirrorService::MirrorService(service::Node& node, Host host)
    : node_(node), host_(std::move(host)), store_(node, [this] { on_changed(); }) {}

MirrorService::~MirrorService() {
  MirrorService::stop([] {});
  const auto limit = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  for (const auto& work : ending_) work->await_end(limit);
}

void MirrorService::start() {
  if (lifetime_.ended()) return;
  feed_.emplace(node_, host_, store_);
  store_.start();
}

void MirrorService::stop(std::function<void()> done) {
  if (!lifetime_.ended()) {
    lifetime_.end();
    if (desk_) ending_ = desk_->cancel_all();
    watch_.reset();
    desk_.reset();
    feed_.reset();
    store_.stop();
    node_.runtime.disarm(feed_timer_);
    routes_.stop();
  }
  done();
}

void MirrorService::on_changed() {
  node_.runtime.arm_in(feed_timer_, Duration(0));
  if (!store_.leads()) {
    watch_.reset();
    return desk_.reset();
  }
  if (!desk_) {
    const AskNodes ask = std::bind_front(&MirrorService::ask_nodes, this);
    watch_.emplace(node_, host_, store_, desk_.emplace(node_, host_, store_, ask), ask);
  }
  watch_->wake();
}

bool MirrorService::lacks(const std::string& mirror) const {
  return !node_.topic(kMirrorsTopic) || (store_.leads() && !store_.find(mirror));
}

void MirrorService::ask_nodes(std::function<void(std::vector<std::string>)> done) {
  const Gather<std::vector<std::string>> all(std::move(done));
  const bool copies = std::ranges::any_of(store_.snapshot(),
                                          [](const auto& mirror) { return follows_source(*mirror.second); });
  for (const auto& [id, fenced] : host_.brokers()) {
    if (fenced || !copies) continue;
    node_.call(id, {"GET", kReportsPath}, kReportTimeout, [part = all.part()](Result<service::Reply> reply) {
      if (reply && reply->status == 200) part->push_back(std::move(reply->body));
      part.done();
    });
  }
  all.seal();
}

void MirrorService::add_metrics(metrics::Exposition& out) {
  if (feed_) feed_->add_metrics(out);
  if (watch_) watch_->add_metrics(out);
  if (const auto ms = store_.backup_ms()) out.add(metrics::Metric::backup_last_timestamp, *ms / 1000);
}

void MirrorService::add_findings(service::Findings& out) {
  if (watch_) watch_->add_findings(out);
}

void MirrorService::add_losses(std::vector<service::Loss>& out) {
  if (watch_) watch_->add_losses(out);
}

void MirrorService::add_routes(service::RouteTable& routes) {
  const auto add = [&](const char* method, const char* path, service::Permission permission, Handler handler) {
    const auto handle = [this, handler](const service::Request& request, const service::Respond& respond) -> Status {
      if (!request.names.empty()) TRY(check_mirror_name(request.names[0]));
      if (feed_) return (this->*handler)(request, respond);
      respond(service::error_reply(mirrors_unavailable()));  // this node is starting
      return {};
    };
    routes.add(routes_.leader_route(method, path, permission, handle, {{kMirrorsTopic, 0}, "passed_on"}));
  };
  using enum auth::Operation;
  const auto reads = [](auth::Operation needed) {
    return service::reads(needed, service::cluster(), auth::Quota::time);
  };
  const auto writes = [](auth::Operation needed) {
    return service::writes(needed, service::cluster(), auth::Quota::none);
  };
  add("GET", "/v1/mirrors", reads(describe), &MirrorService::show);
  add("GET", "/v1/mirrors/NAME", reads(describe), &MirrorService::show);
  add("POST", "/v1/mirrors/NAME/ACTION", writes(alter), &MirrorService::submit);
  add("GET", "/v1/mirrors/NAME/tasks/ID", reads(alter), &MirrorService::poll);
  add("DELETE", "/v1/mirrors/NAME/tasks/ID", writes(alter), &MirrorService::poll);
  add("GET", kReportsPath, reads(cluster_action), &MirrorService::report);
  add("POST", "/v1/mirror-reports/NAME", writes(cluster_action), &MirrorService::record);
  add("POST", "/v1/backups/last", writes(alter), &MirrorService::note_backup);
}

Error MirrorService::leave_to_leader(const service::Request& request, bool creates_log) {
  if (!node_.topic(kMirrorsTopic)) {
    if (!creates_log) {
      CHECK(!request.names.empty(), "a route without a mirror's name responds by itself while there is no log");
      return no_such_mirror(request.names[0]);
    }
    node_.ensure_topic(kMirrorsTopic, [](ErrorCode) {});
  }
  return mirrors_unavailable();
}

Status MirrorService::show(const service::Request& request, const service::Respond& respond) {
  if (request.names.empty() && !node_.topic(kMirrorsTopic)) {
    respond(document_reply(MirrorList()));
    return Status();
  }
  if (!watch_) return leave_to_leader(request);
  watch_->status(request.names.empty() ? "" : request.names[0], request.rights, respond);
  return {};
}

Status MirrorService::submit(const service::Request& request, const service::Respond& respond) {
  const std::string& action = request.names[1];
  TRY_ASSIGN(Order order, order_in(action, request.body));
  if (!desk_) return leave_to_leader(request, action == "start");
  TRY_ASSIGN(const TaskView task, desk_->submit(request.names[0], action, std::move(order), request.rights));
  respond(document_reply(task));
  return {};
}

Status MirrorService::poll(const service::Request& request, const service::Respond& respond) {
  if (!desk_) return leave_to_leader(request);
  TRY_ASSIGN(const TaskView task,
             desk_->poll(request.names[0], request.names[1], request.rights, request.method == "DELETE"));
  respond(document_reply(task));
  return {};
}

Status MirrorService::report(const service::Request&, const service::Respond& respond) {
  feed_->report(respond);
  return {};
}

Status MirrorService::record(const service::Request& request, const service::Respond& respond) {
  TRY_ASSIGN(const auto incident, JsonFields::parse<Incident>(request.body, JsonFields::Check::types));
  if (incident.from < 0 || incident.end < 0 || request.body.size() > 1024)
    return bad_mirror_request("this is not an incident");
  if (!watch_) return leave_to_leader(request);
  watch_->record(request.names[0], incident, respond_when_stored(respond));
  return {};
}

Status MirrorService::note_backup(const service::Request& request, const service::Respond& respond) {
  WallMillis time_ms = 0;
  TRY(JsonFields::parse(request.body, JsonFields::Check::names, [&](JsonFields& in) { in.field("time_ms", time_ms); }));
  if (time_ms <= 0) return bad_mirror_request("'time_ms' must be the time of the backup");
  if (!store_.leads()) return leave_to_leader(request, true);
  time_ms = std::min(std::max(time_ms, store_.backup_ms().value_or(0)), node_.runtime.wall_now());
  store_.write("", backup_record(time_ms), respond_when_stored(respond));
  return {};
}

void MirrorService::check_invariants() const {
  store_.check_invariants();
  if (feed_) feed_->check_invariants();
  if (desk_) desk_->check_invariants();
}

}  // namespace weir::mirror
