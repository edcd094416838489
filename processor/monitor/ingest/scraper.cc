#include "processor/monitor/ingest/scraper.h"

#include <algorithm>
#include <atomic>

#include "base/service/fault_scope.h"
#include "base/service/first_findings.h"
#include "base/service/memory_credit.h"
#include "base/text/counts.h"
#include "base/text/diag.h"
#include "base/text/json_text.h"
#include "base/text/printable.h"
#include "base/text/shell_word.h"
#include "base/util/contain.h"
#include "base/util/murmur2.h"
#include "processor/monitor/ingest/scraped_series.h"

namespace weir::processor::monitor {
namespace {

constexpr Duration kFilesPoll = std::chrono::seconds(1);
/// While the list of paused targets gets a new leader, scrapes are skipped rather than reported as failed.
constexpr Duration kPausesWait = std::chrono::seconds(30);
/// A target is down once its scrapes have failed for so long. Only so many are named.
constexpr int64_t kTargetDownMs = 20'000;
constexpr int64_t kTargetsNamed = 50;

/// Decides which node scrapes a target, and when. Nodes of all releases must agree on it.
std::string placement_key(const Url& url) {
  return (url.host.find(':') == std::string::npos ? url.host : "[" + url.host + "]") + ":" + url.port + url.target;
}

/// One scrape, from the request to the batches. Lives on the parser's thread.
struct Scrape : std::enable_shared_from_this<Scrape> {
  using Done = std::function<void(const TargetHealth&, const MetricWriter::Batches&)>;
  io::Runtime *parser = nullptr, *loop = nullptr;
  std::shared_ptr<const ScrapeTarget> target;
  std::shared_ptr<service::FaultScope> subject;
  std::shared_ptr<ScrapedSeries> series;
  std::shared_ptr<service::MemoryCredit> credit;
  Status body_taken;                                // belongs to the transfer until its reply comes
  std::shared_ptr<const std::atomic<bool>> wanted;  // false once the target is removed or the scraper has stopped
  SampleStore::Judge judge;
  size_t partitions = 0;
  ScrapedPage page;
  Done done;  // called on the event loop

  void begin(const Scraper::Fetch& fetch) {
    if (!*wanted) return;
    if (!page.error.empty()) return fail(page.error);
    const Status sent = contain("scrape", [&]() -> Status {
      TRY_ASSIGN(HttpRequest request, target->request());
      request.has_room = [self = shared_from_this()](size_t bytes) {
        self->body_taken = self->credit->take_body(bytes);
        return self->body_taken.ok();
      };
      fetch(std::move(request), [self = shared_from_this(), began = parser->now()](Result<HttpReply> reply) {
        self->parser->post([self, began, reply = std::move(reply)] {
          self->page.seconds = std::chrono::duration<double>(self->parser->now() - began).count();
          self->read(reply);
        });
      });
      return {};
    });
    if (!sent) fail(sent.error().detail);
  }

  void read(const Result<HttpReply>& reply) {
    if (!*wanted) return;
    Status has_room = body_taken;
    const Status read = subject->attempt([&] {
      ScrapedPage whole = page;
      const auto parse = [&] {
        whole.read(*target, reply);
        // The update must not end halfway, so its memory is asked for ahead.
        await_memory(series->bytes_to_update(whole));
      };
      if (has_room) has_room = credit->spend(parse);
      if (has_room) end(std::move(whole));
    });
    credit.reset();
    if (!read) return fail(read.error().detail);
    if (!has_room) {
      fail(fmt::format("{}; raise weir.memory.bytes, or drop samples with metric_relabel_configs",
                       has_room.code() == ErrorCode::message_too_large
                           ? "the page needs more memory than the node allows one scrape"
                           : "the node has no memory to spare for the page now"));
    }
  }

  /// Not the subject's work: a paused target gets its `up`, too.
  void fail(const std::string& why) {
    if (!contain("scrape", [&] { return end({page.time_ms, page.seconds, why}), Status(); }))
      loop->post([done = done, health = TargetHealth{page.time_ms, page.seconds, why}] { done(health, {}); });
  }

