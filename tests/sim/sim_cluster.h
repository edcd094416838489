#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/service/service.h"
#include "broker/local/local_node.h"
#include "broker/node.h"
#include "broker/setup/log_dir.h"
#include "tests/sim/sim_node.h"
#include "tests/sim/sim_world.h"

namespace weir::processor::host {
class JobHost;
}

namespace weir::sim {

class SimStore;

struct ClusterOptions {
  int nodes = 3;
  int initial_controllers = 0;  // the first nodes, which the others join (KIP-853); 0: all are static voters
  std::map<std::string, std::string> config;                           // overrides what `weir cluster up` writes
  std::map<int, std::map<std::string, std::string>> machine_config{};  // likewise, for one machine
  /// Topic defaults that the configuration would reject as too small: limits that a short run reaches.
  std::map<std::string, std::string> small_limits;
  uint64_t spare_bytes = 0;          // for the newest records (log/cache/read_cache.h)
  uint64_t tail_cache_bytes = 0;     // 0: the configured size
  uint64_t answer_memory_bytes = 0;  // likewise
  int32_t quorum_fetch_bytes = 0;    // broker::NodeOptions
  bool crowded = false;              // nodes treat their few logs like very many
  uint64_t large_batch_bytes = 0;    // see broker::NodeOptions
  Duration shortage_every{0};        // likewise
  uint64_t journal_bytes = 1 << 20;  // small, so that the ring wraps often
  int controllers = 0;               // separate ones, on the machines after `nodes`, which are then only brokers
  bool records_level = false;        // nodes keep weir.version in meta.properties
  bool jobs = false;                 // nodes run SQL jobs, on their shard's runtime
  /// Make further services of each broker, which start and stop with it.
  std::vector<std::function<std::unique_ptr<service::Service>(broker::LocalNode& node)>> services{};
  /// Makes what else runs in the process of machine i, when its node serves clients. It ends with the process.
  std::function<std::shared_ptr<void>(int i, broker::LocalNode& node)> companion;
  char letter = 'n';          // in the names of the hosts and in the cluster id; a second cluster needs another
  SimStore* store = nullptr;  // of tiered topics
  replication::TierLimits tier_limits{};
};

/// Complete nodes as shipped, each on its own machine in one world: machine i (from 0) is node id i + 1, host "n<id>",
/// port 9092. Everything here is called between events, never from within a turn.
class SimCluster {
 public:
  SimCluster(SimWorld& world, ClusterOptions options);
  ~SimCluster();
  SimCluster(const SimCluster&) = delete;
  SimCluster& operator=(const SimCluster&) = delete;

  int size() const { return static_cast<int>(members_.size()); }
  /// The first machines; the others are only controllers.
  int brokers() const { return options_.nodes; }
  SimWorld& world() { return world_; }
  /// Null if it has none.
  SimStore* store() const { return options_.store; }
  SimNode& machine(int i) { return *members_[static_cast<size_t>(i)].machine; }
  /// Null while the process does not run.
  broker::Node* node(int i) { return members_[static_cast<size_t>(i)].node.get(); }
  broker::LocalNode& local(int i) { return *members_[static_cast<size_t>(i)].local; }
  /// With ClusterOptions::jobs, else null.
  processor::host::JobHost* jobs(int i) { return members_[static_cast<size_t>(i)].jobs.get(); }
  /// How many processes node i has had.
  uint64_t life(int i) const { return members_[static_cast<size_t>(i)].life; }
  bool up(int i) { return node(i) != nullptr; }
  bool stopping(int i) { return up(i) && members_[static_cast<size_t>(i)].stopped; }

  /// Formats the log directory if it is new, then opens and starts the node. False if that fails, and nothing runs.
  bool start(int i, bool safe_mode = false);
  void start_all();
  void kill(int i);
  void power_off(int i);
  /// SIGTERM: the node hands over its leaderships and closes its logs; its process ends at the next reap() after that.
  void stop(int i);
  /// Destroys processes that have stopped, and those whose machine lost power by itself (power_off_at_disk_change).
  void reap();
  /// Calls check_invariants() of the services on all running nodes.
  void check_services();
  /// Overrides a setting of machine i from its next start on.
  void configure(int i, const std::string& key, const std::string& value) { options_.machine_config[i][key] = value; }
  /// Machine i loses power and gets an empty disk, which is formatted with these voters.
  void replace_disk(int i, broker::InitialVoters voters = {});
  /// `weir quorum admit`: counts for the next start of node i.
  void admit(int i) { members_[static_cast<size_t>(i)].admitted = true; }
  /// Why the process of node i would have exited by itself; empty if it would not.
  const std::string& gave_up(int i) const { return members_[static_cast<size_t>(i)].gave_up; }
  /// The error of the last failed start.
  const std::string& start_error() const { return start_error_; }

  static std::string host(int i, char letter = 'n') { return letter + std::to_string(i + 1); }
  std::string id() const;
  static constexpr const char* kLogDir = "/data";
  static constexpr uint16_t kPort = 9092, kControllerPort = 9093;

 private:
  struct Member {
    SimNode* machine = nullptr;
    std::unique_ptr<broker::Node> node;
    std::unique_ptr<broker::LocalNode> local;
    std::unique_ptr<processor::host::JobHost> jobs;
    std::vector<std::unique_ptr<service::Service>> services;
    std::shared_ptr<void> companion;
    uint64_t life = 0;
    broker::InitialVoters formatted;
    bool admitted = false;
    std::string gave_up;
    std::shared_ptr<bool> stopped;  // set once stop() was called; true when the node is done
  };
  /// Destroys what is left of a process that ended.
  static void bury(Member& m);
  Status open(Member& m, int i, SimRuntime& runtime, bool safe_mode);
  static service::ServiceList services_of(const Member& m);
  config::BrokerConfig config_of(int i) const;

  SimWorld& world_;
  ClusterOptions options_;
  std::vector<Member> members_;
  std::string start_error_;
};

}  // namespace weir::sim
