#pragma once
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>

#include "base/util/topic_partition.h"
#include "broker/local/shared_reads.h"
#include "broker/services.h"

namespace weir::main {

struct PartitionClientOptions {
  bool from_any_replica = false;                       // reads from this node's replica even if another node leads
  Duration poll_wait = std::chrono::milliseconds(50);  // of a request to another node, until there are records
};

/// Reads from and appends to any partition of the cluster from inside the node: directly on the log if this node leads
/// it, otherwise through the leader. Follows leader changes. Lives on the shard's thread. Each callback is called once,
/// during the call or later, but never after close().
class PartitionClient {
 public:
  explicit PartitionClient(broker::Services& node, PartitionClientOptions options = {});
  ~PartitionClient();

  struct Bounds {
    Offset log_start_offset = 0;
    Offset high_watermark = 0;
    Offset timestamp_offset = kNoOffset;
  };
  /// `timestamp` -1: no search by timestamp. Errors: unknown_topic_or_partition; retriable ones while leadership moves.
  void bounds(const TopicPartition& tp, WallMillis timestamp, std::function<void(Result<Bounds>)> done);

  using Target = ReadTarget;
  using Batches = ReadBatches;
  /// Reads whole batches from `from` up to the high watermark; if there are none, waits for it to move. Errors:
  /// offset_out_of_range, unknown_topic_or_partition; inconsistent_topic_id if the name now belongs to another topic.
  /// Other retriable errors are retried internally.
  void read(const Target& target, Offset from, size_t bytes_max, std::function<void(Result<Batches>)> done) {
    shared_.read(target, from, bytes_max, std::move(done));
  }

  /// Where about `bytes_max` bytes of batches are in this node's files, from `from` up to `up_to` and the high
  /// watermark. Empty: they can only be read().
  struct Stored {
    std::vector<log::StoredBatches> parts;
    Offset high_watermark = 0;
    Offset log_start_offset = 0;
  };
  Stored locate(const Target& target, Offset from, Offset up_to, size_t bytes_max) const;

  /// Appends one batch with acks=all and returns its base offset. Errors: inconsistent_topic_id if the topic with the
  /// target's id was deleted. Other retriable errors are retried until `timeout`, with the same bytes. If the batch has
  /// a producer's sequence, a retry does not write it twice.
  void append(const Target& target, Buffer batch, Duration timeout, std::function<void(Result<Offset>)> done);

  void close();

 private:
  struct Read;
  struct Append;
  class Poller;
  void after(Duration delay, std::function<void()> task);
  void start_read(const std::shared_ptr<Read>& r);
  void read_local(const std::shared_ptr<Read>& r, replication::Partition& partition);
  void retry_read(const std::shared_ptr<Read>& r);
  void start_append(const std::shared_ptr<Append>& a);
  void finish_append(const std::shared_ptr<Append>& a, Result<Offset> result);
  /// The topic as this node knows it. Errors: unknown_topic_or_partition, inconsistent_topic_id.
  Result<const replication::TopicImage*> find(const Target& target) const;

  broker::Services& node_;
  const PartitionClientOptions options_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::map<std::pair<BrokerId, bool>, std::shared_ptr<Poller>> pollers_;  // by leader and read_committed
  std::list<std::unique_ptr<io::Timer>> timers_;                          // for retries
  std::set<std::shared_ptr<Read>> waiting_;                               // until a local partition moves
  SharedReads shared_;
};

}  // namespace weir::main
