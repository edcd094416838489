// Which windows the series, the wall and the history have after a job has replaced another that saw more of the input.
#include "processor/monitor/host/job_succession.h"

#include <simdjson.h>

#include <map>

#include "processor/monitor/results/result_search.h"
#include "processor/monitor/results/result_topic.h"
#include "tests/processor/monitor/results/written_results.h"

namespace weir::processor::monitor {
namespace {

class SucceedingJobs : public testing::Test {
 protected:
  static constexpr int64_t kMinuteMs = 60'000, kNowMs = 1'800'000'000'000, kMinutes = 600;
  /// The number of each window, by how many minutes ago it began.
  using Numbers = std::map<int64_t, double>;

  SucceedingJobs() { store_.advance(kNowMs); }

  static std::vector<int64_t> minutes(int64_t from, int64_t to, std::vector<int64_t> before = {}) {
    for (int64_t ago = from; ago >= to; --ago) before.push_back(ago);
    return before;
  }

  /// Runs a job that gives `number` for each of these minutes, and expects it to replace only those.
  void run_job(int number, const std::vector<int64_t>& minutes_ago, const std::string& more_columns = "",
               const std::string& having = "") {
    const auto plan = connected_plan(fmt::format(
        "{} CREATE TABLE o WITH ('connector' = 'kafka', 'topic' = 'o', 'format' = 'json') AS SELECT window_end, "
        "COUNT(*) * {} AS n{} FROM TABLE(TUMBLE(TABLE calls, DESCRIPTOR(et), INTERVAL '1' MINUTE)) "
        "GROUP BY window_start, window_end {};",
        kCalls, number, more_columns, having));
    std::vector<std::string> records;
    for (const int64_t ago : minutes_ago) {
      records.push_back(fmt::format(R"({{"ts":{}}})", kNowMs - ago * kMinuteMs));
      if (ago <= kMinutes) expected_[ago] = number;
    }
    const std::string id = "job" + std::to_string(number);
    for (const WrittenRow& row : written_rows(plan, records, id, kNowMs + number)) rows_.push_back(row);
    table_ = ResultTable::of(plan, {"j", id, kNowMs + number}).at(0);
    ResultTopic topic({table_});
    topic.begin(jobs_, false);
    read_rows(topic, {&store_, &jobs_});
  }

  void expect_everywhere() {
    EXPECT_EQ(in_series(), expected_);
    EXPECT_EQ(on_wall(), expected_);
    EXPECT_EQ(in_history(), expected_);
  }

  Numbers expected_;

 private:
  static void add(Numbers& to, int64_t end_ms, double number) {
    if (const int64_t ago = (kNowMs - end_ms) / kMinuteMs + 1; ago <= kMinutes) {
      EXPECT_TRUE(to.emplace(ago, number).second) << ago;
    }
  }

  void read_rows(ResultTopic& topic, const RowReader::Targets& to) const {
    service::each_record(BufferChain{batch_of(rows_)}, 0,
                         [&](const wire::RecordView& record) { EXPECT_TRUE(topic.read(record, to).ok()); });
  }

  Numbers in_series() const {
    Numbers out;
    const auto all = store_.select({{kMetricName, LabelMatcher::Kind::equal, "o_n"}}, 0, INT64_MAX, SIZE_MAX);
    for (const Sample& sample : all->at(0).samples) add(out, sample.time_ms, sample.value);
    return out;
  }

  Numbers on_wall() const {
    ResultTopic topic({table_});
    ShownRows shown{.replaces = true};
    while (shown.replaces) {
      shown = {};
      read_rows(topic, {.shown = &shown});
    }
    Numbers out;
    for (const service::SeriesRow& row : shown.rows) add(out, row.window_end_ms, row.metrics.at(0).value());
    return out;
  }

  Numbers in_history() const {
    ResultSearch search(table_, {kNowMs - kMinutes * kMinuteMs, kNowMs, kMinuteMs});
    search.begin({.partitions = {{0, std::ssize(rows_)}}});
    search.take(0, batch_of(rows_));
    Numbers out;
    simdjson::dom::parser parser;
    const simdjson::dom::array rows = parser.parse(search.result())["rows"];
    for (const simdjson::dom::element row : rows) add(out, row["end_ms"], row["mean"].at(0));
    return out;
  }

  std::vector<WrittenRow> rows_;
  ResultTable table_;
  SeriesStore store_{{.retention_ms = 7 * 24 * 60 * kMinuteMs}};
  JobSuccession jobs_;
};

TEST_F(SucceedingJobs, WindowsOfWrongTimesHideNoOthers) {
  constexpr int64_t kYear = 365 * 24 * 60;
  run_job(1, minutes(kMinutes, 1));
  run_job(2, minutes(200, 1, minutes(25 * kYear + 100, 25 * kYear)));
  expect_everywhere();
  run_job(3, minutes(100, 1, {56 * kYear, 3000, 500, 499, 300}));
  expect_everywhere();
  run_job(4, minutes(5, 1, {499}));
  expect_everywhere();
}

TEST_F(SucceedingJobs, AJobWithAFilterAlsoReplacesItsGaps) {
  run_job(1, minutes(kMinutes, 1));
  std::erase_if(expected_, [](const auto& window) { return window.first < 500; });
  run_job(2, {13'000'000, 500, 300}, "", "HAVING COUNT(*) > 0");
  expect_everywhere();
}

TEST_F(SucceedingJobs, EarlierWindowsStayIfTheTableGainsANumber) {
  run_job(1, minutes(kMinutes, 1), ", MAX(x) AS most");
  run_job(2, minutes(100, 1), ", MAX(x) AS most, COUNT(x) AS more");
  expect_everywhere();
}

}  // namespace
}  // namespace weir::processor::monitor
