#include "broker/services/mirror/copier.h"

#include <gtest/gtest.h>

#include "base/text/diag.h"
#include "base/util/rng.h"
#include "broker/services/mirror/partition_copy.h"
#include "log/txn_marker.h"
#include "tests/broker/services/mirror/scripted_source.h"
#include "tests/broker/services/mirror/test_batches.h"
#include "tests/sim/workload/mirror_cluster.h"

namespace weir::broker {
namespace {

class Copying : public ::testing::Test {
 protected:
  using Kind = CopyIncident::Kind;

  static void SetUpTestSuite() { diag::set_level(diag::Level::off); }
  void begin(const char* policy = "delete") {
    mirror.source.bootstrap = {{"kafka", 9092}};
    mirror.source.cluster_id = kafka.cluster_id;
    mirror.source.topics["t"].id = kafka.topic_id;
    const wire::WeirCopyTopicsRequest request{
        .mark = sim::MirrorCluster::kMark,
        .topics = {
            {"t", {}, 2, 3, {{"cleanup.policy", policy}, {"retention.ms", "-1"}, {"delete.retention.ms", "5000"}}}}};
    ASSERT_TRUE(soon([&] {
      return mirror.client.ask<wire::WeirCopyTopicsResponse>(1, request, 0).ok() && mirror.progress({"t", 0});
    }));
  }
  bool soon(const std::function<bool()>& holds) {
    for (int i = 0; i < 600; ++i, world.run_for(100ms)) {
      mirror.cluster.check_services();
      if (holds()) return true;
    }
    return false;
  }
  CopyProgress progress(PartitionId p = 0) { return mirror.progress({"t", p}).value_or(CopyProgress()); }
  bool has(Offset start, Offset end, PartitionId p = 0) {
    return soon([&] {
      const CopyProgress at = progress(p);
      return at.following && at.start == start && at.copied == end && at.trouble == CopyTrouble::none;
    });
  }
  bool reports(CopyTrouble trouble) {
    return soon([&] { return progress().trouble == trouble; });
  }
  /// Copies the offsets 0 to 2.
  void copy_some(const char* policy = "delete", ProducerId producer = kNoProducerId) {
    theirs.add(batch_at(0, "a"));
    theirs.add(batch_at(1, "bc", producer));
    begin(policy);
    ASSERT_TRUE(has(0, 3));
  }
  void truncate() {
    theirs.batches.pop_back();
    theirs.end = 1;
    ++theirs.epoch;
  }
  replication::Partition& ours() { return *sim::leading_replica(mirror.cluster, {"t", 0}); }
  void fail_over() { mirror.cluster.kill(ours().leader() - 1); }
  bool found(Kind kind, Offset from, Offset end) const {
    return std::ranges::any_of(mirror.incidents,
                               [&](const auto& i) { return i.kind == kind && i.from == from && i.end == end; });
  }

