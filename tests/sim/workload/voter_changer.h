#pragma once
#include "base/wire/messages/describe_quorum.h"
#include "tests/sim/workload/scripted_client.h"

namespace weir::sim {

/// Upgrades kraft.version, and then keeps adding and removing voters of the metadata quorum. In the end it must be able
/// to make every node a voter. The checkers notice whether the quorum keeps its promises.
class VoterChanger final : public ScriptedClient {
 public:
  VoterChanger(SimWorld& world, Ledger& ledger, const std::string& name, int brokers);
  bool settled(std::string& why) override;

 private:
  using Replica = wire::DescribeQuorumResponse::ReplicaState;
  Script run();
  Script upgrade();
  Script add(Replica node);
  Script remove(Replica node);

  const size_t nodes_;
  bool upgraded_ = false, ended_ = false;
};

}  // namespace weir::sim
