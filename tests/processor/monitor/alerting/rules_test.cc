#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "processor/monitor/alerting/desk/alert_desk.h"
#include "processor/monitor/alerting/desk/promql_expressions.h"
#include "processor/monitor/alerting/routes/backtest.h"
#include "processor/monitor/series/series_store.h"

/// Rule files with real expressions on stored series.
namespace weir::processor::alert {
namespace {

using monitor::PromqlExpressions;

constexpr int64_t kRulesStart = 1'800'000'000'000;

/// A leader, its log and its series. What the rules record reaches the store three seconds later.
class Rules : public testing::Test, private Expressions {
 protected:
  Rules() { store_.advance(kRulesStart + 86'400'000); }

  void apply(const std::string& groups, const std::string& file = "file") {
    auto decision = desk_.request({.apply = file, .text = groups.empty() ? "" : "groups: [" + groups + "]"}, now_);
    ASSERT_TRUE(decision) << decision.error().message();
    keep(*decision);
  }
  static std::string group(const std::string& rules, const std::string& more = "interval: 1s") {
    return fmt::format("{{name: g, {}, rules: [{}]}}", more, rules);
  }
  void set(const std::string& name, const std::string& host, double value) { values_[{name, host}] = value; }

  void run(int64_t seconds) {
    for (const int64_t end = now_ + seconds * 1000; now_ < end;) {
      now_ += 100;
      for (const auto& [series, value] : values_)
        if (now_ % 1000 == 0) store_.append({{kMetricName, series.first}, {"host", series.second}}, {now_, value});
      const RecordedSeries::Over all(desk_.recorded(), store_);
      promql_.read_from(all);
      while (desk_.next_evaluation_ms() <= std::min(now_, end))
        keep(desk_.evaluate(now_, *this, [this] { return now_; }));
      deliver(now_ - 3000);
    }
  }
  /// Another node takes over after some time. Samples on their way arrive, or are lost.
  void fail_over(int64_t seconds, bool samples_arrive = true) {
    samples_arrive ? deliver(INT64_MAX) : on_their_way_.clear();
    now_ += seconds * 1000;
    desk_ = AlertDesk(PromqlExpressions::check, options_);
    for (const auto& [key, value] : log_) ASSERT_TRUE(desk_.replay({key, value}));
    keep(desk_.take_over(now_));
  }

