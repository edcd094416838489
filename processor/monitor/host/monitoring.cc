#include "processor/monitor/host/monitoring.h"
#include "base/metrics/exposition.h"

namespace weir::processor::monitor {
namespace {

using std::chrono::milliseconds;

/// Samples take as much space on disk as in memory, where there is also the index.
constexpr size_t kDiskPerMemory = 4;

/// The topic for metrics that do not come in records.
std::string default_topic(const config::BrokerConfig& config) {
  return config.weir_series_topics.empty() ? "metrics" : config.weir_series_topics[0];
}

Monitor::Options monitor_options(const config::BrokerConfig& config, std::string directory) {
  Monitor::Options out;
  out.topics = config.weir_series_topics;
  out.topics.push_back(kMetricsTopic);
  out.limits.retention_ms = config.weir_series_retention_ms;
  out.limits.bytes_max = static_cast<size_t>(config.weir_series_memory_bytes);
  out.limits.disk_bytes_max = kDiskPerMemory * out.limits.bytes_max;
  out.directory = std::move(directory);
  return out;
}

}  // namespace

Result<std::unique_ptr<Monitoring>> Monitoring::open(service::Node& node, std::unique_ptr<processor::JobThread> thread,
                                                     Telemetry::Page page, std::string directory) {
  const config::BrokerConfig& config = node.config;
  std::vector<ScrapeTarget> targets;
  for (const std::string& text : config.weir_scrape_targets) {
    TRY_ASSIGN(ScrapeTarget target, ScrapeTarget::parse(text));
    targets.push_back(std::move(target));
  }
  std::unique_ptr<Monitoring> out(
      new Monitoring(node, std::move(thread), std::move(page), std::move(directory), std::move(targets)));
  if (config.weir_statsd_listener.empty()) return out;
  TRY_ASSIGN(const io::Endpoint at, io::Endpoint::parse(config.weir_statsd_listener));
  TRY_ASSIGN(out->statsd_, StatsdListener::open(at, node.node_id(), milliseconds(config.weir_scrape_interval_ms),
                                                [&writer = out->writer_](Metrics metrics) {
                                                  writer.write(std::move(metrics), [](Status) {});
                                                }));
  return out;
}

Monitoring::Monitoring(service::Node& node, std::unique_ptr<processor::JobThread> thread, Telemetry::Page page,
                       std::string directory, std::vector<ScrapeTarget> targets)
    : node_(node),
      monitor_(node, std::move(thread), monitor_options(node.config, std::move(directory))),
      writer_(node, monitor_.runtime(), default_topic(node.config)),
      intake_(node, monitor_.runtime(), writer_),
      scraper_(node, monitor_.runtime(), writer_, default_topic(node.config), std::move(targets),
               milliseconds(node.config.weir_scrape_interval_ms)),
      telemetry_(node, monitor_.runtime(), milliseconds(node.config.weir_metrics_interval_ms), std::move(page)) {}

void Monitoring::start() {
  if (!node_.config.weir_http_listeners.empty()) monitor_.start();  // nobody else queries the series here
  scraper_.start();
  telemetry_.start();
}

void Monitoring::stop(std::function<void()> done) {
  statsd_.reset();
  telemetry_.stop();
  scraper_.stop();
  intake_.stop();
  writer_.stop();
  monitor_.stop();
  done();
}

void Monitoring::add_metrics(metrics::Exposition& out) {
  const SeriesUsage& usage = monitor_.usage();
  out.add(metrics::Metric::series, static_cast<int64_t>(usage.series));
  out.add(metrics::Metric::series_memory, static_cast<int64_t>(usage.bytes));
  for (size_t i = 0; i < usage.samples.size(); ++i)
    out.add(metrics::Metric::samples, static_cast<int64_t>(usage.samples[i]), {kSampleOutcomes[i]});
}

}  // namespace weir::processor::monitor
