#pragma once
#include <map>
#include <utility>
#include <vector>

#include "base/wire/messages/broker_heartbeat.h"
#include "replication/controller/controller_state.h"

namespace weir::replication {

/// Elections by the length of logs, as in KIP-966's unclean recovery. Brokers say in their heartbeats how far their
/// logs reach. That is not replicated: a new controller hears it again. Pure.
///
/// A replica is *in doubt* if its node cannot tell whether a crash has cut off unacknowledged records, or damage has
/// taken acknowledged ones. It keeps its place in the ISR or ELR, but is not elected by the usual rules.
/// - The doubt ends when its log reaches as far as that of an eligible replica that is not in doubt.
/// - Without a leader, the longest log leads, once all replicas have reported or ControllerOptions::recovery_wait is
///   over. It need not be eligible: a log that reaches further than another has all of that one's committed records.
class LogComparison {
 public:
  using Extent = wire::BrokerHeartbeatRequest::LogExtent;

  /// Whether brokers report their logs of this partition.
  static bool wants(const PartitionImage& p) {
    return !p.last_known_elr.empty() || (p.leader == kNoBroker && p.replicas.size() > 1);
  }

  /// Takes the broker's reports in place of its earlier ones, and returns the changes that follow from them.
  MetadataRecords on_heartbeat(const ControllerContext& c, const wire::BrokerHeartbeatRequest& r, MonoTime now);
  /// Returns the replica with the longest log among those that may lead, or kNoBroker unless all of them have reported.
  BrokerId longest(const MetadataImage& image, const TopicImage& topic, PartitionId partition) const;

 private:
  struct Report {
    BrokerId broker;
    BrokerEpoch broker_epoch;
    Extent extent;
    MonoTime since;  // The first report at this partition epoch came then.
  };
  using Reports = std::map<std::pair<Uuid, PartitionId>, Report>;

  /// Those of serving brokers about the partition's present state.
  std::vector<Report> current(const MetadataImage& image, const TopicImage& topic, PartitionId partition) const;
  void decide(const ControllerContext& c, const TopicImage& topic, PartitionId partition, MonoTime now,
              MetadataRecords& out) const;

  std::map<BrokerId, Reports> reports_;
};

}  // namespace weir::replication
