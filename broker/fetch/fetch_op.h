#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/fetch/fetch_handler.h"

namespace weir::broker {

/// One fetch in progress: checks and reads the partitions that the session's FetchPlan names, and replies once. Owned
/// by the handler until it has replied.
class FetchOp : public std::enable_shared_from_this<FetchOp> {
 public:
  FetchOp(FetchHandler& handler, FetchContext context, wire::FetchRequest request, int16_t version,
          FetchSessions::Opened opened, FetchHandler::Reply reply);

  /// Called when it is first in its session's queue: applies the request to the session and starts to read.
  void start();
  /// Stops waiting, because a newer fetch of the session has arrived or the reader has left.
  void hurry();
  /// Continues after something has changed for the plan.
  void resume();
  const std::shared_ptr<FetchSession>& session() const { return session_; }
  BrokerId replica() const { return replica_; }  // -1: a consumer
  /// The handler is being destroyed: never reply.
  void abandon();

  size_t slot = 0;  // its place in the handler

 private:
  struct Found {
    SessionPartition* at = nullptr;
    wire::FetchResponse::PartitionData data;
    size_t bytes = 0;
    Offset end_offset = 0;  // of its records
    bool urgent = false;    // an error, a diverging epoch or a preferred replica: reported without waiting
  };

  FetchPlan& plan() { return session_->plan; }
  void begin_look();
  void look();
  void visit(SessionPartition& p);
  /// Adds the records that the plan grants, if they are at hand. Otherwise it may begin to read them from the disk.
  void read(replication::Partition& partition, Found& found);
  void take(replication::Partition& partition, log::ReadResult read, Found& found);
  void acknowledge(SessionPartition& p);
  void answer();
  void schedule();

  replication::Partition* find(const FetchKey& key) const;
  std::string topic_name(const FetchKey& key) const;
  replication::Isolation isolation() const;
  /// Neither a follower nor a replica that repairs its log. Only consumers see the tier.
  bool is_consumer() const;
  Offset start_of(const replication::Partition& partition) const;
  /// Sets an error or a diverging epoch in `found` if the partition cannot be read (leader, epoch, history, range).
  void check(SessionPartition& p, replication::Partition* partition, Found& found) const;
  bool may_read_from_follower() const;
  /// The follower that the consumer is to read from instead; kNoBroker if this node is as good.
  BrokerId preferred_replica(const SessionPartition& p, const replication::Partition& partition) const;
  void fail(Found& found, ErrorCode error) const;
  /// The same for an error of the partition. A follower needs the range of its log to recover.
  void fail(Found& found, ErrorCode error, const replication::Partition& partition) const;
  void describe(replication::Partition& partition, Found& found) const;
  /// A follower that has to start at this log's start gets the state of the producers whose records it missed.
  void add_producers(replication::Partition* partition, Found& found);
  void add_leader_hint(const FetchKey& key, wire::FetchResponse::PartitionData& data) const;
  void add_endpoint(wire::FetchResponse& response, BrokerId node) const;
  bool worth_sending(const Found& found) const;
  /// Whether the response must not wait for more records.
  bool is_urgent(const Found& found) const;

  FetchHandler* handler_;
  const FetchContext context_;
  wire::FetchRequest request_;
  const int16_t version_;
  const BrokerId replica_;
  const bool full_;
  const std::shared_ptr<FetchSession> session_;
  FetchHandler::Reply reply_;
  io::Timer timer_;

  enum class State { queued, looking, reading, waiting, answered } state_ = State::queued;
  std::vector<Found> found_;
  MonoTime started_, looked_;  // when the fetch began, and the present look
  AnswerMemory::Claim claim_;  // held during a look
  bool urgent_ = false;
  bool awaits_store_ = false;  // this look has met records that are on their way from the store
  bool hurried_ = false;
  bool scheduled_ = false;
};

}  // namespace weir::broker