  void end(ScrapedPage outcome) {
    TargetHealth health{outcome.time_ms, outcome.seconds, outcome.error};
    ScrapedSeries::Records records = series->update(*target, std::move(outcome), judge);
    health.warning = std::move(records.warning);
    health.dropped = records.dropped;
    loop->post([done = done, health, batches = MetricWriter::encode(records.records, partitions, health.time_ms)] {
      done(health, batches);
    });
  }
};

}  // namespace

/// The scrapes of one target.
class Scraper::Loop : public std::enable_shared_from_this<Loop> {
 public:
  Loop(Scraper& scraper, const ScrapeTarget& target)
      : scraper_(scraper),
        runtime_(scraper.node_.runtime),
        url_(target.url_text()),
        turn_(murmur2(as_bytes(placement_key(target.url)))),
        timer_([this] { tick(); }) {}

  /// It has the same id as before.
  void set_target(const ScrapeTarget& target) {
    const bool same_interval = target_ && target_->interval_ms == target.interval_ms;
    target_ = std::make_shared<const ScrapeTarget>(target);
    if (!same_interval) arm();
  }
  void stop() {
    *wanted_ = false;
    scraper_.down_.erase(url_);
    runtime_.disarm(timer_);
  }
  /// Also ends the target's series.
  void remove() {
    stop();
    if (!series_) return;
    scraper_.parser_.post([series = series_, now = runtime_.wall_now(), &loop = runtime_, &writer = scraper_.writer_,
                           alive = scraper_.lifetime_.watch()] {
      auto ends = contain("scrape", [&]() -> Result<Metrics> { return series->end(now); });
      loop.post([&writer, alive, ends = std::move(ends)]() mutable {
        if (alive && ends) writer.write(std::move(*ends), [](const Status&) {});
      });
    });
  }
  const TargetHealth& health() const { return health_; }

 private:
  /// Targets take turns within the interval. Returns whether a new interval has begun.
  bool arm() {
    const int64_t interval = target_->interval_ms, time = runtime_.wall_now() + turn_ % interval;
    runtime_.arm_in(timer_, std::chrono::milliseconds(interval - time % interval));
    return std::exchange(slot_, time / interval) != time / interval;
  }

  /// A scrape that begins a little late gets the time of its turn, as in Prometheus: equal intervals take one bit.
  WallMillis aligned_now() const {
    constexpr int64_t kLateMsMax = 100;
    const int64_t interval = target_->interval_ms, now = runtime_.wall_now(),
                  late = (now + turn_ % interval) % interval;
    return late <= std::min(interval / 100, kLateMsMax) && now - late > health_.time_ms ? now - late : now;
  }

  void tick() {
    due_ |= arm();
    if (due_ && !busy_) begin();
  }

  void begin() {
    due_ = false;
    if (scraper_.node_of(*target_) != scraper_.node_.node_id()) {
      // Not already at the start: when a cluster starts, the first node would be the only one to have a replica.
      if (!scraper_.node_.topic(scraper_.writer_.topic())) scraper_.writer_.open([](const Result<size_t>&) {});
      series_.reset();
      health_ = {};
      follow_failures();
      return;
    }
    busy_ = true;
    scraper_.paused_.refresh([self = shared_from_this()](const Status& read) {
      if (*self->wanted_) self->scrape(read);
    });
  }

  /// Why the page must not be fetched, or "".
  std::string obstacle(const Status& pauses_read) const {
    if (scraper_.node_.safe_mode) return "its node is in safe mode and scrapes nothing; start that node normally";
    if (!pauses_read) return "it is not known whether the target is paused: " + pauses_read.error().message();
    const std::string why = scraper_.paused_.why(url_);
    return why.empty() ? target_->problem : "it is paused because " + why + "; POST /v1/targets/resume tries it again";
  }