  /// On what has been written: "a=1 b=2", by a label.
  std::string query(const std::string& expr, const std::string& label = "host") {
    deliver(INT64_MAX);
    promql_.read_from(store_);
    const auto found = promql_.evaluate(expr, {now_ + 1, now_ + 1, 1});
    if (!found) return found.error().message();
    std::vector<std::string> parts;
    for (const Series& s : *found)
      parts.push_back(fmt::format("{}={}", label_value(s.labels, label), s.samples[0].value));
    std::ranges::sort(parts);
    return fmt::format("{}", fmt::join(parts, " "));
  }
  size_t firing() const { return desk_.notifier().firing(now_); }
  const ActiveRule& rule(size_t index, size_t group = 0) const { return *desk_.groups().at(group).rules.at(index); }
  const RuleAlert& alert_of(size_t index) const { return rule(index).state.alerts().begin()->second; }
  /// How many seconds it takes until an alert fires.
  int seconds_to_fire() {
    int seconds = 0;
    for (; seconds < 10'000 && firing() == 0; ++seconds) run(1);
    return seconds;
  }

  RuleOptions options_{.reach = PromqlExpressions::reach};
  AlertDesk desk_{PromqlExpressions::check, options_};
  SeriesStore store_{{.retention_ms = 2 * 86'400'000}};
  std::map<std::string, std::optional<std::string>> log_;
  std::map<std::string, int> written_, evaluations_;  // by metric; by expression
  std::map<std::string, int64_t> cost_ms_;            // by expression; negative: it fails
  int64_t now_ = kRulesStart;

 private:
  Result<std::vector<Series>> evaluate(const std::string& expr, Range range) override {
    ++evaluations_[expr];
    if (cost_ms_[expr] < 0) return Error(ErrorCode::limit_reached, "test", "too many samples");
    now_ += cost_ms_[expr];
    return promql_.evaluate(expr, range);
  }
  void keep(const AlertDesk::Decision& decision) {
    for (const AlertRecord& r : decision.records) log_[r.key] = r.value;
    for (Series& s : desk_.recorded().take_unwritten(now_)) {
      ++written_[std::string(metric_name(s.labels))];
      on_their_way_.emplace(now_, std::move(s));
    }
  }
  void deliver(int64_t up_to_ms) {
    while (!on_their_way_.empty() && on_their_way_.begin()->first <= up_to_ms) {
      const Series s = std::move(on_their_way_.extract(on_their_way_.begin()).mapped());
      EXPECT_EQ(store_.append(s.labels, s.samples[0]), SampleOutcome::added) << labels_text(s.labels);
    }
  }

  PromqlExpressions promql_;
  std::map<std::pair<std::string, std::string>, double> values_;
  std::multimap<int64_t, Series> on_their_way_;
};

TEST_F(Rules, SeeWhatEarlierOnesOfTheirGroupHaveRecorded) {
  apply(
      group("{record: all, expr: sum(failed)}, {record: share, expr: all / sum(served)}, "
            "{record: count, expr: 'count_over_time(all[1m])'}, {alert: Many, expr: share > 0.05}"));
  for (const double served : {1000, 100, 1000}) {
    set("served", "a", served);
    set("failed", "a", served / 100);
    run(10);
  }
  EXPECT_EQ(query("max_over_time(share[1m])"), "=0.01");
  EXPECT_EQ(query("min_over_time(share[1m])"), "=0.01");
  EXPECT_EQ(query("count"), "=30") << "each sample counts once, whether it is stored already or not";
  EXPECT_TRUE(rule(3).state.alerts().empty());
}

TEST_F(Rules, EndASeriesThatTheyNoLongerReturn) {
  apply(group("{record: down, expr: up == 0}, {alert: Down, expr: down}"));
  set("up", "a", 0);
  set("up", "b", 0);
  run(5);
  set("up", "a", 1);
  run(1);
  EXPECT_EQ(firing(), 1u);
  EXPECT_EQ(query("down"), "b=0");
  cost_ms_["up == 0"] = -1;
  run(2);
  EXPECT_EQ(query("down"), "b=0") << "a rule that fails ends nothing";
}

TEST_F(Rules, EndTheirSeriesWhenTheyAreEditedOrRemoved) {
  set("up", "a", 1);
  apply(group("{record: x, expr: up, labels: {v: one}}, {record: y, expr: up}, {alert: A, expr: up}"));
  run(2);
  apply(group("{alert: A, expr: up}, {record: x, expr: up, labels: {v: two}}"));
  EXPECT_EQ(query("y"), "");
  run(1);
  EXPECT_EQ(query("x", "v"), "two=1");
  apply("");
  EXPECT_EQ(query("{__name__=~'x|ALERTS.*'}"), "");
}

TEST_F(Rules, ShareASeriesUntilTheLastOneEndsIt) {
  apply(group("{record: x, expr: up == 1}, {record: x, expr: up == 2}"));
  for (const double value : {1, 2, 1}) {
    set("up", "a", value);
    run(1);
    EXPECT_EQ(query("x"), fmt::format("a={}", value));
  }
}

TEST_F(Rules, EndTheSeriesOfAnEarlierLeaderButNotThoseOfOthers) {
  apply(group("{record: x, expr: up == 1}, {alert: A, expr: up == 1}") +
        R"(, {name: slow, interval: 1m, rules: [{record: x, expr: 'slow'}]})");
  set("up", "a", 1);
  set("up", "b", 1);
  set("slow", "c", 1);
  run(75);
  store_.append({{kMetricName, "x"}, {"host", "pushed"}}, {now_ - 123, 1});
  set("up", "a", 0);
  fail_over(20);
  run(2);
  EXPECT_EQ(query("x"), "b=1 c=1 pushed=1");
  EXPECT_EQ(query("ALERTS"), "b=1");
}

TEST_F(Rules, ThatWereRemovedJustBeforeAFailoverEndTheirSeries) {
  set("up", "a", 1);
  apply(group("{record: x, expr: up}"));
  run(10);
  apply("");
  fail_over(1, false);
  run(1);
  EXPECT_EQ(query("x"), "");
  fail_over(600);
  for (const auto& [key, value] : log_) EXPECT_FALSE(value) << key << " is left over";
}

TEST_F(Rules, WriteTheirAlertsAsSeriesWhenTheyChangeAndEveryFifteenSeconds) {
  apply(
      group("{alert: Full, expr: disk > 0.9, for: 5s}, {alert: Next, expr: 'count(ALERTS{alertstate=\"firing\", "
            "alertname=\"Full\"})'}",
            "interval: 100ms"));
  set("disk", "a", 1);
  run(5);
  EXPECT_EQ(query("ALERTS", "alertstate"), "pending=1");
  EXPECT_EQ(query("ALERTS_FOR_STATE - 1800000000"), "a=1");
  run(1);
  EXPECT_EQ(firing(), 2u) << "the second rule sees the first one's alert in the same evaluation";
  EXPECT_EQ(query("ALERTS{host='a'}", "alertstate"), "firing=1");
  written_.clear();
  run(60);
  EXPECT_EQ(written_["ALERTS"], 2 * 4);
  set("disk", "a", 0);
  run(1);
  EXPECT_EQ(query("{__name__=~'ALERTS.*'}"), "");
}

TEST_F(Rules, HaveTheDefaultIntervalLimitAndOffsetOfTheirGroup) {
  options_.interval_ms = 20'000;
  fail_over(0);
  apply(group("{record: x, expr: up}, {record: t, expr: vector(time() - 1800000000)}", "limit: 1, query_offset: 15s"));
  set("up", "a", 1);
  set("up", "b", 1);
  run(60);
  EXPECT_EQ(written_["t"], 3);
  EXPECT_EQ(query("t"), "=45");
  EXPECT_EQ(query("timestamp(t) - 1800000000"), "=45");
  EXPECT_NE(rule(0).problem.find("exceeded the limit of 1 series"), std::string::npos) << rule(0).problem;
}

TEST_F(Rules, FailIfTheirResultsCollapse) {
  apply(group("{record: x, expr: up, labels: {host: all}}, {alert: A, expr: up, labels: {host: all}}"));
  set("up", "a", 1);
  set("up", "b", 1);
  run(1);
  EXPECT_NE(rule(0).problem.find(R"(the same labelset after applying the rule's name and labels: x{host="all"})"),
            std::string::npos);
  EXPECT_NE(rule(1).problem.find("two alerts with the labels"), std::string::npos);
  EXPECT_TRUE(written_.empty());
}

TEST_F(Rules, SayWhenTheirSeriesAreNotKept) {
  options_.refuses = [](const Labels& labels, Sample) { return metric_name(labels) == "x" ? "there is no room" : ""; };
  fail_over(0);
  apply(group("{record: x, expr: vector(1)}, {record: y, expr: vector(1)}"));
  run(1);
  EXPECT_EQ(rule(0).problem, "not all of its series are kept: there is no room");
  EXPECT_EQ(rule(1).problem, "");
  desk_.set_write_status(ErrorCode::not_enough_replicas);
  run(1);
  EXPECT_TRUE(rule(1).problem.starts_with("not all of its series are kept"));
}

TEST_F(Rules, GiveTheirTemplatesQueries) {
  apply(group(R"({alert: A, expr: up, annotations: {n: '{{ query `count(up)` | first | value }}'}})"));
  set("up", "a", 1);
  set("up", "b", 1);
  run(1);
  EXPECT_EQ(label_value(alert_of(0).annotations, "n"), "2");
}

TEST_F(Rules, WithEqualAlertsEndThemOnlyTogether) {
  for (const char* file : {"one", "two"})
    apply(group(fmt::format("{{alert: A, expr: {0}_a == 1}}, {{alert: A, expr: {0}_b == 1}}", file)), file);
  for (const char* name : {"one_a", "one_b", "two_a", "two_b"}) set(name, "a", 1);
  run(1);
  for (const char* name : {"one_b", "one_a"}) {
    set(name, "a", 0);
    for (int i = 0; i < 70; ++i) {
      run(1);
      ASSERT_EQ(firing(), 1u) << name << " " << i;
    }
  }
  apply(group("{alert: A, expr: two_b == 1}"), "two");
  EXPECT_EQ(firing(), 1u);
  EXPECT_EQ(query("ALERTS"), "a=1");
  set("two_b", "a", 0);
  run(1);
  EXPECT_EQ(firing(), 0u);
}

TEST_F(Rules, KeepTheirStateWhenOthersAreAddedOrReordered) {
  const std::string warning = "{alert: A, expr: up > 1, for: 20s, labels: {severity: warning}}",
                    critical = "{alert: A, expr: up > 2, labels: {severity: critical}}",
                    other = "{alert: A, expr: up > 9, labels: {severity: warning}}";
  apply(group(warning + "," + critical));
  set("up", "a", 3);
  run(10);
  apply(group(other + "," + critical + "," + warning));
  run(5);
  apply(group(other) + ", {name: h, interval: 1s, rules: [" + warning + "," + critical + "]}");
  fail_over(0);
  EXPECT_EQ(rule(0, 1).state.alerts().begin()->second.active_ms, kRulesStart + 1000);
  run(5);
  EXPECT_EQ(firing(), 1u);
  run(1);
  EXPECT_EQ(firing(), 2u);
  EXPECT_EQ(rule(1, 1).state.alerts().begin()->second.fired_ms, kRulesStart + 1000);
  EXPECT_TRUE(rule(0).state.alerts().empty());
}

TEST_F(Rules, FitTheStateThatAReleaseHasWritten) {
  log_["rules/file"] = "groups: [" + group("{alert: A, expr: none}, {alert: A, expr: up, for: 1h}") + "]";
  log_["state/4e16b056cca78508/3b2d6f15eb7b4a0a"] =
      R"({"labels":{"alertname":"A","host":"a"},"value":1,"active_ms":1799998200000})";
  set("up", "a", 1);
  store_.append({{kMetricName, "up"}, {"host", "a"}}, {now_ - 60'000, 1});
  fail_over(0);
  EXPECT_EQ(seconds_to_fire(), 1800);
}

TEST_F(Rules, KeepWhatAnUnreadableRecordWouldReplace) {
  set("up", "a", 1);
  apply(group("{alert: A, expr: up}"));
  run(1);
  AlertDesk follower(PromqlExpressions::check, options_);
  for (const auto& [key, value] : log_) {
    ASSERT_TRUE(follower.replay({key, value}));
    if (key.starts_with("state/") || key.starts_with("rules/")) (void)follower.replay({key, "{"});
  }
  desk_ = std::move(follower);
  (void)desk_.take_over(now_);
  EXPECT_EQ(alert_of(0).fired_ms, kRulesStart + 1000);
  ASSERT_EQ(desk_.problems().size(), 1u);
  set("up", "b", 1);
  run(1);
  EXPECT_EQ(firing(), 2u);
  apply(group("{alert: A, expr: up}"));
  EXPECT_TRUE(desk_.problems().empty());
}

TEST_F(Rules, CountForOnlyWhileTheyAreEvaluated) {
  struct Case {
    int pending_s, outage_s, left_s;
  };
  // The time of the last evaluation is recorded every 30 s. Up to ten minutes are granted after an outage, and one of
  // more than an hour is too long to continue.
  for (const Case c :
       {Case{601, 2, 1199}, Case{601, 200, 1199}, Case{1771, 100, 99}, Case{1771, 1000, 600}, Case{1771, 3700, 1800}}) {
    apply(group("{alert: A, expr: vector(1), for: 30m}"));
    run(c.pending_s);
    fail_over(c.outage_s);
    EXPECT_NEAR(seconds_to_fire(), c.left_s, 1) << c.pending_s << " " << c.outage_s;
    apply("");
  }
}

TEST_F(Rules, DoNotCountForWhileTheyFailOrTheProcessStandsStill) {
  set("up", "a", 1);
  apply(group("{alert: A, expr: up, for: 20s}"));
  run(6);
  cost_ms_["up"] = -1;
  run(60);
  cost_ms_["up"] = 0;
  EXPECT_NEAR(seconds_to_fire(), 15, 1);
  apply("");
  apply(group("{alert: A, expr: up, for: 20s}"));
  run(6);
  now_ += 16'000;
  EXPECT_NEAR(seconds_to_fire(), 15, 1);
}

TEST_F(Rules, ThatAreCostlyLeaveMostOfTheTimeToOthers) {
  std::string costly;
  for (int i = 0; i < 5; ++i) {
    costly += fmt::format("{{alert: Costly, expr: costly{}}}, ", i);
    cost_ms_[fmt::format("costly{}", i)] = 1000;
  }
  apply(group(costly + "{alert: Beside, expr: beside}") +
        ", {name: h, interval: 1s, rules: [{alert: Apart, expr: apart}]}");
  run(600);
  int costly_seconds = 0;
  for (const auto& [expr, count] : evaluations_) costly_seconds += expr.starts_with("costly") ? count : 0;
  EXPECT_LT(costly_seconds, 200);
  EXPECT_GT(evaluations_["costly4"], 10);
  EXPECT_GT(evaluations_["beside"], 450);
  EXPECT_GE(evaluations_["apart"], 599);
}

TEST_F(Rules, SayWhenTheyNeedMoreThanTheRetention) {
  const std::pair<const char*, const char*> cases[] = {
      {"expr: 'rate(x[1d])'", ""},
      {"expr: 'max_over_time(rate(x[5m])[1d:])'", ""},
      {"expr: x, ewma: {over: 36h}", ""},
      {"expr: 'y + sum(rate(x[3d]))'", "3d"},
      {"expr: x offset 1d", "1d"},
      {"expr: 'max_over_time((x offset 20h)[10h:])'", "1d6h"},
      {"expr: x, seasonal: {period: 1d}", "2d"},
      {"expr: x, change: {over: 1d, by: 5%}", "1d"},
      {"expr: x, absent: 2d", "2d"},
      {"expr: x, min_count: {expr: 'increase(n[2d])', least: 1}", "2d"}};
  for (const auto& [fields, needed] : cases) {
    apply(group(fmt::format("{{alert: A, {}}}", fields)));
    run(1);
    const std::string start = *needed ? fmt::format("it needs samples from {} ago, but the retention is 1d", needed)
                                      : "";
    EXPECT_EQ(rule(0).problem.substr(0, rule(0).problem.find(';')), start) << fields;
  }
}

TEST_F(Rules, CanBeTestedOnThePast) {
  for (const double value : {0, 1, 0, 1}) {
    set("up", "a", value);
    run(30);
  }
  const std::string rules = group("{record: x, expr: up == 1}, {alert: A, expr: x, for: 10s}", "interval: 5s");
  const auto test = run_backtest("groups: [" + rules + "]", store_, {kRulesStart, now_});
  ASSERT_TRUE(test);
  ASSERT_EQ(test->alerts.size(), 2u);
  EXPECT_EQ(test->alerts[0].fired_ms - kRulesStart, 45'000);
  EXPECT_EQ(test->alerts[0].resolved_ms - kRulesStart, 65'000);
  EXPECT_EQ(test->alerts[1].resolved_ms, 0);
}

TEST(PromqlExpressions, GiveUpAtTheDeadline) {
  const SeriesStore store({});
  PromqlExpressions expressions({}, 1000);
  expressions.read_from(store);
  expressions.limit_time(0);
  EXPECT_EQ(expressions.evaluate("up", {1, 1, 1}).code(), ErrorCode::request_timed_out);
}

}  // namespace
}  // namespace weir::processor::alert
