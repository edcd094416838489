#include "processor/monitor/host/monitor.h"

#include <cmath>
#include <filesystem>
#include <fstream>

#include "tests/processor/monitor/host/monitor_world.h"

namespace weir::processor::monitor {
namespace {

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
    w_.monitor.reset();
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
  w_.monitor.reset();
  for (const auto& file : std::filesystem::directory_iterator(directory_))
    if (file.path().extension() == ".sst") std::ofstream(file.path()) << "nonsense";
  w_.restart();
  EXPECT_TRUE(w_.wait_for("a", {1}));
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
  w.nodes.world.run_for(std::chrono::seconds(1));
  w.produce("metrics", {sample("b", 3)});
  ASSERT_TRUE(w.wait_for("b", {1, 2, 3}));
  EXPECT_TRUE(w.nodes.world.run_until([&] { return there() == kSamples; }));
  EXPECT_FALSE(w.monitor->incomplete());
  w.monitor.reset();
  std::filesystem::remove_all(directory);
}

TEST_F(SavedMetrics, AreForgottenWithTheirTopic) {
  ASSERT_EQ(w_.nodes.remove("metrics"), 0);
  ASSERT_EQ(w_.nodes.create("metrics"), 0);
  w_.produce("metrics", {sample("a", 2)});
  EXPECT_TRUE(w_.wait_for("a", {2}));
}

TEST_F(SavedMetrics, AreForgottenIfTheTopicWasReplacedMeanwhile) {
  w_.monitor.reset();
  ASSERT_EQ(w_.nodes.remove("metrics"), 0);
  ASSERT_EQ(w_.nodes.create("metrics"), 0);
  w_.start();
  w_.produce("metrics", {sample("a", 2)});
  EXPECT_TRUE(w_.wait_for("a", {2}));
  EXPECT_EQ(w_.values("b"), std::vector<double>{});
}

}  // namespace
}  // namespace weir::processor::monitor
