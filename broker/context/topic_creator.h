#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/context/refused_batches.h"
#include "broker/context/services.h"

namespace weir::broker {

/// Creates topics for clients and for the node itself (internal topics), and waits until this node's metadata shows
/// them with leaders, so that the response that created a topic already names its leader. Each name has one creation at
/// a time; later callers join it.
class TopicCreator {
 public:
  explicit TopicCreator(io::Runtime& runtime) : runtime_(runtime) {}
  /// Called once the node is assembled.
  void attach(Services& node) { node_ = &node; }

  /// Calls `done(none)` when the topic exists in this node's image with a leader for every partition, otherwise `done`
  /// with the error. Internal topics (`__consumer_offsets`, `__weir_…`) get their own partition counts and configs;
  /// others those in `configs` and at least `partitions_min` partitions, if they are new.
  void ensure(const std::string& topic, std::function<void(ErrorCode)> done, const replication::ConfigMap& configs = {},
              int32_t partitions_min = 1);
  /// The same for a topic that the caller describes. An error has the controller's reason.
  void ensure(wire::CreateTopicsRequest::CreatableTopic topic, std::function<void(const Status&)> done);

  /// A coordinator's topic is not created with fewer replicas than the node's settings ask for (KIP-115). Errors:
  /// invalid_replication_factor, which names the setting, while too few brokers are registered.
  Status check_brokers(const std::string& topic) const;

 private:
  void finish(const std::string& topic, const Status& status);
  io::Runtime& runtime_;
  Services* node_ = nullptr;
  std::map<std::string, std::vector<std::function<void(const Status&)>>> waiting_;
  std::map<std::string, MonoTime> next_warning_;  // by topic
};

/// For Create and Delete, which the cluster's ACLs can allow for all topics but Weir's own.
Status require_for_topic(const auth::Rights& rights, auth::Operation operation, const std::string& topic);

/// Hands out producer ids from blocks of 1000 that the controller allocates (KIP-730).
class ProducerIds {
 public:
  void attach(Services& node) { node_ = &node; }
  void next(std::function<void(Result<ProducerId>)> done);
  /// For the producers that write to this node.
  RefusedBatches refused_batches;

 private:
  void fetch_block();
  Services* node_ = nullptr;
  ProducerId next_ = 0, end_ = 0;
  bool fetching_ = false;
  std::vector<std::function<void(Result<ProducerId>)>> waiting_;
};

}  // namespace weir::broker
