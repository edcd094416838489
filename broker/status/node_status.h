#pragma once
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "base/io/runtime.h"
#include "base/service/service.h"
#include "base/wire/messages/weir_node_view.h"
#include "broker/node.h"
#include "broker/status/lag_times.h"
#include "broker/status/rate_window.h"

namespace weir::broker {

/// Provides what the web server shows. Views are built on the shard's thread, and only when they are requested.
class NodeStatus final : public service::Backend, public replication::MetadataListener {
 public:
  /// `services` may still grow until the node starts.
  NodeStatus(io::Runtime& runtime, Node& node, const service::ServiceList& services, bool safe_mode);

  /// Called when the node serves clients.
  void set_ready() { ready_ = true; }
  void set_recent_events(std::function<std::vector<service::EventView>()> get) { recent_events_ = std::move(get); }
  void set_http_url(std::string url) { http_url_ = std::move(url); }

  bool ready() override { return ready_; }
  void metrics(std::function<void(std::string)> done) override;
  void poll_cluster(service::ViewCallback<service::ClusterView> done) override;
  void poll_groups(service::ViewCallback<service::GroupsView> done) override;
  void poll_jobs(service::ViewCallback<service::JobsView> done) override;
  void set_series_sink(std::shared_ptr<service::SeriesSink> sink) override;

  void on_metadata(const replication::ImagePtr& image, const replication::MetadataDelta& delta) override;

 private:
  using NodeState = wire::WeirNodeViewResponse;
  /// What this node knows about itself.
  NodeState local_state();
  /// Requests the state of the other live nodes, then calls `then`. If one is late, its previous state stands in for a
  /// short while. A node that has been silent gets a request, too, but is not waited for.
  void gather(std::function<void()> then);
  void look_at_groups(std::function<void(service::GroupsView)> done);
  void ask(BrokerId id, bool wait, Duration timeout);
  void gathered();
  std::optional<int64_t> silent_ms(BrokerId id);
  /// The registered brokers, and the voters that are no brokers, by id; without what only the nodes themselves know.
  std::map<BrokerId, service::NodeView> known_nodes();
  service::ClusterView cluster_view();
  service::GroupsView groups_view();
  service::JobsView jobs_view();
  using Said = std::vector<std::pair<BrokerId, const NodeState::PartitionState*>>;  // what the nodes said about one
                                                                                    // partition, by node
  using AllSaid = std::map<TopicPartition, Said>;
  void add_partition(service::ClusterView& view, const std::string& topic, size_t index,
                     const replication::PartitionImage& image, const AllSaid& all);
  /// The topics of the latest metadata, rebuilt only when that has changed.
  const std::vector<service::TopicView>& topics();

  io::Runtime& runtime_;
  broker::Node& node_;
  const service::ServiceList& services_;
  const bool safe_mode_;
  std::atomic<bool> ready_{false};
  std::string http_url_;
  MonoTime started_;
  replication::ImagePtr topics_of_;
  std::vector<service::TopicView> topics_;
  std::function<std::vector<service::EventView>()> recent_events_;
  std::optional<MonoTime> leaderless_since_;  // set while no leader of the metadata quorum is known

  struct Heard {
    NodeState state;
    MonoTime at;
  };
  std::map<BrokerId, Heard> states_;
  struct Contact {
    bool asked = false;  // a request is in flight
    std::optional<MonoTime> silent_since;
  };
  std::map<BrokerId, Contact> contacts_;
  std::vector<std::function<void()>> waiting_;  // called when all responses are there, or late
  size_t answers_due_ = 0;
  MonoTime gathered_at_;
  LagTimes lag_times_;
  struct PartitionCounters {
    Offset log_end = 0;
    uint64_t bytes = 0;      // of the log
    uint64_t bytes_out = 0;  // to consumers
  };
  struct Counters {
    double cpu_s = 0;
    uint64_t requests = 0;
    std::map<TopicPartition, PartitionCounters> partitions;
  };
  RateWindow<Counters> counters_;
};

}  // namespace weir::broker