  sim::SimWorld world{1};
  ScriptedSource kafka{world};
  ScriptedSource::Log& theirs = kafka.logs[0];
  sim::MirrorCluster mirror{world, {}};
};

TEST_F(Copying, ACopyAssertsTheOrderOfItsSteps) {
  copy_some();
  Services& node = mirror.cluster.node(ours().leader() - 1)->services();
  CopyEnv env{node.runtime, node.replicas, nullptr};
  PartitionCopy copy(env, "m", ours(), {});
  EXPECT_DEATH(copy.on_fetched({}, {}, false), "the fetcher drops responses of earlier turns");
  copy.place(kNoBroker, 0, nullptr);
  EXPECT_DEATH(copy.check_invariants(), "a copy works only with a leader");
  copy.halt(1);
  EXPECT_DEATH(copy.place(1, 0, nullptr), "a copy that has stopped never resumes");
}

TEST_F(Copying, StartsWhereTheSourceDoesAndFollowsItsStart) {
  constexpr Offset kFar = 5'000'000'000;
  theirs.add(batch_at(10, "abcd"));
  theirs.start = 11;
  kafka.logs[1].start = kafka.logs[1].end = kFar;
  begin();
  EXPECT_TRUE(has(11, 14));
  EXPECT_TRUE(has(kFar, kFar, 1));
  theirs.start = 14;
  kafka.logs[1].add(batch_at(kFar, "e"));
  EXPECT_TRUE(has(14, 14));
  EXPECT_TRUE(has(kFar, kFar + 1, 1));
  EXPECT_TRUE(mirror.incidents.empty());
}

TEST_F(Copying, LogsInAtAnOldKafka) {
  kafka.versions = {{1, 6}, {2, 2}, {3, 5}, {17, 1}, {18, 1}, {36, 0}};
  kafka.topic_id = {};
  mirror.source.sasl = *auth::SaslClient::from(
      {{"sasl.mechanism", "PLAIN"},
       {"sasl.jaas.config",
        R"(org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password="secret";)"}});
  copy_some();
  kafka.password = "another";
  kafka.restart();
  EXPECT_TRUE(reports(CopyTrouble::login));
}

TEST_F(Copying, SkipsAHoleAtTheEndButNotWhatAQuotaHoldsBack) {
  copy_some("compact");
  theirs.end = 9;
  ASSERT_TRUE(has(0, 9));
  EXPECT_TRUE(found(Kind::doubt, 3, 9));
  theirs.add(batch_at(9, "d"));
  kafka.throttle_ms = 2000;
  kafka.fetches = 0;
  world.run_for(20s);
  EXPECT_EQ(progress().copied, 9);
  EXPECT_LE(kafka.fetches, 22u);
  EXPECT_GT(progress().behind, 15s);
  kafka.throttle_ms = 0;
  EXPECT_TRUE(has(0, 10));
}

TEST_F(Copying, OnlyCompactedTopicsHaveHoles) {
  copy_some();
  theirs.end = 9;
  EXPECT_TRUE(reports(CopyTrouble::unreachable));
  EXPECT_EQ(progress().copied, 3);
}

TEST_F(Copying, ATruncationStopsItsPartitionAlone) {
  copy_some();
  truncate();
  EXPECT_TRUE(reports(CopyTrouble::truncated));
  theirs.add(batch_at(1, "bx"));
  theirs.add(batch_at(3, "y"));
  EXPECT_TRUE(reports(CopyTrouble::diverged));
  EXPECT_TRUE(found(Kind::diverged, 2, 3));
  fail_over();
  EXPECT_TRUE(reports(CopyTrouble::diverged));
  kafka.logs[1].add(batch_at(0, "z"));
  EXPECT_TRUE(has(0, 1, 1));
  EXPECT_EQ(ours().log_end_offset(), 3);
}

TEST_F(Copying, EpochsShowATruncationThatCompactionHides) {
  copy_some("compact");
  truncate();
  theirs.epoch_end = 1;
  theirs.add(batch_at(3, "y"));
  EXPECT_TRUE(reports(CopyTrouble::diverged));
  mirror.source.diverged[{ours().topic_id(), 0}] = mirror.incidents.at(0).from;
  mirror.publish();
  fail_over();
  ASSERT_TRUE(reports(CopyTrouble::diverged));
  EXPECT_EQ(ours().log_end_offset(), 3);
}

TEST_F(Copying, ANewLeaderWithALowerHighWatermarkIsNoTruncation) {
  copy_some();
  ++theirs.epoch;
  theirs.end = 1;
  theirs.end_known = false;
  world.run_for(6s);
  EXPECT_EQ(progress().trouble, CopyTrouble::none);
  theirs.end_known = true;
  theirs.add(batch_at(3, "d"));
  EXPECT_TRUE(has(0, 4));
  EXPECT_TRUE(mirror.incidents.empty());
}

TEST_F(Copying, TakesNothingFromAnotherTopicOrCluster) {
  copy_some();
  theirs.add(batch_at(3, "d"));
  kafka.cluster_id = "other";
  kafka.restart();
  EXPECT_TRUE(reports(CopyTrouble::other_cluster));
  kafka.cluster_id = mirror.source.cluster_id;
  kafka.topic_id = Uuid::from_random(3, 4);
  EXPECT_TRUE(reports(CopyTrouble::recreated));
  EXPECT_EQ(ours().log_end_offset(), 3);
}

TEST_F(Copying, NamesTroubleAndRecoversFromIt) {
  copy_some();
  theirs.error = ErrorCode::topic_authorization_failed;
  EXPECT_TRUE(reports(CopyTrouble::denied));
  theirs.error = ErrorCode::none;
  theirs.add(batch_at(3, "d"));
  ++theirs.batches.back().data()[wire::batch_layout::kCrc];
  EXPECT_TRUE(reports(CopyTrouble::unreadable));
  --theirs.batches.back().data()[wire::batch_layout::kCrc];
  EXPECT_TRUE(has(0, 4));
  kafka.machine.pause();
  EXPECT_TRUE(reports(CopyTrouble::unreachable));
  for (int i = 0; i < 50; ++i, world.run_for(1s)) ASSERT_EQ(progress().trouble, CopyTrouble::unreachable) << i;
  kafka.machine.resume();
  EXPECT_TRUE(has(0, 4));
}

TEST_F(Copying, PassesALossOnlyOnceItIsStoredAndEndsItsTransactions) {
  copy_some("delete", 7);
  mirror.stores_incidents = false;
  theirs.start = theirs.end = 4;
  EXPECT_TRUE(reports(CopyTrouble::local));
  EXPECT_EQ(ours().log_end_offset(), 3);
  mirror.stores_incidents = true;
  fail_over();
  EXPECT_TRUE(has(4, 4));
  EXPECT_TRUE(found(Kind::deleted, 3, 4));
  theirs.add(batch_at(4, "d"));
  ASSERT_TRUE(has(4, 5));
  EXPECT_EQ(ours().last_stable_offset(), 5);
}

TEST_F(Copying, MissesWhatWasDeletedBeforeTheFirstFetch) {
  mirror.source.topics["t"].starts = {2};
  theirs.start = theirs.end = 6;
  begin();
  EXPECT_TRUE(has(6, 6));
  EXPECT_TRUE(found(Kind::deleted, 2, 6));
}

TEST_F(Copying, ALaterCommitDoesNotReviveATransactionWhoseMarkerWasRemoved) {
  copy_some("compact", 7);
  kafka.machine.pause();
  world.run_for(8s);
  theirs.batches.pop_back();
  theirs.add(batch_at(4, "d", 7));
  Buffer commit = log::make_txn_marker(7, 0, {true}, 1);
  wire::set_base_offset(commit.mutable_bytes(), 5);
  theirs.add(commit);
  kafka.machine.resume();
  ASSERT_TRUE(has(0, 6));
  EXPECT_TRUE(found(Kind::doubt, 3, 6));
  EXPECT_EQ(ours().log().aborted_txns(0, 3).size(), 1u);
  EXPECT_TRUE(ours().log().aborted_txns(4, 6).empty());
}

TEST_F(Copying, ANewLeaderDoubtsAHoleWhateverTheRecordsTimesAre) {
  wire::RecordBatchBuilder future({.base_offset = 0});
  future.append_at(0, INT64_MAX / 2, as_bytes("k"), as_bytes("v"));
  theirs.add(future.build());
  begin("compact");
  ASSERT_TRUE(has(0, 1));
  kafka.machine.pause();
  fail_over();
  world.run_for(20s);
  theirs.add(batch_at(4, "d"));
  kafka.machine.resume();
  ASSERT_TRUE(has(0, 5));
  EXPECT_TRUE(found(Kind::doubt, 1, 5));
}

TEST_F(Copying, AllNodesAndPartitionsShareTheRate) {
  for (Offset i = 0; i < 600; ++i) kafka.logs[i % 2].add(batch_at(i / 2, "a", kNoProducerId, 1000));
  mirror.source.bytes_per_second = 20'000;
  begin();
  world.run_for(15s);
  EXPECT_NEAR(kafka.sent_bytes, 320'000, 30'000);
  EXPECT_NEAR(progress(0).copied, progress(1).copied, 20);
  mirror.source.bytes_per_second = 0;
  mirror.publish();
  world.run_for(2s);
  EXPECT_EQ(progress().copied, 300);
}

TEST_F(Copying, LeavesATopicAloneThatIsNoLongerListed) {
  copy_some();
  mirror.source.topics.clear();
  mirror.publish();
  world.run_for(10ms);
  theirs.add(batch_at(3, "d"));
  world.run_for(5s);
  EXPECT_EQ(ours().log_end_offset(), 3);
}

TEST_F(Copying, RefusesMetadataWithTooManyBrokers) {
  kafka.more_brokers = 10'000;
  begin();
  EXPECT_TRUE(reports(CopyTrouble::unreadable));
}

TEST_F(Copying, HangsUpOnAHugeResponseInsteadOfWaitingForIt) {
  copy_some();
  kafka.spoil = [](Bytes response) { store_be<int32_t>(response.data(), 300 << 20); };
  ASSERT_TRUE(reports(CopyTrouble::unreachable));
  EXPECT_TRUE(progress().detail.ends_with(error_phrase(ErrorCode::malformed))) << progress().detail;
  kafka.spoil = nullptr;
  EXPECT_TRUE(has(0, 3));
}

TEST_F(Copying, DamagedResponsesEndNoNode) {
  copy_some();
  SplitMix64 random(1);
  kafka.spoil = [&](Bytes response) {
    constexpr size_t kLengthBytes = 4;  // a wrong length only leads to a timeout
    const size_t at = kLengthBytes + random.below(response.size() - kLengthBytes);
    if (random.chance(1, 3)) response[at] = static_cast<uint8_t>(random.chance(1, 2) ? random.next() : 0xFF);
  };
  for (int round = 0; round < 300; ++round) {
    kafka.logs[round % 2].add(batch_at(kafka.logs[round % 2].end, "ab"));
    world.run_for(100ms);
  }
  kafka.spoil = nullptr;
  EXPECT_GT(kafka.fetches, 20U);
  EXPECT_GE(ours().log_end_offset(), 3);
}

}  // namespace
}  // namespace weir::broker
