#include "processor/monitor/host/monitor.h"

#include <cmath>
#include <filesystem>
#include <fstream>
#include <numeric>

#include "processor/expr/text.h"
#include "processor/sql/binders/binder.h"
#include "tests/processor/monitor/host/monitor_world.h"

namespace weir::processor::monitor {
namespace monitor_test {

std::string sample(const std::string& name, double value) {
  return "{\"name\":\"" + name + "\",\"value\":" + std::to_string(value) + "}";
}

TEST(Monitor, KeepsTheSamplesOfItsTopics) {
  MonitorWorld w;
  ASSERT_EQ(w.nodes.create("metrics", 2), 0);
  ASSERT_EQ(w.nodes.create("other"), 0);
  w.produce("metrics", {sample("a", 1), "no sample", sample("b", 2)});
  w.produce("metrics", {sample("c", 3)}, 1);
  w.produce("other", {sample("d", 4)});
  EXPECT_TRUE(w.wait_for("b", {2}));
  EXPECT_TRUE(w.wait_for("c", {3}));
  EXPECT_EQ(w.values("a"), std::vector<double>{1});
  EXPECT_EQ(w.values("d"), std::vector<double>{});
}

TEST(Monitor, ReadsItsTopicsAgainAfterARestart) {
  MonitorWorld w;
  ASSERT_EQ(w.nodes.create("metrics"), 0);
  w.produce("metrics", {sample("a", 1)});
  ASSERT_TRUE(w.wait_for("a", {1}));
  w.restart();
  ASSERT_TRUE(w.wait_for("a", {1}));
  w.produce("metrics", {sample("a", 2)});
  EXPECT_TRUE(w.wait_for("a", {1, 2}));
}

TEST(Monitor, FollowsATopicThatIsRecreated) {
  MonitorWorld w;
  for (double round : {1, 2, 3}) {
    ASSERT_EQ(w.nodes.create("metrics"), 0);
    const std::string name = "m" + std::to_string(static_cast<int>(round));
    w.produce("metrics", {sample(name, round)});
    ASSERT_TRUE(w.wait_for(name, {round})) << name;
    ASSERT_EQ(w.nodes.remove("metrics"), 0);
  }
}

/// How many samples a query sees.
Result<std::string> count_samples(MonitorWorld& w) {
  std::optional<Result<std::string>> out;
  w.monitor->query(
      auth::Rights(),
      [](const SeriesSource& source, const promql::QueryLimits&) -> Result<std::string> {
        TRY_ASSIGN(const std::vector<Series> all, source.select({}, 0, INT64_MAX, SIZE_MAX));
        size_t samples = 0;
        for (const Series& series : all) samples += series.samples.size();
        return std::to_string(samples);
      },
      [&](Result<std::string> result) { out = std::move(result); });
  EXPECT_TRUE(w.nodes.world.run_until([&] { return out.has_value(); }));
  return *out;
}

/// The first answer that is not "unavailable".
std::string first_count(MonitorWorld& w) {
  for (int i = 0; i < 10'000; ++i) {
    const Result<std::string> count = count_samples(w);
    if (count.code() != ErrorCode::broker_not_available) return count ? *count : count.error().detail;
    w.nodes.world.run_for(1ms);
  }
  return w.monitor->loaded().error().detail;
}

TEST(Monitor, AnswersNoQueryBeforeItHasTheWholeHistory) {
  MonitorWorld w;
  ASSERT_EQ(w.nodes.create("metrics", 2), 0);
  for (int batch = 0; batch < 20; ++batch) {
    std::vector<std::string> some;
    for (int i = 0; i < 500; ++i) some.push_back(sample(fmt::format("m{}_{}", batch, i), i));
    w.produce("metrics", some, batch % 2);
  }
  w.restart();
  EXPECT_EQ(w.monitor->loaded().code(), ErrorCode::broker_not_available);
  EXPECT_EQ(first_count(w), "10000");
  EXPECT_TRUE(w.monitor->loaded());
}

TEST(Monitor, LoadsNothingInSafeMode) {
  MonitorWorld w;
  ASSERT_EQ(w.nodes.create("metrics"), 0);
  w.produce("metrics", {sample("a", 1)});
  w.stop();
  w.local = std::make_unique<broker::LocalNode>(w.nodes.node().services(), true);
  w.start();
  w.nodes.world.run_for(5s);
  EXPECT_EQ(w.values("a"), std::vector<double>{});
  EXPECT_NE(count_samples(w).error().detail.find("safe mode"), std::string::npos);
}

TEST(Monitor, AnExceptionCostsOneBatchOrOneQuery) {
  MonitorWorld w;
  ASSERT_EQ(w.nodes.create("metrics"), 0);
  ASSERT_EQ(first_count(w), "0");
  service::g_inject_fault = [](const service::FaultScope&) { throw std::bad_alloc(); };
  w.produce("metrics", {sample("a", 1)});
  w.nodes.world.run_for(1s);
  const Result<std::string> failed = count_samples(w);
  service::g_inject_fault = nullptr;
  EXPECT_NE(failed.error().detail.find("out of memory"), std::string::npos);
  w.produce("metrics", {sample("a", 2)});
  EXPECT_TRUE(w.wait_for("a", {2}));
  EXPECT_EQ(first_count(w), "1");
}

/// A job whose rows the test writes, and a dashboard.
class ResultsOfJobs : public ::testing::Test {
 protected:
  struct Dashboard final : service::SeriesSink {
    void table(service::SeriesTable t) override { tables.insert(t.job); }
    void rows(std::vector<service::SeriesRow> some) override {
      for (const service::SeriesRow& row : some) numbers.push_back(static_cast<int>(*row.metrics.at(0)));
    }
    void drop(std::string job) override { tables.erase(job); }
    std::set<std::string> tables;
    std::vector<int> numbers;
  };

