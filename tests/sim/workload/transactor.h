#pragma once
#include "tests/sim/workload/aborted_list.h"
#include "tests/sim/workload/scripted_client.h"

namespace weir::sim {

/// Counts exactly once. Transaction n writes the number n to every partition of a topic, and commits n + 1 as a group's
/// offset, from which the producer continues after each restart. Other transactions are aborted, abandoned, or left to
/// time out. A read_committed reader of each partition must see 0, 1, 2 …, and in the end all that was committed.
class Transactor final : public ScriptedClient {
 public:
  static constexpr const char* kTopic = "transactions";
  static constexpr int kPartitions = 3;

  struct Options {
    uint8_t id = 0;         // marks its records
    bool version2 = false;  // speaks KIP-890
    bool table = false;     // each transaction also changes the compacted topic of table.h
  };

  /// `name` is also the transactional id and the group.
  Transactor(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, Options options);
  uint8_t id() const { return id_; }
  bool settled(std::string& why) override;
  int64_t committed() const { return count_; }

 private:
  struct Reader {
    Offset next = 0, high_watermark = -1;
    int64_t count = 0;
    bool at_end = false;  // after the last transaction
  };
  using Step = std::function<Script()>;

  std::vector<TopicPartition> partitions() const;
  Script run();
  /// Runs transactions until one fails or is abandoned.
  Script live();
  Script write_all(bool doomed);
  Script retry(Step step);
  Script init();
  Script fetch_count();
  Script add_partitions();
  Script add_offsets();
  Script produce(TopicPartition tp, bool doomed);
  Script commit_offset();
  Script end(bool commit);
  template <class Request, class Response>
  Script ask_coordinator(Request& request, int16_t version, Response& response);

  Script read(PartitionId partition);
  void take(PartitionId partition, ConstBytes batches, AbortedList aborted);

  const uint8_t id_;
  const bool version2_, table_;
  BrokerId coordinator_ = kNoBroker, group_coordinator_ = kNoBroker;
  ProducerId producer_ = kNoProducerId;
  ProducerEpoch epoch_ = -1;
  std::map<TopicPartition, int32_t> sequences_;
  int64_t count_ = 0;      // of transactions known to be committed
  bool in_doubt_ = false;  // one more may be
  bool ended_ = false;
  Reader readers_[kPartitions];
};

}  // namespace weir::sim
