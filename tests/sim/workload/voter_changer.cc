#include "tests/sim/workload/voter_changer.h"

#include "base/wire/messages/add_raft_voter.h"
#include "base/wire/messages/remove_raft_voter.h"
#include "base/wire/messages/update_features.h"
#include "tests/sim/sim_cluster.h"

namespace weir::sim {

VoterChanger::VoterChanger(SimWorld& world, Ledger& ledger, const std::string& name, int brokers)
    : ScriptedClient(world, ledger, name, brokers), nodes_(static_cast<size_t>(brokers)) {
  spawn(run());
}

bool VoterChanger::settled(std::string& why) {
  if (!ended_) why = "not all nodes become voters";
  return ended_;
}

Script VoterChanger::upgrade() {
  wire::UpdateFeaturesRequest request;
  request.feature_updates.emplace_back().feature = "kraft.version";
  request.feature_updates[0].max_version_level = 1;
  wire::UpdateFeaturesResponse response;
  const Code code = co_await ask(any_broker(), Lane::controller, request, 2, response);
  upgraded_ = code == Code::none && response.error_code == 0;
  co_return code;
}

Script VoterChanger::add(Replica node) {
  wire::AddRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = node.replica_id;
  request.voter_directory_id = node.replica_directory_id;
  request.listeners.push_back({"CONTROLLER", SimCluster::host(node.replica_id - 1), SimCluster::kControllerPort});
  request.ack_when_committed = random().chance(1, 2);
  wire::AddRaftVoterResponse response;
  const Code code = co_await ask(any_broker(), Lane::controller, request, 1, response);
  co_return code;
}

Script VoterChanger::remove(Replica node) {
  wire::RemoveRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = node.replica_id;
  request.voter_directory_id = node.replica_directory_id;
  wire::RemoveRaftVoterResponse response;
  const Code code = co_await ask(any_broker(), Lane::controller, request, 0, response);
  co_return code;
}

Script VoterChanger::run() {
  wire::DescribeQuorumRequest request;
  request.topics.emplace_back().topic_name = "__cluster_metadata";
  request.topics[0].partitions.emplace_back();
  while (!ended_) {
    co_await pause(random().chance(1, 2) ? 20ms : 1500ms);
    if (!upgraded_) co_await upgrade();
    wire::DescribeQuorumResponse response;
    const Code code = co_await ask(any_broker(), Lane::controller, request, 2, response);
    if (!upgraded_ || code != Code::none || response.topics.empty()) continue;
    const auto& voters = response.topics[0].partitions[0].current_voters;
    const auto& observers = response.topics[0].partitions[0].observers;
    ended_ = finishing_ && voters.size() == nodes_;
    if (!observers.empty() && (finishing_ || random().chance(1, 2)))
      co_await add(observers[random().below(observers.size())]);
    else if (!finishing_ && voters.size() > 1)
      co_await remove(voters[random().below(voters.size())]);
  }
  co_return Code::none;
}

}  // namespace weir::sim
