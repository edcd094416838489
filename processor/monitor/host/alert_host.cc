#include "processor/monitor/host/alert_host.h"

#include <algorithm>

#include "base/metrics/exposition.h"
#include "base/text/url_text.h"
#include "base/util/contain.h"
#include "base/util/diag.h"
#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/host/faults.h"
#include "processor/monitor/host/promql_expressions.h"
#include "processor/monitor/host/rule_tests.h"

namespace weir::processor::monitor {

using namespace processor::alert;

namespace {

/// How long samples of the time of an evaluation may take to arrive.
constexpr int64_t kArrivalMs = 200;
/// Evaluations that were missed, while no node led or this one was too slow, are made up for if they are not older.
constexpr int64_t kCatchUpMs = 10'000;
constexpr int64_t kFiguresMs = 1000;
/// How long a request may take.
constexpr Duration kPatience = std::chrono::seconds(30);
/// How long a new leader waits until the series have been read. Without them, all alerts would seem to have ended.
constexpr Duration kSeriesWait = std::chrono::seconds(60), kSeriesPoll = std::chrono::milliseconds(100);

constexpr uint64_t kAlertsShrinkBytes = 32 << 20;

service::StateRecord state_record(const AlertRecord& r) {
  return {r.key, r.value ? std::optional(Buffer::copy_of(as_bytes(*r.value))) : std::nullopt};
}

ApiReply unknown_outcome() {
  return {503, R"({"error":{"code":"unavailable","message":"no node has carried out the change in time; )"
               R"(check whether it took effect before you try again"}})"};
}

bool is_forgotten(const std::string& key) {
  return (alert_faults().silences_forgotten && key.starts_with("silence/")) ||
         (alert_faults().alerts_forgotten && key.starts_with("state/"));
}

}  // namespace

/// What the monitor thread does. While this node does not lead, only replays and answers.
class AlertHost::Desk : public std::enable_shared_from_this<Desk> {
 public:
  explicit Desk(AlertHost& host)
      : host_(host), runtime_(host.monitor_.runtime()), alive_(host.alive_), timer_([this] {
          host_.monitor_.run([weak = weak_from_this()](const processor::SeriesSource& source) {
            if (auto self = weak.lock(); self && self->term_ != 0) self->tick(source);
          });
        }) {}

  void reset() {
    desk_ = AlertDesk(PromqlExpressions::check);
    requests_.clear();
    term_ = 0;
    runtime_.disarm(timer_);
  }

  void take(std::vector<AlertRecord> records) {
    for (AlertRecord& r : records) {
      if (r.key.starts_with("refused/")) {
        const auto waiting = waiting_.find("request" + r.key.substr(7));
        if (waiting != waiting_.end() && r.value && r.value->size() > 4)
          waiting->second.reply = {std::atoi(r.value->c_str()), r.value->substr(4)};
      } else if (!r.key.starts_with("request/")) {
        if (term_ == 0 && !is_forgotten(r.key)) replay(r);  // else this node wrote it, and has moved on since
      } else if (r.value) {
        requests_[r.key] = *r.value;
        if (term_ != 0) carry_out(r.key);
      } else {
        requests_.erase(r.key);
        if (auto waiting = waiting_.extract(r.key)) waiting.mapped().done(std::move(waiting.mapped().reply));
      }
    }
  }

  void lead(uint64_t term) {
    term_ = term;
    evaluated_ms_ = 0;
    WEIR_INFO("alerts: this node evaluates {} rule files and sends the notifications", desk_.files().size());
    apply(desk_.notifier().take_over(runtime_.wall_now()));
    for (const auto& [key, json] : std::map(requests_)) carry_out(key);
    schedule();
  }

  void call(const ApiCall& call, const processor::SeriesSource& source, std::function<void(ApiReply)> done) {
    if (tests_->take(call, done)) return;
    expressions_.read_from(source);
    auto answered = contain("alerts", [&]() -> Result<ApiReply> {
      return answer(call, desk_, PromqlExpressions::check, runtime_.wall_now(), &expressions_);
    });
    if (!answered) return done(refusal(answered.error()));
    ApiReply reply = std::move(*answered);
    if (!reply.request) return done(std::move(reply));
    const std::string key = "request/" + fingerprint_text(runtime_.random().next());
    const AlertRecord record{key, to_json(*reply.request)};
    waiting_[key] = {std::move(reply), std::move(done), runtime_.now() + kPatience};
    if (!patience_.armed()) runtime_.arm_in(patience_, kPatience);
    on_shard([self = shared_from_this(), record] {
      self->host_.log_->request(state_record(record), [self, key = record.key](Status written) {
        if (!written) self->runtime_.post([self, key] { self->fail(key); });
      });
    });
  }

