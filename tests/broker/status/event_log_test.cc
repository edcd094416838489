#include "broker/status/event_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::broker {
namespace {

std::vector<std::string> texts(const EventLog& log) {
  std::vector<std::string> out;
  for (const auto& e : log.events()) out.push_back(e.text);
  return out;
}

TEST(EventLog, ADeadNodeWithAThousandPartitionsIsThreeLines) {
  EventLog log(10);
  log.add({.time_ms = 1000, .kind = service::EventKind::node_down, .text = "node 3 is down", .node = 3});
  for (int i = 0; i < 951; ++i) {
    TopicPartition tp{"topic-" + std::to_string(i / 200), i % 200};
    log.add_partition(1000 + i, service::EventKind::isr_shrink, "node 3 left the ISR", tp);
    if (i % 3 == 0) log.add_partition(1000 + i, service::EventKind::leader_change, "leader 3 → 1", tp);
  }
  EXPECT_THAT(texts(log),
              testing::ElementsAre("node 3 is down",
                                   "951 partitions of topic-0, topic-1, topic-2 and 2 more topics: node 3 left the ISR",
                                   "317 partitions of topic-0, topic-1, topic-2 and 2 more topics: leader 3 → 1"));
}

TEST(EventLog, OnePartitionIsNamedAndALaterTurnIsAnotherLine) {
  EventLog log;
  log.add_partition(1000, service::EventKind::leader_change, "leader 3 → 1", {"orders", 4});
  log.add_partition(1000 + EventLog::kJoinMs, service::EventKind::leader_change, "leader 3 → 1", {"orders", 5});
  log.add_partition(1001 + EventLog::kJoinMs, service::EventKind::leader_change, "leader 3 → 1", {"orders", 6});
  EXPECT_THAT(texts(log), testing::ElementsAre("orders-4: leader 3 → 1", "2 partitions of orders: leader 3 → 1"));
  log.add_partition(1002 + EventLog::kJoinMs, service::EventKind::leader_change, "leader 3 → 1", {"bills", 0});
  EXPECT_EQ(log.events()[1].text, "3 partitions of bills and orders: leader 3 → 1");
  EXPECT_EQ(log.events()[0].partition, 4);
  EXPECT_EQ(log.events()[1].topic, std::nullopt);
  EXPECT_EQ(log.events()[1].partition, std::nullopt);
}

TEST(EventLog, ASingleTopicIsNamedInsteadOfCounted) {
  EventLog log;
  for (const char* topic : {"a", "b", "c", "d"})
    log.add_partition(0, service::EventKind::isr_shrink, "node 3 left the ISR", {topic, 0});
  EXPECT_THAT(texts(log), testing::ElementsAre("4 partitions of a, b, c and d: node 3 left the ISR"));
}

TEST(EventLog, PartitionsDoNotEvictWhatConcernsTheCluster) {
  EventLog log(5);
  log.add({.time_ms = 0, .kind = service::EventKind::node_down, .text = "node 3 is down"});
  for (int i = 0; i < 100; ++i)
    log.add_partition(i * EventLog::kJoinMs, service::EventKind::isr_shrink, "node 2 left the ISR", {"t", i});
  EXPECT_EQ(log.events().size(), 6u);
  EXPECT_EQ(log.events()[0].text, "node 3 is down");
  EXPECT_EQ(log.events()[5].seq, 101u);
}

}  // namespace
}  // namespace weir::broker
