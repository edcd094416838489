#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/service/node.h"
#include "base/util/lifetime.h"
#include "broker/local/partition_client.h"

namespace weir::broker {

/// A StateLog on this node. An elected node loads the log as a coordinator does (CoordinatorRuntime). Since clients may
/// write to it, too, the leader then reads on like every other node: from its own replica, or else from the leader's.
class LocalStateLog final : public service::StateLog {
 public:
  enum class Readers : uint8_t { all, leader };
  LocalStateLog(Services& node, service::Node& events, TopicPartition tp, Follower& follower, uint64_t shrink_bytes,
                Readers readers);
  ~LocalStateLog() override;

  void start() override;
  void stop() override;
  void start_over() override;
  void write(const std::vector<service::StateRecord>& records, Done done, wire::Compression compression) override;
  void request_all(std::vector<service::StateRecord> records, Done done) override;
  void catch_up(Duration timeout, Done done) override;
  void read(Offset offset, std::function<void(Result<Buffer>)> done) override;
  void shrink(Duration grace) override;
  Offset replayed_offset() const override { return known_; }
  bool leads() const override;
  Offset log_start_offset() const override;
  /// Precondition: leads().
  Offset log_end_offset() const;
  /// Gives the high watermark, once it is certain that no other node has led since. That may take a record with the key
  /// "confirm" and no value.
  void confirm_end(const std::function<void(Result<Offset>)>& done);

 private:
  class Term;
  struct CatchUp {
    Done done;
    MonoTime until;
    BrokerId asked = kNoBroker;   // the leader whose response is due
    std::optional<Offset> end{};  // The log's end is known once a leader has reported it.
  };
  void pursue(const std::shared_ptr<CatchUp>& wait);
  void pursue_all();
  void wake_catch_ups();
  void look();
  void tick();
  void reset();
  replication::Partition* local_replica() const;
  bool has_diverged() const;
  void elect(replication::Partition& partition);
  void resign();
  void read_on();
  void end_shrink();
  bool is_idle() const { return readers_ == Readers::leader && !term_; }
  void continue_at(Offset log_start);
  void take(const Buffer& batches);

  Services& node_;
  service::Node& events_;
  const TopicPartition tp_;
  Follower& follower_;
  const uint64_t shrink_bytes_;
  const Readers readers_;
  PartitionClient partitions_;
  Lifetime started_;  // from start() to stop()
  Subscription metadata_;
  Uuid topic_id_;               // zero: there is no topic
  std::shared_ptr<Term> term_;  // while this node is the leader
  Lifetime reading_;            // the read in flight
  Offset next_ = 0;             // to replay
  Offset known_ = 0;            // the follower has had everything before it
  log::EpochEnd taken_;         // the last record that it has had from the local replica
  MonoTime paused_until_;
  io::Timer timer_{[this] { tick(); }};
  std::vector<std::shared_ptr<CatchUp>> catch_ups_;
  io::Timer catch_up_timer_{[this] { pursue_all(); }};
  bool stopped_ = false;
};

}  // namespace weir::broker