  void announce(const std::string& topic = "out") {
    w_.monitor->set_series_sink(dashboard_);
    w_.results->on_job({.id = "1", .name = "j"}, *compile(fmt::format(R"(
      CREATE TABLE calls (ts TIMESTAMP_LTZ(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'kafka', 'topic' = 'in', 'format' = 'json');
      CREATE TABLE counts (window_end TIMESTAMP(3), n BIGINT) WITH ('connector' = 'kafka', 'topic' = '{}', 'format' = 'json');
      INSERT INTO counts SELECT window_end, COUNT(*) FROM TABLE(TUMBLE(TABLE calls, DESCRIPTOR(ts), INTERVAL '1' SECOND))
        GROUP BY window_start, window_end;)",
                                                                      topic)));
  }
  /// The rows are numbered, and a second apart.
  void write(int count, const std::string& topic = "out") {
    for (const int end = written_ + count; written_ < end;) {
      std::vector<std::string> some;
      for (; written_ < end && some.size() < 1000; ++written_) {
        std::string time;
        append_timestamp(time, first_ms_ + written_ * 1000);
        some.push_back(fmt::format(R"({{"window_end":"{}","n":{}}})", time, written_));
      }
      w_.produce(topic, some);
    }
  }
  bool shows_the_last_row() {
    return w_.nodes.world.run_until([&] { return !shown().empty() && shown().back() == written_ - 1; });
  }
  const std::vector<int>& shown() const { return dashboard_->numbers; }

