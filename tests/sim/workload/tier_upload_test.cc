// Uploads, retention and garbage while the store fails.
#include "base/wire/messages/alter_partition_reassignments.h"
#include "base/wire/messages/delete_topics.h"
#include "tests/sim/workload/tier_scene.h"

namespace weir::sim {
namespace {

class TierUpload : public TierScene {
 protected:
  void delete_topic() {
    wire::DeleteTopicsRequest request;
    request.topics.emplace_back().name = "t";
    request.timeout_ms = 4000;
    ASSERT_EQ(client->ask<wire::DeleteTopicsResponse>(1, request, 6)->responses.at(0).error_code, 0);
  }
  /// Writes until an object is on its way, which takes two seconds to arrive.
  void begin_slow_upload() {
    store.latency = 4s;
    for (const uint64_t before = store.requests(Call::put); store.requests(Call::put) == before && !HasFailure();)
      write(1);
    store.latency = 2ms;
  }
};

TEST_F(TierUpload, OneWriteThatHangsDelaysOnlyItsOwnPartition) {
  begin();
  ASSERT_EQ(create("u", {1}), ErrorCode::none);
  store.fault(Call::put) = {Kind::hangs, 100, 1};
  write(100);
  for (int i = 0; i < 50; ++i) write_one({"u", 0}, "u", client->machine().wall());
  ASSERT_TRUE(until([&] { return leader("u")->local_start_offset() > 0; }, 10s));
  EXPECT_EQ(tier().end, 0);
  EXPECT_EQ(leader()->local_start_offset(), 0);
  settle();
  EXPECT_GT(leader()->local_start_offset(), 50);
  EXPECT_EQ(read(), written);
}

TEST_F(TierUpload, RecordsExpireWhileWritesAreRefused) {
  begin({1, 2, 3}, {{"retention.ms", "10000"}});
  write(60);
  const Uuid id = tier().id;
  ASSERT_GT(objects_in(id), 0);
  store.fault(Call::put) = {Kind::refused, 100};
  write(100);
  EXPECT_TRUE(until([&] { return node(1).replicas.find({"t", 0})->local_start_offset() == 160; }, 30s));
  EXPECT_EQ(list_offset(kStart).offset, 160);
  EXPECT_TRUE(until([&] { return objects_in(id) == 0; }, 10s));
  store.fail_all({});
  write(100);
  EXPECT_TRUE(until([&] { return leader()->local_start_offset() > 160; }, 6s));
  EXPECT_EQ(read(160), written_from(160));
  settle();
}

TEST_F(TierUpload, LocalRetentionOfMinusTwoIsTheTotalRetention) {
  begin({1, 2, 3}, {{"local.retention.bytes", "-2"}, {"retention.bytes", "10000"}});
  write(400);
  world.run_for(5s);
  EXPECT_NEAR(400 - leader()->local_start_offset(), 10'000.0 / 250, 10);
  const Offset start = list_offset(kStart).offset;
  EXPECT_GT(start, 300);
  EXPECT_EQ(read(start), written_from(start));
}

TEST_F(TierUpload, FailedWritesDoNotCountAsSize) {
  begin({1, 2, 3}, {{"retention.bytes", "60000"}});
  write(100);
  store.fault(Call::put) = {Kind::late, 100};
  write(100);
  world.run_for(40s);
  ASSERT_GT(store.requests(Call::put), 60);
  store.fail_all({});
  settle();
  EXPECT_EQ(read(), written);
  write(200);
  ASSERT_TRUE(until([&] { return tier().start > 0; }));
  settle();
  EXPECT_NEAR(400 - tier().start, 60'000.0 / 250, 10);
}

TEST_F(TierUpload, AStoreThatFailsFromTheStartIsAskedCalmlyAndUsedLater) {
  store.fail_all({Kind::refused, 100});
  boot();
  for (int round = 0; round < 3; ++round) {
    if (round > 0) delete_topic();
    ASSERT_EQ(create("t", {1, 2, 3}), ErrorCode::none);
    world.run_for(10s);
  }
  write(100);
  EXPECT_TRUE(node(0).tiers->status().trouble);
  EXPECT_EQ(node(0).tiers->status().unborn.size(), 1);
  for (const Call call : replication::kStoreCalls) EXPECT_LT(store.requests(call), 100);
  store.fail_all({});
  settle();
  EXPECT_GT(leader()->local_start_offset(), 50);
  EXPECT_EQ(read(), written);
}

TEST_F(TierUpload, ALeaderThatDiesBeforeItsCommitLeavesNothingBehind) {
  begin();
  begin_slow_upload();
  cluster->kill(0);
  ASSERT_TRUE(until([&] { return is_led_by(2) && tier().end > 0; }));
  const Uuid id = tier().id;
  ASSERT_TRUE(until([&] { return objects_in(id) == 2; }));
  EXPECT_EQ(read(), written);
  ASSERT_EQ(delete_below(std::ssize(written)), ErrorCode::none);
  EXPECT_TRUE(until([&] { return objects_in(id) == 0; }));
}

TEST_F(TierUpload, ATopicThatIsDeletedDuringAWriteLeavesNoObject) {
  begin();
  write(50);
  const Uuid id = tier().id;
  begin_slow_upload();
  delete_topic();
  EXPECT_TRUE(until([&] { return objects_in(id) == 0; }));
  EXPECT_TRUE(until([&] { return objects_in(id) == 1; })) << "the late one";
  settle();
  EXPECT_EQ(objects_in(id), 0);
}

TEST_F(TierUpload, PausingUploadsLeavesNoGap) {
  begin();
  write(100);
  ASSERT_EQ(configure({{"remote.log.copy.disable", "true"}}), ErrorCode::none);
  world.run_for(1s);
  const wire::Tier paused = tier();
  write(100);
  world.run_for(3s);
  EXPECT_EQ(tier().end, paused.end);
  EXPECT_EQ(read(), written);
  ASSERT_EQ(configure({{"remote.log.copy.disable", "false"}}), ErrorCode::none);
  EXPECT_TRUE(until([&] { return leader()->local_start_offset() > paused.end; }));
  EXPECT_EQ(read(), written);
}

TEST_F(TierUpload, TurningOffAndOnNeedsConsentAndStartsAtTheLog) {
  begin();
  write(100);
  settle();
  const Uuid first = tier().id;
  const Offset start = leader()->local_start_offset();
  EXPECT_EQ(configure({{"remote.storage.enable", "false"}}), ErrorCode::invalid_config);
  EXPECT_EQ(configure({{"cleanup.policy", "compact"}}), ErrorCode::invalid_config);
  EXPECT_EQ(create("c", {1}, {{"cleanup.policy", "compact"}}), ErrorCode::invalid_config);
  ASSERT_EQ(configure({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}}), ErrorCode::none);
  write(100);
  EXPECT_EQ(list_offset(kStart).offset, start);
  ASSERT_EQ(configure({{"remote.storage.enable", "true"}}), ErrorCode::none);
  write(100);
  settle();
  EXPECT_EQ(objects_in(first), 0);
  EXPECT_EQ(tier().start, start);
  EXPECT_GT(leader()->local_start_offset(), 200);
  EXPECT_EQ(read(start), written_from(start));
}

TEST_F(TierUpload, ANewReplicaCopiesOnlyTheLogAndNeverTouchesTheTier) {
  begin({1, 2});
  write(200);
  settle();
  int requests = 0;
  store.watchers.emplace_back([&](const SimNode& from, Call, const std::string& name) {
    requests += &from == &cluster->machine(2) && !name.starts_with("markers");
  });
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({"t", {{0, std::vector<BrokerId>{1, 2, 3}}}});
  ASSERT_EQ(client->ask<wire::AlterPartitionReassignmentsResponse>(1, request, 1)->error_code, 0);
  ASSERT_TRUE(until([&] { return node(0).image().partition({"t", 0})->isr.size() == 3; }));
  EXPECT_EQ(node(2).replicas.find({"t", 0})->local_start_offset(), leader()->local_start_offset());
  write(100);
  settle();
  EXPECT_EQ(requests, 0);
  cluster->kill(0);
  cluster->kill(1);
  ASSERT_TRUE(until([&] { return is_led_by(3); }));
  EXPECT_EQ(read(), written);
  EXPECT_GT(requests, 0);
}

}  // namespace
}  // namespace weir::sim
