#pragma once
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>

#include "base/service/partitions.h"
#include "base/util/lifetime.h"
#include "base/util/topic_partition.h"
#include "broker/context/services.h"

namespace weir::broker {

/// Partitions on this node: it works directly on the log if this node leads it, otherwise through the leader.
/// Readers of the same records share them through the log's caches, or through one fetch from the leader.
class PartitionClient final : public service::Partitions {
 public:
  using Target = service::ReadPartition;
  using Batches = service::ReadBatches;
  using Bounds = service::Bounds;
  explicit PartitionClient(Services& node, service::PartitionsOptions options = {});
  ~PartitionClient() override;

  void bounds(const TopicPartition& tp, WallMillis timestamp, std::function<void(Result<Bounds>)> done) override {
    bounds_of(Target(tp).with_uncommitted(), timestamp, std::move(done));
  }
  void readable_bounds(const TopicPartition& tp, WallMillis timestamp,
                       std::function<void(Result<Bounds>)> done) override {
    bounds_of(tp, timestamp, std::move(done));
  }
  void committed(const std::string& group, const std::string& topic,
                 std::function<void(Result<std::vector<Offset>>)> done) override;
  void read(const Target& target, Offset from, size_t bytes_max, std::function<void(Result<Batches>)> done) override;
  service::StoredParts locate(const Target& target, Offset from, Offset up_to, size_t bytes_max) const override;
  void append(const Target& target, Buffer batch, Duration timeout, std::function<void(Result<Offset>)> done) override;
  Result<Bounds> led(const Target& target) const override;
  Subscription watch(const TopicPartition& tp, std::function<void()> moved) override;
  void close() override;

 private:
  struct Read;
  struct Append;
  class Poller;
  void after(Duration delay, std::function<void()> task);
  void bounds_of(const Target& target, WallMillis timestamp, std::function<void(Result<Bounds>)> done);
  void queue_step(const std::shared_ptr<Read>& r);
  void begin_next_step();
  void end_step(const std::shared_ptr<Read>& r, Result<Batches> step);
  void start_read(const std::shared_ptr<Read>& r);
  void read_local(const std::shared_ptr<Read>& r, replication::Partition& partition);
  void retry_read(const std::shared_ptr<Read>& r);
  void start_append(const std::shared_ptr<Append>& a);
  void finish_append(const std::shared_ptr<Append>& a, Result<Offset> result);
  /// The topic as this node knows it. Errors: unknown_topic_or_partition, inconsistent_topic_id.
  Result<const replication::TopicImage*> find(const Target& target) const;

  broker::Services& node_;
  const service::PartitionsOptions options_;
  Lifetime lifetime_;
  std::map<std::pair<BrokerId, bool>, std::shared_ptr<Poller>> pollers_;  // by leader and isolation
  std::list<std::unique_ptr<io::Timer>> timers_;                          // for retries
  std::set<std::shared_ptr<Read>> waiting_;                               // until a local partition moves
  std::deque<std::shared_ptr<Read>> steps_;                               // the first has begun in this turn
  std::map<Target, size_t> open_reads_;
  service::SharedRecordsIndex shared_;
};

}  // namespace weir::broker
