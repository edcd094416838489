#include "broker/diagnosis/status/node_status.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/cluster/node_clock.h"
#include "base/text/diag.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "base/views/sight.h"
#include "broker/context/clock_watch.h"
#include "broker/diagnosis/status/group_views.h"
#include "broker/diagnosis/status/node_metrics.h"
#include "broker/security/listener_security.h"
#include "broker/security/login_watch.h"
#include "broker/setup/log_dir.h"
#include "replication/quorum/quorum_driver.h"

namespace weir::broker {
namespace {

constexpr Duration kStatusTick = std::chrono::seconds(1), kObstacleLogEvery = std::chrono::seconds(10);
constexpr size_t kSmallViewEntries = 600;  // less than a millisecond of work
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
      out.field("committed", o.committed).field("end", o.log_end).end_object();
    }
  }
  return out.end_array().end_object().take();
}

/// The group that the request names, as far as its user may see it.
std::string progress_json(const service::GroupsView& view, const service::Request& request) {
  service::GroupsView named{view.time_ms, {}};
  for (const auto& [parameter, name] : query_parameters(request.query)) {
    const auto group = std::ranges::find(view.groups, name, &service::GroupView::group_id);
    if (parameter == "group" && group != view.groups.end()) named.groups = {*group};
  }
  JsonWriter out;
  out.begin_object().field("time_ms", view.time_ms).field("groups", service::Sight(request.rights).of(named).groups);
  return out.end_object().take();
}

std::string loads_json(const service::ClusterView& view, const service::Sight& sight) {
  JsonWriter out;
  out.begin_object().key("nodes").begin_array();
  for (const service::NodeView& node : view.nodes)
    out.begin_object().field("id", node.id).field("load", sight.sees_cluster() ? node.load : std::nullopt).end_object();
  return out.end_array().end_object().take();
}

std::string tiers_json(const service::ClusterView& view, const std::string& topic, bool has_store) {
  JsonWriter out;
  out.begin_object().field("has_store", has_store).key("partitions").begin_array();
  for (const service::PartitionView& p : view.partitions) {
    if (p.topic != topic || !p.tier) continue;
    out.begin_object().field("partition", p.partition).field("size_bytes", p.size_bytes).field("tier", p.tier);
    out.end_object();
  }
  return out.end_array().end_object().take();
}

}  // namespace

NodeStatus::NodeStatus(io::Runtime& runtime, Node& node, const service::ServiceList& services, bool safe_mode)
    : runtime_(runtime),
      node_(node),
      services_(services),
      safe_mode_(safe_mode),
      is_local_(is_local_cluster(runtime.disk(), node.services().config)),
      own_(node),
      lists_(node.services()),
      states_(node.services(), lists_, [this] { return local_state(); }),
      views_(node.services(), states_),
      groups_(node.services(), states_, work_,
              [this](const auto& view) {
                if (on_groups_ && ready_ && !stopped_) on_groups_(view);
              }),
      health_(runtime, states_, work_, std::bind_front(&NodeStatus::prepare_facts, this)),
      own_series_(static_cast<size_t>(node.services().config.weir_metrics_quiet_replicas_max)),
      work_(runtime, [this] { return states_.entries() <= kSmallViewEntries; }) {
  node_.services().node_view = std::bind_front(&NodeStatus::answer, this);
}

void NodeStatus::set_ready() {
  ready_ = true;
  lists_.tick();
  handed_at_ = runtime_.now();
  runtime_.arm_in(timer_, kStatusTick);
}

void NodeStatus::add_routes(service::RouteTable& routes) {
  const auto add = [&](const char* path, decltype(service::Route::handle) handle) {
    routes.add({.method = "GET",
                .path = path,
                .permission = service::reads(auth::Operation::describe, service::kNoResource, auth::Quota::time),
                .handle = std::move(handle),
                .for_commands = true});
  };
  add("/v1/health", [this](const service::Request& request, service::Respond respond) {
    poll_health([this, rights = request.rights, respond = std::move(respond)](const auto& diagnosis) {
      respond_with([=] { return JsonWriter().value(service::Sight(rights).of(**diagnosis)).take(); }, respond);
    });
  });
  add("/v1/drained", [this](const service::Request& request, service::Respond respond) {
    poll_groups([this, rights = request.rights, respond = std::move(respond)](const auto& groups) {
      respond_with([=] { return drained_json(service::Sight(rights).of(**groups)); }, respond);
    });
  });
  add("/v1/progress", [this](const service::Request& request, service::Respond respond) {
    poll_groups([this, request, respond = std::move(respond)](const auto& groups) {
      respond_with([=] { return progress_json(**groups, request); }, respond);
    });
  });
  add("/v1/load", [this](const service::Request& request, service::Respond respond) {
    poll_cluster([this, rights = request.rights, respond = std::move(respond)](const auto& cluster) {
      respond_with([=] { return loads_json(**cluster, service::Sight(rights)); }, respond);
    });
  });
  add("/v1/tiers", [this](const service::Request& request, service::Respond respond) {
    std::string topic;
    for (const auto& [parameter, name] : query_parameters(request.query))
      if (parameter == "topic") topic = name;
    const Services& s = node_.services();
    const bool has_store = !s.config.weir_remote_storage.empty() || !s.image().tiers.empty();
    if (topic.empty() || s.image().tiers.empty()) return respond(service::json_reply(tiers_json({}, topic, has_store)));
    poll_cluster([=, this, rights = request.rights](const auto& cluster) {
      respond_with([=] { return tiers_json(service::Sight(rights).of(**cluster), topic, has_store); }, respond);
    });
  });
}