  void scrape(const Status& pauses_read) {
    const auto topic = scraper_.node_.topic(scraper_.writer_.topic());
    pauses_deadline_ = pauses_read ? std::nullopt
                                   : std::optional(pauses_deadline_.value_or(runtime_.now() + kPausesWait));
    if (!topic || (pauses_deadline_ && runtime_.now() < *pauses_deadline_)) return void(busy_ = false);
    if (!series_) series_ = std::make_shared<ScrapedSeries>();
    const auto s = std::make_shared<Scrape>();
    s->parser = &scraper_.parser_;
    s->loop = &runtime_;
    s->target = target_;
    s->subject = service::FaultScope::make(runtime_, "target " + url_,
                                           [&paused = scraper_.paused_, alive = scraper_.lifetime_.watch(), url = url_](
                                               const std::string& why, const auto& done) {
                                             alive ? paused.pause(url, why, [done](const Status&) { done(); }) : done();
                                           });
    s->series = series_;
    s->credit = std::make_shared<service::MemoryCredit>(scraper_.node_.memory.shared_from_this(), "scrapes");
    s->wanted = wanted_;
    s->judge = scraper_.options_.judge;
    s->partitions = topic->partitions;
    s->page = {.time_ms = aligned_now(), .error = obstacle(pauses_read)};
    s->done = [self = shared_from_this()](const TargetHealth& health, const MetricWriter::Batches& batches) {
      if (!*self->wanted_) return;
      size_t samples = 0;
      for (const MetricWriter::Batch& batch : batches) samples += batch.records.size();
      self->scraper_.writer_.append(batches, [self, health, samples](const Result<std::vector<Offset>>& written) {
        if (*self->wanted_) self->on_written(health, samples, written ? Status() : written.error());
      });
    };
    scraper_.parser_.post([s, fetch = scraper_.options_.fetch] { s->begin(fetch); });
  }

  void follow_failures(bool unwritten = false) {
    if (health_.error.empty() || scraper_.node_.safe_mode) {
      failing_since_ms_.reset();
      scraper_.down_.erase(url_);
      return;
    }
    if (!failing_since_ms_) failing_since_ms_ = health_.time_ms;
    if (health_.time_ms - *failing_since_ms_ < kTargetDownMs) return;
    scraper_.down_[url_] = {
        .kind = "not_advancing",
        .subject = "Scrape target " + target_->url.authority(),
        .detail = fmt::format("Node {} cannot scrape {}, so its metrics are missing. The last error: {}. "
                              "Repair the target, or remove it from the configuration.",
                              scraper_.node_.node_id(), page_url(), printable(health_.error.substr(0, 300))),
        .since_ms = *failing_since_ms_,
        .next = unwritten ? "weir topic describe " + scraper_.writer_.topic() : "curl -i " + shell_word(page_url()),
        .of_outage = unwritten,
        .effect = "metrics_partial"};
  }

  /// Without the parameters, which may hold a token.
  std::string page_url() const { return printable(url_.substr(0, url_.find('?'))); }

  void on_written(TargetHealth health, size_t samples, const Status& written) {
    scraper_.writer_.count_dropped(MetricWriter::Drop::scraped, health.dropped,
                                   target_->url.authority() + ": " + health.error + health.warning);
    if (!written) scraper_.writer_.count_unwritten(samples, written.error());
    if (!written) health.error = "its samples cannot be written: " + written.error().message();
    if (!health.error.empty() && health_.error.empty())
      WEIR_WARN("{} cannot be scraped: {}", url_, json_text(health.error));
    if (health.error.empty() && !health_.error.empty()) WEIR_INFO("{} can be scraped again", url_);
    if (!health.warning.empty() && health_.warning.empty()) WEIR_WARN("{}: {}", url_, json_text(health.warning));
    health_ = std::move(health);
    follow_failures(!written);
    busy_ = false;
    if (due_) begin();  // a scrape that times out ends just after the next one is due
  }