 private:
  struct Waiting {
    ApiReply reply;
    std::function<void(ApiReply)> done;
    MonoTime until;
  };

  void replay(const AlertRecord& record) {
    const Status replayed = contain("alerts", [&] {
      desk_.replay(record);
      return Status();
    });
    if (!replayed) WEIR_ERROR("alerts: the record {} is skipped: {}", json_text(record.key), replayed.error().detail);
  }

  /// Gives up on requests that nobody carried out in time.
  void lose_patience() {
    std::vector<std::string> late;
    for (const auto& [key, waiting] : waiting_)
      if (waiting.until <= runtime_.now()) late.push_back(key);
    for (const std::string& key : late) fail(key);
    if (!waiting_.empty()) runtime_.arm_in(patience_, kPatience / 4);
  }

  void on_shard(std::function<void()> task) {
    host_.node_.runtime.post([alive = alive_, task = std::move(task)] {
      if (*alive) task();
    });
  }

  void fail(const std::string& key) {
    if (auto waiting = waiting_.extract(key)) waiting.mapped().done(unknown_outcome());
  }

  /// The request's deletion is written with what follows from it, so it is carried out once.
  void carry_out(const std::string& key) {
    AlertRequest request;
    from_json(requests_.at(key), request);
    requests_.erase(key);
    auto decision = contain("alerts", [&] { return desk_.request(request, runtime_.wall_now()); });
    AlertDesk::Decision out = decision ? std::move(*decision) : AlertDesk::Decision();
    if (!decision) {
      WEIR_WARN("alerts: a request was refused: {}", decision.error().message());
      const ApiReply reply = refusal(decision.error());
      out.records.push_back({"refused" + key.substr(7), fmt::format("{} {}", reply.status, reply.json)});
      out.records.push_back({"refused" + key.substr(7), std::nullopt});
    }
    out.records.push_back({key, std::nullopt});
    apply(std::move(out));
    schedule();
  }

  /// Writes the records. The notifications leave when they are committed.
  void apply(AlertDesk::Decision decision) {
    if (decision.records.empty() && decision.notifications.empty()) return;
    on_shard([self = shared_from_this(), d = std::make_shared<AlertDesk::Decision>(std::move(decision)), term = term_] {
      if (alert_faults().notified_before_record)
        for (Notification& n : std::exchange(d->notifications, {})) self->send(std::move(n), term);
      self->host_.write(term, d->records, [self, d, term](Status written) {
        if (!written && written.code() != ErrorCode::not_leader_or_follower)
          WEIR_WARN("alerts: {} cannot be written, so nothing is sent: {}", kAlertsTopic, written.error().message());
        if (!written || !*self->alive_) return;
        for (Notification& n : d->notifications) self->send(std::move(n), term);
      });
    });
  }

  void send(Notification n, uint64_t term) {
    std::string receiver = n.receiver;
    host_.sender_.send(std::move(n), [weak = weak_from_this(), &runtime = runtime_, term,
                                      receiver = std::move(receiver)](Outcome outcome) {
      runtime.post([weak, term, receiver, outcome = std::move(outcome)] {
        if (auto self = weak.lock(); self && self->term_ == term) self->finished(receiver, outcome);
      });
    });
  }

  void finished(const std::string& receiver, const Outcome& outcome) {
    auto& count = figures_.notifications[receiver];
    ++(outcome.problem.empty() ? count.delivered : count.failed);
    if (!outcome.problem.empty())
      WEIR_WARN("alerts: a notification was not delivered: {} ({})", outcome.problem, outcome.channel);
    apply(desk_.notifier().finished(outcome, runtime_.wall_now()));
    schedule();
  }