void NodeStatus::respond_with(std::function<std::string()> json, const service::Respond& respond) {
  work_.make<std::string>(std::move(json),
                          [respond](std::string& text) { respond(service::json_reply(std::move(text))); });
}

NodeState NodeStatus::answer(const wire::WeirNodeViewRequest& request) {
  using Request = wire::WeirNodeViewRequest;
  if (request.wanted != Request::kMoreChanges) lists_.update();
  const bool reading = lists_.step();
  NodeState out = reading && request.wanted != Request::kDamage ? NodeState{.node_id = node_.services().node_id()}
                                                                : local_state();
  if (request.wanted == Request::kDamage) {
    lists_.changes.lists().replicas.each_notable([&](const ReplicaFigures& r) {
      if (r.damaged) out.partitions.push_back(r);
    });
  } else {
    lists_.changes.add_changes(request, out);
    out.more |= reading;
  }
  return out;
}

std::string NodeStatus::stray_paths() {
  constexpr size_t kNamedMax = 5;
  const std::string& dir = log_dir_of(node_.services().config);
  std::vector<std::string> paths;
  for (const std::string& name : node_.services().logs.stray_names()) paths.push_back(dir + "/" + name);
  std::ranges::sort(paths);
  if (paths.empty() || paths.size() > kNamedMax) {
    paths.resize(std::min(paths.size(), kNamedMax));
    paths.push_back(dir + "/*-stray");
  }
  return fmt::format("{}", fmt::join(paths, ", "));
}

NodeState NodeStatus::local_state() {
  NodeState out;
  own_.add_to(out);
  latencies_.add_to(out);
  load_.add_to(out);
  out.disk_used_bytes = lists_.changes.lists().replicas.bytes();
  if (const auto* metadata = node_.services().logs.find({replication::kMetadataTopic, 0}))
    out.disk_used_bytes += static_cast<int64_t>(metadata->size_bytes());
  out.http_url = http_url_;
  out.safe_mode = safe_mode_;
  service::Findings findings{node_.services().login_watch->findings()};
  latencies_.add_findings(findings);
  groups_.add_verdicts(out);
  for (service::Service* service : services_) service->add_findings(findings);
  node_.services().security->add_findings(findings);
  const uint64_t strays = node_.services().logs.strays();
  if (strays > 0)
    findings.found.push_back({.kind = "records_set_aside",
                              .subject = std::to_string(node_.services().config.node_id),
                              .detail = stray_paths(),
                              .severity = service::Severity::info,
                              .count = static_cast<int64_t>(strays)});
  if (const auto step = clock_step_text(runtime_.clock()))
    findings.found.push_back({"clock_stepped", std::to_string(node_.services().node_id()), *step});
  out.evaluates_rules = findings.evaluates_rules;
  out.default_replicas = node_.services().config.default_replication_factor;
  std::vector<NodeState::Finding> sent;
  for (service::Finding& f : findings.found)
    sent.push_back({f.kind, f.subject, f.detail, static_cast<int8_t>(f.severity), f.since_ms, f.count, f.about.topic,
                    f.about.group, f.about.job, f.next, f.of_outage, f.effect});
  lists_.set_findings(std::move(sent));
  health_.add_memory(out);
  out.time_ms = runtime_.clock().own_ms();
  return out;
}

