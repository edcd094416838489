#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/wire/records/partition_change_record.h"
#include "replication/metadata/image.h"

namespace weir::replication {

/// Brokers that become leader only if no other can, the earliest first: the time at which they came back (many clients
/// cannot reach them yet), or max if they are silent.
using LastChoice = std::map<BrokerId, MonoTime>;

/// How a partition is to change, and which brokers may lead it.
struct PartitionPlan {
  std::vector<BrokerId> isr;               // the new ISR; empty: unchanged, the last member stays
  std::function<bool(BrokerId)> may_lead;  // alive and not shutting down
  bool unclean = false;       // unclean.leader.election.enable: a replica outside the ISR may lead when no member can
  bool lost = false;          // the last member of the ISR lost records: no replica is known to have them all
  bool prefer_first = false;  // move leadership to the preferred replica when it may lead
  LastChoice last_choice = {};
  /// Which brokers may lead when no ISR member may otherwise: they take no records, but serve reads.
  std::function<bool(BrokerId)> may_serve = {};
  BrokerId incomplete = kNoBroker;  // lost records of the partition, so it is no eligible leader
  BrokerId doubtful = kNoBroker;    // may lack its last records: it is not elected until it is cleared
  std::vector<BrokerId> cleared = {};
  BrokerId longest = kNoBroker;  // has the longest log of those that may lead, if that is known: wins an unclean
                                 // election
  size_t min_isr = 0;            // replicas that leave a smaller ISR stay eligible leaders; 0: none do
};

/// The record that changes `now` as planned, with a leader elected by these rules: the leader stays while it is in the
/// ISR and may lead; else the first replica in assignment order that is in the ISR and may lead (brokers of last choice
/// after the others); else a member that can at least serve reads, the current leader first; else an eligible leader
/// replica (KIP-966); else, if unclean, any replica that may lead, those known to have lost records last; else none
/// (-1). Returns nullopt if nothing changes. A lost ISR becomes empty; LastKnownElr keeps its last member (KIP-966). A
/// reassignment ends in the change that brings its new replicas into the ISR. Replicas in doubt are left to
/// LogComparison.
std::optional<wire::PartitionChangeRecord> plan_change(const PartitionImage& now, const Uuid& topic,
                                                       PartitionId partition, const PartitionPlan& plan);

/// `ids` in their order, without those in `others`.
std::vector<BrokerId> without(std::vector<BrokerId> ids, const std::vector<BrokerId>& others);

/// Calls `visit(topic, partition index, partition)` for all partitions with `broker` among the replicas.
void for_each_partition_of(const MetadataImage& image, BrokerId broker,
                           const std::function<void(const TopicImage&, PartitionId, const PartitionImage&)>& visit);

/// Whether `id` serves clients: registered, not fenced, not shutting down.
bool is_serving(const MetadataImage& image, BrokerId id);
/// is_serving() for PartitionPlan::may_serve; `image` must outlive it.
std::function<bool(BrokerId)> serving(const MetadataImage& image);
/// Whether `id` may lead or join an ISR: it serves, and its log directory takes records.
bool is_active(const MetadataImage& image, BrokerId id);

}  // namespace weir::replication
