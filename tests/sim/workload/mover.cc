#include "tests/sim/workload/mover.h"

#include <algorithm>

#include "base/wire/messages/alter_partition_reassignments.h"
#include "base/wire/messages/describe_configs.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "base/wire/messages/list_partition_reassignments.h"

namespace weir::sim {
namespace {

constexpr int8_t kTopicResource = 2, kBrokerResource = 4;
constexpr const char* kMoveRateSetting = "weir.move.bytes.per.second";

}  // namespace

Mover::Mover(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, std::vector<std::string> topics)
    : ScriptedClient(world, ledger, name, brokers), topics_(std::move(topics)) {
  spawn(run());
}

bool Mover::settled(std::string& why) {
  if (!lifted_) why = ended_ ? "the throttle of planned moves outlasts them" : "a reassignment does not end";
  return lifted_;
}

/// Limits the moves as `weir balance` does. The controller has to lift that limit when they have ended.
Script Mover::plan_moves() {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({kBrokerResource, "", {{kMoveRateSetting, 0, "100000"}}});
  wire::IncrementalAlterConfigsResponse response;
  const Code code = co_await ask(any_broker(), Lane::controller, request, 1, response);
  co_return code;
}

/// Throttles one side of one topic's replication, at a rate that leaves room to catch up.
Script Mover::throttle() {
  const std::string side = random().chance(1, 2) ? "leader" : "follower";
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({kBrokerResource, "", {{side + ".replication.throttled.rate", 0, "100000"}}});
  request.resources.push_back(
      {kTopicResource, topics_[random().below(topics_.size())], {{side + ".replication.throttled.replicas", 0, "*"}}});
  wire::IncrementalAlterConfigsResponse response;
  const Code code = co_await ask(any_broker(), Lane::controller, request, 1, response);
  co_return code;
}

Script Mover::run() {
  while (!finishing_) {
    if (random().chance(1, 10)) co_await throttle();
    if (random().chance(1, 5)) co_await plan_moves();
    wire::AlterPartitionReassignmentsRequest request;
    request.topics.emplace_back().name = topics_[random().below(topics_.size())];
    auto& replicas = request.topics[0].partitions.emplace_back().replicas;
    if (random().chance(4, 5)) replicas.emplace();
    while (replicas && replicas->size() < 3)
      if (const BrokerId id = any_broker(); !std::ranges::count(*replicas, id)) replicas->push_back(id);
    wire::AlterPartitionReassignmentsResponse response;
    co_await ask(any_broker(), Lane::controller, request, 1, response);
    co_await pause(1s);
  }
  const wire::ListPartitionReassignmentsRequest request;
  while (!ended_) {
    co_await pause(1s);
    wire::ListPartitionReassignmentsResponse response;
    const Code code = co_await ask(any_broker(), Lane::controller, request, 0, response);
    ended_ = code == Code::none && response.error_code == 0 && response.topics.empty();
  }
  wire::DescribeConfigsRequest defaults;
  defaults.resources.push_back({kBrokerResource, "", std::nullopt});
  while (!lifted_) {
    co_await pause(1s);
    wire::DescribeConfigsResponse response;
    const Code code = co_await ask(any_broker(), Lane::controller, defaults, 1, response);
    if (code != Code::none || response.results.empty() || response.results[0].error_code != 0) continue;
    lifted_ = std::ranges::none_of(response.results[0].configs,
                                   [](const auto& c) { return c.name == kMoveRateSetting; });
  }
  co_return Code::none;
}

}  // namespace weir::sim
