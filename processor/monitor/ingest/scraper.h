#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/util/lifetime.h"
#include "processor/monitor/ingest/metric_writer.h"
#include "processor/monitor/ingest/paused_targets.h"
#include "processor/monitor/ingest/sample_store.h"
#include "processor/monitor/ingest/target_files.h"

namespace weir::processor::monitor {

/// The last scrape of a target by this node.
struct TargetHealth {
  WallMillis time_ms = 0;  // 0: there was none
  double seconds = 0;
  std::string error{}, warning{};
  size_t dropped = 0;  // samples
};

/// Scrapes targets at regular times, each from one node of the cluster: the one that leads the partition of the
/// writer's topic to which the target's URL belongs. Lives on the event loop.
class Scraper {
 public:
  /// Sends a request, on the parser's thread. The callback may come on any.
  using Fetch = std::function<void(HttpRequest, std::function<void(Result<HttpReply>)>)>;
  struct Options {
    std::vector<ScrapeTarget> targets;   // that never change
    std::shared_ptr<TargetFiles> files;  // may be null
    SampleStore::Judge judge;
    Fetch fetch;
  };
  /// Files are read and pages parsed on the thread of `parser`.
  Scraper(service::Node& node, io::Runtime& parser, MetricWriter& writer, Options options);
  ~Scraper();

  void start();
  void stop();
  /// Reads the files now, after start(). `done` is called once their targets are in use. Errors: invalid_config.
  void reload(const std::function<void(Status)>& done);

  const TargetList& list() const { return list_; }
  /// kNoBroker if no node can scrape it now.
  BrokerId node_of(const ScrapeTarget& target) const;
  TargetHealth health(const ScrapeTarget& target) const;
  PausedTargets& paused() { return paused_; }
  /// The targets that this node keeps failing to scrape.
  void add_findings(service::Findings& out) const;
  /// Called whenever the files have been read. Before start().
  void on_rule_defaults(std::function<void(const alert::RuleDefaults&)> tell) { tell_rules_ = std::move(tell); }

 private:
  class Loop;
  void look_at_files(std::function<void(Status)> reloaded = nullptr);
  void set_targets(TargetList list);

  service::Node& node_;
  io::Runtime& parser_;
  MetricWriter& writer_;
  const Options options_;
  PausedTargets paused_;
  TargetList list_;
  std::function<void(const alert::RuleDefaults&)> tell_rules_;
  std::map<std::string, std::shared_ptr<Loop>> loops_;  // by ScrapeTarget::id()
  std::map<std::string, service::Finding> down_;        // by URL
  io::Timer files_timer_{[this] { look_at_files(); }};
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
