#include <gtest/gtest.h>

#include <algorithm>

#include "tests/broker/fetch/replica_cluster.h"

namespace weir::broker {
namespace {

/// The test fetches in the place of the only follower, whose own fetches are cut off.
class FetchStream : public testing::Test {
 protected:
  FetchStream() {
    cluster_.world().run_for(1s);
    cluster_.cut(1 - leader(), leader(), true);
  }
  BrokerId leader() const { return cluster_.image_of(0).leader; }
  replication::Partition& partition() { return *cluster_.leader_of(0); }
  void append() {
    cluster_.runtime(leader()).post([this] {
      partition().produce(encode_batches({{0, 0, 1, 7}}), 1, 1s, log::PartitionLog::Origin::client, [](const auto&) {});
    });
    cluster_.world().run_for(1ms);
  }
  /// The next fetch names the partition.
  void report(Offset durable, Offset received = kNoOffset) {
    request_.topics = {
        {.topic_id = cluster_.topic_id(),
         .partitions = {{.fetch_offset = durable, .partition_max_bytes = 1 << 20, .received_offset = received}}}};
  }
  /// Returns how many batches the response has.
  size_t fetch() {
    request_.replica_state.replica_id = 1 - leader();
    data_ = {};
    cluster_.runtime(leader()).post([this] {
      cluster_.fetches_of(leader())->handle({}, request_, 17, [this](wire::FetchResponse response) {
        request_.session_id = response.session_id;
        if (!response.responses.empty()) data_ = response.responses[0].partitions.at(0);
      });
    });
    cluster_.world().run_for(1ms);
    request_.topics.clear();
    ++request_.session_epoch;
    return data_.records ? chain_size(*data_.records) / kFakeBatchBytes : 0;
  }

  ReplicaCluster cluster_{1, {.nodes = 2, .partitions = 1, .lag_max = 10s}};
  wire::FetchRequest request_{.session_epoch = 0};
  wire::FetchResponse::PartitionData data_;
};

TEST_F(FetchStream, EachRecordIsSentOnceAndOnlyTheDurableOffsetCommits) {
  append();
  report(0);
  EXPECT_EQ(fetch(), 1U);
  append();
  EXPECT_EQ(fetch(), 0U) << "the follower has not asked for a stream";
  report(0, 1);
  EXPECT_EQ(fetch(), 1U);
  EXPECT_EQ(data_.stream_offset, 1);
  append();
  EXPECT_EQ(fetch(), 1U);
  EXPECT_EQ(data_.stream_offset, 2);
  EXPECT_EQ(partition().high_watermark(), 0);
  report(1, 2);
  EXPECT_EQ(fetch(), 0U) << "the third batch is on its way";
  EXPECT_EQ(partition().high_watermark(), 1);
  report(1);
  EXPECT_EQ(fetch(), 2U) << "the follower starts again";
}

TEST_F(FetchStream, ANewSessionContinuesAtTheReceivedOffset) {
  for (int i = 0; i < 3; ++i) append();
  report(1, 2);
  EXPECT_EQ(fetch(), 1U);
  EXPECT_EQ(data_.stream_offset, 2);
  EXPECT_EQ(partition().high_watermark(), 1);
  report(1, 4);
  fetch();
  EXPECT_EQ(static_cast<ErrorCode>(data_.error_code), ErrorCode::offset_out_of_range);
}

TEST_F(FetchStream, AFetchWithoutCreditDoesNotMakeTheLeaderForgetAStream) {
  append();
  report(0, 0);
  EXPECT_EQ(fetch(), 1U);
  append();
  request_.max_bytes = kFetchNoRecords;
  EXPECT_EQ(fetch(), 0U);
  request_.max_bytes = 1 << 20;
  EXPECT_EQ(fetch(), 1U);
}

TEST_F(FetchStream, WithoutCreditLightRecordsWaitForTheAcknowledgment) {
  static_cast<FakeLog&>(partition().log()).light = true;
  request_.max_bytes = kFetchNoRecords;
  append();
  report(0, 0);
  EXPECT_EQ(fetch(), 1U);
  append();
  EXPECT_EQ(fetch(), 0U);
  report(1, 1);
  EXPECT_EQ(fetch(), 1U);
}

/// The median time to an acknowledgement, with a batch every 10 ms and a round trip of 30 ms.
Duration latency_between_regions(ReplicaCluster& c) {
  c.world().run_for(2s);
  for (int i = 0; i < 300; ++i) {
    c.produce(0);
    c.world().run_for(10ms);
  }
  c.world().run_for(1s);
  std::vector<Duration> latencies = c.latencies();
  EXPECT_EQ(latencies.size(), 300U);
  std::ranges::sort(latencies);
  return latencies.at(latencies.size() / 2);
}

TEST(Streams, ALongLinkCostsOneRoundTripAndIsQuietAfterwards) {
  ReplicaCluster c(1, {.partitions = 1, .latency_min = 15ms});
  EXPECT_LT(latency_between_regions(c), 33ms);
  const uint64_t before = c.fetches();
  c.world().run_for(5s);
  EXPECT_LE(c.fetches() - before, 2U * 10);
}

TEST(Streams, AFollowerWithASlowDiskReceivesUpToItsBudgetAndCatchesUp) {
  constexpr size_t kBudgetBatches = 20;
  ReplicaCluster c(1, {.nodes = 2, .partitions = 1, .lag_max = 10s, .commit_min = 300ms});
  c.world().run_for(2s);
  replication::ReplicaManager& follower = *c.replicas(1 - c.image_of(0).leader);
  follower.set_unwritten_bytes_max(kBudgetBatches * kFakeBatchBytes);
  c.world().run_for(1s);
  for (int i = 0; i < 100; ++i) {
    c.produce(0);
    c.world().run_for(2ms);
  }
  const auto& log = static_cast<FakeLog&>(follower.find(c.tp(0))->log());
  EXPECT_EQ(log.durable_offset(), 0);
  EXPECT_GE(log.batches().size(), kBudgetBatches);
  EXPECT_LE(log.batches().size(), kBudgetBatches + 1);
  EXPECT_TRUE(c.world().run_until([&] { return c.settled(); }, 10s));
  EXPECT_FALSE(c.world().failed()) << c.world().failure();
}

}  // namespace
}  // namespace weir::broker
