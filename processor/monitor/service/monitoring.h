#pragma once
#include <memory>

#include "base/service/service.h"
#include "processor/monitor/ingest/log_intake.h"
#include "processor/monitor/ingest/metric_intake.h"
#include "processor/monitor/ingest/scraper.h"
#include "processor/monitor/ingest/statsd_listener.h"
#include "processor/monitor/ingest/telemetry.h"
#include "processor/monitor/service/history_repair.h"
#include "processor/monitor/service/series_watch.h"
#include "processor/monitor/service/target_api.h"

namespace weir::processor::monitor {

/// For the writers of a topic that the monitor follows.
SampleStore sample_store_of(Monitor& monitor);

/// Everything that a node does with metrics: it writes its own and those of other programs to their topics, and keeps
/// the series of all topics in memory. It also takes OpenTelemetry's logs. Lives on the shard's thread.
class Monitoring final : public service::Service {
 public:
  /// `thread` becomes the monitor thread; `page`: see Telemetry; `directory`: see Monitor. Errors: those of the
  /// settings weir.scrape.targets, weir.scrape.config.file and weir.statsd.listener.
  static Result<std::unique_ptr<Monitoring>> open(service::Node& node, std::unique_ptr<service::ServiceThread> thread,
                                                  Telemetry::Page page, std::string directory);

  void add_routes(service::RouteTable& routes) override;
  void start() override;
  void stop(std::function<void()> done) override;
  void add_metrics(metrics::Exposition& out) override;
  void add_findings(service::Findings& out) override;
  void add_losses(std::vector<service::Loss>& out) override;
  void add_usage(std::vector<service::Usage>& out) override { watch_.add_usage(out); }

  Monitor& monitor() { return monitor_; }
  MetricWriter& writer() { return writer_; }
  Scraper& scraper() { return scraper_; }
  /// Before start(). `fenced` tells for each registered broker whether it is, so that its series can end, and
  /// the history can be copied from it.
  void watch_brokers(FencedBrokers fenced) { fenced_ = std::move(fenced); }

 private:
  Monitoring(service::Node& node, std::unique_ptr<service::ServiceThread> thread, Telemetry::Page page,
             std::string directory, Scraper::Options scrapes);
  void look_at_nodes();
  void look_at_usage();
  void warn_of_only_copy();
  FencedBrokers brokers() const {
    return [this] { return fenced_ ? fenced_() : std::map<BrokerId, bool>(); };
  }
  std::string replacement_advice() const;

  const service::Node& node_;
  Monitor monitor_;
  SeriesWatch watch_{node_, monitor_};
  HistoryRoutes history_routes_;
  HistoryRepair repair_;
  const SampleStore store_;
  MetricWriter writer_;
  MetricIntake intake_;
  LogIntake logs_;
  Scraper scraper_;
  TargetApi target_api_;
  Telemetry telemetry_;
  std::unique_ptr<StatsdListener> statsd_;  // calls the writer
  FencedBrokers fenced_;
  io::Timer nodes_timer_{[this] { look_at_nodes(); }};
  Subscription reading_;
  uint64_t replaced_ = 0;  // at the last look
  MonoTime replacing_until_{};
  bool advised_ = false, copies_counted_ = false;
};

}  // namespace weir::processor::monitor
