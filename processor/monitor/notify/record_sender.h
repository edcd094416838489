#pragma once
#include <functional>
#include <memory>
#include <string>

#include "broker/local/partition_client.h"
#include "broker/services.h"
#include "processor/monitor/notify/attempt.h"
#include "processor/monitor/notify/channels.h"

namespace weir::main {

/// Writes notifications as records to topics, which it creates if necessary. Those with the same key keep their order.
/// Lives on the shard's thread.
class RecordSender {
 public:
  explicit RecordSender(broker::Services& node) : node_(node), partitions_(node) {}
  ~RecordSender() { stop(); }

  /// From any thread. `done` is called on the shard's, but maybe never after stop().
  void send(processor::alert::ChannelRequest request, std::string key, std::function<void(Attempt)> done);
  void stop();

 private:
  void append(const processor::alert::ChannelRequest& request, const std::string& key,
              std::function<void(Attempt)> done);

  broker::Services& node_;
  PartitionClient partitions_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::main
