#include "broker/status/node_status.h"

#include <algorithm>

#include "base/text/json_writer.h"
#include "base/views/sight.h"
#include "broker/group/group_coordinator.h"
#include "broker/security/listener_security.h"
#include "broker/security/login_watch.h"
#include "broker/status/node_metrics.h"

namespace weir::broker {
namespace {

constexpr Duration kStatusTick = std::chrono::seconds(1);
/// Between two looks at the groups, each of which asks all nodes for all their partitions.
constexpr Duration kGroupsLookSoon = std::chrono::milliseconds(1500),
                   kGroupsLookLater = std::chrono::milliseconds(5500);
constexpr size_t kFewReplicas = 2000;
/// The diagnosis for the node's own metrics comes every five seconds by default, and then serves the services, too.
constexpr Duration kDiagnosisFrom = std::chrono::seconds(3), kDiagnosisDue = std::chrono::milliseconds(5500);

/// The commits after which a partition holds only markers and aborted records.
std::string drained_json(const service::GroupsView& view) {
  JsonWriter out;
  out.begin_object().key("positions").begin_array();
  for (const service::GroupView& group : view.groups) {
    for (const service::GroupOffsetView& o : group.offsets) {
      if (o.lag != 0 || o.committed >= o.log_end) continue;
      out.begin_object().field("group", group.group_id).field("topic", o.topic).field("partition", o.partition);
      out.field("committed", o.committed).end_object();
    }
  }
  return out.end_array().end_object().take();
}

}  // namespace

NodeStatus::NodeStatus(io::Runtime& runtime, Node& node, const service::ServiceList& services, bool safe_mode)
    : runtime_(runtime),
      node_(node),
      services_(services),
      safe_mode_(safe_mode),
      own_(node),
      states_(node.services(), [this] { return local_state(); }),
      views_(node.services(), states_),
      lag_times_(node.services()),
      health_(runtime, states_, [this] {
        health::Facts facts{views_.cluster(), views_.groups(), jobs_view(), {}, !ready_};
        set_own_backlogs(facts.groups);
        return facts;
      }) {
  node_.services().node_view = [this] { return local_state(); };
}

void NodeStatus::set_ready() {
  ready_ = true;
  handed_at_ = runtime_.now();
  runtime_.arm_in(timer_, kStatusTick);
}

void NodeStatus::add_routes(service::RouteTable& routes) {
  const auto handle = [this](const service::Request& request, service::Respond respond) {
    poll_health([rights = request.rights, respond = std::move(respond)](const auto& diagnosis) {
      respond(service::json_reply(JsonWriter().value(service::Sight(rights).of(**diagnosis)).take()));
    });
  };
  routes.add({.method = "GET",
              .path = "/v1/health",
              .permission = service::reads(auth::Operation::describe, service::kNoResource, auth::Quota::time),
              .handle = handle,
              .for_commands = true});
  const auto drained = [this](const service::Request& request, service::Respond respond) {
    poll_groups([rights = request.rights, respond = std::move(respond)](const auto& groups) {
      respond(service::json_reply(drained_json(service::Sight(rights).of(**groups))));
    });
  };
  routes.add({.method = "GET",
              .path = "/v1/drained",
              .permission = service::reads(auth::Operation::describe, service::kNoResource, auth::Quota::time),
              .handle = drained,
              .for_commands = true});
}

NodeState NodeStatus::local_state() {
  NodeState out = own_.take();
  out.http_url = http_url_;
  out.safe_mode = safe_mode_;
  for (NodeState::GroupState& g : out.groups)
    if (const auto backlog = backlogs_.backlog_of(g.group_id))
      g.backlog = backlog->kind, g.backlog_since_ms = backlog->since_ms, g.backlog_age_ms = backlog->age_ms;
  service::Findings findings{node_.services().login_watch->findings()};
  for (const NodeState::GroupState& g : out.groups)
    if (const auto stuck = backlogs_.stuck(g.group_id)) findings.found.push_back(*stuck);
  for (service::Service* service : services_) service->add_findings(findings);
  node_.services().security->add_findings(findings);
  if (const uint64_t strays = node_.services().logs.strays(); strays > 0)
    findings.found.push_back({.kind = "records_set_aside",
                              .subject = std::to_string(node_.services().config.node_id),
                              .detail = "*-stray in its log directory",
                              .severity = service::Severity::info,
                              .count = static_cast<int64_t>(strays)});
  out.evaluates_rules = findings.evaluates_rules;
  for (service::Finding& f : findings.found)
    out.findings.push_back({f.kind, f.subject, f.detail, static_cast<int8_t>(f.severity), f.since_ms, f.count,
                            f.about.topic, f.about.group, f.about.job, f.next, f.of_outage});
  health_.add_memory(out);
  out.time_ms = runtime_.wall_now();
  return out;
}

void NodeStatus::tick() {
  runtime_.arm_in(timer_, kStatusTick);
  own_.tick();
  if (runtime_.now() - handed_at_ >= kDiagnosisDue &&
      std::ranges::any_of(services_, &service::Service::wants_diagnosis))
    diagnose([](const auto&) {});
  if (runtime_.now() < next_groups_look_) return;
  next_groups_look_ = runtime_.now() + kGroupsLookSoon;
  if (node_.services().groups.view().empty()) return;
  states_.refresh([this] { look_at_groups([](const service::GroupsView&) {}); });
}

void NodeStatus::diagnose(const HealthWatch::Done& done) {
  health_.diagnose([this, done](const auto& diagnosis) {
    const bool has_more = std::exchange(incidents_, diagnosis->incidents.size()) < diagnosis->incidents.size();
    if (ready_ && !stopped_ && (has_more || runtime_.now() - handed_at_ >= kDiagnosisFrom)) {
      handed_at_ = runtime_.now();
      for (service::Service* service : services_)
        if (service->wants_diagnosis()) service->on_diagnosis(*diagnosis);
    }
    done(diagnosis);
  });
}

void NodeStatus::look_at_groups(std::function<void(service::GroupsView)> done) {
  lag_times_.fill(views_.groups(), [this, done = std::move(done)](service::GroupsView view) {
    backlogs_.look(view);
    set_own_backlogs(view);
    if (on_groups_ && ready_ && !stopped_) on_groups_(view);
    const bool is_urgent = node_.services().replicas.all().size() <= kFewReplicas &&
                           std::ranges::any_of(view.groups, [&](const service::GroupView& g) {
                             const bool rests = g.backlog ? g.backlog->kind == "idle" || g.backlog->kind == "stopped"
                                                          : g.members.empty() && g.lag.value_or(0) == 0;
                             return g.coordinator == node_.services().node_id() && !rests;
                           });
    next_groups_look_ = runtime_.now() + (is_urgent ? kGroupsLookSoon : kGroupsLookLater);
    done(std::move(view));
  });
}

void NodeStatus::set_own_backlogs(service::GroupsView& view) const {
  for (service::GroupView& g : view.groups)
    if (g.coordinator == node_.services().node_id()) g.backlog = backlogs_.backlog_of(g.group_id);
}

service::JobsView NodeStatus::jobs_view() {
  service::JobsView view{.time_ms = runtime_.wall_now()};
  for (service::Service* service : services_) service->add_jobs(view);
  return view;
}

void NodeStatus::set_series_sink(std::shared_ptr<service::SeriesSink> sink) {
  runtime_.post([this, sink = std::move(sink)] {
    for (service::Service* service : services_) service->set_series_sink(sink);
  });
}

void NodeStatus::poll_cluster(service::ViewCallback<service::ClusterView> done) {
  runtime_.post([this, done = std::move(done)] {
    states_.gather([this, done] {
      service::ClusterView view = views_.cluster();
      if (recent_events_) view.events = recent_events_();
      done(std::make_shared<const service::ClusterView>(std::move(view)));
    });
  });
}

void NodeStatus::poll_groups(service::ViewCallback<service::GroupsView> done) {
  runtime_.post([this, done = std::move(done)] {
    states_.gather([this, done] {
      look_at_groups(
          [done](service::GroupsView view) { done(std::make_shared<const service::GroupsView>(std::move(view))); });
    });
  });
}

void NodeStatus::poll_jobs(service::ViewCallback<service::JobsView> done) {
  runtime_.post([this, done = std::move(done)] {
    states_.refresh([this, done] { done(std::make_shared<const service::JobsView>(jobs_view())); });
  });
}

void NodeStatus::poll_health(service::ViewCallback<service::DiagnosisView> done) {
  runtime_.post([this, done = std::move(done)] { diagnose(done); });
}

void NodeStatus::metrics(std::function<void(std::string)> done) {
  runtime_.post([this, done = std::move(done)] {
    diagnose([this, done](const auto& diagnosis) { write_metrics(diagnosis, done); });
  });
}

void NodeStatus::own_metrics(std::function<void(std::string)> done) {
  runtime_.post([this, done = std::move(done)] {
    Services& s = node_.services();
    if (s.image().controller == s.node_id() || s.image().controller == kNoBroker) return metrics(done);
    // Only the lag of groups and jobs depends on what other nodes know.
    if (s.groups.view().empty() && std::ranges::count(jobs_view().jobs, s.node_id(), &service::JobView::node) == 0)
      return write_metrics(nullptr, done);
    states_.refresh([this, done] { write_metrics(nullptr, done); });
  });
}

void NodeStatus::write_metrics(const std::shared_ptr<const service::DiagnosisView>& diagnosis,
                               std::function<void(std::string)> done) {
  const auto page = [this, diagnosis, done = std::move(done)](const service::GroupsView& groups) {
    metrics::Exposition out = node_metrics(node_, groups, jobs_view(), own_.started());
    out.add(metrics::Metric::safe_mode, int64_t{safe_mode_});
    if (diagnosis) add_diagnosis(out, *diagnosis);
    for (service::Service* service : services_) service->add_metrics(out);
    done(out.text());
  };
  node_.services().groups.view().empty() ? page({}) : look_at_groups(page);
}

}  // namespace weir::broker
