#pragma once
#include <deque>
#include <optional>

#include "tests/sim/workload/client.h"

namespace weir::sim {

/// An idempotent producer with acks=all. Its records are numbered; its batches in flight stay within five of the oldest
/// unacknowledged one and are retried in order, with their sequence, until they are acknowledged: like the Java client,
/// but it never gives up. Now and then it drains and gets a new producer id.
class Producer final : public Client {
 public:
  struct Options {
    std::vector<std::string> topics;
    uint32_t client = 0;
    Duration pace{60'000'000};  // mean pause between batches
    bool topic_ids = false;     // Produce 13
  };
  Producer(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, Options options);

  void start();
  /// Sends what it has, but makes no new records.
  void finish() { finishing_ = true; }
  bool idle() const;
  uint64_t retries() const { return retries_; }

 private:
  struct Batch {
    int64_t first_n;
    int count;
    int32_t sequence;
    Buffer bytes;
    bool in_flight = false;
    bool done = false;
    std::optional<MonoTime> refused_at;  // when a leader first refused it as out of sequence
  };
  struct Part {
    std::deque<Batch> batches;  // in order, from the first unacknowledged one on
    int64_t next_n = 0;
    int32_t next_sequence = 0;
    bool known = false;  // a batch of this producer id was acknowledged
    int in_flight = 0;
    BrokerId sent_to = kNoBroker;  // leader that those in flight were sent to
    bool hold = false;     // a batch failed: nothing is sent until all in flight are answered, and a pause is over
    bool waiting = false;  // that pause
  };
  void init_producer_id();
  void tick();
  void make_batch(const TopicPartition& tp, Part& part);
  void pump(const TopicPartition& tp);
  void send(const TopicPartition& tp, Batch& batch, const Partition& to);
  bool may_be_deposed(Batch& batch);
  void answered(const TopicPartition& tp, int64_t first_n, uint64_t session, ErrorCode code, Offset base);
  void on_metadata() override;

  Options options_;
  std::map<TopicPartition, Part> parts_;
  ProducerId id_ = kNoProducerId;
  ProducerEpoch epoch_ = -1;
  uint64_t session_ = 0;  // counts the producer ids
  bool draining_ = false;
  bool finishing_ = false;
  uint64_t retries_ = 0;
};

}  // namespace weir::sim
