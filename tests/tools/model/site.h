#pragma once
#include <functional>
#include <string>

#include "tests/sim/sim_cluster.h"
#include "tools/admin/client/client.h"

namespace weir::model {

/// A simulated cluster with an authorizer, jobs, a schema registry and the service for mirrors. Its calls block.
class Site {
 public:
  /// The hosts are named after the first letter of `name`.
  Site(sim::SimWorld& world, std::string name, int nodes);

  const std::string& name() const { return name_; }
  int nodes() const { return cluster_.size(); }
  sim::SimCluster& cluster() { return cluster_; }
  std::string address() const;
  client::ClientOptions client_options() const;
  /// For applications and checks. It is replaced when nodes start.
  client::Client& client() { return client_; }
  bool allows(const std::string& user, auth::Operation operation, const std::string& topic);

  void check_services() { cluster_.check_services(); }

  /// Starts the nodes that are down, and waits until all serve.
  Status start();
  void kill(int node) { cluster_.kill(node); }
  /// Returns when the node has closed its logs.
  Status stop(int node);
  void kill_all();
  /// Kills all nodes and empties their disks. The cluster keeps its id, as it does in a container.
  void wipe();

 private:
  /// Nobody reads the diagnosis here, so no loss is ever acknowledged.
  struct NoLossLedger final : service::Service {
    void stop(std::function<void()> done) override { done(); }
  };

  sim::ClusterOptions cluster_options(int nodes);
  bool serves();

  const std::string name_;
  NoLossLedger no_ledger_;
  sim::SimCluster cluster_;
  client::Client client_{{}};
};

}  // namespace weir::model
