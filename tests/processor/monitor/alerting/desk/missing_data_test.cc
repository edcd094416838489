#include "processor/monitor/alerting/desk/missing_data.h"

#include <gtest/gtest.h>

#include <bit>

#include "processor/monitor/promql/query.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {
namespace {

struct MissingDataTest : testing::Test {
  static constexpr int64_t kStartMs = 1'000'000'000;

  MissingDataTest() { store.advance(kStartMs + 600'000); }
  static Labels labels_of(const char* metric) { return {{kMetricName, metric}, {"job", "app"}}; }
  /// The last sample is at second 300.
  void send(const char* metric, int64_t every_seconds) {
    for (int64_t second = 0; second <= 300; second += every_seconds)
      store.append(labels_of(metric), {kStartMs + second * 1000, 1});
  }
  std::string why(const char* expr, int64_t second) const {
    const MetricCatalog catalog = MetricCatalog::of(store, jobs, {});
    const auto query = promql::Query::parse(expr);
    const auto missing = find_missing_data(query->tree(), store, catalog, kStartMs + second * 1000, 0);
    return !missing ? "" : (missing->partial ? "in part: " : "") + missing->why;
  }

  SeriesStore store{{}};
  JobMetrics jobs;
};

TEST_F(MissingDataTest, ASeriesStopsByItsOwnRhythm) {
  send("often", 1);
  send("seldom", 100);
  EXPECT_EQ(why("often > 5", 350), "");
  EXPECT_EQ(why("sum(rate(often[5m])) > 5", 365), "the samples of `often` have stopped");
  EXPECT_EQ(why("seldom > 5", 500), "");
  EXPECT_EQ(why("seldom > 5", 5000), "the samples of `seldom` have stopped");
}

TEST_F(MissingDataTest, AStaleMarkerTellsSooner) {
  send("scraped", 60);
  store.append(labels_of("scraped"), {kStartMs + 360'000, std::bit_cast<double>(kStaleBits)});
  EXPECT_EQ(why("scraped > 5", 370), "");
  EXPECT_EQ(why("scraped > 5", 390), "the samples of `scraped` have stopped");
}

TEST_F(MissingDataTest, ItTellsAWrongNameFromAWrongLabel) {
  send("a", 1);
  EXPECT_EQ(why("a / b > 5", 300), "there is no metric `b`");
  EXPECT_EQ(why(R"(a{job="ap"} > 5)", 300), R"(no series matches `a{job="ap"}`; did you mean `app`?)");
  EXPECT_EQ(why(R"(a{jb=~".+"} > 5)", 300),
            R"(no series matches `a{jb=~".+"}`: the metric has no label `jb`; did you mean `job`?)");
}

TEST_F(MissingDataTest, SomeSeriesAreRightlyAbsent) {
  send("a", 1);
  for (const char* expr :
       {"absent(b)", "absent_over_time(b[5m])", "b or vector(0)", "a unless b", "ALERTS", "weir_health_problem > 0"})
    EXPECT_EQ(why(expr, 300), "") << expr;
}

TEST_F(MissingDataTest, ItSuggestsWhatMayBeMeant) {
  for (const char* metric :
       {"metrics_1m_error_rate", "metrics_5m_error_rate", "terror_rate_x", "jobs_total", "queue_length"})
    send(metric, 100);
  EXPECT_EQ(why("error_rate > 0", 300),
            "there is no metric `error_rate`; did you mean `metrics_1m_error_rate` or `metrics_5m_error_rate`?");
  EXPECT_EQ(why("jobs > 0", 300), "there is no metric `jobs`; did you mean `jobs_total`?");
  EXPECT_EQ(why("qeue_lenght > 0", 300), "there is no metric `qeue_lenght`; did you mean `queue_length`?");
  EXPECT_EQ(why("temperature > 0", 300), "there is no metric `temperature`");
}

TEST_F(MissingDataTest, ItSuggestsNothingThatTheReaderCannotSee) {
  const MetricCatalog catalog{.stored = {"secret_error_rate", "error_rates"}};
  EXPECT_TRUE(catalog.meant_by("error_rate", store, kStartMs).empty());
}

TEST_F(MissingDataTest, OneSideOfOrIsEnough) {
  send("queue_length", 100);
  EXPECT_EQ(why("b > 1 or c > 1", 300), "there is no metric `b`");
  EXPECT_EQ(why("queue_length > 1 or c > 1", 300), "");
  EXPECT_TRUE(
      why("queue_length > 1 or queue_lenght < 0", 300).starts_with("in part: there is no metric `queue_lenght`"));
  EXPECT_EQ(why("queue_lenght or vector(0)", 300), "");
  EXPECT_EQ(why("absent(queue_lenght) or queue_lenght > 1", 300), "");
}

TEST_F(MissingDataTest, SidesWithDifferentLabelsNeverMeet) {
  send("calls", 100);
  store.append({{kMetricName, "errors"}, {"code", "500"}, {"job", "app"}}, {kStartMs + 300'000, 1});
  for (const char* expr :
       {"rate(errors[5m]) / rate(calls[5m]) > 0.1", "errors > 1 and calls > 9", "sum by (code, job) (errors) / calls"})
    EXPECT_NE(why(expr, 300).find("only one of them has `code`"), std::string::npos) << expr;
  for (const char* expr :
       {"sum(errors) / sum(calls)", "errors / ignoring (code) calls", "errors / on (job) group_left calls",
        "errors / scalar(calls)", "errors unless calls", R"(label_replace(errors, "code", "", "job", ".*") / calls)"})
    EXPECT_EQ(why(expr, 300), "") << expr;
}

TEST_F(MissingDataTest, AJobsMetricIsNotMissingBeforeItsFirstWindow) {
  jobs.emplace("web_errors", JobMetric{"web", "web", {"host", "job"}, kStartMs + 4'990'000});
  EXPECT_EQ(why(R"(web_errors{host="a"} > 1)", 5000), "");
  EXPECT_EQ(why("errors > 1", 5000), "there is no metric `errors`; did you mean `web_errors`?");
  EXPECT_NE(why(R"(web_errors{hots="a"} > 1)", 5000).find("no label `hots`; did you mean `host`?"), std::string::npos);
  send("web_errors", 60);
  EXPECT_EQ(why("web_errors > 1", 5000), "") << "it is still reading old records";
  EXPECT_EQ(why("web_errors > 1", 5100), "the samples of `web_errors` have stopped");
}

}  // namespace
}  // namespace weir::processor::monitor