  Scraper& scraper_;  // only while `wanted_`
  io::Runtime& runtime_;
  const std::string url_;
  const int64_t turn_;
  std::shared_ptr<const ScrapeTarget> target_;
  io::Timer timer_;
  std::shared_ptr<ScrapedSeries> series_;  // belongs to the parser's thread
  const std::shared_ptr<std::atomic<bool>> wanted_ = std::make_shared<std::atomic<bool>>(true);
  TargetHealth health_;
  std::optional<WallMillis> failing_since_ms_;
  std::optional<MonoTime> pauses_deadline_;
  int64_t slot_ = 0;
  bool due_ = false, busy_ = false;
};

Scraper::Scraper(service::Node& node, io::Runtime& parser, MetricWriter& writer, Options options)
    : node_(node), parser_(parser), writer_(writer), options_(std::move(options)), paused_(node) {}

Scraper::~Scraper() { stop(); }

void Scraper::start() {
  paused_.start();
  set_targets({});
  if (options_.files) look_at_files();
}

void Scraper::stop() {
  if (lifetime_.ended()) return;
  lifetime_.end();
  node_.runtime.disarm(files_timer_);
  for (const auto& [id, loop] : std::exchange(loops_, {})) loop->stop();
  paused_.stop();
}

void Scraper::reload(const std::function<void(Status)>& done) { options_.files ? look_at_files(done) : done({}); }

void Scraper::look_at_files(std::function<void(Status)> reloaded) {
  parser_.post([this, alive = lifetime_.watch(), files = options_.files, &loop = node_.runtime,
                reloaded = std::move(reloaded)] {
    if (reloaded) files->mark_changed();
    auto changed = contain("targets", [&]() -> Result<std::optional<TargetList>> { return files->changed(); });
    if (!changed) WEIR_WARN("the files of targets cannot be read: {}", changed.error().detail);
    loop.post([this, alive, reloaded, changed = std::move(changed)]() mutable {
      if (!alive)
        return reloaded ? reloaded(Error(ErrorCode::broker_not_available, "targets", "this node is stopping")) : void();
      if (changed && *changed) set_targets(std::move(**changed));
      if (!reloaded) return node_.runtime.arm_in(files_timer_, kFilesPoll);
      if (!changed) return reloaded(changed.error());
      reloaded(list_.refusals.empty() ? Status() : Error(ErrorCode::invalid_config, "targets", list_.refusals.front()));
    });
  });
}

void Scraper::set_targets(TargetList list) {
  for (const std::string& warning : list.warnings)
    if (std::ranges::find(list_.warnings, warning) == list_.warnings.end()) WEIR_WARN("{}", warning);
  list_ = std::move(list);
  if (tell_rules_) tell_rules_(list_.rules);
  list_.targets.insert(list_.targets.begin(), options_.targets.begin(), options_.targets.end());
  auto gone = std::exchange(loops_, {});
  for (const ScrapeTarget& target : list_.targets) {
    if (target.dropped) continue;
    const std::string id = target.id();
    loops_.insert(gone.extract(id));
    std::shared_ptr<Loop>& loop = loops_[id];
    if (!loop) loop = std::make_shared<Loop>(*this, target);
    loop->set_target(target);
  }
  for (const auto& [id, loop] : gone) loop->remove();
}

void Scraper::add_findings(service::Findings& out) const {
  if (down_.empty()) return;
  if (!node_.authority.enforces())
    return service::add_first_findings(
        down_, kTargetsNamed, [](const auto& target) { return target.second; }, out.found);
  // With ACLs, not everybody may know the targets.
  service::Finding& all = out.found.emplace_back(down_.begin()->second);
  all.subject = "A scrape target";
  all.count = std::ssize(down_);
  all.detail = fmt::format(
      "Node {} cannot scrape {}. GET /api/v1/targets and the dashboard list them with their errors.", node_.node_id(),
      count_text(all.count, "target"));
  all.next = fmt::format("weir config describe broker {}", node_.node_id());
}

BrokerId Scraper::node_of(const ScrapeTarget& target) const {
  const auto topic = node_.topic(writer_.topic());
  if (!topic) return kNoBroker;
  const size_t partition = partition_of_key(as_bytes(placement_key(target.url)), topic->partitions);
  return node_.leader({writer_.topic(), static_cast<PartitionId>(partition)});
}

TargetHealth Scraper::health(const ScrapeTarget& target) const {
  const auto found = loops_.find(target.id());
  return found == loops_.end() ? TargetHealth() : found->second->health();
}

}  // namespace weir::processor::monitor
