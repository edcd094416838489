#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/util/lifetime.h"
#include "base/wire/messages/add_partitions_to_txn.h"
#include "base/wire/messages/write_txn_markers.h"
#include "broker/context/services.h"
#include "broker/coordinators/coordinator_record.h"

namespace weir::broker {

/// How long a leader waits for a marker to be committed before it lets the coordinator send it again.
inline constexpr Duration kMarkerCommitTimeout = std::chrono::seconds(3);

/// This node's part in transactions as the leader of partitions: it admits a producer's first batch only after the
/// coordinator has confirmed that the partition is in the transaction, and it writes the markers. Without that check, a
/// late batch could open a transaction that no marker ever ends (KIP-890). Lives on the shard's thread.
class TxnParticipant {
 public:
  struct Writer {
    std::string transactional_id;
    ProducerIdAndEpoch producer;
    bool adds_partition = false;  // transaction version 2: the leader adds the partition instead of only checking it
    auto operator<=>(const Writer&) const = default;
  };
  using Admitted = std::function<void(ErrorCode)>;

  void attach(Services& node) { node_ = &node; }

  /// Calls `then` with none at a moment when the writer may append to the partition, which this node leads. Calls for
  /// one producer and partition are answered in order. Errors: invalid_producer_epoch, invalid_producer_id_mapping,
  /// transaction_abortable (the partition was not added), not_leader_or_follower, and coordinator_not_available for
  /// everything that is worth another try.
  void admit(const TopicPartition& tp, const Writer& writer, Admitted then);
  void write_markers(const wire::WriteTxnMarkersRequest& request, Reply<wire::WriteTxnMarkersResponse> reply);

 private:
  using Key = std::pair<TopicPartition, ProducerId>;
  using Marker = wire::WriteTxnMarkersRequest::WritableTxnMarker;
  /// The appends that wait for the coordinator's word on the first of them.
  struct Queue {
    std::deque<std::pair<Writer, Admitted>> appends;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;  // when the coordinator was asked
    bool ended = false;                         // a marker has come since then
  };

  void send_questions();
  void on_answer(const Key& key, ErrorCode error);
  void write_marker(const TopicPartition& tp, const Marker& marker, std::function<void(ErrorCode)> done);
  replication::Partition* led(const TopicPartition& tp) const;

  Services* node_ = nullptr;
  std::map<Key, Queue> queues_;
  std::map<Writer, std::vector<TopicPartition>> questions_;  // of this turn
  Lifetime lifetime_;
};

}  // namespace weir::broker