void NodeStatus::tick() {
  runtime_.arm_in(timer_, kStatusTick);
  lists_.tick();
  load_.tick();
  latencies_.tick(lists_.changes.lists().replicas);
  if (!rolling_.was_ready()) rolling_.obstacle(node_);  // the verdict must not depend on when probes begin
  if (!health_.is_busy() && runtime_.now() - handed_at_ >= kDiagnosisDue &&
      std::ranges::any_of(services_, &service::Service::wants_diagnosis))
    diagnose([](const auto&) {});
  groups_.tick();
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

std::function<health::Facts()> NodeStatus::prepare_facts(const ClusterSnapshot& cluster) {
  health::Facts begun{outline(cluster), {}, jobs_view(), {}, !ready_};
  begun.is_local = is_local_;
  if (mutes_) begun.mutes = mutes_();
  return [this, cluster, facts = std::move(begun)]() mutable {
    views_.fill(facts.cluster, cluster, ClusterViews::Partitions::notable);
    groups_.set_own_backlogs(facts.groups = groups_view(cluster));
    return std::move(facts);
  };
}

service::ClusterView NodeStatus::outline(const ClusterSnapshot& cluster) {
  service::ClusterView view = views_.outline(cluster);
  if (recent_events_) view.events = recent_events_();
  return view;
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

void NodeStatus::rolling_obstacle(const std::function<void(std::string)>& done) {
  runtime_.post([this, done] {
    if (stopped_) return done("stopping");
    const std::string why = rolling_.obstacle(node_);
    // Kubernetes shows only the status of a failed probe.
    if (why != logged_obstacle_ && (why.empty() || runtime_.now() >= next_obstacle_log_)) {
      WEIR_INFO("/readyz?rolling: {}", why.empty() ? "ready" : why);
      logged_obstacle_ = why;
      next_obstacle_log_ = runtime_.now() + kObstacleLogEvery;
    }
    done(why);
  });
}

void NodeStatus::poll_cluster(service::ViewCallback<service::ClusterView> done) {
  runtime_.post([this, done = std::move(done)] {
    states_.gather([this, done] {
      using View = std::shared_ptr<const service::ClusterView>;
      const ClusterSnapshot cluster = states_.snapshot();
      auto fill = [this, cluster, view = outline(cluster)]() mutable {
        views_.fill(view, cluster, ClusterViews::Partitions::all);
        return std::make_shared<const service::ClusterView>(std::move(view));
      };
      work_.make<View>(std::move(fill), done);
    });
  });
}

void NodeStatus::poll_groups(service::ViewCallback<service::GroupsView> done) {
  runtime_.post([this, done = std::move(done)] { states_.gather([this, done] { groups_.look(done); }); });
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
  runtime_.post([this, done = std::move(done)] { scrapes_.join(done); });
}

void NodeStatus::scrape() {
  diagnose([this](const Diagnosis& diagnosis) {
    write_metrics(diagnosis, add_all_series, scrapes_.served(), [this](std::vector<std::string>& pages) {
      scrapes_.ended([&](const TakeText& done) { done(std::move(pages.back())), pages.pop_back(); });
    });
  });
}

void NodeStatus::own_metrics(std::function<void(std::string)> done) {
  const auto write = [this, done = std::move(done)](const Diagnosis& diagnosis) {
    std::set<metrics::Metric> used;
    for (const metrics::Metric metric : OwnSeries::kThinned)
      for (const service::Service* service : services_)
        if (service->uses_metric(name_of(metric))) used.insert(metric);
    const auto add = [this, used](metrics::Exposition& out, const ListFacts& facts) {
      own_series_.add(out, facts, used);
    };
    write_metrics(diagnosis, add, 1, [done](std::vector<std::string>& pages) { done(std::move(pages[0])); });
  };
  runtime_.post([this, write] {
    Services& s = node_.services();
    if (s.image().controller == s.node_id() || s.image().controller == kNoBroker) return diagnose(write);
    // Only the lag of groups and jobs depends on what other nodes know.
    if (!groups_.coordinates_any() && std::ranges::count(jobs_view().jobs, s.node_id(), &service::JobView::node) == 0)
      return write(nullptr);
    states_.refresh([write] { write(nullptr); });
  });
}

void NodeStatus::write_metrics(const Diagnosis& diagnosis, const AddSeries& add_series, size_t copies,
                               const std::function<void(std::vector<std::string>&)>& done) {
  const auto page = [=, this](const std::shared_ptr<const service::GroupsView>& groups) {
    Services& s = node_.services();
    metrics::Exposition begun = node_metrics(node_, jobs_view(), own_.started());
    begun.add(metrics::Metric::safe_mode, int64_t{safe_mode_});
    load_.add_metrics(begun);
    for (service::Service* service : services_) service->add_metrics(begun);
    const ListFacts facts{s.replicas.image(), lists_.changes.snapshot(),         groups,
                          s.node_id(),        s.quorum.view().controller_active, runtime_.now()};
    auto complete = [this, diagnosis, add_series, copies, facts, out = std::move(begun)]() mutable {
      if (diagnosis) add_diagnosis(out, *diagnosis);
      add_partition_counts(out, facts, views_.summary(facts.image));
      add_series(out, facts);
      std::vector<std::string> pages(copies);
      for (std::string& text : pages) text = out.text();
      return pages;
    };
    work_.make<std::vector<std::string>>(std::move(complete), done);
  };
  lists_.update([this, page] { groups_.coordinates_any() ? groups_.look(page) : page(nullptr); });
}

}  // namespace weir::broker
