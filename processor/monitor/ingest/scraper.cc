#include "processor/monitor/ingest/scraper.h"

#include "base/http/http_client.h"
#include "base/util/diag.h"
#include "base/util/murmur2.h"
#include "processor/monitor/ingest/exposition_reader.h"
#include "processor/monitor/ingest/target_series.h"

namespace weir::processor::monitor {
namespace {

constexpr size_t kPageBytesMax = 16 << 20;
constexpr Duration kTimeoutMax = std::chrono::seconds(10);

}  // namespace

Result<ScrapeTarget> ScrapeTarget::parse(std::string_view text) {
  ScrapeTarget out;
  // The URL may have a `=`, too.
  const size_t equals = text.find('=');
  const bool named = equals < text.find("://");
  out.job = named ? text.substr(0, equals) : "scrape";
  TRY_ASSIGN(const HttpUrl url, HttpUrl::parse(std::string(named ? text.substr(equals + 1) : text)));
  if (url.tls) return Error(ErrorCode::invalid_argument, "URL", "targets are scraped over http:// only");
  const std::string port = ":" + url.port;
  TRY_ASSIGN(out.server,
             io::Endpoint::parse((url.host.find(':') == std::string::npos ? url.host : "[" + url.host + "]") + port));
  out.path = url.target == "/" ? "/metrics" : url.target;
  return out;
}

/// One target. Shared with its request in progress.
class Scraper::Job : public std::enable_shared_from_this<Job> {
 public:
  Job(Scraper& scraper, ScrapeTarget target)
      : scraper_(&scraper),
        target_(std::move(target)),
        url_(target_.server.to_string() + target_.path),
        timer_([this] { tick(); }) {}

  /// Targets take turns within the interval.
  void arm() {
    io::Runtime& runtime = scraper_->node_.runtime;
    const int64_t interval = scraper_->interval_ms_, turn = murmur2(as_bytes(url_)) % interval;
    runtime.arm_in(timer_, std::chrono::milliseconds(interval - (runtime.wall_now() + turn) % interval));
  }
  void stop() {
    scraper_->node_.runtime.disarm(timer_);
    scraper_ = nullptr;
  }

 private:
  void tick() {
    arm();
    if (busy_) return;
    if (!scraper_->is_ours(url_)) return series_.reset();
    if (!series_) {
      series_ = std::make_shared<processor::TargetSeries>(
          processor::Labels{{"instance", target_.server.to_string()}, {"job", target_.job}});
    }
    busy_ = true;
    io::Runtime& runtime = scraper_->node_.runtime;
    const Duration timeout = std::min<Duration>(kTimeoutMax, std::chrono::milliseconds(scraper_->interval_ms_));
    http_get(runtime, target_.server, target_.path, kPageBytesMax, timeout,
             [self = shared_from_this(), began = runtime.now(), time = runtime.wall_now()](Result<std::string> page) {
               if (self->scraper_) self->parse(std::move(page), time, self->scraper_->node_.runtime.now() - began);
             });
  }

  void parse(Result<std::string> page, WallMillis time, Duration took) {
    scraper_->parser_.post([self = shared_from_this(), &shard = scraper_->node_.runtime, series = series_,
                            page = std::move(page), time, took] {
      Result<Metrics> samples = page ? processor::parse_exposition(*page, time) : Result<Metrics>(page.error());
      Metrics metrics = samples ? *samples : Metrics();
      const auto count = static_cast<double>(metrics.size());
      auto add = [&](const char* name, double value) {
        metrics.push_back({{{processor::kMetricName, name}}, {time, value}, "gauge"});
      };
      add("up", samples ? 1 : 0);
      add("scrape_duration_seconds", static_cast<double>(took.count()) / 1e9);
      add("scrape_samples_scraped", count);
      shard.post([self, metrics = series->update(std::move(metrics), time),
                  status = samples ? Status() : Status(samples.error())]() mutable {
        self->write(std::move(metrics), status);
      });
    });
  }

  void write(Metrics metrics, const Status& status) {
    if (!scraper_) return;
    if (!status && up_) WEIR_WARN("{} cannot be scraped: {}", url_, status.error().message());
    if (status && !up_) WEIR_INFO("{} can be scraped again", url_);
    up_ = status.ok();
    scraper_->writer_.write(std::move(metrics), [self = shared_from_this()](Status) { self->busy_ = false; });
  }

  Scraper* scraper_;  // nullptr once it has stopped
  const ScrapeTarget target_;
  const std::string url_;
  io::Timer timer_;
  std::shared_ptr<processor::TargetSeries> series_;  // belongs to the parser's thread
  bool busy_ = false, up_ = true;
};

Scraper::Scraper(service::Node& node, io::Runtime& parser, MetricWriter& writer, std::string topic,
                 std::vector<ScrapeTarget> targets, Duration interval)
    : node_(node),
      parser_(parser),
      writer_(writer),
      topic_(std::move(topic)),
      interval_ms_(interval / std::chrono::milliseconds(1)) {
  for (ScrapeTarget& t : targets) jobs_.push_back(std::make_shared<Job>(*this, std::move(t)));
}

Scraper::~Scraper() { stop(); }

void Scraper::start() {
  for (const auto& job : jobs_) job->arm();
}

void Scraper::stop() {
  for (const auto& job : jobs_) job->stop();
  jobs_.clear();
}

bool Scraper::is_ours(const std::string& url) const {
  const auto topic = node_.topic(topic_);
  if (!topic) {
    // Not already at the start: when a cluster starts, the first node would be the only one to have a replica.
    node_.ensure_topic(topic_, [](ErrorCode) {});
    return false;
  }
  const size_t partition = partition_of_key(as_bytes(url), topic->partitions);
  return node_.leader({topic_, static_cast<PartitionId>(partition)}) == node_.node_id();
}

}  // namespace weir::processor::monitor
