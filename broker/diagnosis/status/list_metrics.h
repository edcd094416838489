#pragma once
#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "base/metrics/exposition.h"
#include "broker/diagnosis/status/change_log.h"
#include "broker/diagnosis/status/image_summary.h"

namespace weir::broker {

/// What the metrics of a node's partitions and groups are made of.
struct ListFacts {
  replication::ImagePtr image;
  std::shared_ptr<const NodeLists> own;
  std::shared_ptr<const service::GroupsView> groups;  // null if it coordinates none
  BrokerId self = kNoBroker;
  bool controller = false;
  MonoTime now;
};

/// How many partitions are ill.
void add_partition_counts(metrics::Exposition& out, const ListFacts& facts, const ImageSummary& summary);
/// The series of each replica and each offset of a group.
void add_all_series(metrics::Exposition& out, const ListFacts& facts);

/// Chooses the series that a node stores about itself, so that they do not grow with quiet partitions. Pure.
class OwnSeries {
 public:
  using Metric = metrics::Metric;
  static constexpr Duration kQuietAfter = std::chrono::minutes(15);
  /// Beyond `quiet_max` active replicas, traffic has to last this long. So one pass over all partitions adds no series.
  static constexpr Duration kBusyAfter = std::chrono::minutes(1);
  static constexpr std::array kThinned{Metric::replica_size,
                                       Metric::replica_compacted_offset,
                                       Metric::replica_dirty,
                                       Metric::replica_lag,
                                       Metric::partition_high_watermark,
                                       Metric::partition_last_stable_offset,
                                       Metric::partition_log_end_offset,
                                       Metric::partition_log_start_offset,
                                       Metric::remote_local_start_offset,
                                       Metric::remote_size,
                                       Metric::remote_copy_lag,
                                       Metric::partition_consumed,
                                       Metric::partition_isr_size,
                                       Metric::group_lag,
                                       Metric::group_lag_time,
                                       Metric::group_uncommitted};

  /// With up to `quiet_max` quiet replicas, and as many offsets of groups, nothing is left out.
  explicit OwnSeries(size_t quiet_max) : quiet_max_(quiet_max) {}
  /// Adds one round. The metrics in `used` are complete, and stay so for kQuietAfter.
  void add(metrics::Exposition& out, const ListFacts& facts, const std::set<Metric>& used);

 private:
  void note_activity(const ListFacts& facts);
  std::set<TopicPartition> choose(const ListFacts& facts) const;

  const size_t quiet_max_;
  std::map<TopicPartition, MonoTime> active_;   // with their last traffic
  std::map<TopicPartition, MonoTime> waiting_;  // for kBusyAfter, with their first
  std::map<Metric, MonoTime> used_;
  // The last round has left these.
  std::shared_ptr<const NodeLists> before_ = std::make_shared<const NodeLists>();
  std::optional<std::set<TopicPartition>> chosen_;  // none: all
};

}  // namespace weir::broker
