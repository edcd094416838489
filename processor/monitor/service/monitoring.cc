#include "processor/monitor/service/monitoring.h"

#include <algorithm>

#include "base/cluster/node_clock.h"
#include "base/http/http_pool.h"
#include "base/metrics/exposition.h"
#include "base/text/diag.h"
#include "base/text/duration.h"
#include "base/text/json_text.h"
#include "base/util/contain.h"
#include "processor/monitor/series/node_series.h"
#include "processor/monitor/series/reserved_series.h"

namespace weir::processor::monitor {
namespace {

using std::chrono::milliseconds;

/// The default of weir.series.disk.bytes.
constexpr size_t kDiskPerMemory = 4;
constexpr Duration kReplacementShown = std::chrono::minutes(10);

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
  out.limits.disk_bytes_max = config.weir_series_disk_bytes > 0 ? static_cast<size_t>(config.weir_series_disk_bytes)
                                                                : kDiskPerMemory * out.limits.bytes_max;
  out.directory = std::move(directory);
  return out;
}

/// Nobody queries the series on a node without a dashboard.
bool keeps_series(const config::BrokerConfig& config) { return !config.weir_http_listeners.empty(); }

/// For a node that does not read the topic to which it writes.
SampleStore absent_store(io::Runtime& monitor_thread) {
  const auto judge = [&monitor_thread](const MetricRecord& r) {
    if (is_node_figure(r.labels)) return SampleVerdict{SampleOutcome::reserved};
    const bool ahead = r.sample.time_ms > monitor_thread.wall_now() + SeriesStore::kFutureMs;
    return SampleVerdict{ahead ? SampleOutcome::too_new : SampleOutcome::added};
  };
  return {judge, [] { return Status(); }, nullptr};
}

/// All but the judge.
Result<Scraper::Options> scrape_options(const config::BrokerConfig& config) {
  Scraper::Options out;
  for (const std::string& text : config.weir_scrape_targets) {
    auto target = ScrapeTarget::parse(text, config.weir_scrape_interval_ms);
    if (!target)
      return Error(target.code(), "config",
                   fmt::format("target {} of weir.scrape.targets: {}", out.targets.size() + 1, target.error().detail));
    out.targets.push_back(std::move(*target));
  }
  if (!config.weir_scrape_config_file.empty()) {
    TRY_ASSIGN(out.files, TargetFiles::open(config.weir_scrape_config_file));
  }
  out.fetch = [pool = std::make_shared<HttpPool>()](HttpRequest request, HttpPool::Done done) {
    pool->send(std::move(request), std::move(done));
  };
  return out;
}

}  // namespace

SampleStore sample_store_of(Monitor& monitor) {
  const auto judge = [&monitor](const MetricRecord& r) {
    if (is_node_figure(r.labels)) return SampleVerdict{SampleOutcome::reserved};
    const Labels labels = monitor.stored_labels(r.labels);
    SampleVerdict out{monitor.admit(labels, r.sample)};
    const int64_t time_ms = r.sample.time_ms;
    const auto latest = monitor.last_sample(labels, time_ms, INT64_MAX);
    out.late = latest && latest->time_ms > time_ms;
    if (const auto same = out.late ? monitor.last_sample(labels, time_ms, time_ms) : latest) out.present = same->value;
    return out;
  };
  return {judge, [&monitor] { return monitor.loaded(); },
          [&monitor](std::function<void(const RecordsRead&)> read) { return monitor.on_read(std::move(read)); }};
}

Result<std::unique_ptr<Monitoring>> Monitoring::open(service::Node& node,
                                                     std::unique_ptr<service::ServiceThread> thread,
                                                     Telemetry::Page page, std::string directory) {
  const config::BrokerConfig& config = node.config;
  Result<Scraper::Options> scrapes = scrape_options(config);
  if (!scrapes && node.safe_mode) scrapes = Scraper::Options();
  if (!scrapes) return scrapes.error();
  std::unique_ptr<Monitoring> out(
      new Monitoring(node, std::move(thread), std::move(page), std::move(directory), std::move(*scrapes)));
  if (config.weir_statsd_listener.empty() || node.safe_mode) return out;
  TRY_ASSIGN(const io::Endpoint at, io::Endpoint::parse(config.weir_statsd_listener));
  TRY_ASSIGN(out->statsd_, StatsdListener::open(at, node, milliseconds(config.weir_scrape_interval_ms),
                                                [&writer = out->writer_](Metrics metrics) {
                                                  writer.write(std::move(metrics), [](Status) {});
                                                }));
  return out;
}

Monitoring::Monitoring(service::Node& node, std::unique_ptr<service::ServiceThread> thread, Telemetry::Page page,
                       std::string directory, Scraper::Options scrapes)
    : node_(node),
      monitor_(node, std::move(thread), monitor_options(node.config, std::move(directory))),
      history_routes_(node, monitor_, brokers()),
      repair_(node, monitor_, brokers()),
      store_(keeps_series(node.config) && !node.config.weir_series_topics.empty() ? sample_store_of(monitor_)
                                                                                  : absent_store(monitor_.runtime())),
      writer_(node, monitor_.runtime(), default_topic(node.config)),
      intake_(node, monitor_.runtime(), writer_, store_),
      logs_(node, monitor_.runtime()),
      scraper_(node, monitor_.runtime(), writer_,
               {std::move(scrapes.targets), std::move(scrapes.files), store_.judge, std::move(scrapes.fetch)}),
      target_api_(node, scraper_),
      telemetry_(node, monitor_.runtime(), milliseconds(node.config.weir_metrics_interval_ms), std::move(page)) {}

