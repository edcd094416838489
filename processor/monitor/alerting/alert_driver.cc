#include "processor/monitor/alerting/alert_driver.h"

#include <algorithm>

#include "base/cluster/node_clock.h"
#include "base/service/fault_scope.h"
#include "base/text/diag.h"
#include "base/text/json_writer.h"
#include "base/util/contain.h"
#include "processor/monitor/alert/faults.h"
#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/alert/sources.h"
#include "processor/monitor/alerting/alert_findings.h"
#include "processor/monitor/alerting/desk/owned_expressions.h"
#include "processor/monitor/alerting/routes/rule_advice.h"
#include "processor/monitor/alerting/routes/rule_checks.h"

namespace weir::processor::monitor {

using namespace processor::alert;

namespace {

/// How long samples of the time of an evaluation may take to arrive.
constexpr int64_t kArrivalMs = 200;
constexpr int64_t kFiguresMs = 1000;
/// Prometheus' default interval.
constexpr int64_t kUsualScrapeMs = 60'000;
/// How long a request may take.
constexpr Duration kPatience = std::chrono::seconds(30);
/// How long a new rule file may be compared with the series.
constexpr Duration kAdviceTime = std::chrono::seconds(3);
/// While series are missing: how often to look, and how often to record why.
constexpr int64_t kMissingPollMs = 100;
constexpr Duration kExplainEvery = std::chrono::seconds(5);
/// In place of a term, for notifications that are not on record.
constexpr uint64_t kSentDirectly = UINT64_MAX;
/// For the response of a node that is about to exit.
constexpr Duration kLastResponse = std::chrono::milliseconds(200);

bool is_forgotten(const std::string& key) {
  return (alert_faults().silences_forgotten && key.starts_with("silence/")) ||
         (alert_faults().alerts_forgotten && key.starts_with("state/"));
}

std::vector<AlertRecord> refusal_records(const std::string& request_key, const ApiReply& reply) {
  const std::string key = std::string(kRefusedKind) + request_key.substr(kRequestKind.size());
  return {{key, fmt::format("{} {}", reply.status, reply.json)}, {key, std::nullopt}, {request_key, std::nullopt}};
}

std::vector<AlertRecord> routing_marks(const std::string& why) { return {{AlertDesk::kConfigCrashKey, why}}; }

ApiReply crash_reply(const std::string& why) {
  return {500, error_json("internal", "the request has failed: " + why + "; do not send it again, and report the bug")};
}

std::set<std::string> rule_names(const AlertDesk& desk, const std::string& file) {
  std::set<std::string> names;
  for (const ActiveGroup& group : desk.groups())
    if (group.file == file)
      for (const auto& rule : group.rules) names.insert(rule->state.rule().name);
  return names;
}

/// Whether a call needs rules that are in force, or notifications.
bool asks_for_work(const ApiCall& call) {
  return RuleTests::is_for(call) || call.path.starts_with("/api/v1/") ||
         (call.method == "POST" && call.path == "/api/v2/alerts");
}

}  // namespace

AlertDriver::AlertDriver(AlertHost& host)
    : host_(host),
      node_(host.node_),
      monitor_(host.monitor_),
      runtime_(monitor_.runtime()),
      started_(node_.runtime.now()),
      started_ms_(node_.runtime.lasting_now()),
      options_(rule_options()),
      desk_(PromqlExpressions::check, options_),
      // On simulated time, the real clock must decide nothing.
      expressions_({.samples_max = 2 * static_cast<size_t>(node_.config.weir_series_query_samples_max)},
                   runtime_.backend() == "sim" ? 0 : node_.config.weir_query_timeout_ms),
      tests_(monitor_, job_metrics_),
      timer_([this] {
        monitor_.run(lifetime_.guard([this](const SeriesStore& source) {
          if (term_ != 0) tick(source);
        }));
      }),
      patience_([this] { lose_patience(); }),
      markers_timer_([this] { write_series(std::exchange(unwritten_markers_, {})); }) {}

RuleOptions AlertDriver::rule_options() {
  RuleOptions out{node_.config.weir_alert_interval_ms, monitor_.retention_ms(), PromqlExpressions::reach};
  out.differences = lasting_differences;
  out.logs = true;
  out.recorded_topic = host_.writer_.topic();
  out.refuses = [this](const Labels& labels, Sample sample) {
    // A sample is too old if another leader has written it already.
    const SampleOutcome outcome = monitor_.admit(labels, sample);
    return outcome == SampleOutcome::added || outcome == SampleOutcome::too_old ? "" : refusal_text(outcome);
  };
  if (node_.safe_mode)
    out.safe_mode = fmt::format(
        "Node {} runs in safe mode, so it evaluates no rules and sends no notifications. Start "
        "it without --safe-mode.",
        node_.node_id());
  out.guard = [this](const std::string& scope_name, const std::string& mark, const std::function<void()>& work) {
    const auto marks = [mark](const std::string& why) { return AlertHost::Records{{mark, why}}; };
    return guard(scope_name, marks, nullptr, work);
  };
  return out;
}

void AlertDriver::set_external_url(const std::string& url) {
  options_.external_url = url;
  reset();
}

void AlertDriver::set_defaults(const RuleDefaults& defaults) {
  options_.defaults = defaults;
  desk_.set_defaults(defaults, runtime_.lasting_now());
  schedule();
}

void AlertDriver::set_job_metrics(const std::string& job, JobMetrics metrics) {
  std::erase_if(job_metrics_, [&](const auto& metric) { return metric.second.job == job; });
  job_metrics_.merge(metrics);
}

void AlertDriver::reset() {
  desk_ = AlertDesk(PromqlExpressions::check, options_);
  requests_.clear();
  incidents_.reset();
  held_.clear();
  term_ = 0;
  explain_at_.reset();
  unwritten_markers_.clear();
  runtime_.disarm(timer_);
}

void AlertDriver::close() {
  lifetime_.end();
  reset();
  runtime_.disarm(patience_);
  runtime_.disarm(markers_timer_);
}

void AlertDriver::on_loop(std::function<void(AlertHost&)> task) {
  node_.runtime.post(host_.lifetime_.guard([&host = host_, task = std::move(task)] { task(host); }));
}

Status AlertDriver::guard(const std::string& scope_name, Marks marks, Done caller, const std::function<void()>& work) {
  auto fail = [&host = host_, alive = host_.lifetime_.watch(), marks = std::move(marks), caller = std::move(caller)](
                  const std::string& why, const std::function<void()>& done) {
    if (!alive) return done();
    host.mark(marks ? marks(why) : AlertHost::Records(), [&loop = host.node_.runtime, caller, why, done] {
      if (!caller) return done();
      // Without a response, the caller would take its request to the next node.
      caller(crash_reply(why));
      const auto sent = std::make_shared<std::optional<io::Timer>>();  // lives until the process ends
      loop.arm_in(sent->emplace([sent, done] { done(); }), kLastResponse);
    });
  };
  const auto scope = service::FaultScope::make(node_.runtime, scope_name, std::move(fail));
  // The evaluation of a rule is a query, and is repeated. Files and requests must not be skipped for lack of memory.
  if (scope_name.starts_with("rule ")) scope->draw_on(node_.memory, service::MemoryUser::query);
  return scope->attempt(work);
}

void AlertDriver::decide(const std::function<AlertDesk::Decision()>& step) {
  // A rule's work has a fault scope of its own. What remains follows from the configuration of notifications.
  AlertDesk::Decision decision;
  if (const Status decided = guard("alert routing", routing_marks, nullptr, [&] { decision = step(); }); !decided) {
    // The desk may have replayed records that will never be written.
    WEIR_ERROR("alerts: this node reads {} again: {}", kAlertsTopic, decided.error().detail);
    reset();
    return on_loop([](AlertHost& host) { host.log_->start_over(); });
  }
  set_owner(decision.notifications, desk_.config_owner());
  if (!decision.records.empty() || !decision.notifications.empty() || !decision.lost.empty())
    on_loop([term = term_, d = std::move(decision)](AlertHost& host) mutable { host.commit(term, std::move(d)); });
  write_series(desk_.recorded().take_unwritten(runtime_.lasting_now()));
}

ClockDoubt AlertDriver::clock_doubt() const {
  return {runtime_.clock().doubt_ms(), runtime_.clock().has_just_jumped()};
}

int64_t AlertDriver::follow_clock() {
  const int64_t now = runtime_.lasting_now();  // first, because the doubt about a jump is there before it
  if (term_ != 0) decide([&] { return desk_.follow_clock(now, clock_doubt()); });
  return now;
}

void AlertDriver::set_owner(std::vector<Notification>& notifications,
                            const std::optional<service::Owner>& owner) const {
  if (notifications.empty()) return;
  const AlertViewer usual = viewer_for(service::rights_of(node_, owner));
  for (Notification& n : notifications) {
    if (!n.of_monitor) n.owner = owner;
    const AlertViewer viewer = n.of_monitor ? viewer_for(service::rights_of(node_, n.owner)) : usual;
    std::erase_if(n.alerts, [&](const Notification::Item& item) { return !viewer.sees(item.alert); });
  }
}

AlertViewer AlertDriver::viewer_for(const auth::Rights& rights) const {
  return rights.unlimited() ? AlertViewer() : AlertViewer(monitor_.series_rights(rights));
}

// Records.

void AlertDriver::take(std::vector<AlertRecord> records) {
  for (AlertRecord& r : records) {
    (void)contain("alerts", [&] {
      incidents_.replay(r);
      return Status();
    });
    if (r.key.starts_with(kRefusedKind)) {
      const auto waiting = waiting_.find(std::string(kRequestKind) + r.key.substr(kRefusedKind.size()));
      if (waiting != waiting_.end() && r.value && r.value->size() > 4)
        waiting->second.reply = {std::atoi(r.value->c_str()), r.value->substr(4)};
    } else if (r.key.starts_with(kRequestKind)) {
      std::erase_if(requests_, [&](const auto& request) { return request.first == r.key; });
      if (!r.value)
        respond(r.key);
      else if (term_ != 0)
        carry_out(r.key, *r.value);
      else
        requests_.emplace_back(std::move(r.key), std::move(*r.value));
    } else if (term_ == 0 ? !is_forgotten(r.key) : is_mark(r.key)) {  // the leader has moved on since its own records
      replay(r);
    }
  }
}

void AlertDriver::replay(const AlertRecord& record) {
  const Status replayed = contain("alerts", [&] { return desk_.replay(record); });
  if (!replayed)
    WEIR_ERROR("{}: the record {} is skipped: {}", kAlertsTopic, json_text(record.key.substr(0, 200)),
               replayed.error().detail);
}

void AlertDriver::lead(uint64_t term) {
  term_ = term;
  if (!node_.safe_mode)
    WEIR_INFO("alerts: this node evaluates {} rule files and sends the notifications", desk_.files().size());
  decide([&] { return desk_.take_over(runtime_.lasting_now()); });
  for (const auto& [key, json] : std::exchange(requests_, {})) {
    // A stored request may be the reason for safe mode.
    if (node_.safe_mode && !waiting_.contains(key))
      refuse(key, {503, error_json("unavailable", options_.safe_mode)});
    else if (term_ != 0)
      carry_out(key, json);
  }
  tell_findings(runtime_.lasting_now());
  schedule();
}

// Requests.

void AlertDriver::call(ApiCall call, const Done& done) {
  if (node_.safe_mode && asks_for_work(call)) return done({503, error_json("unavailable", options_.safe_mode)});
  desk_.read_files();
  call.viewer = viewer_for(call.rights);
  if (RuleTests::is_for(call)) return tests_.handle(call, desk_, done);
  ApiReply reply;
  const Status answered = guard("alert call", nullptr, done,
                                [&] { reply = answer(call, desk_, PromqlExpressions::check, runtime_.lasting_now()); });
  if (!answered) return done(refusal(answered.error()));
  if (reply.request) {
    for (Alert& reported : reply.request->alerts) {
      if (node_.authority.enforces()) reported.sources = kNoSource;
      reported.sender = "API " + call.rights.who().principal;
    }
  }
  reply.rules.empty() ? submit(std::move(reply), done) : advise(call.rights, std::move(reply), done);
}

void AlertDriver::advise(const auth::Rights& rights, ApiReply reply, const Done& done) {
  const auto shared = std::make_shared<ApiReply>(std::move(reply));
  const auto catalog = std::make_shared<MetricCatalog>(
      MetricCatalog::of(monitor_.kept()->store(), job_metrics_, rights));
  catalog->recorded = recorded_metrics(shared->rules);
  const auto compare = [shared, catalog, now = runtime_.lasting_now()](const SeriesSource* source) {
    // A file that is applied learns of its lasting differences from the health of its rules.
    shared->advice = rule_advice(shared->rules, source, now, !shared->request);
    PromqlExpressions expressions;
    if (source) {
      expressions.read_from(*source);
      expressions.consult(catalog.get());
    }
    for (std::string& warning : warnings_of(check_rules(shared->rules, expressions, now)))
      shared->advice.push_back(std::move(warning));
  };
  const std::function<void(bool)> proceed = lifetime_.guard([this, shared, compare, done](bool compared) {
    const Status advised = compared ? Status() : guard("alert call", nullptr, done, [&] { compare(nullptr); });
    if (!advised) return done(refusal(advised.error()));
    shared->json = success_json(shared->advice);
    submit(std::move(*shared), done);
  });
  if (!monitor_.caught_up()) return proceed(false);
  monitor_.query(
      rights,
      [compare](const SeriesSource& source, const promql::QueryLimits& limits) -> Result<std::string> {
        compare(&source);
        if (limits.proceed) TRY(limits.proceed(0));
        return std::string();
      },
      [&runtime = runtime_, proceed](const Result<std::string>& result) {
        runtime.post([proceed, compared = result.ok()] { proceed(compared); });
      },
      kAdviceTime);
}

void AlertDriver::submit(ApiReply reply, const Done& done) {
  if (!reply.request) return done(std::move(reply));
  const std::string key = std::string(kRequestKind) + fingerprint_text(runtime_.random().next());
  AlertRequest request = *reply.request;
  std::set<std::string> former = rule_names(desk_, reply.request->apply);
  waiting_[key] = {std::move(reply), done, runtime_.now() + kPatience, std::move(former)};
  if (!patience_.armed()) runtime_.arm_in(patience_, kPatience);
  on_loop([key, request = std::move(request)](AlertHost& host) {
    const service::StateRecord record{key, Buffer::copy_of(as_bytes(request.to_record()))};
    host.log_->request(record, host.lifetime_.guard([&host, key = record.key](const Status& written) {
      if (!written) host.run([key](AlertDriver& d) { d.give_up(key); });
    }));
  });
}

void AlertDriver::refuse(const std::string& key, const ApiReply& reply) {
  WEIR_WARN("alerts: the request {} is refused: {}", json_text(key.substr(0, 200)), reply.json);
  decide([&] { return AlertDesk::Decision{refusal_records(key, reply), {}}; });
}

/// The request's deletion is written with what follows from it, so it is carried out once.
void AlertDriver::carry_out(const std::string& key, const std::string& json) {
  const int64_t now = follow_clock();
  if (term_ == 0) return;
  Result<AlertDesk::Decision> decision = Error(ErrorCode::invalid_argument, "alerts", "it is not a JSON object");
  bool raises = false;
  std::string file;
  const auto marks = [key](const std::string& why) { return refusal_records(key, crash_reply(why)); };
  const Done caller = waiting_.contains(key) ? waiting_.at(key).done : nullptr;
  const Status attempted = guard("alert " + key.substr(0, 200), marks, caller, [&] {
    const std::optional<AlertRequest> request = AlertRequest::of_record(json);
    if (!request) return;
    raises = !request->alerts.empty();
    file = request->apply;
    if (!raises || !node_.safe_mode) decision = desk_.request(*request, now);
    if (decision && !request->text.empty()) append(*decision, check_new_file(file, now));
  });
  if (!attempted) {
    // The desk may have replayed records that will never be written.
    WEIR_ERROR("alerts: the request {} has failed: {}", json_text(key.substr(0, 200)), attempted.error().detail);
    reset();
    return on_loop([records = refusal_records(key, refusal(attempted.error()))](AlertHost& host) {
      host.mark(records, host.lifetime_.guard([&host] { host.log_->start_over(); }));
    });
  }
  if (raises && node_.safe_mode) return refuse(key, {503, error_json("unavailable", options_.safe_mode)});
  if (!decision) return refuse(key, refusal(decision.error()));
  if (decision->dropped)  // the other alerts of the request count, as in Alertmanager
    append(*decision, {refusal_records(key, refusal(*decision->dropped)), {}});
  else
    decision->records.push_back({key, std::nullopt});
  // A rule that crashed this node before the response left would be applied again by a caller that retries.
  if (!file.empty()) desk_.hold(held_[key] = file, true);
  decide([&] { return std::move(*decision); });
  schedule();
}

AlertDesk::Decision AlertDriver::check_new_file(const std::string& file, int64_t now) {
  if (!monitor_.caught_up()) return {};
  OwnedExpressions owned(node_, monitor_, expressions_, monitor_.kept()->store(), desk_.recorded(),
                         options_.recorded_topic, job_metrics_);
  return desk_.check_new_file(file, now, owned);
}

void AlertDriver::respond(const std::string& key) {
  if (const auto file = held_.extract(key)) {
    desk_.hold(file.mapped(), false);
    schedule();
  }
  auto waiting = waiting_.extract(key);
  if (!waiting) return;
  ApiReply& reply = waiting.mapped().reply;
  if (reply.request && !reply.request->text.empty() && desk_.files().contains(reply.request->apply)) {
    desk_.read_files();
    std::vector<std::string> warnings = desk_.rules().warnings(reply.request->apply);
    const std::set<std::string>& former = waiting.mapped().former_rules;
    const std::set<std::string> now = rule_names(desk_, reply.request->apply);
    if (!former.empty() && std::ranges::find_first_of(former, now) == former.end())
      warnings.push_back(
          fmt::format("This has replaced all earlier rules of that name, such as `{}`. To keep both files, "
                      "apply the other one again under a name of its own (--as).",
                      *former.begin()));
    if (!desk_.rules().paused().empty()) warnings.push_back(desk_.rules().paused());
    if (!service::rights_of(node_, reply.request->owner)
             .may(auth::Operation::read, auth::ResourceType::topic, options_.recorded_topic))
      warnings.push_back(fmt::format("These rules see no pushed or scraped series, because you lack Read on Topic {}.",
                                     options_.recorded_topic));
    warnings.insert(warnings.end(), reply.advice.begin(), reply.advice.end());
    reply.json = success_json(warnings);
  }
  waiting.mapped().done(std::move(reply));
}

void AlertDriver::give_up(const std::string& key) {
  if (auto waiting = waiting_.extract(key))
    waiting.mapped().done({503, error_json("unavailable",
                                           "no node has carried out the change in time; check whether "
                                           "it took effect before you try again")});
}

/// Gives up on requests that nobody carried out in time.
void AlertDriver::lose_patience() {
  std::vector<std::string> late;
  for (const auto& [key, waiting] : waiting_)
    if (waiting.until <= runtime_.now()) late.push_back(key);
  for (const std::string& key : late) give_up(key);
  if (!waiting_.empty()) runtime_.arm_in(patience_, kPatience / 4);
}

// Evaluating and notifying.

void AlertDriver::take_incidents(std::vector<Alert> alerts) {
  const int64_t now = follow_clock();
  for (Alert& alert : alerts) {
    alert.generator_url = options_.external_url;
    add_external_labels(alert, options_.defaults.external_labels);
  }
  incidents_.look(std::move(alerts), now);
  if (term_ != 0) decide([&] { return desk_.notifier().receive(incidents_.reports(desk_.notifier(), now), now); });
  schedule();
  std::vector<Notification> direct;
  const Status routed = guard("alert routing", routing_marks, nullptr, [&] { direct = incidents_.send_directly(now); });
  if (!routed) WEIR_ERROR("alerts: incidents cannot be routed: {}", routed.error().detail);
  if (direct.empty()) return;
  set_owner(direct, incidents_.config_owner());
  on_loop([direct = std::move(direct)](AlertHost& host) { host.send(kSentDirectly, direct); });
}

void AlertDriver::finished(uint64_t term, const std::string& receiver, const Outcome& outcome) {
  if (term == kSentDirectly) {
    WEIR_WARN("alerts: an incident is missing from {}, so this node notifies `{}` by itself: {}", kAlertsTopic,
              receiver, outcome.problem.empty() ? "delivered" : outcome.problem);
    return incidents_.finished(outcome, runtime_.lasting_now());
  }
  if (term != term_) return;
  auto& count = figures_.notifications[receiver];
  if (!outcome.retrying) ++(outcome.problem.empty() ? count.delivered : count.failed);
  if (!outcome.problem.empty())
    WEIR_WARN("alerts: a notification was not delivered: {} ({})", outcome.problem, outcome.channel);
  decide([&] { return desk_.notifier().finished(outcome, runtime_.lasting_now()); });
  schedule();
}

void AlertDriver::schedule() {
  if (term_ == 0 || node_.safe_mode) return;
  const int64_t now = runtime_.lasting_now();
  int64_t next = desk_.notifier().next_ms();
  if (const int64_t due = desk_.next_evaluation_ms(); due != INT64_MAX)
    next = std::min(next, explain_at_ ? now + kMissingPollMs : due + kArrivalMs);
  if (next == INT64_MAX) {
    decide([&] { return desk_.pause(""); });  // there are no rules
    tell_figures(now);                        // nothing will change for now
    return runtime_.disarm(timer_);
  }
  runtime_.arm_in(timer_, std::chrono::milliseconds(std::clamp<int64_t>(next - now, 1, kFiguresMs)));
}

void AlertDriver::tick(const SeriesStore& source) {
  const int64_t now = follow_clock();
  if (term_ == 0) return;
  decide([&] { return evaluate(source, now); });
  if (term_ == 0) return;
  decide([&] { return desk_.notifier().tick(now); });
  if (now >= told_ms_ + kFiguresMs || now < told_ms_) tell_figures(now);
  schedule();
}

/// Whether the node has started so long after the last scrape that `up` ends before the next round is over, and it
/// is not over yet.
bool AlertDriver::awaits_scrapes(const SeriesSource& source) {
  const config::BrokerConfig& config = node_.config;
  if (!scrape_wait_) {
    const auto had_up = [&](int64_t since_ms) {
      const auto found = source.find({{kMetricName, LabelMatcher::Kind::equal, "up"}}, since_ms, started_ms_);
      return found && !found->empty();
    };
    const bool has_file = !config.weir_scrape_config_file.empty(),
               scrapes = has_file || !config.weir_scrape_targets.empty();
    const int64_t round_ms = has_file ? kUsualScrapeMs : std::min(config.weir_scrape_interval_ms, kUsualScrapeMs);
    const int64_t wait_ms = round_ms + RuleSchedule::kCatchUpMs + kFiguresMs;
    const bool outage = scrapes && !had_up(started_ms_ + wait_ms - promql::kLookbackMs) && had_up(0);
    scrape_wait_ = std::chrono::milliseconds(outage ? wait_ms : 0);
  }
  return runtime_.now() < started_ + *scrape_wait_;
}

/// Without all the series, alerts would seem to have ended.
AlertDesk::Decision AlertDriver::evaluate(const SeriesStore& source, int64_t now) {
  const int64_t due = desk_.next_evaluation_ms();
  Status complete = monitor_.loaded();
  if (complete && awaits_scrapes(source))
    complete = Error(ErrorCode::not_found, "alerts", "after an outage, its targets have to be scraped first");
  if (!complete && due != INT64_MAX) {
    if (!explain_at_) explain_at_ = runtime_.now() + kExplainEvery;
    if (runtime_.now() < *explain_at_) return {};
    explain_at_ = runtime_.now() + kExplainEvery;
    if (desk_.rules().paused().empty()) WEIR_WARN("alerts: no rule is evaluated: {}", complete.error().detail);
    return desk_.pause(fmt::format("No rule is evaluated on node {}: {}", node_.node_id(), complete.error().detail));
  }
  explain_at_.reset();
  AlertDesk::Decision out = desk_.pause("");
  if (due > now - kArrivalMs) return out;
  OwnedExpressions owned(node_, monitor_, expressions_, source, desk_.recorded(), options_.recorded_topic,
                         job_metrics_);
  append(out, desk_.evaluate(now - kArrivalMs, owned, [this] { return runtime_.lasting_now(); }));
  return out;
}

void AlertDriver::write_series(std::vector<Series> series) {
  // Whoever may read the topic of recorded series gets them, so those with other sources go to the nodes' own topic.
  const std::string open = united_sources(kNoSource, options_.recorded_topic);
  Metrics recorded, own;
  for (Series& s : series) {
    const bool is_own = is_alert_metric(metric_name(s.labels)) ||
                        united_sources(open, label_value(s.labels, kSourcesLabel)) != open;
    if (!is_own) set_label(s.labels, kSourcesLabel, "");
    (is_own ? own : recorded).push_back({std::move(s.labels), s.samples.back(), ""});
  }
  write_series(host_.writer_, std::move(recorded));
  write_series(host_.own_writer_, std::move(own));
}

/// A sample that cannot be written leaves a gap. A marker is tried again for as long as it would make a difference.
void AlertDriver::write_series(MetricWriter& writer, Metrics metrics) {
  if (metrics.empty()) return;
  std::vector<Series> markers;
  for (const MetricRecord& m : metrics)
    if (is_stale(m.sample.value) && m.sample.time_ms > runtime_.lasting_now() - promql::kLookbackMs)
      markers.push_back({m.labels, {m.sample}});
  const auto on_written = [term = term_, markers = std::move(markers), recorded = &writer == &host_.writer_](
                              AlertDriver& d, const Status& written) {
    if (term != d.term_) return;
    if (recorded) d.desk_.set_write_status(written);
    if (!std::exchange(d.writes_fail_, !written) && !written)
      WEIR_WARN("alerts: the series of rules cannot be written: {}", written.error().message());
    if (written || markers.empty()) return;
    d.unwritten_markers_.insert(d.unwritten_markers_.end(), markers.begin(), markers.end());
    if (!d.markers_timer_.armed()) d.runtime_.arm_in(d.markers_timer_, std::chrono::seconds(1));
  };
  writer.write(std::move(metrics), host_.lifetime_.guard([&host = host_, on_written](const Status& written) {
    host.run([on_written, written](AlertDriver& d) { on_written(d, written); });
  }));
}

void AlertDriver::tell_figures(int64_t now) {
  told_ms_ = now;
  figures_.evaluates = true;
  figures_.firing = static_cast<int64_t>(desk_.notifier().firing(now));
  figures_.pending = 0;
  figures_.broken_rules = static_cast<int64_t>(desk_.rules().unreadable_files());
  for (const auto& group : desk_.groups()) {
    for (const auto& rule : group.rules) {
      figures_.broken_rules += rule->problem.empty() ? 0 : 1;
      for (const auto& [id, a] : rule->state.alerts()) figures_.pending += a.phase == RuleAlert::Phase::pending;
    }
  }
  on_loop([figures = figures_, term = term_](AlertHost& host) {
    if (term != 0 && host.term_ == term) host.figures_ = figures;
  });
  tell_findings(now);
}

void AlertDriver::tell_findings(int64_t now) {
  std::vector<service::Finding> found = alert_findings(desk_, now, !node_.authority.enforces());
  if (const auto& owner = desk_.config_owner()) {
    const AlertViewer viewer = viewer_for(service::rights_of(node_, owner));
    if (!std::ranges::all_of(desk_.notifier().unattended(now), [&](const Alert* a) { return viewer.sees(*a); }))
      found.push_back(
          {"receiver_failing", "*",
           fmt::format("{}, who has applied the configuration, may not see all alerts", owner->who.principal)});
  }
  on_loop([found = std::move(found), term = term_](AlertHost& host) {
    if (term != 0 && host.term_ == term) host.findings_ = found;
  });
}

}  // namespace weir::processor::monitor
