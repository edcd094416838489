#include "broker/fetch/fetch_session.h"

#include <gtest/gtest.h>

#include <numeric>

namespace weir::broker {
namespace {

MonoTime at(int64_t s) { return MonoTime{s * 1'000'000'000}; }
const Uuid kTopic = Uuid::from_random(1, 2);

wire::FetchRequest request(int32_t id, int32_t epoch, std::vector<PartitionId> partitions,
                           std::vector<PartitionId> forgotten = {}) {
  wire::FetchRequest r;
  r.session_id = id;
  r.session_epoch = epoch;
  if (!partitions.empty()) {
    r.topics.emplace_back();
    r.topics[0].topic_id = kTopic;
    for (PartitionId p : partitions) {
      r.topics[0].partitions.emplace_back();
      r.topics[0].partitions.back().partition = p;
    }
  }
  if (!forgotten.empty()) {
    r.forgotten_topics_data.emplace_back();
    r.forgotten_topics_data[0].topic_id = kTopic;
    r.forgotten_topics_data[0].partitions = forgotten;
  }
  return r;
}

/// The partitions that a look visits, none of which has anything to report.
std::vector<PartitionId> visited_in(FetchSession& session) {
  std::vector<PartitionId> partitions;
  session.plan.begin_look({});
  while (FetchPlan::Entry* entry = session.plan.next(MonoTime{0})) {
    partitions.push_back(static_cast<SessionPartition*>(entry)->key.partition);
    session.plan.settle(*entry);
  }
  return partitions;
}

struct Cache {
  SplitMix64 random{1};
  FetchSessions sessions;
  explicit Cache(size_t slots = 10) : sessions({slots, 120s}) {}
  FetchSessions::Opened open(wire::FetchRequest r, int64_t second = 0, int16_t version = 17) {
    return sessions.open(r, version, at(second), random);
  }
};

TEST(FetchSessions, EpochsCountUpAndAnythingElseIsRefused) {
  Cache c;
  auto first = c.open(request(0, 0, {0}));
  ASSERT_EQ(first.error, ErrorCode::none);
  EXPECT_TRUE(first.full);
  const int32_t id = first.session->id();
  EXPECT_GT(id, 0);
  EXPECT_EQ(c.open(request(id, 1, {})).error, ErrorCode::none);
  EXPECT_EQ(c.open(request(id, 1, {})).error, ErrorCode::invalid_fetch_session_epoch);
  EXPECT_EQ(c.open(request(id, 2, {})).error, ErrorCode::none);
  EXPECT_EQ(c.open(request(id + 1, 1, {})).error, ErrorCode::fetch_session_id_not_found);
  EXPECT_EQ(c.open(request(id, 3, {}), 0, 12).error, ErrorCode::fetch_session_topic_id_error);
}

TEST(FetchSessions, FinalEpochClosesAndOldVersionsHaveNone) {
  Cache c;
  const int32_t id = c.open(request(0, 0, {0})).session->id();
  auto closed = c.open(request(id, -1, {0}));
  EXPECT_EQ(closed.session->id(), 0);
  EXPECT_EQ(c.sessions.size(), 0u);
  EXPECT_EQ(c.open(request(0, -1, {0}), 0, 4).session->id(), 0);
  EXPECT_EQ(c.sessions.size(), 0u);
}

/// Has memory for one session of 300 partitions, but not for two.
struct FetchSessionMemory : testing::Test {
  FetchSessionMemory() { c.sessions = FetchSessions({.slots = 10, .bytes = 100'000}); }
  /// Names `count` partitions from `first` on. Returns the session's id, or -1 for an error.
  int32_t fetch(int32_t id, int32_t epoch, PartitionId first, size_t count) {
    std::vector<PartitionId> partitions(count);
    std::iota(partitions.begin(), partitions.end(), first);
    wire::FetchRequest r = request(id, epoch, partitions);
    r.replica_state.replica_id = replica;
    const auto opened = c.open(r, second);
    if (opened.session) opened.session->apply(r.topics, {});
    return opened.session ? opened.session->id() : -1;
  }
  Cache c;
  BrokerId replica = kNoBroker;
  int64_t second = 0;
};

TEST_F(FetchSessionMemory, ALargeSessionCannotGrowButASmallOneCan) {
  const int32_t large = fetch(0, 0, 0, 300), small = fetch(0, 0, 0, 1);
  EXPECT_EQ(fetch(0, 0, 0, 300), 0) << "served without a session";
  EXPECT_EQ(fetch(small, 1, 1, 1), small);
  EXPECT_EQ(fetch(large, 1, 0, 300), large) << "it has these already";
  EXPECT_EQ(fetch(large, 2, 300, 300), -1);
  EXPECT_GT(fetch(0, 0, 0, 300), 0) << "there is room again";
}

TEST_F(FetchSessionMemory, IdleSessionsMakeRoomAndConsumersDoForFollowers) {
  fetch(0, 0, 0, 300);
  second = 121;
  EXPECT_GT(fetch(0, 0, 0, 300), 0);
  replica = 2;
  EXPECT_GT(fetch(0, 0, 0, 300), 0);
  EXPECT_EQ(fetch(0, 0, 0, 300), 0);
}

TEST(FetchSessions, FullCacheGivesUpIdleSessionsAndConsumersForFollowers) {
  Cache c(2);
  const int32_t a = c.open(request(0, 0, {0}), 0).session->id();
  const int32_t b = c.open(request(0, 0, {0}), 100).session->id();
  EXPECT_EQ(c.open(request(0, 0, {0}), 110).session->id(), 0);  // nobody is idle
  EXPECT_EQ(c.open(request(0, 0, {0}), 120).session->id(), 0);  // not yet
  EXPECT_NE(c.open(request(0, 0, {0}), 130).session->id(), 0);  // the first is
  EXPECT_EQ(c.open(request(a, 1, {}), 130).error, ErrorCode::fetch_session_id_not_found);
  auto follower = request(0, 0, {0});
  follower.replica_state.replica_id = 2;
  EXPECT_NE(c.open(follower, 131).session->id(), 0);
  EXPECT_EQ(c.open(request(b, 1, {}), 131).error, ErrorCode::fetch_session_id_not_found);
}

TEST(FetchSessions, TheSessionThatWasUsedLongestAgoGoesFirst) {
  Cache c(3);
  std::vector<int32_t> ids;
  for (int i = 0; i < 3; ++i) ids.push_back(c.open(request(0, 0, {0}), i).session->id());
  EXPECT_EQ(c.open(request(ids[0], 1, {}), 50).error, ErrorCode::none);
  EXPECT_NE(c.open(request(0, 0, {0}), 1000).session->id(), 0);
  EXPECT_EQ(c.sessions.evictions(), 1u);
  EXPECT_EQ(c.open(request(ids[1], 1, {}), 1000).error, ErrorCode::fetch_session_id_not_found);
  EXPECT_EQ(c.open(request(ids[0], 2, {}), 1000).error, ErrorCode::none);
  EXPECT_EQ(c.open(request(ids[2], 1, {}), 1000).error, ErrorCode::none);
}

TEST(FetchSessions, AFollowerSaysWhoItIsWhereItsVersionHasIt) {
  auto r = request(0, 0, {0});
  r.replica_id = 3;
  r.replica_state.replica_id = 4;
  EXPECT_EQ(replica_of(r, 14), 3);
  EXPECT_EQ(replica_of(r, 15), 4);
}

TEST(FetchSession, NamingAPartitionAgainAcknowledgesWhatItWasSent) {
  for (bool follower : {false, true}) {
    FetchSession s(1, true, follower);
    auto r = request(0, 0, {0});
    SessionPartition& p = *s.apply(r.topics, {})[0];
    p.in_flight = true;
    p.refused = ErrorCode::not_leader_or_follower;
    p.sent_high_watermark = p.sent_log_start = 7;
    r.topics[0].partitions[0].fetch_offset = 9;
    r.topics[0].partitions[0].log_start_offset = 5;
    r.topics[0].partitions[0].last_fetched_epoch = 3;
    r.topics[0].partitions[0].current_leader_epoch = 4;
    r.topics[0].partitions[0].partition_max_bytes = 100;
    ASSERT_EQ(s.apply(r.topics, {}).size(), 1u);
    EXPECT_FALSE(p.in_flight);
    EXPECT_EQ(p.refused, ErrorCode::none);
    EXPECT_EQ(p.fetch_offset, 9);
    EXPECT_EQ(p.log_start, 5);
    EXPECT_EQ(p.last_fetched_epoch, 3);
    EXPECT_EQ(p.current_leader_epoch, 4);
    EXPECT_EQ(p.max_bytes, 100);
    EXPECT_EQ(p.sent_high_watermark, follower ? kNoOffset : 7) << "a follower may have ignored it while it wrote";
    EXPECT_EQ(p.sent_log_start, 7);
  }
}

TEST(FetchSession, AForgottenPartitionIsNoLongerDirty) {
  FetchSession s(1, true, false);
  s.apply(request(0, 0, {0, 1}).topics, {});
  const auto change = request(1, 1, {}, {0, 5});
  EXPECT_TRUE(s.apply({}, change.forgotten_topics_data).empty());
  EXPECT_EQ(visited_in(s), std::vector<PartitionId>{1});
}

TEST(FetchSessions, OnlyAFetchWithPartitionsBeginsOneAndNoConsumerEndsAFollowers) {
  Cache c(1);
  EXPECT_EQ(c.open(request(0, 0, {})).session->id(), 0);
  auto follower = request(0, 0, {0});
  follower.replica_state.replica_id = 2;
  const int32_t id = c.open(follower).session->id();
  ASSERT_NE(id, 0);
  EXPECT_EQ(c.open(follower, 1).session->id(), 0) << "nor does another follower while it is in use";
  EXPECT_EQ(c.open(request(0, 0, {0}), 1000).session->id(), 0) << "however long it was idle";
  EXPECT_EQ(c.open(request(id, 1, {}), 1000).error, ErrorCode::none);
}

/// Naming a partition again acknowledges what was sent, and asks for its state anew.
TEST(FetchSession, APartitionThatIsNamedAgainStartsOver) {
  for (bool follower : {true, false}) {
    FetchSession s(1, true, follower);
    const auto r = request(0, 0, {0});
    SessionPartition& p = *s.apply(r.topics, {}).at(0);
    p.in_flight = true;
    p.refused = ErrorCode::not_leader_or_follower;
    p.sent_high_watermark = 5;
    s.apply(r.topics, {});
    EXPECT_FALSE(p.in_flight);
    EXPECT_EQ(p.refused, ErrorCode::none);
    EXPECT_EQ(p.sent_high_watermark, follower ? kNoOffset : 5) << "a follower may have ignored it";
  }
}

TEST(FetchSession, AppliesChangesAndKeepsTheRest) {
  FetchSession s(1, true, false);
  const auto r = request(0, 0, {0, 1, 2});
  EXPECT_EQ(s.apply(r.topics, {}).size(), 3u);
  EXPECT_EQ(visited_in(s).size(), 3u);
  EXPECT_TRUE(visited_in(s).empty());
  const auto change = request(1, 1, {2, 2, 3}, {0});
  const auto named = s.apply(change.topics, change.forgotten_topics_data);
  ASSERT_EQ(named.size(), 2u);
  EXPECT_EQ(named[0]->key.partition, 2);
  EXPECT_EQ(s.size(), 3u);
  EXPECT_EQ(visited_in(s).size(), 2u);
}

TEST(FetchSession, DirtyOnesComeInTheOrderTheyFirstMoved) {
  FetchSession s(1, true, false);
  const auto r = request(0, 0, {0, 1, 2});
  const auto named = s.apply(r.topics, {});
  visited_in(s);
  int woken = 0;
  s.on_dirty([&] { ++woken; });
  named[2]->on_partition_moved();
  named[0]->on_partition_moved();
  named[2]->on_partition_moved();
  EXPECT_EQ(woken, 3);
  EXPECT_EQ(visited_in(s), (std::vector<PartitionId>{2, 0}));
}

TEST(FetchSessions, AUserWhoHasAllSlotsGivesUpAShare) {
  Cache c(16);
  const auto opened_by = [&](const char* user) {
    int count = 0;
    for (int i = 0; i < 20; ++i)
      count += c.sessions.open(request(0, 0, {0}), 17, at(0), c.random, user).session->id() != 0 ? 1 : 0;
    return count;
  };
  EXPECT_EQ(opened_by("User:a"), 16);
  EXPECT_EQ(opened_by("User:b"), 2);
  EXPECT_EQ(opened_by("User:a"), 0);
  EXPECT_EQ(c.sessions.size(), 16U);
}

}  // namespace
}  // namespace weir::broker
