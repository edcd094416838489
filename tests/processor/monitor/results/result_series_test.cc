#include "processor/monitor/results/result_series.h"

#include <gtest/gtest.h>

#include "processor/sql/binder.h"

namespace weir::processor::monitor {
namespace {

using processor::SeriesStore;

constexpr int64_t kEnd = 1'700'000'040'000;  // 2023-11-14 22:14
using Values = std::vector<std::pair<int64_t, double>>;

Values values(const std::vector<processor::Series>& all, const processor::Labels& labels) {
  Values out;
  for (const processor::Series& series : all)
    if (series.labels == labels)
      for (const processor::Sample& s : series.samples) out.emplace_back(s.time_ms, s.value);
  return out;
}

constexpr const char* kTables = R"(
CREATE TABLE requests (service STRING, ms DOUBLE, ts TIMESTAMP_LTZ(3), WATERMARK FOR ts AS ts)
  WITH ('connector' = 'kafka', 'topic' = 'requests', 'format' = 'json');
CREATE TABLE latency (service STRING, window_start TIMESTAMP(3), window_end TIMESTAMP(3), n BIGINT, avg_ms DOUBLE)
  WITH ('connector' = 'kafka', 'topic' = 'latency-1m', 'format' = 'json');
CREATE TABLE slow (service STRING, ms DOUBLE) WITH ('connector' = 'kafka', 'topic' = 'slow', 'format' = 'json');
)";

std::vector<ResultTable> tables(const std::string& query) {
  auto job = processor::compile(kTables + query);
  EXPECT_TRUE(job) << job.error().message();
  return ResultTable::of(*job, "j");
}

TEST(ResultSeries, EachNumberOfAWindowIsASample) {
  const auto found = tables(R"(INSERT INTO latency SELECT service, window_start, window_end, COUNT(*), AVG(ms)
    FROM TABLE(TUMBLE(TABLE requests, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY service, window_start, window_end;)");
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].topic, "latency-1m");
  SeriesStore store({});
  store.advance(kEnd + 60'000);
  auto add = [&](const std::string& service, const std::string& window_end, const std::string& n) {
    found[0].add(store,
                 R"({"service":)" + service + R"(,"window_start":"2023-11-14 22:13:00","window_end":"2023-11-14 )" +
                     window_end + R"(","n":)" + n + R"(,"avg_ms":null})",
                 5);
  };
  add("\"api\"", "22:14:00", "3");
  add("\"api\"", "22:15:00", "4");
  add("\"web\"", "22:14:00", "5");
  add("null", "22:14:00", "6");
  add("\"api\"", "23:59:00", "7");  // a day's window that is still open
  found[0].add(store, "not JSON", 5);
  const auto series = *store.select({}, 0, INT64_MAX, SIZE_MAX);
  ASSERT_EQ(series.size(), 3u) << "NULL is no sample";
  EXPECT_EQ(values(series, {{"__name__", "latency_n"}, {"service", "api"}}), (Values{{kEnd, 3}, {kEnd + 60'000, 4}}));
  EXPECT_EQ(values(series, {{"__name__", "latency_n"}, {"service", "web"}}), (Values{{kEnd, 5}}));
  EXPECT_EQ(values(series, {{"__name__", "latency_n"}}), (Values{{kEnd, 6}}));
  EXPECT_EQ(store.usage().count(processor::SampleOutcome::too_new), 1u);
}

TEST(ResultSeries, ARowPerUserLeavesRoomForOtherMetrics) {
  const auto found = tables(R"(INSERT INTO latency SELECT service, window_start, window_end, COUNT(*), AVG(ms)
    FROM TABLE(TUMBLE(TABLE requests, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY service, window_start, window_end;)");
  ASSERT_EQ(found.size(), 1u);
  SeriesStore store({});
  store.advance(kEnd + 60'000);
  constexpr size_t kUsers = 12'000, kKept = 10'000;
  for (const char* window_end : {"22:14:00", "22:15:00"})
    for (size_t user = 0; user < kUsers; ++user)
      found[0].add(store,
                   R"({"service":"u)" + std::to_string(user) +
                       R"(","window_start":"2023-11-14 22:13:00","window_end":"2023-11-14 )" + window_end +
                       R"(","n":1})",
                   5);
  EXPECT_EQ(store.usage().series, kKept);
  EXPECT_EQ(store.usage().count(processor::SampleOutcome::added), 2 * kKept);
  EXPECT_EQ(store.usage().count(processor::SampleOutcome::too_many), 2 * (kUsers - kKept));
}

TEST(ResultSeries, OnlyTheRowsOwnWindowMakesItTooOld) {
  const auto found = tables(R"(INSERT INTO latency SELECT service, window_start, window_end, COUNT(*), AVG(ms)
    FROM TABLE(TUMBLE(TABLE requests, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY service, window_start, window_end;)");
  ASSERT_EQ(found.size(), 1u);
  SeriesStore store({});
  store.advance(kEnd + 60'000);
  found[0].add(store, R"({"service":"api","window_end":"2020-01-01 00:00:00","n":1,"avg_ms":2.0})", 5);
  EXPECT_EQ(store.usage().count(processor::SampleOutcome::too_old), 2u);
  for (const char* service : {R"("\"window_end\":\"2020-01-01 00:00:00\"")", R"({"window_end":"2020-01-01 00:00:00"})"})
    found[0].add(store, R"({"service":)" + std::string(service) + R"(,"window_end":"2023-11-14 22:14:00","n":1})", 5);
  EXPECT_EQ(store.usage().count(processor::SampleOutcome::added), 2u);
}

TEST(ResultSeries, ABatchIsSkippedOnlyIfAllOfItsRowsAreTooOld) {
  SeriesStore store({});
  store.advance(kEnd + 60'000);
  auto skips = [&](const std::string& select, const std::vector<std::string>& years) {
    wire::RecordBatchBuilder rows;
    for (const std::string& year : years)
      rows.append(5, std::nullopt, as_bytes(R"({"window_end":")" + year + R"(-11-14 22:14:00","n":1,"avg_ms":2.0})"));
    const Buffer batch = rows.build();
    return tables("INSERT INTO latency " + select).at(0).skip_if_too_old(store, *wire::RecordBatchView::parse(batch));
  };
  const std::string from = " FROM TABLE(TUMBLE(TABLE requests, DESCRIPTOR(ts), INTERVAL '1' MINUTE))";
  const std::string grouped = "SELECT service, window_start, window_end, COUNT(*), AVG(ms)" + from +
                              " GROUP BY service, window_start, window_end;";
  EXPECT_FALSE(skips(grouped, {"2020", "2021", "2023"}));
  EXPECT_FALSE(skips(grouped, {"2020", "2023"}));
  EXPECT_FALSE(skips(grouped, {"2023"}));
  EXPECT_FALSE(skips("SELECT service, window_start, window_end, 1, ms" + from + ";", {"2020", "2023", "2021"}))
      << "without GROUP BY, rows come in the order of their records";
  EXPECT_EQ(store.usage().count(processor::SampleOutcome::too_old), 0u);
  EXPECT_TRUE(skips(grouped, {"2020", "2021", "2022"}));
  EXPECT_TRUE(skips(grouped, {"2020"}));
  EXPECT_EQ(store.usage().count(processor::SampleOutcome::too_old), 8u);
}

TEST(ResultSeries, ARowOnTheDashboardKeepsAllDigits) {
  const auto found = tables(R"(INSERT INTO latency SELECT service, window_start, window_end, COUNT(*), AVG(ms)
    FROM TABLE(TUMBLE(TABLE requests, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY service, window_start, window_end;)");
  const service::SeriesRow row = found.at(0).shown(*ResultRow::parse(
      R"({"service":1.50,"window_start":"2023-11-14 22:13:00","window_end":"2023-11-14 22:14:00","n":9007199254740993 ,"avg_ms":null})",
      5));
  EXPECT_EQ(row.job + " " + row.table, "j latency");
  EXPECT_EQ(row.keys, std::vector<std::string>{"1.50"});
  EXPECT_EQ(row.window_start_ms, kEnd - 60'000);
  EXPECT_EQ(row.window_end_ms, kEnd);
  EXPECT_EQ(row.metrics, (std::vector<std::optional<double>>{9007199254740992.0, std::nullopt}));
  EXPECT_EQ(row.exact, (decltype(row.exact){{0, "9007199254740993"}}));
}

TEST(ResultSeries, RowsWithoutWindowsAreNotSeries) {
  EXPECT_TRUE(tables("INSERT INTO slow SELECT service, ms FROM requests WHERE ms > 100;").empty());
}

}  // namespace
}  // namespace weir::processor::monitor
