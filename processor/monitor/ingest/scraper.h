#pragma once
#include <memory>
#include <string>
#include <vector>

#include "processor/monitor/ingest/http_get.h"
#include "processor/monitor/ingest/metric_writer.h"

namespace weir::processor::monitor {

/// A page of metrics in Prometheus' text format.
struct ScrapeTarget {
  std::string job;
  io::Endpoint server;
  std::string path;
  /// "JOB=URL", or a URL alone for the job "scrape". Errors: invalid_argument.
  static Result<ScrapeTarget> parse(std::string_view text);
};

/// Scrapes targets at regular times, each from one node of the cluster: the one that leads the partition of `topic` to
/// which the target's URL belongs. Lives on the shard's thread.
class Scraper {
 public:
  /// Pages are parsed on the thread of `parser`.
  Scraper(service::Node& node, io::Runtime& parser, MetricWriter& writer, std::string topic,
          std::vector<ScrapeTarget> targets, Duration interval);
  ~Scraper();

  void start();
  void stop();

 private:
  class Job;
  bool is_ours(const std::string& url) const;

  service::Node& node_;
  io::Runtime& parser_;
  MetricWriter& writer_;
  const std::string topic_;
  const int64_t interval_ms_;
  std::vector<std::shared_ptr<Job>> jobs_;
};

}  // namespace weir::processor::monitor
