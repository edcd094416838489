#pragma once
#include <optional>

#include "base/wire/messages/weir_copy.h"
#include "broker/services/mirror/copier.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/workload/client.h"

namespace weir::sim {

/// The replica that leads with the highest epoch; null if none does.
replication::Partition* leading_replica(SimCluster& cluster, const TopicPartition& tp);

/// A client for code outside the world's events.
class OutsideClient final : public Client {
 public:
  using Client::Client;

  /// The result is empty until the request has ended.
  template <class Response, class Request>
  auto send(BrokerId to, const Request& request, int16_t version) {
    auto outcome = std::make_shared<std::optional<Result<Response>>>();
    runtime().post([=, this] {
      call<Response>(to, Lane::append, request, version, 5s, [=](Result<Response> r) { *outcome = std::move(r); });
    });
    return outcome;
  }
  /// Runs the world until then.
  template <class Response, class Request>
  Result<Response> ask(BrokerId to, const Request& request, int16_t version) {
    const auto outcome = send<Response>(to, request, version);
    if (!machine().world().run_until([&] { return outcome->has_value(); })) return ErrorCode::request_timed_out;
    return **outcome;
  }
};

/// A cluster on the hosts "m1"… whose nodes run copiers. This class stands in for the mirror service.
class MirrorCluster {
 public:
  static constexpr const char* kMark = "mirror:m";

  MirrorCluster(SimWorld& world, ClusterOptions options);
  /// Gives `source` to the running copiers. Those that start later take it by themselves.
  void publish();
  /// That of the partition's leader.
  std::optional<broker::CopyProgress> progress(const TopicPartition& tp);

  broker::CopySource source;
  std::vector<broker::CopyIncident> incidents;
  bool stores_incidents = true;
  std::map<BrokerId, std::weak_ptr<broker::Copier>> copiers;
  Ledger ledger;
  SimCluster cluster;
  OutsideClient client;
};

}  // namespace weir::sim
