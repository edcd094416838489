#pragma once
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/service/loss_tally.h"
#include "base/service/node.h"
#include "base/util/lifetime.h"
#include "processor/monitor/ingest/push_scopes.h"

namespace weir::processor::monitor {

/// Takes OpenTelemetry's logs over HTTP, and responds once their records are acknowledged. A sender's records go to one
/// partition, so they stay in order. Lives on the event loop.
class LogIntake {
 public:
  /// The topic of /v1/logs. It is created if necessary, unlike one that the sender names.
  static constexpr const char* kTopic = "logs";

  /// Requests are decoded on the thread of `decoder`.
  LogIntake(service::Node& node, io::Runtime& decoder);

  void add_routes(service::RouteTable& routes);
  /// Requests in progress get 503.
  void stop();
  /// The records that were refused. A request that fails as a whole is counted where its response leaves.
  void add_losses(std::vector<service::Loss>& out) const { losses_.add_to(out, node_.runtime.wall_now()); }

 private:
  struct Push;
  using PushPtr = std::shared_ptr<Push>;
  void take(service::Request request, service::Respond respond);
  void decode(const PushPtr& push);
  void append(const PushPtr& push, size_t batch);
  void fail(const PushPtr& push, const Error& error);
  void finish(const PushPtr& push, service::Reply reply);

  service::Node& node_;
  io::Runtime& decoder_;
  const std::unique_ptr<service::Partitions> partitions_;
  std::set<PushPtr> pushes_;  // in progress
  service::LossTally losses_{node_.node_id()};
  PushScopes scopes_{node_.runtime};
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
