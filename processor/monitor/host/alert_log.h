#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/local/partition_client.h"
#include "processor/monitor/alert/alert.h"

namespace weir::main {

inline constexpr const char* kAlertsTopic = "__weir_alerts";

/// The topic with the cluster's alert rules, silences, alerts and notifications. Every node follows it; the one that
/// leads it decides, and writes. Lives on the shard's thread.
class AlertLog final : public replication::PartitionWatcher, public replication::MetadataListener {
 public:
  /// Called on the shard's thread.
  class Follower {
   public:
    virtual ~Follower() = default;
    /// Everything read or written so far is void: the records follow from the beginning.
    virtual void on_reset() = 0;
    virtual void on_records(std::vector<processor::alert::AlertRecord> records) = 0;
    /// This node leads the topic and has read all of it. From now on it decides, until the next on_reset(). `term`
    /// belongs to what it writes.
    virtual void on_lead(uint64_t term) = 0;
  };
  AlertLog(broker::Services& node, Follower& follower);
  ~AlertLog() override { stop(); }

  void start();
  void stop();

  /// Writes the records of the deciding node, in the order of the calls, and calls `done` when they are committed. If
  /// that fails, the follower starts over: later decisions may rest on records that do not exist.
  void write(uint64_t term, const std::vector<processor::alert::AlertRecord>& records,
             std::function<void(Status)> done);
  /// Writes a record of any node. Creates the topic if necessary.
  void request(processor::alert::AlertRecord record, std::function<void(Status)> done);

  void on_partition_moved() override { look(); }
  void on_metadata(const replication::ImagePtr&, const replication::MetadataDelta&) override { look(); }

 private:
  void look();
  void start_over(Duration pause);
  void begin(uint64_t reader);
  void read(uint64_t reader);
  void take(uint64_t reader, const BufferChain& buffers);
  void lead_if_all_is_read();
  void shrink();

  broker::Services& node_;
  Follower& follower_;
  PartitionClient partitions_;
  bool started_ = false;
  Uuid topic_;                                   // zero: it does not exist
  replication::Partition* partition_ = nullptr;  // the replica on this node, if any
  LeaderEpoch lead_epoch_ = kNoLeaderEpoch;      // while this node leads
  bool leads_ = false;                           // and has read everything
  uint64_t reader_ = 0;  // grows when reading starts over; results of earlier reads are dropped, and so are writes
  Offset next_ = 0, lead_from_ = 0;
  std::map<std::string, std::string> current_;  // the newest record of each key, for shrink()
  uint64_t shrink_at_ = 0;                      // size of the log
  io::Timer retry_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::main
