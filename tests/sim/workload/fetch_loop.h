#pragma once
#include "tests/sim/workload/client.h"

namespace weir::wire {
struct FetchResponse;
}

namespace weir::sim {

/// A client that reads partitions from their leaders in order, with epochs (KIP-320), and tells the ledger what it saw.
/// It checks everything: CRCs, that offsets have no gaps, that the high watermark does not fall within an epoch, and
/// that the log does not diverge below what was read.
class FetchLoop : public Client {
 public:
  FetchLoop(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, bool topic_ids)
      : Client(world, ledger, name, brokers), topic_ids_(topic_ids) {}
  Offset position(const TopicPartition& tp) const;
  uint64_t fetches() const { return fetches_; }

 protected:
  struct Position {
    Offset next = 0;
    LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the last batch read, also by an earlier reader that committed `next`
    LeaderEpoch skipped_in_epoch = kNoLeaderEpoch;  // a leader of an earlier epoch may not know the new log start
    LeaderEpoch watermark_epoch = kNoLeaderEpoch;
    Offset high_watermark = -1;  // as last reported by the leader of that epoch
    bool skipping = false;       // a request for the log start is in flight
  };
  /// Reads exactly these from now on; responses in flight are dropped.
  void assign(std::map<TopicPartition, Position> positions);
  void add(const TopicPartition& tp, Offset from) { positions_.try_emplace(tp, Position{from}); }
  const std::map<TopicPartition, Position>& positions() const { return positions_; }
  void fetch_all();
  void on_metadata() override { fetch_all(); }

 private:
  /// Everything below the log start was deleted: asks the leader where the log starts now and continues there.
  void skip_deleted(const TopicPartition& tp, BrokerId leader);
  /// The leader, unless its metadata is older than what was read (KIP-320): a broker that was cut off may name itself
  /// as leader for long, and its log ends earlier.
  const Partition* leader(const TopicPartition& tp, const Position& position) const;
  void fetch(BrokerId broker);
  void take(BrokerId broker, const std::vector<TopicPartition>& asked, const wire::FetchResponse& response,
            bool& again);
  bool read(const TopicPartition& tp, Position& position, ConstBytes bytes);

  const bool topic_ids_;
  std::map<TopicPartition, Position> positions_;
  std::set<BrokerId> fetching_;
  uint64_t assignment_ = 0;
  uint64_t fetches_ = 0;
};

/// Reads all partitions of some topics from the start, including partitions that are added later.
class Consumer final : public FetchLoop {
 public:
  Consumer(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, std::vector<std::string> topics,
           bool topic_ids);
  void start() { poll(); }

 private:
  void poll();
  void on_metadata() override;
  std::vector<std::string> topics_;
};

}  // namespace weir::sim