void Monitoring::add_routes(service::RouteTable& routes) {
  intake_.add_routes(routes);
  logs_.add_routes(routes);
  target_api_.add_routes(routes);
  history_routes_.add_routes(routes, keeps_series(node_.config));
}

void Monitoring::start() {
  // Also in safe mode, so that the other nodes' rules learn of it and of the targets that are not scraped.
  if (keeps_series(node_.config)) monitor_.start();
  scraper_.start();
  telemetry_.start();
  reading_ = monitor_.on_read([this](const RecordsRead& read) {
    look_at_usage();
    if (read.tp.topic == writer_.topic() && !std::exchange(copies_counted_, true)) warn_of_only_copy();
  });
  if (fenced_ && node_.config.weir_metrics_interval_ms > 0) look_at_nodes();
}

void Monitoring::look_at_nodes() {
  const config::BrokerConfig& config = node_.config;
  node_.runtime.arm_in(nodes_timer_, milliseconds(config.weir_metrics_interval_ms));
  if (!monitor_.loaded() || node_.runtime.clock().has_just_jumped()) return;
  const SeriesNodes nodes{{kMetricsTopic, config.weir_metrics_interval_ms},
                          {writer_.topic(), statsd_ ? config.weir_scrape_interval_ms : 0},
                          fenced_()};
  monitor_.run([nodes, now = node_.runtime.wall_now()](SeriesStore& store) {
    const Status ended = contain("metrics", [&] { return end_abandoned_series(store, nodes, now), Status(); });
    if (!ended) WEIR_WARN("the series of nodes that are down cannot be ended: {}", ended.error().detail);
  });
}

void Monitoring::look_at_usage() {
  const SeriesUsage& usage = monitor_.usage();
  if (!usage.advice.empty() && !std::exchange(advised_, true)) WEIR_WARN("metrics: {}", usage.advice);
  if (std::exchange(replaced_, usage.replaced) >= usage.replaced) return;
  if (std::exchange(replacing_until_, node_.runtime.now() + kReplacementShown) > node_.runtime.now()) return;
  WEIR_WARN("metrics: samples replace others with the same labels and time: {}", replacement_advice());
}

void Monitoring::warn_of_only_copy() {
  const int64_t topic_ms = config::make_topic_config({.file = &node_.config.set}).retention_ms;
  if (brokers()().size() != 1 || monitor_.directory().empty() || topic_ms < 0 || topic_ms >= monitor_.retention_ms())
    return;
  WEIR_WARN(
      "metrics: weir.series.retention.ms is {}, and topics keep their records for {} by default. With one node, the "
      "only copy of older samples is in {}; back it up, or add nodes",
      duration_text(monitor_.retention_ms()), duration_text(topic_ms), monitor_.directory());
}

std::string Monitoring::replacement_advice() const {
  return fmt::format(
      "the last was of {}. Give each source labels of its own; in a job, select all keys of the GROUP BY",
      json_text(monitor_.usage().replaced_metric.substr(0, 100)));
}

void Monitoring::stop(std::function<void()> done) {
  statsd_.reset();
  node_.runtime.disarm(nodes_timer_);
  reading_.reset();
  telemetry_.stop();
  target_api_.stop();
  scraper_.stop();
  intake_.stop();
  logs_.stop();
  writer_.stop();
  history_routes_.stop();
  repair_.stop();
  monitor_.stop();
  done();
}

void Monitoring::add_losses(std::vector<service::Loss>& out) {
  if (statsd_) {
    const StatsdListener::Dropped dropped = statsd_->take_dropped();
    writer_.count_dropped(MetricWriter::Drop::statsd_line, dropped.lines);
    writer_.count_dropped(MetricWriter::Drop::statsd_packet, dropped.packets);
  }
  writer_.add_losses(out);
  logs_.add_losses(out);
  watch_.add_losses(out, repair_.pending());
}

void Monitoring::add_findings(service::Findings& out) {
  watch_.add_findings(out);
  repair_.add_findings(out);
  scraper_.add_findings(out);
  if (const auto& refusals = scraper_.list().refusals; !refusals.empty())
    out.found.push_back({"scrape_config_refused", std::to_string(node_.node_id()), refusals.front()});
  // With ACLs, not everybody may know the metric's name.
  if (node_.runtime.now() < replacing_until_)
    out.found.push_back({"samples_replaced", "metrics",
                         node_.authority.enforces() ? "the nodes' logs name the metric" : replacement_advice(),
                         service::Severity::info});
}

void Monitoring::add_metrics(metrics::Exposition& out) {
  const SeriesUsage& usage = monitor_.usage();
  out.add(metrics::Metric::series, static_cast<int64_t>(usage.series));
  out.add(metrics::Metric::series_memory, static_cast<int64_t>(usage.bytes));
  out.add(metrics::Metric::series_disk, static_cast<int64_t>(usage.disk_bytes));
  out.add(metrics::Metric::series_history, std::max<int64_t>(node_.runtime.wall_now() - usage.oldest_ms, 0) / 1000);
  out.add(metrics::Metric::series_gaps, static_cast<int64_t>(monitor_.gaps().size()));
  out.add(metrics::Metric::samples_replaced, static_cast<int64_t>(usage.replaced));
  for (size_t i = 0; i < usage.samples.size(); ++i)
    out.add(metrics::Metric::samples, static_cast<int64_t>(usage.samples[i] + intake_.refused()[i]),
            {kSampleOutcomes[i]});
}

}  // namespace weir::processor::monitor
