#include "processor/job/input_topics.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "tests/processor/job/job_world.h"

namespace weir::processor {
namespace {

/// A job that copies where its records come from.
struct SeveralTopics : World {
  struct Cluster : FakeSource {
    explicit Cluster(SeveralTopics& of) : FakeSource(of), world(of) {}
    void list(const std::string&, const Listed& done) override {
      std::map<std::string, TopicShape> out;
      for (const auto& [name, partitions] : world.inputs) out[name] = {world.id_of(name), partitions.size()};
      world.later([=] { done(out); });
    }
    void committed(const std::string&, const std::string& topic, const Committed& done) override {
      world.later([done, offsets = world.commits[topic]] { done(offsets); });
    }
    SeveralTopics& world;
  };

  explicit SeveralTopics(const std::string& options) {
    compiled = compile_job(
        "CREATE TABLE i (v INT, topic STRING METADATA, `partition` INT METADATA) WITH ('connector'='kafka', "
        "'format'='csv', " +
        options +
        "); CREATE TABLE o WITH ('connector'='kafka', 'topic'='out', 'format'='csv') AS SELECT topic, `partition`, v "
        "FROM i");
  }
  void restart(JobRunnerOptions options = {}) {
    runner.reset();
    store.reset();
    runtime.settle();
    runner.emplace(runtime, "job-1", compiled, source.emplace(*this), sink.emplace(*this), store.emplace(*this),
                   std::move(options), JobRunner::Observer());
    runner->start();
    runtime.settle();
  }
  void wait() {
    source->wake();
    for (int i = 0; i < 3; ++i) runtime.advance(std::chrono::seconds(5));
  }
  std::string text() const { return fmt::format("{}", fmt::join(rows(), " ")); }

  std::map<std::string, std::vector<Offset>> commits;
  std::optional<Cluster> source;
  std::optional<FakeSink> sink;
  std::optional<FakeStore> store;
  std::optional<JobRunner> runner;
};

TEST(InputTopics, AListWaitsForAllItsTopics) {
  SeveralTopics w("'topic'='b;a', 'scan.bounded.mode'='latest-offset'");
  w.inputs = {{"b", {{"1"}, {"2"}}}, {"c", {{"3"}}}};
  w.restart();
  EXPECT_EQ(text_of(w.runner->info().wait), "one of the topics `a;b`, which does not exist");
  w.inputs["a"] = {{"4"}};
  w.wait();
  EXPECT_EQ(w.text(), "a,0,4 b,0,1 b,1,2");
  EXPECT_EQ(w.runner->info().state, JobState::finished);
}

TEST(InputTopics, APatternFollowsTopicsThatComeAndGo) {
  SeveralTopics w("'topic-pattern'='t.', 'scan.startup.mode'='latest-offset'");
  w.restart();
  w.inputs["t2"] = {{"1"}};
  w.wait();
  w.inputs["t1"] = {{"2"}};
  w.wait();
  w.inputs.erase("t2");
  w.wait();
  ASSERT_EQ(w.runner->info().inputs[0].partitions.size(), 1u);
  w.inputs["t2"] = {{"3"}};
  ++w.ids["t2"];
  w.inputs["t1"] = {{"4"}};
  ++w.ids["t1"];
  w.restart();
  w.wait();
  EXPECT_EQ(w.text(), "t1,0,2 t1,0,4 t2,0,1 t2,0,3");
}

TEST(InputTopics, ADeletedTopicFailsAJobThatHasToReadItAgain) {
  SeveralTopics w("'topic-pattern'='t.'");
  w.inputs = {{"t1", {{"1"}}}, {"t2", {{"2"}}}};
  w.restart();
  w.inputs.erase("t1");
  w.restart();
  EXPECT_EQ(w.runner->info().state, JobState::failed);
}

TEST(InputTopics, EachRecordComesOnceWhileTopicsAppearAndHostsDie) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SeveralTopics w("'topic-pattern'='t.'");
    SplitMix64 random(seed);
    std::vector<std::string> expected;
    w.restart();
    for (int v = 0; v < 60; ++v) {
      const std::string name = fmt::format("t{}", random.below(6));
      const size_t partition = random.below(3);
      w.inputs[name].resize(std::max(w.inputs[name].size(), partition + 1));
      w.inputs[name][partition].push_back(std::to_string(v));
      expected.push_back(fmt::format("{},{},{}", name, partition, v));
      if (random.chance(1, 8)) w.sink->lose_from_now_on(random.below(2));
      w.source->wake();
      w.runtime.advance(std::chrono::seconds(random.below(4)));
      if (random.chance(1, 5)) w.restart();
    }
    w.restart();
    w.wait();
    std::ranges::sort(expected);
    ASSERT_EQ(w.rows(), expected) << seed;
  }
}

TEST(InputTopics, ABrokenRecordIsNamedAndSkippedByItsTopic) {
  SeveralTopics w("'topic'='a;b'");
  w.inputs = {{"a", {{"1"}}}, {"b", {{"x"}}}};
  w.restart();
  EXPECT_TRUE(w.runner->info().failure.starts_with("b/0/0: "));
  JobRunnerOptions options;
  options.core.skip.push_back({0, 0, 0, 1, w.runner->info().broken_record->topic});
  w.restart(options);
  EXPECT_EQ(w.text(), "a,0,1");
  EXPECT_EQ(w.runner->info().state, JobState::running);
}

TEST(InputTopics, TheOffsetsOfAGroupAreReadOnce) {
  for (const auto& [reset, rows] :
       std::map<std::string, std::string>{{"earliest", "a,0,2 a,1,3 a,2,4"}, {"latest", "a,0,2"}, {"none", ""}}) {
    SeveralTopics w(
        "'topic'='a', 'scan.startup.mode'='group-offsets', 'properties.group.id'='g', "
        "'properties.auto.offset.reset'='" +
        reset + "'");
    w.inputs["a"] = {std::vector<std::string>{"1", "2"}, {"3"}, {"4"}};
    w.commits["a"] = {1, -1, 7};
    w.restart();
    if (reset == "none") {
      EXPECT_TRUE(w.runner->info().failure.starts_with("group `g` has committed no offset for a/1"));
      continue;
    }
    w.commits["a"] = {0, 0, 0};
    w.restart();
    EXPECT_EQ(w.text(), rows);
  }
}

}  // namespace
}  // namespace weir::processor
