#include "broker/diagnosis/history/event_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

namespace weir::broker {
namespace {

using service::EventKind;
using testing::ElementsAre;

std::vector<std::string> texts(const std::vector<service::EventView>& events) {
  std::vector<std::string> out;
  out.reserve(events.size());
  for (const auto& e : events) out.push_back(e.text);
  return out;
}

service::EventView leader_moved(WallMillis at, const std::string& topic, PartitionId partition = 0) {
  return {0, at, EventKind::leader_change, "", topic, partition, 1, 3};
}

service::EventView left_isr(WallMillis at, const std::string& topic, PartitionId partition = 0) {
  return {0, at, EventKind::isr_shrink, "", topic, partition, 3};
}

service::EventView of_topic(WallMillis at, EventKind kind, const std::string& topic) {
  return {.time_ms = at, .kind = kind, .topic = topic, .partitions = 1};
}

TEST(EventLog, ADeadNodeWithAThousandPartitionsIsThreeLines) {
  EventLog log;
  log.add({.time_ms = 1000, .kind = EventKind::node_down, .node = 3});
  for (int i = 0; i < 951; ++i) {
    log.add(left_isr(1000 + i, "topic-" + std::to_string(i / 200), i % 200));
    if (i % 3 == 0) log.add(leader_moved(1000 + i, "topic-" + std::to_string(i / 200), i % 200));
  }
  EXPECT_THAT(texts(log.recent()),
              ElementsAre("node 3 is down",
                          "951 partitions of topic-0, topic-1, topic-2 and 2 more topics: node 3 left the ISR",
                          "317 partitions of topic-0, topic-1, topic-2 and 2 more topics: leader 3 → 1"));
}

TEST(EventLog, OnePartitionIsNamedAndALaterTurnIsAnotherLine) {
  EventLog log;
  log.add(leader_moved(1000, "orders", 4));
  log.add(leader_moved(1000 + EventLog::kJoinMs, "orders", 5));
  log.add(leader_moved(1001 + EventLog::kJoinMs, "orders", 6));
  EXPECT_THAT(texts(log.recent()), ElementsAre("orders-4: leader 3 → 1", "2 partitions of orders: leader 3 → 1"));
  log.add(leader_moved(1002 + EventLog::kJoinMs, "bills"));
  EXPECT_EQ(log.recent()[1].text, "3 partitions of bills and orders: leader 3 → 1");
  EXPECT_EQ(log.recent()[0].partition, 4);
  EXPECT_EQ(log.recent()[1].topic, std::nullopt);
  EXPECT_EQ(log.recent()[1].partition, std::nullopt);
}

TEST(EventLog, ASingleTopicIsNamedInsteadOfCounted) {
  EventLog log;
  for (const char* topic : {"a", "b", "c", "d"}) log.add(left_isr(0, topic));
  EXPECT_THAT(texts(log.recent()), ElementsAre("4 partitions of a, b, c and d: node 3 left the ISR"));
}

TEST(EventLog, TopicsOfUsersComeBeforeInternalOnes) {
  EventLog log;
  for (int i = 0; i < 30; ++i) log.add(left_isr(0, "__" + std::to_string(10 + i)));
  for (const char* topic : {"payments", "orders"}) log.add(left_isr(0, topic));
  EXPECT_THAT(texts(log.recent()),
              ElementsAre("32 partitions of orders, payments, __10 and at least 17 more topics: node 3 left the ISR"));
}

TEST(EventLog, ThreeHundredNewTopicsAreOneLine) {
  EventLog log;
  for (int i = 0; i < 300; ++i) {
    log.add(of_topic(i * 1000, EventKind::topic_created, "t" + std::to_string(100 + i)));
    if (i == 7) log.add(of_topic(i * 1000, EventKind::topic_created, "__weir_jobs"));
  }
  EXPECT_THAT(texts(log.recent()), ElementsAre("300 topics were created: t100, t101, t102 and 297 more",
                                               "topic __weir_jobs was created with 1 partition"));
}

TEST(EventLog, WhatHappensTwiceIsTwoLines) {
  EventLog log;
  for (const EventKind kind : {EventKind::topic_created, EventKind::topic_deleted, EventKind::topic_created})
    log.add(of_topic(0, kind, "a"));
  for (int i = 0; i < 2; ++i) {
    log.add({.kind = EventKind::node_down, .node = 3});
    log.add(left_isr(0, "a"));
  }
  EXPECT_EQ(log.recent().size(), 7u);
}

TEST(EventLog, APartitionThatChangesBackAndForthIsNotCountedTwice) {
  EventLog log;
  log.add(left_isr(1, "a"));
  log.add(leader_moved(1, "a"));
  log.add({0, 2, EventKind::isr_expand, "", "a", 0, 3});
  log.add({0, 3, EventKind::leader_change, "", "a", 0, 3, 1});
  log.add(left_isr(4, "a"));
  log.add(leader_moved(4, "a"));
  EXPECT_THAT(texts(log.recent()),
              ElementsAre("a-0: node 3 left the ISR", "a-0: leader 3 → 1", "a-0: node 3 is in the ISR again",
                          "a-0: leader 1 → 3", "a-0: node 3 left the ISR", "a-0: leader 3 → 1"));
}

TEST(EventLog, PartitionsDoNotEvictWhatConcernsTheCluster) {
  EventLog log;
  log.add({.time_ms = 0, .kind = EventKind::node_down, .node = 3});
  for (int i = 0; i < 100; ++i) log.add(left_isr(i * EventLog::kJoinMs, "t", i));
  const auto recent = log.recent(5);
  ASSERT_EQ(recent.size(), 6u);
  EXPECT_EQ(recent[0].text, "node 3 is down");
  EXPECT_EQ(recent[5].seq, 101u);
}

TEST(EventLog, ARangeHasItsNewestLinesByTimeAndPendingOnesLeaveNoTrace) {
  EventLog log;
  for (const BrokerId id : {1, 2, 4, 5, 3}) log.add({.time_ms = id * 10, .kind = EventKind::node_up, .node = id});
  EXPECT_THAT(texts(log.between(10, 40, 2)), ElementsAre("node 3 is up", "node 4 is up"));
  log.add(left_isr(60, "a"));
  EXPECT_THAT(texts(log.between(60, 70, 9, {left_isr(61, "b")})),
              ElementsAre("2 partitions of a and b: node 3 left the ISR"));
  log.trim(6);
  EXPECT_THAT(texts(log.recent()), ElementsAre("a-0: node 3 left the ISR"));
}

TEST(EventLog, AStoredEventIsReadBackAndAnyOtherRecordIsHarmless) {
  const std::string json = event_json(leader_moved(7, "orders", 4));
  EXPECT_EQ(event_json(parse_event(json).value()), json);
  const service::EventView of_job{.kind = EventKind::job_state, .job = "j", .scope = {"User:alice", {"in"}, {"out"}}};
  const service::JobScope scope = parse_event(event_json(of_job)).value().scope;
  EXPECT_EQ(scope.owner, "User:alice");
  EXPECT_THAT(scope.input_topics, ElementsAre("in"));
  EXPECT_THAT(scope.output_topics, ElementsAre("out"));
  EXPECT_EQ(parse_event(R"({"time_ms":1,"kind":"later","text":"news"})").value().kind, EventKind::other);
  EXPECT_FALSE(parse_event(R"({"time_ms":9000000000000000000,"text":"never"})"));
  std::mt19937 random(1);
  EventLog log;
  for (int i = 0; i < 2000; ++i) {
    std::string changed = json;
    changed[random() % changed.size()] = "0123456789-\"[]{}n,:"[random() % 19];
    if (const auto event = parse_event(changed)) log.add(*event);
  }
  EXPECT_THAT(texts(log.recent()), testing::AllOf(testing::Not(testing::IsEmpty()), testing::Each(testing::Ne(""))));
}

TEST(EventLog, AFloodOfOneKindLeavesTheOthers) {
  EventLog log;
  log.add(left_isr(0, "early"));
  for (WallMillis at = 1; at < 25'000; ++at) log.add(of_topic(at, EventKind::topic_changed, "flood"));
  EXPECT_THAT(texts(log.between(0, 1000, 10)), ElementsAre(testing::HasSubstr("early")));
}

}  // namespace
}  // namespace weir::broker
