#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/wire/messages/produce.h"
#include "tests/sim/workload/scripted_client.h"

namespace weir::sim {

/// A client that moves many bytes, for the loads of tests/sim/flow.cc. Each verb begins one piece of work. Node 1 leads
/// all its partitions, and each batch has one record.
class BulkClient final : public ScriptedClient {
 public:
  struct Topic {
    std::string name;
    int partitions = 1;
    size_t record_bytes = 100;
    bool is_tiered = false;
  };
  /// One fetch session.
  struct Reading {
    int32_t min_bytes = 1, max_bytes = 0, partition_max_bytes = 0;
    Offset end = 0;  // the same in each partition
  };
  using ScriptedClient::ScriptedClient;

  void create(const Topic& topic, const std::vector<BrokerId>& replicas) { begin(run_create(topic, replicas, 0)); }
  /// The same, but the replicas take turns at leading. The verbs below do not suit such a topic.
  void spread(const Topic& topic, const std::vector<BrokerId>& replicas) { begin(run_create(topic, replicas, 1)); }
  void move(const Topic& topic, const std::vector<BrokerId>& replicas) { begin(run_move(topic, replicas)); }
  /// Sends `requests` requests with acks=all, one after the other. Each has a batch for every partition.
  void write(const Topic& topic, int requests) { begin(run_write(topic, requests, Duration{0})); }
  /// The same with pauses, until finish().
  void trickle(const Topic& topic) { begin(run_write(topic, INT32_MAX, 50ms)); }
  void read(const Topic& topic, const Reading& reading) { begin(run_read(topic, reading)); }
  /// Adds about that many bytes to the metadata, in batches of `batch_bytes`.
  void grow_metadata(size_t bytes, size_t batch_bytes) { begin(run_grow_metadata(bytes, batch_bytes)); }
  /// Whether all work has ended.
  bool settled(std::string& why) override;

  struct Figures {
    uint64_t written_bytes = 0, read_bytes = 0, acknowledged = 0;
    uint64_t failed_writes = 0;
    Duration longest_write{0};
    /// How often a partition with a backlog has got records while another one got none.
    int64_t most_overtakings = 0;
  };
  const Figures& figures() const { return figures_; }

 private:
  void begin(Script work);
  Script count(Script work);
  Script run_create(Topic topic, std::vector<BrokerId> replicas, int rotation);
  Script run_move(Topic topic, std::vector<BrokerId> replicas);
  Script run_write(Topic topic, int requests, Duration pace);
  Script run_read(Topic topic, Reading reading);
  Script run_grow_metadata(size_t bytes, size_t batch_bytes);
  /// Repeats the request until `is_done` accepts the response.
  template <class Response, class Request, class IsDone>
  Script insist(Request request, int16_t version, IsDone is_done);
  wire::ProduceRequest batches_for(const Topic& topic);

  int working_ = 0;
  Figures figures_;
};

}  // namespace weir::sim
