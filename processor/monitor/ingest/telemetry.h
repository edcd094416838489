#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/cluster/own_topics.h"
#include "base/util/lifetime.h"
#include "processor/monitor/ingest/metric_writer.h"

namespace weir::processor::monitor {

using weir::kMetricsTopic;

/// Writes the metrics of this node to `__weir_metrics` at regular times, each with the label `node`. A node with very
/// many series does so less often (kSamplesPerSecondMax). What cannot be written soon is left out. Lives on the shard's
/// thread.
///
/// Most series are those of partitions, and most of them stand still. Such a series is written when it changes, and
/// otherwise every kUnchangedMsMax. One record at the end of the round stands for the others (kUnchangedSince), so
/// queries see a sample of each series in each round.
///
/// Without an interval, it writes only the share of records that jobs leave out, and only while there are some. The
/// rule of each monitor on its blindness needs that.
class Telemetry {
 public:
  static constexpr int64_t kSamplesPerSecondMax = 2000;
  /// Well within the look-back of queries, for readers that do not know kUnchangedSince.
  static constexpr int64_t kUnchangedMsMax = 120'000;
  /// Gives the page that /metrics serves, on any thread.
  using Page = std::function<void(std::function<void(std::string)> done)>;
  /// The page becomes records on the thread of `encoder`.
  Telemetry(service::Node& node, io::Runtime& encoder, Duration interval, Page page);

  void start();
  void stop();

 private:
  struct Round {
    size_t series = 0;
    Metrics samples, end;
  };
  class Rounds;
  void arm();
  WallMillis slot_at(WallMillis now) const;
  void tick();
  void write(Metrics first, Metrics second);

  service::Node& node_;
  io::Runtime& encoder_;
  const bool writes_all_;
  const int64_t interval_ms_;
  const Page page_;
  const std::shared_ptr<Rounds> rounds_;
  MetricWriter writer_;
  io::Timer timer_;
  WallMillis armed_ms_ = 0;  // the time of the round that the timer waits for
  /// How many of the next rounds to leave out. The first one, because the topic gets its replicas on the nodes that are
  /// there when it is created, and in a cluster that starts there may be only this one yet.
  int64_t skip_ = 1;
  Uuid written_to_;  // the topic that has all of the previous round; zero: none
  bool busy_ = false;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
