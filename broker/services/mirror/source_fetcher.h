#pragma once
#include <map>
#include <memory>

#include "base/wire/messages/list_offsets.h"
#include "broker/services/mirror/partition_copy.h"
#include "broker/services/mirror/source_line.h"
#include "replication/partition/throttle.h"

namespace weir::broker {

/// Serves the copies whose partitions one node of the source leads, with one request at a time. Records come through
/// a fetch session (KIP-227), so an idle partition costs a fetch nothing. The next fetch does not wait for the commit
/// of the last one.
class SourceFetcher {
 public:
  SourceFetcher(CopyEnv& env, replication::Throttle& throttle, const CopySource& source, BrokerId node,
                const io::Endpoint& at);
  ~SourceFetcher() { --env_.fetchers; }

  /// `topic_id`: at the source; zero if it has none.
  void add(const std::shared_ptr<PartitionCopy>& copy, const Uuid& topic_id, LeaderEpoch epoch);
  void tick();
  /// Whether it has failed, or has no partitions left.
  bool finished() const { return line_.broken() || seats_.empty(); }
  const SourceLine& line() const { return line_; }
  void check_invariants() const;

 private:
  using Need = PartitionCopy::Need;
  struct Seat {
    std::shared_ptr<PartitionCopy> copy;
    Uuid topic_id;
    uint64_t asked_in_turn = 0;
    uint64_t served = 0;  // those that got records longest ago come first
    bool in_session = false;
  };

  void pump_soon();
  void pump();
  std::vector<Seat*> unsettled_with(Need need);
  /// Null unless its copy still waits for the response.
  Seat* awaiting(const TopicPartition& tp, Need need);
  void ask_bounds(const std::vector<Seat*>& seats);
  void take_bounds(const wire::ListOffsetsResponse& starts, const wire::ListOffsetsResponse& ends);
  void fetch_in_session();
  void fetch(wire::FetchRequest request, std::vector<Seat*> seats, Need need);
  void take_session(const wire::FetchResponse& response);
  void take_records(const wire::FetchResponse& response, Need need);

  CopyEnv& env_;
  replication::Throttle& throttle_;
  const BrokerId node_;
  std::map<TopicPartition, Seat> seats_;
  std::map<TopicPartition, Seat*> unsettled_;  // those that may need more than the session gives them
  std::map<Uuid, std::string> names_;
  int32_t session_id_ = 0, session_epoch_ = 0, in_session_ = 0;
  bool by_id_ = true, pump_planned_ = false, waits_for_room_ = false;
  Need last_need_ = Need::records;  // the kinds of requests take turns
  uint64_t served_ = 0;
  MonoTime heard_at_, stirred_at_;
  io::Timer timer_;
  SourceLine line_;
  Lifetime lifetime_;
};

}  // namespace weir::broker
