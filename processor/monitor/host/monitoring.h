#pragma once
#include <memory>

#include "processor/monitor/host/monitor.h"
#include "processor/monitor/ingest/metric_intake.h"
#include "processor/monitor/ingest/scraper.h"
#include "processor/monitor/ingest/statsd_listener.h"
#include "processor/monitor/ingest/telemetry.h"

namespace weir::main {

/// Everything that a node does with metrics: it writes its own and those of other programs to their topics, and keeps
/// the series of all topics in memory. Lives on the shard's thread.
class Monitoring {
 public:
  /// `thread` becomes the monitor thread; `page`: see Telemetry; `directory`: see Monitor. Errors: those of the
  /// settings weir.scrape.targets and weir.statsd.listener.
  static Result<std::unique_ptr<Monitoring>> open(broker::Services& node, std::unique_ptr<processor::JobThread> thread,
                                                  Telemetry::Page page, std::string directory);

  /// Called when the node serves clients. `with_series`: whether anybody can query the series here.
  void start(bool with_series);
  /// Called before the node stops.
  void stop();

  Monitor& monitor() { return monitor_; }
  MetricIntake& intake() { return intake_; }
  MetricWriter& writer() { return writer_; }

 private:
  Monitoring(broker::Services& node, std::unique_ptr<processor::JobThread> thread, Telemetry::Page page,
             std::string directory, std::vector<ScrapeTarget> targets);

  Monitor monitor_;
  MetricWriter writer_;
  MetricIntake intake_;
  Scraper scraper_;
  Telemetry telemetry_;
  std::unique_ptr<StatsdListener> statsd_;  // calls the writer
};

}  // namespace weir::main
