#pragma once
#include <string>
#include <vector>

#include "base/wire/messages/produce.h"
#include "tests/sim/workload/scripted_client.h"

namespace weir::sim {

/// A client that keeps up one kind of request until finish(), for tests/sim/flood_run.h. It follows the leaders, and
/// does not repeat what has failed. Each batch has one record.
class FloodClient final : public ScriptedClient {
 public:
  struct Writing {
    std::string topic;
    size_t record_bytes = 100;
    size_t batches = 1;  // in a request, if its node leads as many partitions
    int in_flight = 1;   // to each node
    Duration every{0};   // between two requests of one of those, at least
    int16_t acks = -1;
    int32_t timeout_ms = 30'000;
  };
  using ScriptedClient::ScriptedClient;

  void write(const Writing& writing);
  /// Commits an offset of the topic five times a second.
  void commit(const std::string& topic) { spawn(run_commit(topic)); }
  /// Reads partition 0 of the topic again and again.
  void reread(const std::string& topic) { spawn(run_reread(topic)); }
  bool settled(std::string& why) override;

  struct Figures {
    uint64_t bytes = 0;  // acknowledged or read
    uint64_t requests = 0, failed = 0;
    Duration longest{0};
  };
  /// Since the last call. A request that is still open counts for `longest`.
  Figures take_figures(MonoTime now);
  /// For each partition, the end of what was acknowledged.
  const std::map<TopicPartition, Offset>& acknowledged() const { return acknowledged_; }

 private:
  Script run_write(Writing writing, BrokerId node);
  Script run_commit(std::string topic);
  Script run_reread(std::string topic);
  wire::ProduceRequest next_batches(const Writing& writing, BrokerId node);
  template <class Request, class Response>
  Script timed(BrokerId node, const Request& request, int16_t version, Response& response);

  Figures figures_;
  std::multiset<MonoTime> open_;
  std::map<BrokerId, size_t> turns_;
  std::map<TopicPartition, Offset> acknowledged_;
};

}  // namespace weir::sim
