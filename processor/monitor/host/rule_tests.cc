#include "processor/monitor/host/rule_tests.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/host/backtest.h"
#include "processor/monitor/host/promql_expressions.h"
#include "processor/monitor/series/series_overlay.h"

namespace weir::processor::monitor {

using namespace processor::alert;
using processor::SeriesStore;

namespace {

constexpr std::string_view kPath = "/v1/alerts/test/";
constexpr int64_t kSecondsMax = 30 * 86'400;
/// Rules that are in force wait for no longer than a turn.
constexpr Duration kTurn = std::chrono::milliseconds(20), kPatience = std::chrono::seconds(30);
constexpr size_t kAlertsMax = 1000;  // in the reply
constexpr size_t kRecordedBytes = 32 << 20;

ApiReply refuse(int status, const char* code, const std::string& why) {
  return {status, fmt::format(R"({{"error":{{"code":"{}","message":{}}}}})", code, json_text(why))};
}

std::string report(const Backtest& test) {
  std::string alerts, problems;
  for (size_t i = 0; i < std::min(test.alerts().size(), kAlertsMax); ++i)
    alerts += (i == 0 ? "" : ",") + to_json(test.alerts()[i]);
  for (const std::string& p : test.problems()) problems += (problems.empty() ? "" : ",") + json_text(p);
  return fmt::format(R"({{"from_ms":{},"to_ms":{},"count":{},"alerts":[{}],"problems":[{}]}})", test.from_ms(),
                     test.to_ms(), test.alerts().size(), alerts, problems);
}

}  // namespace

struct RuleTests::Run {
  Run(Backtest t, MonoTime until, Done d) : test(std::move(t)), deadline(until), done(std::move(d)) {
    recorded.advance(test.to_ms());
  }
  Backtest test;
  PromqlExpressions expressions;
  SeriesStore recorded{{.retention_ms = kSecondsMax * 1000, .bytes_max = kRecordedBytes}};
  const MonoTime deadline;
  const Done done;
};

bool RuleTests::take(const ApiCall& call, const Done& done) {
  if (call.method != "POST" || !call.path.starts_with(kPath)) return false;
  const int64_t seconds = std::atoll(call.path.c_str() + kPath.size());
  if (seconds <= 0 || seconds > kSecondsMax) {
    done(refuse(400, "invalid_argument", "post the rules to /v1/alerts/test/SECONDS, of at most 30 days"));
    return true;
  }
  const WallMillis now = monitor_.runtime().wall_now();
  auto test = Backtest::start(call.body, PromqlExpressions::check,
                              now - std::min(seconds * 1000, monitor_.retention_ms()), now);
  if (!test) {
    done(refuse(400, "invalid_argument", test.error().detail));
  } else if (runs_ >= kRunsMax) {
    done(refuse(429, "limit_reached", "other rules are being tested; try again in a moment"));
  } else {
    ++runs_;
    schedule(std::make_shared<Run>(std::move(*test), monitor_.runtime().now() + kPatience, done));
  }
  return true;
}

void RuleTests::schedule(const std::shared_ptr<Run>& run) {
  monitor_.run([weak = weak_from_this(), run](const processor::SeriesSource& source) {
    if (const auto self = weak.lock()) self->advance(run, source);
  });
}

void RuleTests::advance(const std::shared_ptr<Run>& run, const processor::SeriesSource& source) {
  const processor::SeriesOverlay all(source, run->recorded);
  run->expressions.read_from(all);
  io::Runtime& runtime = monitor_.runtime();
  for (const MonoTime end = runtime.now() + kTurn; runtime.now() <= end;) {
    std::vector<processor::Series> recorded;
    if (!run->test.step(run->expressions, recorded)) {
      --runs_;
      return run->done({200, report(run->test)});
    }
    for (const processor::Series& s : recorded)
      for (const processor::Sample& sample : s.samples) run->recorded.append(s.labels, sample);
  }
  if (runtime.now() < run->deadline) return schedule(run);
  --runs_;
  run->done(refuse(503, "limit_reached",
                   "the test takes too long: choose a shorter time, or give the groups a longer `interval`"));
}

}  // namespace weir::processor::monitor
