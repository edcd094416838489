#include "broker/diagnosis/history/history.h"

#include <gmock/gmock.h>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "tests/broker/diagnosis/status/history_world.h"

namespace weir::broker {
namespace {

using testing::HasSubstr;

/// What all running nodes give once they have had time, which must be the same. Their views have it before anybody
/// asks.
std::string agreed_history(HistoryWorld& w) {
  w.world.run_for(15s);
  std::vector<std::string> views, documents;
  for (int i = 0; i < w.cluster.size(); ++i)
    if (w.cluster.up(i)) views.push_back(JsonWriter().value(w.histories[i]->recent()).take());
  for (int i = 0; i < w.cluster.size(); ++i)
    if (w.cluster.up(i)) documents.push_back(w.get(i, "/v1/history"));
  EXPECT_THAT(views, testing::Each(views[0]));
  EXPECT_THAT(documents, testing::Each("{\"events\":" + views[0] + ",\"more\":false,\"complete\":true}\n"));
  return documents[0];
}

size_t lines_about(const std::string& history, const char* kind, int machine) {
  return HistoryWorld::count(history, fmt::format(R"("kind":"{}","text":"node {} )", kind, machine + 1));
}

TEST(History, NoEventIsLostOrDoubledWhenItsWriterDies) {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    HistoryWorld w(seed % 2 == 0 ? 4 : 3, seed);  // a fourth node has no replica
    agreed_history(w);
    const int writer = w.leader(kHistoryTopic), other = (writer + 1) % 3;
    w.create(other, "orders");
    w.world.run_for(std::chrono::milliseconds(200 * (seed - 1)));
    seed % 3 == 0 ? w.cluster.machine(writer).pause() : w.cluster.kill(writer);
    w.world.run_for(12s);
    EXPECT_EQ(lines_about(w.get(other, "/v1/history"), "node_down", writer), 1u);
    seed % 3 == 0 ? w.cluster.machine(writer).resume() : (void)w.cluster.start(writer);
    const std::string history = agreed_history(w);
    EXPECT_EQ(HistoryWorld::count(history, "topic orders was created"), 1u) << history;
    EXPECT_EQ(lines_about(history, "node_down", writer), 1u) << history;
    EXPECT_EQ(lines_about(history, "node_up", writer), 2u) << history;
  }
}

TEST(History, SurvivesARollingRestartAndTheDeathOfAllNodes) {
  HistoryWorld w;
  const std::string before = agreed_history(w);
  for (int i = 0; i < 3; ++i) {
    w.cluster.stop(i);
    w.world.run_for(6s);
    w.cluster.reap();
    ASSERT_TRUE(w.cluster.start(i));
    w.await_ready(i);
    w.world.run_for(2s);
  }
  w.create(0, "last-moment");
  for (int i = 0; i < 3; ++i) w.cluster.power_off(i);
  w.cluster.start_all();
  const std::string after = agreed_history(w);
  EXPECT_THAT(after, testing::StartsWith(before.substr(0, before.rfind("],\"more\""))));
  EXPECT_EQ(HistoryWorld::count(after, "is down: it was stopped"), 3u) << after;
  EXPECT_EQ(HistoryWorld::count(after, "topic last-moment was created"), 1u) << after;
  for (int i = 0; i < 3; ++i) EXPECT_EQ(lines_about(after, "node_up", i), 3u) << after;
}

TEST(History, WhatHappensWithoutAQuorumIsShownAndWrittenLater) {
  HistoryWorld w;
  agreed_history(w);
  for (const int i : {1, 2}) w.cluster.kill(i);
  w.world.run_for(60s);
  const std::string alone = w.get(0, "/v1/history");
  EXPECT_EQ(lines_about(alone, "quorum_lost", 0), 1u) << alone;
  EXPECT_THAT(alone, HasSubstr("\"complete\":false"));
  for (const int i : {1, 2}) ASSERT_TRUE(w.cluster.start(i));
  const std::string history = agreed_history(w);
  EXPECT_EQ(lines_about(history, "quorum_lost", 0), 1u) << history;
  for (const int i : {1, 2}) EXPECT_EQ(lines_about(history, "node_down", i), 1u) << history;
}

TEST(History, EachChangeOfAJobIsOneEventHoweverManyNodesSeeIt) {
  HistoryWorld w;
  const auto become = [&](service::JobState state) {
    w.jobs.all.at(0).state = state;
    w.jobs.all.at(0).since_ms = w.cluster.machine(0).wall();
    w.world.run_for(2s);
  };
  w.jobs.all.push_back({.name = "copy", .error = "no memory", .created_ms = w.cluster.machine(0).wall()});
  using enum service::JobState;
  for (const service::JobState state : {running, paused, running, failed}) become(state);
  w.cluster.kill(1);
  ASSERT_TRUE(w.cluster.start(1));
  w.world.run_for(10s);
  w.jobs.all.clear();
  agreed_history(w);
  std::vector<std::string> said;
  for (const service::EventView& event : w.histories[1]->recent())
    if (event.job) said.push_back(event.text);
  EXPECT_THAT(said,
              testing::ElementsAre("job copy was created", "job copy is running", "job copy is paused",
                                   "job copy is running", "job copy has failed: no memory", "job copy was dropped"));
}

TEST(History, AnIdleClusterWritesNothingAndARestartRepeatsNothing) {
  HistoryWorld w(1);
  agreed_history(w);
  const auto records = [&] {
    return w.cluster.node(0)->services().replicas.find({kHistoryTopic, 0})->log_end_offset();
  };
  const Offset before = records();
  w.world.run_for(60s);
  EXPECT_EQ(records(), before);
  w.cluster.kill(0);
  ASSERT_TRUE(w.cluster.start(0));
  agreed_history(w);
  EXPECT_EQ(records(), std::ssize(w.histories[0]->recent()));
}

TEST(History, ANodeThatKeepsNothingHasEventsButNoTopic) {
  HistoryWorld w(1, 1, false);
  EXPECT_EQ(lines_about(agreed_history(w), "node_up", 0), 1u);
  EXPECT_TRUE(w.cluster.node(0)->services().image().topics.empty());
}

TEST(History, ARangeIsChecked) {
  HistoryWorld w(1);
  EXPECT_THAT(w.get(0, "/v1/history", "from_ms=&to_ms=&limit=1"), HasSubstr("\"more\":true"));
  EXPECT_THAT(w.get(0, "/v1/history", "to_ms=0"), HasSubstr("\"events\":[]"));
  for (const char* query : {"limit=0", "limit=10001", "from_ms=1h", "to_ms=-1", "from_ms=2&to_ms=1", "since=1"})
    EXPECT_EQ(w.call(0, {"GET", "/v1/history", query}).status, 400) << query;
}

}  // namespace
}  // namespace weir::broker
