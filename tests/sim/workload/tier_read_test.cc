// Readers of tiers, beside a store that is slow or silent.
#include "base/wire/messages/offset_for_leader_epoch.h"
#include "tests/sim/workload/event_load.h"
#include "tests/sim/workload/producer.h"
#include "tests/sim/workload/share_members.h"
#include "tests/sim/workload/tier_scene.h"

namespace weir::sim {
namespace {

class TierRead : public TierScene {
 protected:
  void expect_as_twin(int64_t timestamp) {
    const auto tiered = list_offset(timestamp), twin = list_offset(timestamp, "twin");
    EXPECT_EQ(std::tuple(tiered.error_code, tiered.offset, tiered.timestamp),
              std::tuple(twin.error_code, twin.offset, twin.timestamp))
        << "at " << timestamp;
  }
  EventLoad events;
};

TEST_F(TierRead, OneFetchServesFiftyPartitionsInLittleMemory) {
  constexpr int kPartitions = 50, kRecords = 24;
  options.tier_limits.memory_bytes = 16'000;
  boot();
  ASSERT_EQ(create("t", {1}, {{"local.retention.ms", "500"}}, kPartitions), ErrorCode::none);
  for (int i = 0; i < kPartitions * kRecords; ++i) write_one({"t", i % kPartitions}, "v", client->machine().wall());
  settle();
  const uint64_t reads_before = store.requests(Call::get);
  wire::FetchRequest request;
  request.max_wait_ms = 500;
  request.topics.emplace_back().topic = "t";
  auto& asked = request.topics[0].partitions;
  for (PartitionId p = 0; p < kPartitions; ++p) asked.push_back({.partition = p, .partition_max_bytes = 1 << 20});
  const auto position = &wire::FetchRequest::FetchPartition::fetch_offset;
  size_t memory_max = 0;
  world.after_each_event([&] { memory_max = std::max(memory_max, node(0).tiers->memory_used()); });
  const auto has_all = [&] {
    const auto response = client->ask<wire::FetchResponse>(1, request, 12);
    for (const Fetched& fetched : response->responses.at(0).partitions)
      asked.at(fetched.partition_index).fetch_offset += std::ssize(values_of(fetched));
    const auto [least, most] = std::ranges::minmax(asked, {}, position);
    EXPECT_FALSE(least.fetch_offset == 0 && most.fetch_offset == kRecords) << "partitions take turns";
    return least.fetch_offset == kRecords || HasFailure();
  };
  EXPECT_TRUE(until(has_all, 20s));
  world.after_each_event(nullptr);
  EXPECT_LT(memory_max, 24'000);
  EXPECT_LT(store.requests(Call::get) - reads_before, kPartitions * kRecords * 3 / 2);
}

TEST_F(TierRead, ReadsThatTakeLongerThanAFetchStillArrive) {
  begin({1});
  write(60);
  settle();
  restart(0);
  store.latency = 4s;
  EXPECT_EQ(read(0, 180s), written);
}

TEST_F(TierRead, ASilentStoreDelaysNeitherProducersNorLiveConsumers) {
  begin();
  write(200);
  settle();
  store.fail_all({Kind::hangs, 100});
  OutsideClient searcher(world, ledger, "searcher", 3);
  wire::ListOffsetsRequest search{.replica_id = -1};
  search.topics.push_back({"t", {{.timestamp = 1}}});
  for (int i = 0; i < 50; ++i) searcher.send<wire::ListOffsetsResponse>(1, search, 7);
  EXPECT_EQ(fetch(0).error_code, number(ErrorCode::kafka_storage_error));
  for (Offset offset = 200; offset < 400; ++offset) {
    const MonoTime began = world.now();
    write(1);
    ASSERT_EQ(values_of(fetch(offset)), written_from(offset));
    ASSERT_LT(world.now() - began, 60ms);
  }
  searcher.shut();
  store.fail_all({});
  EXPECT_EQ(read(0, 90s), written);
}

TEST_F(TierRead, ALongReadFetchesNothingTwice) {
  options.tier_limits.memory_bytes = 200'000;
  begin({1});
  write(800);
  settle();
  const uint64_t before = store.requests(Call::get);
  EXPECT_EQ(read(), written);
  // An object takes one request, and a third of them are also asked for their indexes.
  EXPECT_LT(store.requests(Call::get) - before, 2 * objects_in(tier().id));
}

TEST_F(TierRead, ListOffsetsAnswersAsForAnUntieredTwin) {
  begin();
  ASSERT_EQ(create("twin", {1, 2, 3}, {{"remote.storage.enable", "false"}}), ErrorCode::none);
  EXPECT_EQ(list_offset(kLastTiered).offset, -1);
  // The times rise with a spread, and the largest is an early one.
  const WallMillis first = client->machine().wall();
  for (int i = 0; i < 200; ++i, world.run_for(20ms)) {
    const WallMillis timestamp = first + (i == 60 ? 5000 : 10 * i + i * 7919 % 200);
    for (const char* topic : {"t", "twin"}) write_one({topic, 0}, "v", timestamp);
  }
  settle();
  ASSERT_GT(leader()->local_start_offset(), 130);
  EXPECT_EQ(list_offset(kLocalStart).offset, leader()->local_start_offset());
  EXPECT_EQ(list_offset(kLastTiered).offset, tier().end - 1);
  EXPECT_EQ(list_offset(kTierEnd).offset, -1) << "no record waits for its upload";
  EXPECT_EQ(list_offset(kLastTiered, "twin").offset, -1);
  for (const Offset start : {0, 13, 61, 190}) {
    SCOPED_TRACE(start);
    ASSERT_EQ(delete_below(start), ErrorCode::none);
    const wire::DeleteRecordsRequest request{.topics = {{"twin", {{0, start}}}}, .timeout_ms = 4000};
    ASSERT_TRUE(client->ask<wire::DeleteRecordsResponse>(leader("twin")->leader(), request, 2).ok());
    if (start == 13) restart(0);
    ASSERT_TRUE(until([&] { return leader("twin") && leader("twin")->high_watermark_known(); }));
    for (const int64_t special : {kEnd, kStart, kNewest}) expect_as_twin(special);
    for (WallMillis timestamp = first - 40; timestamp < first + 2400; timestamp += 37) expect_as_twin(timestamp);
    expect_as_twin(first + 5001);
  }
  write(1);
  EXPECT_EQ(list_offset(kTierEnd).offset, 200);
}

TEST_F(TierRead, AnEpochThatIsOnlyInTheTierHasAnEnd) {
  begin({1}, {{"local.retention.ms", "500"}});
  write(50);
  restart(0);
  write(50);
  settle();
  wire::OffsetForLeaderEpochRequest request;
  request.replica_id = -1;
  request.topics.emplace_back().topic = "t";
  request.topics[0].partitions.emplace_back().leader_epoch = 0;
  const auto end = client->ask<wire::OffsetForLeaderEpochResponse>(1, request, 4)->topics.at(0).partitions.at(0);
  EXPECT_EQ(end.error_code, 0);
  EXPECT_GE(end.end_offset, 50) << "a consumer in that epoch must not see a truncation";
  EXPECT_GE(end.leader_epoch, 0);
}

TEST_F(TierRead, AFollowerInTheReadersRackLeavesOldRecordsToTheLeader) {
  options.config["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
  for (int i = 0; i < 3; ++i) options.machine_config[i]["broker.rack"] = fmt::format("r{}", i + 1);
  begin();
  write(100);
  settle();
  EXPECT_EQ(fetch(99, 1, "r2").preferred_read_replica, 2);
  EXPECT_EQ(values_of(fetch(99, 2, "r2")), written_from(99));
  EXPECT_EQ(fetch(0, 2, "r2").error_code, number(ErrorCode::not_leader_or_follower));
  const Fetched old = fetch(0, 1, "r2");
  EXPECT_EQ(old.preferred_read_replica, kNoBroker);
  EXPECT_FALSE(values_of(old).empty());
}

TEST_F(TierRead, AShareGroupGetsRecordsThatAreOnlyInTheTier) {
  options.small_limits.clear();
  begin({1, 2, 3}, {{"local.retention.ms", "500"}});
  Producer producer(world, ledger, "producer", 3, {.topics = {"t"}, .client = 1});
  producer.start();
  world.run_for(3s);
  producer.finish();
  settle();
  EXPECT_GT(leader()->local_start_offset(), 100);
  ShareMembers members(world, *cluster, ledger, "sharers", {"t", 0});
  std::string why;
  EXPECT_TRUE(until([&] { return members.settled(why); }, 300s)) << why;
  members.shut();
  producer.shut();
}

TEST_F(TierRead, TheEventStoreRebuildsItsIndexFromTheTier) {
  options.services.emplace_back([this](broker::LocalNode& local) { return events.make_service(local.services()); });
  boot();
  ASSERT_EQ(create(EventLoad::kTopic, {1, 2, 3}, {{"retention.ms", "-1"}, {"local.retention.ms", "500"}}),
            ErrorCode::none);
  ASSERT_TRUE(until([&] { return events.acknowledged() > 50; }));
  ASSERT_GT(leader(EventLoad::kTopic)->local_start_offset(), 20);
  cluster->kill(0);
  ASSERT_TRUE(until([&] { return events.acknowledged() > 80; }));
  ASSERT_TRUE(cluster->start(0));
  events.finish();
  settle();
  events.check(world);
  cluster.reset();  // its services use `events`
}

}  // namespace
}  // namespace weir::sim
