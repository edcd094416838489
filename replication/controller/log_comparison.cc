#include "replication/controller/log_comparison.h"

#include <algorithm>
#include <tuple>

#include "base/text/diag.h"
#include "replication/controller/brokers.h"

namespace weir::replication {
namespace {

/// As in Raft: by the epoch of the last record, then by the end offset. An emptied log knows no epoch.
bool ends_before(const LogComparison::Extent& a, const LogComparison::Extent& b) {
  const bool by_epoch = a.last_epoch != b.last_epoch && std::min(a.last_epoch, b.last_epoch) != kNoLeaderEpoch;
  return by_epoch ? a.last_epoch < b.last_epoch : a.end_offset < b.end_offset;
}

/// If two logs have the same end, the one that has missed a deletion of records loses.
bool is_worse_log(const LogComparison::Extent& a, const LogComparison::Extent& b) {
  return ends_before(a, b) || (!ends_before(b, a) && a.start_offset < b.start_offset);
}

}  // namespace

MetadataRecords LogComparison::on_heartbeat(const ControllerContext& c, const wire::BrokerHeartbeatRequest& r,
                                            MonoTime now) {
  MetadataRecords out;
  if (const BrokerImage* b = c.image.broker(r.broker_id); !b || b->epoch != r.broker_epoch) return out;
  Reports& reports = reports_[r.broker_id];
  const Reports earlier = std::exchange(reports, {});
  for (const Extent& e : r.log_extents) {
    const TopicImage* topic = c.image.topic(e.topic_id);
    if (topic == nullptr || e.partition < 0 || e.partition >= std::ssize(topic->partitions)) continue;
    const std::pair key(e.topic_id, e.partition);
    const auto known = earlier.find(key);
    const bool repeated = known != earlier.end() && known->second.extent.partition_epoch == e.partition_epoch;
    if (reports.emplace(key, Report{r.broker_id, r.broker_epoch, e, repeated ? known->second.since : now}).second)
      decide(c, *topic, e.partition, now, out);
  }
  return out;
}

std::vector<LogComparison::Report> LogComparison::current(const MetadataImage& image, const TopicImage& topic,
                                                          PartitionId partition) const {
  const PartitionImage& p = topic.partitions[static_cast<size_t>(partition)];
  std::vector<Report> found;
  for (const BrokerId id : p.replicas) {
    const auto broker = reports_.find(id);
    if (broker == reports_.end() || !is_serving(image, id)) continue;
    const auto report = broker->second.find({topic.id, partition});
    if (report != broker->second.end() && report->second.broker_epoch == image.broker(id)->epoch &&
        report->second.extent.partition_epoch == p.partition_epoch)
      found.push_back(report->second);
  }
  // The first of equal logs wins. Logs without an epoch come last, so that the others are compared with each other.
  std::ranges::stable_sort(found, {}, [&](const Report& r) {
    return std::tuple(r.extent.last_epoch == kNoLeaderEpoch, !is_active(image, r.broker), !p.eligible(r.broker));
  });
  return found;
}

void LogComparison::decide(const ControllerContext& c, const TopicImage& topic, PartitionId partition, MonoTime now,
                           MetadataRecords& out) const {
  const PartitionImage& p = topic.partitions[static_cast<size_t>(partition)];
  const std::vector<Report> logs = current(c.image, topic, partition);
  PartitionPlan plan{
      .isr = p.isr, .may_lead = [&](BrokerId id) { return is_active(c.image, id); }, .may_serve = serving(c.image)};
  bool waited = false;
  for (const Report& doubtful : logs) {
    if (!p.in_doubt(doubtful.broker)) continue;
    waited |= logs.size() == p.replicas.size() || now - doubtful.since >= c.options.recovery_wait;
    const auto vouches = [&](const Report& other) {
      return p.eligible(other.broker) && !p.in_doubt(other.broker) && !ends_before(doubtful.extent, other.extent);
    };
    if (std::ranges::any_of(logs, vouches)) plan.cleared.push_back(doubtful.broker);
  }
  if (p.leader == kNoBroker && plan.cleared.empty() && waited) {
    const BrokerId winner = std::ranges::max_element(logs, is_worse_log, &Report::extent)->broker;
    plan.cleared = {winner};
    if (!p.in_sync(winner)) plan.isr = {winner};
    if (logs.size() < p.replicas.size())
      WEIR_WARN(
          "controller: {}-{}: node {} leads although its last records may be missing, because other replicas did not "
          "return within weir.recovery.wait.ms. If they have more records, they set those aside",
          topic.name, partition, winner);
  }
  if (plan.cleared.empty()) return;
  if (auto change = plan_change(c, topic, partition, p, std::move(plan))) out.push_back(*change);
}

BrokerId LogComparison::longest(const MetadataImage& image, const TopicImage& topic, PartitionId partition) const {
  const auto may_lead = [&](BrokerId id) { return is_active(image, id); };
  std::vector<Report> logs = current(image, topic, partition);
  std::erase_if(logs, [&](const Report& r) { return !may_lead(r.broker); });
  const auto& replicas = topic.partitions[static_cast<size_t>(partition)].replicas;
  if (logs.empty() || std::ssize(logs) < std::ranges::count_if(replicas, may_lead)) return kNoBroker;
  return std::ranges::max_element(logs, is_worse_log, &Report::extent)->broker;
}

}  // namespace weir::replication
