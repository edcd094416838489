#include <unistd.h>

#include <filesystem>
#include <map>

#include "tests/processor/monitor/host/monitor_world.h"
#include "tests/processor/monitor/results/written_results.h"

namespace weir::processor::monitor {
namespace {

/// A node that keeps its series on disk, and jobs that sum up `x` for each second.
class ReplacedJob : public ::testing::Test {
 protected:
  struct Wall final : service::SeriesSink {
    void table(service::SeriesTable /*table*/) override {}
    void rows(std::vector<service::SeriesRow> some) override {
      for (const service::SeriesRow& row : some) sums[{row.window_end_ms, row.keys}] = row.metrics.at(0).value_or(-1);
    }
    void drop(std::string /*job*/) override { sums.clear(); }
    std::map<std::pair<WallMillis, std::vector<std::string>>, double> sums;
  };
  static constexpr int kSeconds = 600;  // Some samples are then in full blocks.

  void SetUp() override { ASSERT_EQ(w_.nodes.create("o"), 0); }
  void TearDown() override {
    w_.stop();
    std::filesystem::remove_all(directory_);
  }

  void announce(const std::string& id, const std::string& key) {
    plan_ = connected_plan(fmt::format(
        R"({0} CREATE TABLE o (e TIMESTAMP(3), {1} total INT) WITH ('connector' = 'kafka', 'topic' = 'o', 'format' = 'json');
          INSERT INTO o SELECT window_end, {2} SUM(x) FROM TABLE(TUMBLE(TABLE calls, DESCRIPTOR(et), INTERVAL '1' SECOND))
          GROUP BY {2} window_start, window_end;)",
        kCalls, key.empty() ? "" : key + " STRING,", key.empty() ? "" : key + ","));
    w_.results->on_job_gone("j");
    w_.monitor->set_series_sink(wall_);
    w_.results->on_job({.id = id_ = id, .name = "j", .created_ms = w_.nodes.node_wall_now()}, *plan_);
    w_.nodes.world.run_for(2s);
  }
  void write(int from, int end, const std::string& host, int x) {
    std::vector<std::string> calls;
    for (int64_t second = from; second < end; ++second)
      calls.push_back(fmt::format(R"({{"ts":{},"host":"{}","x":{}}})", first_ms_ + second * 1000, host, x));
    w_.produce_batch("o", batch_of(written_rows(plan_, calls, id_, w_.nodes.node_wall_now())));
    w_.nodes.world.run_for(2s);
  }
  void restart(const std::string& key) {
    w_.nodes.world.run_for(std::chrono::minutes(2));
    w_.produce("o", {"no row, but the series are saved"});
    w_.nodes.world.run_for(2s);
    w_.restart();
    announce(id_, key);
  }
  void expect_total(double expected) {
    double stored = 0, shown = 0;
    for (const double value : w_.values("o_total")) stored += value;
    for (const auto& [window, value] : wall_->sums) shown += value;
    EXPECT_EQ(stored, expected);
    EXPECT_EQ(shown, expected);
  }

  const std::string directory_ = ::testing::TempDir() + "weir-replaced-job-" + std::to_string(::getpid());
  MonitorWorld w_{{"metrics"}, directory_};
  const std::shared_ptr<Wall> wall_ = std::make_shared<Wall>();
  const int64_t first_ms_ = w_.nodes.node_wall_now() / 1000 * 1000 - 3'600'000;
  std::shared_ptr<const CompiledJob> plan_;
  std::string id_;
};

TEST_F(ReplacedJob, WindowsThatAreNotComputedAgainStay) {
  announce("old", "host");
  write(0, kSeconds, "a", 1);
  restart("host");
  announce("new", "host");
  expect_total(kSeconds);
  write(100, 200, "b", 1000);
  expect_total(100 + 100'000);
  restart("host");
  write(200, kSeconds, "a", 1000);
  expect_total(100 + 500'000);
}

TEST_F(ReplacedJob, FewerKeysDoubleNothingEvenIfTheNodeRestartsBeforeTheFirstRow) {
  announce("old", "host");
  write(0, kSeconds, "a", 1);
  announce("new", "");
  EXPECT_EQ(w_.values("o_total").size(), size_t{kSeconds}) << "the old rows are not taken for rows without a key";
  restart("");
  write(0, kSeconds, "a", 2);
  expect_total(2 * kSeconds);
}

TEST(SeriesOfJobs, DoNotGiveWayToTheKeysOfAnotherJob) {
  constexpr int64_t kNow = 1'700'000'000'000, kHourAgo = kNow - 3'600'000;
  SeriesStore store({.bytes_max = 1 << 20});
  store.advance(kNow);
  const Labels hourly{{kMetricName, "hourly_n"}};
  store.read_from(1);
  store.append(hourly, {kHourAgo, 1});
  store.read_from(2);
  for (int page = 0; page < 3000; ++page)
    store.append({{kMetricName, "pages_n"}, {"page", std::to_string(page)}}, {kHourAgo + 1 + page, 1});
  EXPECT_LT(store.usage().series, 3000u);
  EXPECT_TRUE(store.last_sample(hourly, kHourAgo, kNow));
}

}  // namespace
}  // namespace weir::processor::monitor
