#include "broker/coordinators/share/share_sessions.h"

#include "base/wire/messages/alter_share_group_offsets.h"
#include "base/wire/messages/create_partitions.h"
#include "base/wire/messages/describe_share_group_offsets.h"
#include "base/wire/messages/read_share_group_state.h"
#include "base/wire/messages/share_fetch.h"
#include "base/wire/messages/share_group_heartbeat.h"
#include "base/wire/messages/write_share_group_state.h"
#include "tests/broker/group_client.h"

namespace weir::broker {
namespace {

using Ranges = std::vector<std::pair<Offset, Offset>>;

struct ShareFetches : testing::Test {
  ShareFetches() {
    w.create("t");
    for (int i = 0; i < 3; ++i) w.produce("t", 10);
    reset(0);
  }
  void reset(Offset offset) {
    const wire::AlterShareGroupOffsetsRequest request{"g", {{"t", {{0, offset}}}}};
    EXPECT_EQ(w.call<wire::AlterShareGroupOffsetsResponse>(request, 0).responses.at(0).partitions.at(0).error_code, 0);
  }
  void join(const std::string& member) {
    const wire::ShareGroupHeartbeatRequest request{
        .group_id = group, .member_id = member, .subscribed_topic_names = {{"t"}}};
    EXPECT_EQ(w.call<wire::ShareGroupHeartbeatResponse>(request, 1).error_code, 0);
  }
  Offset state_records() { return w.node().services().replicas.find({"__share_group_state", 0})->log_end_offset(); }
  /// Accepts `accepted`, and fetches until there is no error.
  Ranges fetch(const std::string& member, int32_t records_max, const Ranges& accepted = {}, int32_t min_bytes = 1) {
    wire::ShareFetchRequest request{group, member, 0, 20'000, min_bytes, max_bytes, records_max};
    request.topics.push_back({w.id_of("t"), {{partition_id, {}}}});
    for (auto [first, last] : accepted)
      request.topics[0].partitions[0].acknowledgement_batches.push_back({first, last, {1}});
    Ranges ranges;
    for (int attempt = 0; attempt < 2; ++attempt) {
      request.share_session_epoch = epochs[member]++;
      const auto response = w.call<wire::ShareFetchResponse>(request, 2);
      error = response.error_code;
      if (response.responses.empty()) break;
      const auto& partition = response.responses[0].partitions.at(0);
      for (const auto& r : partition.acquired_records) ranges.emplace_back(r.first_offset, r.last_offset);
      if (partition.error_code == 0) break;
    }
    return ranges;
  }
  NodeWorld w{Settings{{"group.share.max.share.sessions", "2"}}};
  GroupClient c{w};
  std::map<std::string, int32_t> epochs;
  std::string group = "g";
  int32_t max_bytes = INT32_MAX;
  PartitionId partition_id = 0;
  int16_t error = 0;
};

TEST_F(ShareFetches, WhatWasAcceptedIsNotDeliveredAfterARestartAndTheRestIs) {
  EXPECT_EQ(fetch("a", 20), (Ranges{{0, 19}}));
  fetch("a", 0, {{10, 19}});
  w.restart();
  EXPECT_EQ(fetch("b", 100), (Ranges{{0, 9}, {20, 29}}));
}

TEST_F(ShareFetches, LocksRunOutOnTime) {
  ASSERT_EQ(w.configure(replication::ConfigType::group, "g", {{"share.record.lock.duration.ms", "15000"}}), 0);
  w.world.run_for(1500ms);
  EXPECT_EQ(fetch("a", 10), (Ranges{{0, 9}}));
  const MonoTime first = w.world.now();
  w.world.run_for(400ms);
  EXPECT_EQ(fetch("a", 20), (Ranges{{10, 29}}));
  const MonoTime second = w.world.now();
  EXPECT_EQ(fetch("b", 100), (Ranges{{0, 9}}));
  EXPECT_NEAR((w.world.now() - first) / 1ms, 15'000, 50);
  EXPECT_EQ(fetch("b", 100), (Ranges{{10, 29}}));
  EXPECT_NEAR((w.world.now() - second) / 1ms, 15'000, 50);
}

TEST_F(ShareFetches, RecordsThatReachTheLimitOfDeliveriesAreCounted) {
  ASSERT_EQ(w.configure(replication::ConfigType::group, "g", {{"share.delivery.count.limit", "2"}}), 0);
  for (int delivery = 0; delivery < 2; ++delivery) {
    EXPECT_TRUE(w.node().services().share_sessions.take_given_up().empty());
    EXPECT_EQ(fetch("a", 10), (Ranges{{0, 9}}));
    w.world.run_for(31s);
  }
  const auto given_up = w.node().services().share_sessions.take_given_up();
  ASSERT_EQ(given_up.size(), 1U);
  EXPECT_EQ(given_up.begin()->second, 10);
}

TEST_F(ShareFetches, AChangedConfigAppliesToTheNextFetch) {
  EXPECT_EQ(fetch("a", 10), (Ranges{{0, 9}}));
  ASSERT_EQ(w.configure(replication::ConfigType::group, "g", {{"share.record.lock.duration.ms", "15000"}}), 0);
  EXPECT_EQ(fetch("a", 20), (Ranges{{10, 29}}));
  EXPECT_EQ(fetch("b", 100), (Ranges{{10, 29}})) << "their locks are the shorter ones";
}

TEST_F(ShareFetches, MaxBytesOfZeroAsksForNoRecords) {
  max_bytes = 0;
  EXPECT_EQ(fetch("a", 10), Ranges{});
  max_bytes = 1;
  EXPECT_EQ(fetch("a", 100), (Ranges{{0, 9}}));
}

TEST_F(ShareFetches, AResetAppliesAlthoughAnOldSessionIsStillOpen) {
  fetch("old", 0, fetch("old", 10));
  reset(20);
  EXPECT_EQ(fetch("new", 100), (Ranges{{20, 29}}));
}

TEST_F(ShareFetches, AResponseWaitsForMinBytes) {
  MonoTime began = w.world.now();
  EXPECT_EQ(fetch("a", 10, {}, 10'000), (Ranges{{0, 9}}));
  EXPECT_LT(w.world.now() - began, 2s) << "it has as many records as it may take";
  began = w.world.now();
  EXPECT_EQ(fetch("a", 100, {}, 10'000), (Ranges{{10, 29}}));
  EXPECT_GE(w.world.now() - began, 2s);
  EXPECT_LT(w.world.now() - began, 4s) << "a tenth of the locks' time";
}

TEST_F(ShareFetches, ANewGroupStartsAtTheEndOrAtAnAge) {
  w.world.run_for(100s);
  w.produce("t", 10);
  group = "recent";
  ASSERT_EQ(w.configure(replication::ConfigType::group, group, {{"share.auto.offset.reset", "by_duration:PT1M"}}), 0);
  join("a");
  EXPECT_EQ(fetch("a", 100), (Ranges{{30, 39}}));
  group = "latest";
  join("b");
  EXPECT_EQ(fetch("b", 100), Ranges{});
  w.produce("t", 10);
  EXPECT_EQ(fetch("b", 100), (Ranges{{40, 49}}));
}

TEST_F(ShareFetches, AnAddedPartitionIsDeliveredFromItsFirstRecord) {
  join("a");
  wire::CreatePartitionsRequest grow;
  grow.topics.push_back({"t", 2, std::nullopt});
  ASSERT_EQ(w.call<wire::CreatePartitionsResponse>(grow, 3).results.at(0).error_code, 0);
  w.world.run_for(1s);
  wire::RecordBatchBuilder batch;
  batch.append(w.node_wall_now(), std::nullopt, as_bytes("early"));
  wire::ProduceRequest produce{.acks = -1, .timeout_ms = 5000};
  produce.topic_data.push_back({"t", {}, {{1, BufferChain{batch.build()}}}});
  ASSERT_EQ(w.call<wire::ProduceResponse>(produce, 9).responses.at(0).partition_responses.at(0).error_code, 0);
  join("a");
  partition_id = 1;
  EXPECT_EQ(fetch("a", 100), (Ranges{{0, 0}}));
}

TEST_F(ShareFetches, ReadsForAGroupWithoutMembersLeaveNothingBehind) {
  const Offset before = state_records();
  group = "ghost";
  EXPECT_EQ(fetch("a", 100), Ranges{});
  const wire::ReadShareGroupStateRequest read{group, {{w.id_of("t"), {{0, 0}}}}};
  EXPECT_EQ(w.call<wire::ReadShareGroupStateResponse>(read, 0).results.at(0).partitions.at(0).error_code,
            number(ErrorCode::invalid_request));
  EXPECT_EQ(state_records(), before);
  w.produce("t", 10);
  join("b");
  EXPECT_EQ(fetch("b", 100), Ranges{}) << "the group begins at the end";
}

TEST_F(ShareFetches, ReadingTheStateAgainWritesNothing) {
  const wire::ReadShareGroupStateRequest read{"g", {{w.id_of("t"), {{0, 0}}}}};
  w.call<wire::ReadShareGroupStateResponse>(read, 0);  // stores the leader epoch
  const Offset before = state_records();
  EXPECT_EQ(w.call<wire::ReadShareGroupStateResponse>(read, 0).results.at(0).partitions.at(0).error_code, 0);
  EXPECT_EQ(state_records(), before);
}

TEST_F(ShareFetches, APartitionThatIsNamedManyTimesIsDescribedOnce) {
  wire::DescribeShareGroupOffsetsRequest request;
  request.groups.emplace_back().group_id = "g";
  request.groups[0].topics->push_back({"t", std::vector<PartitionId>(1000, 0)});
  const auto described = w.call<wire::DescribeShareGroupOffsetsResponse>(request, 1).groups.at(0).topics.at(0);
  ASSERT_EQ(described.partitions.size(), 1u);
  EXPECT_EQ(described.partitions[0].lag, 30);
}

TEST_F(ShareFetches, StateBatchesThatOverlapAreRefused) {
  auto write = [&](std::vector<wire::WriteShareGroupStateRequest::StateBatch> batches) {
    const wire::ReadShareGroupStateRequest read{"g", {{w.id_of("t"), {{0, 0}}}}};
    const int32_t epoch = w.call<wire::ReadShareGroupStateResponse>(read, 0).results.at(0).partitions.at(0).state_epoch;
    const wire::WriteShareGroupStateRequest request{
        "g", {{w.id_of("t"), {{.state_epoch = epoch, .state_batches = batches}}}}};
    return w.call<wire::WriteShareGroupStateResponse>(request, 1).results.at(0).partitions.at(0).error_code;
  };
  EXPECT_EQ(write({{1, 2, 0, 1}, {0, 3, 0, 1}}), number(ErrorCode::invalid_request));
  EXPECT_EQ(write({{0, 1, 0, 1}, {2, 3, 0, 2}}), 0);
}

TEST_F(ShareFetches, SessionsAreLimited) {
  for (const char* member : {"a", "b", "c"}) fetch(member, 1);
  EXPECT_EQ(error, number(ErrorCode::share_session_limit_reached));
}

}  // namespace
}  // namespace weir::broker
