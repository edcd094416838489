#pragma once
#include <atomic>
#include <memory>
#include <string>

#include "base/service/service.h"
#include "broker/health/backlog_watch.h"
#include "broker/status/cluster_views.h"
#include "broker/status/health_watch.h"
#include "broker/status/lag_times.h"

namespace weir::broker {

/// Provides what the web server shows. Views are built on the shard's thread, and only when they are requested. But
/// a node that coordinates groups looks at their lag every few seconds, and services may want regular diagnoses.
class NodeStatus final : public service::Backend {
 public:
  /// `services` may still grow until the node starts.
  NodeStatus(io::Runtime& runtime, Node& node, const service::ServiceList& services, bool safe_mode);

  /// Called when the node serves clients.
  void set_ready();
  /// Called before the node stops.
  void stop() { runtime_.disarm(timer_), stopped_ = true; }
  void set_recent_events(std::function<std::vector<service::EventView>()> get) { recent_events_ = std::move(get); }
  void set_http_url(std::string url) { http_url_ = std::move(url); }
  void on_groups(std::function<void(const service::GroupsView&)> look) { on_groups_ = std::move(look); }
  /// GET /v1/health and /v1/drained.
  void add_routes(service::RouteTable& routes);
  service::PartitionEnds& partition_ends() { return states_; }
  /// For `__weir_metrics`: as metrics(), but only the controller diagnoses the cluster, which asks every node.
  void own_metrics(std::function<void(std::string)> done);

  bool ready() override { return ready_; }
  void metrics(std::function<void(std::string)> done) override;
  void poll_cluster(service::ViewCallback<service::ClusterView> done) override;
  void poll_groups(service::ViewCallback<service::GroupsView> done) override;
  void poll_jobs(service::ViewCallback<service::JobsView> done) override;
  void poll_health(service::ViewCallback<service::DiagnosisView> done) override;
  void set_series_sink(std::shared_ptr<service::SeriesSink> sink) override;

 private:
  /// What this node tells the others, and itself.
  NodeState local_state();
  void tick();
  /// Also hands the diagnosis to the services, if it has a new incident or their next one is nearly due.
  void diagnose(const HealthWatch::Done& done);
  /// Precondition: the states were just gathered.
  void look_at_groups(std::function<void(service::GroupsView)> done);
  /// The backlog of a group is what its coordinator says; for this node's groups, that is the latest verdict.
  void set_own_backlogs(service::GroupsView& view) const;
  service::JobsView jobs_view();
  void write_metrics(const std::shared_ptr<const service::DiagnosisView>& diagnosis,
                     std::function<void(std::string)> done);

  io::Runtime& runtime_;
  Node& node_;
  const service::ServiceList& services_;
  const bool safe_mode_;
  std::atomic<bool> ready_{false};
  std::string http_url_;
  std::function<std::vector<service::EventView>()> recent_events_;
  std::function<void(const service::GroupsView&)> on_groups_;
  bool stopped_ = false;
  size_t incidents_ = 0;  // of the last diagnosis
  OwnState own_;
  NodeStates states_;
  ClusterViews views_;
  LagTimes lag_times_;
  health::BacklogWatch backlogs_;
  HealthWatch health_;
  MonoTime next_groups_look_, handed_at_;
  io::Timer timer_{[this] { tick(); }};
};

}  // namespace weir::broker