  void schedule() {
    if (term_ == 0) return;
    const int64_t now = runtime_.wall_now();
    int64_t next = desk_.notifier().next_ms();
    const int64_t due = desk_.next_evaluation_ms(std::max(evaluated_ms_, now - kCatchUpMs));
    if (due != INT64_MAX) next = std::min(next, due + kArrivalMs);
    if (next == INT64_MAX) {
      tell_figures(now);  // nothing will change for now
      return runtime_.disarm(timer_);
    }
    runtime_.arm_in(timer_, std::chrono::milliseconds(std::max<int64_t>(next - now, 1)));
  }

  void tick(const processor::SeriesSource& source) {
    const int64_t now = runtime_.wall_now();
    evaluate(source, now);
    apply(desk_.notifier().tick(now));
    if (now >= told_ms_ + kFiguresMs || now < told_ms_) tell_figures(now);
    schedule();
  }

  void tell_figures(int64_t now) {
    told_ms_ = now;
    figures_.evaluates = true;
    figures_.firing = static_cast<int64_t>(desk_.notifier().firing(now));
    figures_.pending = figures_.broken_rules = 0;
    for (const auto& group : desk_.groups()) {
      for (const auto& rule : group.rules) {
        figures_.broken_rules += rule->problem.empty() ? 0 : 1;
        for (const auto& [id, a] : rule->state.alerts()) figures_.pending += a.phase == RuleAlert::Phase::pending;
      }
    }
    on_shard([self = shared_from_this(), figures = figures_, term = term_] {
      if (self->host_.term_ == term) self->host_.figures_ = figures;
    });
  }

  /// One evaluation a turn, so that queries get theirs even if the rules need all the time there is.
  void evaluate(const processor::SeriesSource& source, int64_t now) {
    const int64_t due = desk_.next_evaluation_ms(std::max(evaluated_ms_, now - kCatchUpMs));
    if (due > now - kArrivalMs) return;
    evaluated_ms_ = due;
    if (host_.monitor_.incomplete()) return;  // alerts would seem to have ended
    expressions_.read_from(source);
    std::vector<processor::Series> recorded;
    AlertDesk::Decision decision = desk_.evaluate(due, expressions_, recorded);
    log_problems(decision);
    apply(std::move(decision));
    Metrics metrics;
    for (processor::Series& series : recorded)
      for (const processor::Sample& sample : series.samples)
        metrics.push_back({series.labels, {due, sample.value}, ""});
    if (metrics.empty()) return;
    host_.writer_.write(std::move(metrics), [](Status written) {
      if (!written) WEIR_WARN("alerts: the series of recording rules were not written: {}", written.error().message());
    });
  }

  void log_problems(const AlertDesk::Decision& decision) const {
    auto is_health = [](const AlertRecord& r) { return r.key.starts_with("health/") && r.value && !r.value->empty(); };
    if (std::none_of(decision.records.begin(), decision.records.end(), is_health)) return;
    for (const auto& group : desk_.groups())
      for (const auto& rule : group.rules)
        if (!rule->problem.empty())
          WEIR_WARN("alerts: the rule `{}` cannot be evaluated: {}", rule->state.rule().name, rule->problem);
  }

  AlertHost& host_;
  io::Runtime& runtime_;                     // of the monitor thread
  const std::shared_ptr<const bool> alive_;  // whether host_ is; belongs to the shard's thread
  AlertDesk desk_{PromqlExpressions::check};
  PromqlExpressions expressions_;
  const std::shared_ptr<RuleTests> tests_ = std::make_shared<RuleTests>(host_.monitor_);
  std::map<std::string, std::string> requests_;  // not carried out yet
  std::map<std::string, Waiting> waiting_;       // calls of the API, by the key of their request
  uint64_t term_ = 0;                            // 0: this node does not decide
  int64_t evaluated_ms_ = 0, told_ms_ = 0;
  AlertFigures figures_;
  io::Timer timer_;
  io::Timer patience_{[this] { lose_patience(); }};
};

AlertHost::AlertHost(service::Node& node, Monitor& monitor, MetricWriter& writer, NotificationSender& sender)
    : node_(node),
      monitor_(monitor),
      writer_(writer),
      log_(node.state_log(kAlertsTopic, *this, kAlertsShrinkBytes)),
      sender_(sender),
      series_wait_([this] { wait_for_series(); }) {
  desk_ = std::make_shared<Desk>(*this);
}

