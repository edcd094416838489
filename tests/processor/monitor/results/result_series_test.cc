#include "processor/monitor/results/result_series.h"

#include <gtest/gtest.h>

#include "processor/monitor/results/result_topic.h"
#include "processor/monitor/results/result_views.h"
#include "tests/processor/monitor/results/written_results.h"

namespace weir::processor::monitor {
namespace result_series_test {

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
  return ResultTable::of(connected_plan(kTables + query), {"j", "1"});
}

wire::RecordView plain_record(const std::string& json) { return {.timestamp = 5, .value = as_bytes(json)}; }

void add_json(ResultTopic& topic, SeriesStore& store, const std::string& json) {
  JobSuccession jobs;
  topic.begin(jobs, false);
  EXPECT_TRUE(topic.read(plain_record(json), {&store, &jobs}).ok());
}

TEST(ResultSeries, EachNumberOfAWindowIsASample) {
  const auto found = tables(R"(INSERT INTO latency SELECT service, window_start, window_end, COUNT(*), AVG(ms)
    FROM TABLE(TUMBLE(TABLE requests, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY service, window_start, window_end;)");
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].topic, "latency-1m");
  ResultTopic topic(found);
  SeriesStore store({});
  store.advance(kEnd + 60'000);
  auto add = [&](const std::string& service, const std::string& window_end, const std::string& n) {
    add_json(topic, store,
             R"({"service":)" + service + R"(,"window_start":"2023-11-14 22:13:00","window_end":"2023-11-14 )" +
                 window_end + R"(","n":)" + n + R"(,"avg_ms":null})");
  };
  add("\"api\"", "22:14:00", "3");
  add("\"api\"", "22:15:00", "4");
  add("\"web\"", "22:14:00", "5");
  add("null", "22:14:00", "6");
  add("\"api\"", "23:59:00", "7");  // a day's window that is still open
  add_json(topic, store, "not JSON");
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
  ResultTopic topic(found);
  SeriesStore store({});
  store.advance(kEnd + 60'000);
  store.name_source(0, "latency-1m");
  constexpr size_t kUsers = 12'000, kKept = 10'000;
  for (const char* window_end : {"22:14:00", "22:15:00"})
    for (size_t user = 0; user < kUsers; ++user)
      add_json(topic, store,
               R"({"service":"u)" + std::to_string(user) +
                   R"(","window_start":"2023-11-14 22:13:00","window_end":"2023-11-14 )" + window_end + R"(","n":1})");
  EXPECT_EQ(store.usage().series, kKept);
  EXPECT_EQ(store.usage().count(processor::SampleOutcome::added), 2 * kKept);
  EXPECT_EQ(store.usage().count(processor::SampleOutcome::too_many), 2 * (kUsers - kKept));
  EXPECT_EQ(store.usage().full_columns, std::set<std::string>{"latency-1m"});
}

