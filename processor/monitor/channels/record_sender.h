#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/service/node.h"
#include "base/util/lifetime.h"
#include "processor/monitor/channels/attempt.h"
#include "processor/monitor/channels/channels.h"

namespace weir::processor::monitor {

/// Writes notifications as records to topics, which it creates if necessary. Those with the same key keep their order.
/// Lives on the shard's thread.
class RecordSender {
 public:
  explicit RecordSender(service::Node& node) : node_(node), partitions_(node.partitions()) {}
  ~RecordSender() { stop(); }

  /// From any thread. `done` is called on the shard's, but maybe never after stop().
  void send(processor::alert::ChannelRequest request, std::string key, std::function<void(Attempt)> done);
  void stop();

 private:
  void append(const processor::alert::ChannelRequest& request, const std::string& key,
              std::function<void(Attempt)> done);

  service::Node& node_;
  const std::unique_ptr<service::Partitions> partitions_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