AlertHost::~AlertHost() {
  AlertHost::stop([] {});
  // The desk's timer belongs to the monitor thread, and so does what uses the desk there.
  monitor_.call([this] {
    desk_->reset();
    desk_.reset();
  });
}

void AlertHost::stop(std::function<void()> done) {
  log_->stop();
  node_.runtime.disarm(series_wait_);
  *alive_ = false;
  done();
}

void AlertHost::add_routes(service::RouteTable& routes) {
  const auto handle = [this](service::Request r, service::Respond respond) {
    call({std::move(r.method), path_decode(r.path), query_value(r.query, "file"), std::move(r.body)},
         [respond = std::move(respond)](ApiReply reply) {
           respond({reply.status, std::move(reply.json)});
         });
  };
  for (const char* path : {"/v1/alerts/*", "/api/v1/rules", "/api/v1/alerts", "/api/v2/alerts"}) {
    routes.add({.method = "GET",
                .path = path,
                .permission = service::Permission::read,
                .handle = handle,
                .for_commands = true});
    for (const char* method : {"POST", "DELETE"})
      routes.add(
          {method, path, service::Permission::write, handle, {"application/json", "application/yaml"}, false, true});
  }
}

void AlertHost::add_metrics(metrics::Exposition& out) {
  using metrics::Metric;
  if (!figures_.evaluates) return;
  out.add(Metric::alerts, figures_.pending, {"pending"});
  out.add(Metric::alerts, figures_.firing, {"firing"});
  out.add(Metric::broken_rules, figures_.broken_rules);
  for (const auto& [receiver, count] : figures_.notifications) {
    out.add(Metric::notifications, count.delivered, {receiver, "delivered"});
    out.add(Metric::notifications, count.failed, {receiver, "failed"});
  }
}

void AlertHost::run(std::function<void(Desk&)> task) {
  monitor_.runtime().post([desk = desk_, task = std::move(task)] { task(*desk); });
}

void AlertHost::on_reset() {
  term_ = 0;
  figures_ = {};
  current_.clear();
  node_.runtime.disarm(series_wait_);
  sender_.withdraw_all();
  run([](Desk& d) { d.reset(); });
}

Status AlertHost::replay(const wire::RecordView& record, bool) {
  AlertRecord& r = replayed_.emplace_back();
  r.key = as_string(*record.key);
  if (record.value) r.value = as_string(*record.value);
  record.value ? (void)(current_[r.key] = Buffer::copy_of(*record.value)) : (void)current_.erase(r.key);
  return {};
}

void AlertHost::on_replayed() {
  run([records = std::exchange(replayed_, {})](Desk& d) mutable { d.take(std::move(records)); });
}

void AlertHost::write(uint64_t term, const std::vector<AlertRecord>& records, std::function<void(Status)> done) {
  if (term != term_) return done(ErrorCode::not_leader_or_follower);
  std::vector<service::StateRecord> out;
  std::ranges::transform(records, std::back_inserter(out), state_record);
  log_->write(out, [this, alive = alive_, term, done = std::move(done)](Status written) {
    done(written);
    if (!written && *alive && term == term_) log_->start_over();
  });
}

void AlertHost::write_state(std::function<void(Status)> done) {
  std::vector<service::StateRecord> all;
  for (const auto& [key, value] : current_) all.push_back({key, value});
  log_->write(all, std::move(done));
}

void AlertHost::on_lead() {
  term_ = ++terms_;
  monitor_.start();  // nodes without a dashboard have no series until now
  series_due_ = node_.runtime.now() + kSeriesWait;
  wait_for_series();
}

void AlertHost::wait_for_series() {
  if (!monitor_.caught_up() && node_.runtime.now() < series_due_)
    return node_.runtime.arm_in(series_wait_, kSeriesPoll);
  run([term = term_](Desk& d) { d.lead(term); });
}

void AlertHost::call(ApiCall call, std::function<void(ApiReply)> done) {
  monitor_.run([desk = desk_, call = std::move(call), done = std::move(done)](const processor::SeriesSource& source) {
    desk->call(call, source, done);
  });
}

}  // namespace weir::processor::monitor