  MonitorWorld w_;
  const std::shared_ptr<Dashboard> dashboard_ = std::make_shared<Dashboard>();
  int64_t first_ms_ = w_.nodes.node_wall_now() - 80'000'000;
  int written_ = 0;
};

TEST_F(ResultsOfJobs, BelongToTheHistory) {
  ASSERT_EQ(w_.nodes.create("out"), 0);
  ASSERT_EQ(w_.nodes.create(host::kJobsTopic), 0);
  write(3000);
  w_.restart();
  bool known = false;
  w_.monitor->wait_for_jobs([&](Offset) { return known; });
  w_.nodes.world.run_for(5s);
  EXPECT_NE(count_samples(w_).error().detail.find("the jobs in topic __weir_jobs"), std::string::npos);
  announce();
  known = true;
  EXPECT_EQ(first_count(w_), "3000");
}

TEST_F(ResultsOfJobs, AreShownNewestFirstAndThenEachOnce) {
  ASSERT_EQ(w_.nodes.create("out"), 0);
  write(5000);
  announce();
  ASSERT_TRUE(shows_the_last_row());
  for (int i = 0; i < 5; ++i) {
    write(100);
    ASSERT_TRUE(shows_the_last_row());
  }
  std::vector<int> newest(RecordFeed::kBacklogRows + 500);
  std::iota(newest.begin(), newest.end(), 5000 - RecordFeed::kBacklogRows);
  EXPECT_EQ(shown(), newest);
  EXPECT_EQ(first_count(w_), "5500");
  EXPECT_EQ(dashboard_->tables, std::set<std::string>{"j"});
  w_.results->on_job_gone("j");
  write(1);
  w_.nodes.world.run_for(5s);
  EXPECT_EQ(shown(), newest);
  EXPECT_TRUE(dashboard_->tables.empty());
}

TEST_F(ResultsOfJobs, OfAFloodAreAllKeptAndOnlySomeAreShown) {
  announce();
  ASSERT_EQ(w_.nodes.create("out"), 0);
  write(40'000);
  ASSERT_TRUE(shows_the_last_row());
  EXPECT_LT(shown().size(), 20'000u);
  w_.nodes.world.run_for(5s);
  EXPECT_EQ(first_count(w_), "40000");
}

TEST_F(ResultsOfJobs, AreShownEvenIfTheyAreNoSeries) {
  first_ms_ = 0;
  for (const char* topic : {"out", "metrics"}) {
    ASSERT_EQ(w_.nodes.create(topic), 0);
    write(3, topic);
    w_.nodes.world.run_for(1s);
    announce(topic);
    ASSERT_TRUE(shows_the_last_row());
    write(1, topic);
    ASSERT_TRUE(shows_the_last_row());
    w_.results->on_job_gone("j");
  }
  EXPECT_EQ(shown(), (std::vector<int>{0, 1, 2, 3, 4, 5, 6, 7}));
  EXPECT_EQ(first_count(w_), "0");
}

/// A monitor that has saved the sample a = 1.
class SavedMetrics : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(w_.nodes.create("metrics"), 0);
    w_.produce("metrics", {sample("a", 1)});
    ASSERT_TRUE(w_.wait_for("a", {1}));
    w_.nodes.world.run_for(std::chrono::minutes(11));
    w_.produce("metrics", {sample("b", 1)});
    ASSERT_TRUE(w_.wait_for("b", {1}));
    ASSERT_TRUE(std::filesystem::exists(directory_));
  }
  void TearDown() override {
    w_.stop();
    std::filesystem::remove_all(directory_);
  }
  uint64_t added() const { return w_.monitor->usage().count(processor::SampleOutcome::added); }

  const std::string directory_ = ::testing::TempDir() + "weir-saved-metrics-" + std::to_string(::getpid());
  MonitorWorld w_{{"metrics"}, directory_};
};

TEST_F(SavedMetrics, AreNotReadFromTheTopicAgain) {
  w_.restart();
  w_.produce("metrics", {sample("a", 2)});
  EXPECT_TRUE(w_.wait_for("a", {1, 2}));
  EXPECT_EQ(added(), 1u);
}

TEST_F(SavedMetrics, ComeFromTheTopicIfTheirFilesAreDamaged) {
  w_.stop();
  for (const auto& file : std::filesystem::directory_iterator(directory_))
    if (file.path().extension() == ".sst") std::ofstream(file.path()) << "nonsense";
  w_.restart();
  EXPECT_TRUE(w_.wait_for("a", {1}));
  EXPECT_TRUE(std::filesystem::exists(directory_ + "/damaged"));
  w_.produce("metrics", {sample("a", 2)});
  EXPECT_TRUE(w_.wait_for("a", {1, 2}));
}

TEST(Monitor, ReadsItsTopicsAgainIfFilesAreDamagedWhileItRuns) {
  constexpr int kSamples = 40'000;  // more than fit into memory
  const std::string directory = ::testing::TempDir() + "weir-damaged-metrics-" + std::to_string(::getpid());
  MonitorWorld w({"metrics"}, directory, {.bytes_max = 256 << 10});
  ASSERT_EQ(w.nodes.create("metrics"), 0);
  w.nodes.world.run_for(std::chrono::minutes(2));
  w.produce("metrics", {sample("b", 1)});
  ASSERT_TRUE(w.wait_for("b", {1}));
  const WallMillis now = w.nodes.node_wall_now();
  for (int i = 0; i < kSamples;) {
    std::vector<std::string> some;
    for (int end = i + 1000; i < end; ++i)
      some.push_back(
          fmt::format(R"({{"name":"a","value":{},"timestamp":{}}})", std::sin(i), now - (kSamples - i) * 2000));
    w.produce("metrics", some);
  }
  auto there = [&] { return static_cast<int>(w.values("a").size()); };
  ASSERT_TRUE(w.nodes.world.run_until([&] { return there() == kSamples; }));
  w.restart();  // now they are in files, and no cache has them
  w.produce("metrics", {sample("b", 2)});
  ASSERT_TRUE(w.wait_for("b", {1, 2}));
  for (const auto& file : std::filesystem::directory_iterator(directory))
    if (file.path().extension() == ".sst") std::ofstream(file.path()) << "nonsense";
  ASSERT_LT(there(), kSamples) << "the damage has no effect";
  EXPECT_EQ(first_count(w), std::to_string(kSamples + 2));
  w.nodes.world.run_for(std::chrono::seconds(1));
  w.produce("metrics", {sample("b", 3)});
  ASSERT_TRUE(w.wait_for("b", {1, 2, 3}));
  EXPECT_TRUE(w.nodes.world.run_until([&] { return there() == kSamples; }));
  EXPECT_FALSE(w.monitor->incomplete());
  w.stop();
  std::filesystem::remove_all(directory);
}

TEST_F(SavedMetrics, AreForgottenWithTheirTopic) {
  ASSERT_EQ(w_.nodes.remove("metrics"), 0);
  ASSERT_EQ(w_.nodes.create("metrics"), 0);
  w_.produce("metrics", {sample("a", 2)});
  EXPECT_TRUE(w_.wait_for("a", {2}));
}

TEST_F(SavedMetrics, AreForgottenIfTheTopicWasReplacedMeanwhile) {
  w_.stop();
  ASSERT_EQ(w_.nodes.remove("metrics"), 0);
  ASSERT_EQ(w_.nodes.create("metrics"), 0);
  w_.start();
  w_.produce("metrics", {sample("a", 2)});
  EXPECT_TRUE(w_.wait_for("a", {2}));
  EXPECT_EQ(w_.values("b"), std::vector<double>{});
}

}  // namespace monitor_test
}  // namespace weir::processor::monitor
