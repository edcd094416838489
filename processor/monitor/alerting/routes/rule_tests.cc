#include "processor/monitor/alerting/routes/rule_tests.h"

#include <algorithm>
#include <utility>

#include "base/text/json_writer.h"
#include "base/util/shares.h"
#include "processor/monitor/alert/bands.h"
#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/alerting/desk/promql_expressions.h"
#include "processor/monitor/alerting/routes/backtest.h"

namespace weir::processor::monitor {

using namespace processor::alert;

namespace {

constexpr std::string_view kTestPath = "/v1/alerts/test/", kBandsPath = "/v1/alerts/bands/";
constexpr int64_t kTestSecondsMax = 30 * 86'400, kBandsSecondsMax = 7 * 86'400;
constexpr size_t kPastAlertsMax = 1000;  // in the reply

std::string backtest_json(const Backtest& test, const BacktestOptions& options) {
  JsonWriter w;
  w.begin_object().field("from_ms", options.from_ms).field("to_ms", options.to_ms).field("count", test.alerts.size());
  w.key("alerts").begin_array();
  for (size_t i = 0; i < std::min(test.alerts.size(), kPastAlertsMax); ++i) w.raw(to_json(test.alerts[i]));
  w.end_array().key("rules").begin_array();
  for (const RuleCheck& rule : test.rules) w.raw(to_json(rule));
  return w.end_array().field("problems", test.problems).end_object().take();
}

std::string bands_json(const std::vector<Band>& bands) {
  JsonWriter w;
  w.begin_object().key("bands").begin_array();
  for (const Band& b : bands) {
    w.begin_object().key("labels").raw(labels_json(b.labels)).key("points").begin_array();
    for (const Band::Point& p : b.points)
      w.begin_array().value(static_cast<double>(p.time_ms) / 1000).value(p.low).value(p.high).end_array();
    w.end_array().end_object();
  }
  return w.end_array().end_object().take();
}

ApiReply reply_of_query(Result<std::string> json) {
  if (json) return {200, std::move(*json)};
  const Error& why = json.error();
  if (why.code == ErrorCode::request_timed_out) return {503, error_json("limit_reached", why.detail)};
  if (why.code == ErrorCode::throttling_quota_exceeded) return {429, error_json("limit_reached", why.detail)};
  return why.code == ErrorCode::broker_not_available ? ApiReply{503, error_json("unavailable", why.detail)}
                                                     : refusal(why);
}

}  // namespace

bool RuleTests::is_for(const ApiCall& call) {
  return (call.method == "POST" && call.path.starts_with(kTestPath)) ||
         (call.method == "GET" && call.path.starts_with(kBandsPath));
}

void RuleTests::handle(const ApiCall& call, const AlertDesk& desk, const Done& done) {
  call.method == "POST" ? test(call, desk, done) : bands(call, desk, done);
}

void RuleTests::test(const ApiCall& call, const AlertDesk& desk, const Done& done) {
  const int64_t seconds = std::atoll(call.path.c_str() + kTestPath.size());
  if (seconds <= 0 || seconds > kTestSecondsMax)
    return done({400, error_json("invalid_argument", "post the rules to /v1/alerts/test/SECONDS, of at most 30 days")});
  std::erase_if(runs_, [](const auto& other) { return other.expired(); });
  Shares running;
  for (const auto& other : runs_)
    if (const auto user = other.lock()) running.take(*user);
  if (!running.has_room(call.rights.who().principal, kRunsMax))
    return done({429, error_json("limit_reached", "other rules are being tested; try again in a moment")});
  const WallMillis now = monitor_.runtime().wall_now();
  BacktestOptions options{now - std::min(seconds * 1000, monitor_.retention_ms()), now, desk.rules().options()};
  options.catalog = MetricCatalog::of(monitor_.kept()->store(), jobs_, call.rights);
  options.rules.logs = false;
  options.rules.refuses = nullptr;
  options.rules.guard = nullptr;  // a crash is the query's, and marks no rule
  auto run = std::make_shared<std::shared_ptr<const std::string>>(
      std::make_shared<const std::string>(call.rights.who().principal));
  runs_.push_back(*run);
  monitor_.query(
      call.rights,
      [rules = call.body, options](const SeriesSource& source,
                                   const promql::QueryLimits& limits) mutable -> Result<std::string> {
        options.limits = limits;
        TRY_ASSIGN(const Backtest test, run_backtest(rules, source, options));
        return backtest_json(test, options);
      },
      [run = std::move(run), done](Result<std::string> json) {
        run->reset();
        if (json.code() == ErrorCode::request_timed_out)
          json = Error(json.code(), "alerts",
                       "the test takes too long: choose a shorter time, or give the groups a longer `interval`");
        done(reply_of_query(std::move(json)));
      });
}

void RuleTests::bands(const ApiCall& call, const AlertDesk& desk, const Done& done) {
  const std::string place = call.path.substr(kBandsPath.size());  // "RULE/SECONDS"
  const size_t slash = place.find('/');
  const int64_t seconds = slash == std::string::npos ? 0 : std::atoll(place.c_str() + slash + 1);
  if (seconds <= 0 || seconds > kBandsSecondsMax)
    return done({400, error_json("invalid_argument", "ask for /v1/alerts/bands/RULE/SECONDS, of at most seven days")});
  for (const ActiveGroup& group : desk.groups()) {
    for (const auto& rule : group.rules) {
      if (rule->id != place.substr(0, slash)) continue;
      if (rule->off)
        return done({503, error_json("unavailable", "the rule cannot be evaluated: " + call.viewer.problem_of(*rule))});
      const WallMillis end_ms = monitor_.runtime().wall_now() - group.group.query_offset_ms;
      return monitor_.query(
          call.rights.shared_with(monitor_.rights_of(rule->acts_for)),
          [rule = rule->state.rule(), seconds, end_ms, interval_ms = group.interval_ms()](
              const SeriesSource& source, const promql::QueryLimits& limits) -> Result<std::string> {
            PromqlExpressions expressions(limits);
            expressions.read_from(source);
            TRY_ASSIGN(const auto found, find_bands(rule, end_ms - seconds * 1000, end_ms, interval_ms, expressions));
            return bands_json(found);
          },
          [done](Result<std::string> json) { done(reply_of_query(std::move(json))); });
    }
  }
  done({404, error_json("not_found", "there is no such rule")});
}

}  // namespace weir::processor::monitor
