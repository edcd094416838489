#pragma once
#include <atomic>
#include <memory>
#include <string>

#include "base/service/service.h"
#include "broker/diagnosis/status/cluster_views.h"
#include "broker/diagnosis/status/group_watch.h"
#include "broker/diagnosis/status/health_watch.h"
#include "broker/diagnosis/status/latency_watch.h"
#include "broker/diagnosis/status/list_metrics.h"
#include "broker/diagnosis/status/load_watch.h"
#include "broker/diagnosis/status/own_state.h"
#include "broker/diagnosis/status/rolling_readiness.h"

namespace weir::broker {

/// Provides what the web server shows; README.md explains how. Views are built only when they are requested. But a node
/// that coordinates groups looks at their lag every few seconds, and services may want regular diagnoses.
class NodeStatus final : public service::Backend {
 public:
  /// `services` may still grow until the node starts.
  NodeStatus(io::Runtime& runtime, Node& node, const service::ServiceList& services, bool safe_mode);

  /// Called when the node serves clients.
  void set_ready();
  /// Called before the node stops.
  void stop() { runtime_.disarm(timer_), stopped_ = true; }
  void set_recent_events(std::function<std::vector<service::EventView>()> get) { recent_events_ = std::move(get); }
  void set_mutes(std::function<std::vector<service::MuteView>()> get) { mutes_ = std::move(get); }
  void set_http_url(std::string url) { http_url_ = std::move(url); }
  void on_groups(GroupWatch::Done look) { on_groups_ = std::move(look); }
  /// GET /v1/health, /v1/drained, /v1/progress, /v1/load and /v1/tiers.
  void add_routes(service::RouteTable& routes);
  service::PartitionEnds& partition_ends() { return states_; }
  /// For `__weir_metrics`: as metrics(), but with OwnSeries, and only the controller diagnoses the cluster.
  void own_metrics(std::function<void(std::string)> done);

  bool ready() override { return ready_; }
  void rolling_obstacle(const std::function<void(std::string)>& done) override;
  void metrics(std::function<void(std::string)> done) override;
  void poll_cluster(service::ViewCallback<service::ClusterView> done) override;
  void poll_groups(service::ViewCallback<service::GroupsView> done) override;
  void poll_jobs(service::ViewCallback<service::JobsView> done) override;
  void poll_health(service::ViewCallback<service::DiagnosisView> done) override;
  void set_series_sink(std::shared_ptr<service::SeriesSink> sink) override;

 private:
  using TakeText = std::function<void(std::string)>;
  using Diagnosis = std::shared_ptr<const service::DiagnosisView>;
  using AddSeries = std::function<void(metrics::Exposition&, const ListFacts&)>;

  /// What this node tells the others, and itself. Its findings go into the lists.
  NodeState local_state();
  /// Names the first few directories that were set aside.
  std::string stray_paths();
  NodeState answer(const wire::WeirNodeViewRequest& request);
  void tick();
  /// Also hands the diagnosis to the services, if it has a new incident or their next one is nearly due.
  void diagnose(const HealthWatch::Done& done);
  std::function<health::Facts()> prepare_facts(const ClusterSnapshot& cluster);
  service::ClusterView outline(const ClusterSnapshot& cluster);
  service::JobsView jobs_view();
  void respond_with(std::function<std::string()> json, const service::Respond& respond);
  void scrape();
  /// `done` gets so many `copies` of the page.
  void write_metrics(const Diagnosis& diagnosis, const AddSeries& add_series, size_t copies,
                     const std::function<void(std::vector<std::string>&)>& done);

  io::Runtime& runtime_;
  Node& node_;
  const service::ServiceList& services_;
  const bool safe_mode_;
  const bool is_local_;
  std::atomic<bool> ready_{false};
  std::string http_url_;
  std::function<std::vector<service::EventView>()> recent_events_;
  std::function<std::vector<service::MuteView>()> mutes_;
  GroupWatch::Done on_groups_;
  bool stopped_ = false;
  size_t incidents_ = 0;  // of the last diagnosis
  RollingReadiness rolling_;
  std::string logged_obstacle_;
  MonoTime next_obstacle_log_;
  OwnState own_;
  LatencyWatch latencies_{node_.services()};
  LoadWatch load_{node_.services(), services_};
  OwnLists lists_;
  NodeStates states_;
  ClusterViews views_;
  GroupWatch groups_;
  HealthWatch health_;
  OwnSeries own_series_;  // belongs to ViewWork
  SharedRuns<TakeText> scrapes_{[this] { scrape(); }};
  MonoTime handed_at_;
  io::Timer timer_{[this] { tick(); }};
  ViewWork work_;  // the last member, because its work uses the others
};

}  // namespace weir::broker