TEST(ResultSeries, OnlyTheRowsOwnWindowMakesItTooOld) {
  const auto found = tables(R"(INSERT INTO latency SELECT service, window_start, window_end, COUNT(*), AVG(ms)
    FROM TABLE(TUMBLE(TABLE requests, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY service, window_start, window_end;)");
  ASSERT_EQ(found.size(), 1u);
  ResultTopic topic(found);
  SeriesStore store({});
  store.advance(kEnd + 60'000);
  add_json(topic, store, R"({"service":"api","window_end":"2020-01-01 00:00:00","n":1,"avg_ms":2.0})");
  EXPECT_EQ(store.usage().count(processor::SampleOutcome::too_old), 2u);
  for (const char* service : {R"("\"window_end\":\"2020-01-01 00:00:00\"")", R"({"window_end":"2020-01-01 00:00:00"})"})
    add_json(topic, store, R"({"service":)" + std::string(service) + R"(,"window_end":"2023-11-14 22:14:00","n":1})");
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
    return ResultTopic(tables("INSERT INTO latency " + select))
        .skip_if_too_old(store, *wire::RecordBatchView::parse(batch));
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
  const service::SeriesRow row = found.at(0).shown(*found.at(0).reader()->read(plain_record(
      R"({"service":"1.50","window_start":"2023-11-14 22:13:00","window_end":"2023-11-14 22:14:00","n":9007199254740993 ,"avg_ms":null})")));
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

TEST(ResultSeries, WindowsAroundTheEndOfSummerTimeStayInOrder) {
  constexpr int64_t kMidnight = 1'698'530'400'000, kHalfHour = 1'800'000;  // 2023-10-29 in Berlin
  const auto plan = connected_plan(std::string("SET 'table.local-time-zone' = 'Europe/Berlin';") + kCalls + R"(
    CREATE TABLE o (s TIMESTAMP(3), n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'o', 'format' = 'csv');
    INSERT INTO o SELECT window_start, COUNT(*) FROM TABLE(TUMBLE(TABLE calls, DESCRIPTOR(et), INTERVAL '30' MINUTE))
      GROUP BY window_start, window_end;)");
  std::vector<std::string> calls;
  for (int i = 3; i < 9; ++i) calls.push_back(fmt::format(R"({{"ts":{}}})", kMidnight + i * kHalfHour));
  const auto reader = ResultTable::of(plan, {"j", "1"}).at(0).reader();
  std::string found;
  service::each_record(BufferChain{batch_of(written_rows(plan, calls, "1", 5))}, 0,
                       [&](const wire::RecordView& record) {
                         const ResultRow* row = reader->read(record);
                         ASSERT_NE(row, nullptr);
                         found += fmt::format("{}-{}:{} ", (row->start_ms - kMidnight) / kHalfHour,
                                              (row->end_ms - kMidnight) / kHalfHour, row->numbers.at(0).value_or(-1));
                       });
  EXPECT_EQ(found, "3-4:1 4-5:2 5-8:2 8-9:1 ") << "the windows of the repeated hour hold both of its passes";
}

TEST(ResultSeries, ADeletionTakesItsSampleBack) {
  ResultTopic topic(tables(R"(CREATE TABLE rare (k_service STRING, k_end TIMESTAMP(3), n BIGINT,
      PRIMARY KEY (k_service, k_end) NOT ENFORCED) WITH ('connector' = 'upsert-kafka', 'topic' = 'rare',
      'key.format' = 'json', 'key.fields-prefix' = 'k_', 'value.format' = 'json', 'value.fields-include' = 'EXCEPT_KEY');
    INSERT INTO rare SELECT service, window_end, COUNT(*) FROM TABLE(TUMBLE(TABLE requests, DESCRIPTOR(ts), INTERVAL '1' MINUTE))
      GROUP BY service, window_end HAVING COUNT(*) < 2;)"));
  SeriesStore store({});
  store.advance(kEnd);
  JobSuccession jobs;
  topic.begin(jobs, false);
  ShownRows shown;
  const std::string key = R"({"service":"api","end":"2023-11-14 22:14:00"})", value = R"({"n":1})";
  const auto sample_after = [&](const wire::RecordView& record) {
    EXPECT_TRUE(topic.read(record, {&store, &jobs, &shown}).ok());
    const auto all = store.select({}, kEnd, kEnd, 10).value();
    return all.size() == 1 && all[0].samples.size() == 1 ? all[0].samples[0].value : -1;
  };
  EXPECT_EQ(sample_after({.key = as_bytes(key), .value = as_bytes(value)}), 1);
  EXPECT_TRUE(is_stale(sample_after({.key = as_bytes(key)})));
  ASSERT_EQ(shown.rows.size(), 2u);
  EXPECT_EQ(shown.rows[1].keys, std::vector<std::string>{"api"});
  EXPECT_EQ(shown.rows[1].window_start_ms, kEnd - 60'000);
  EXPECT_FALSE(shown.rows[1].metrics.at(0));
}

service::JobResultView described(const std::string& columns, const std::string& options, const std::string& select) {
  const auto plan = connected_plan(fmt::format(
      R"({} CREATE TABLE o (code INT, {}) WITH ({}); INSERT INTO o SELECT code, {}
        FROM TABLE(TUMBLE(TABLE calls, DESCRIPTOR(et), INTERVAL '1' MINUTE)) GROUP BY code, window_start, window_end;)",
      kCalls, columns, options, select));
  return describe_results(*plan, {"metrics"}).at(0);
}

TEST(ResultViews, NameTheMetricsAndWhatIsLeftOut) {
  const std::string json = "'connector' = 'kafka', 'format' = 'json', 'topic' = ";
  const service::JobResultView view = described("`error rate` DECIMAL(9, 3), worst STRING", json + "'o'",
                                                "COUNT(*) * 0.5, MAX(host)");
  EXPECT_EQ(view.keys, std::vector<std::string>{"code"});
  EXPECT_EQ(view.metrics, std::vector<std::string>{"o_error_rate"});
  ASSERT_EQ(view.left_out.size(), 1u);
  EXPECT_TRUE(view.left_out[0].starts_with("`worst` is not a metric, because it is STRING")) << view.left_out[0];
  EXPECT_TRUE(described("n BIGINT", json + "'metrics'", "COUNT(*)").metrics.empty());
}

TEST(ResultViews, KeysAreTagsOfPointsUnlessTheTableNamesOthers) {
  const std::string influx = "'connector' = 'influxdb', 'url' = 'http://127.0.0.1:1', 'bucket' = 'b'";
  EXPECT_EQ(described("worst STRING, n BIGINT", influx, "MAX(host), COUNT(*)").left_out.size(), 1u);
  const auto other = described("worst STRING, n BIGINT", influx + ", 'tags' = 'worst'", "MAX(host), COUNT(*)");
  EXPECT_TRUE(other.left_out.back().starts_with("The key `code` is not a tag")) << other.left_out.back();
}

}  // namespace result_series_test
}  // namespace weir::processor::monitor
