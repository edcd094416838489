#include "replication/controller/isr_changes.h"

#include <gtest/gtest.h>

#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

TEST(Features, NothingIsWrittenWithoutAChange) {
  ControllerWorld w;
  w.replay(bootstrap_records());
  wire::UpdateFeaturesRequest r;
  const int16_t now = w.builder.state().features.at("metadata.version");
  r.feature_updates.push_back({"metadata.version", now, false, 1});
  const size_t records = w.log.size();
  EXPECT_EQ(w.did(decide(w.context(), r, 1)).error_code, 0);
  EXPECT_EQ(w.log.size(), records) << "it has this level";
  r.feature_updates = {{"share.version", 0, false, 2}};
  r.validate_only = true;
  EXPECT_EQ(w.did(decide(w.context(), r, 1)).error_code, 0);
  EXPECT_EQ(w.log.size(), records) << "only validated";
  r.validate_only = false;
  EXPECT_EQ(w.did(decide(w.context(), r, 1)).error_code, 0);
  EXPECT_EQ(w.log.size(), records + 1);
}

TEST(Features, AllUpdatesOrNone) {
  ControllerWorld w;
  for (auto& r : bootstrap_records()) w.builder.replay(r);
  constexpr const char* kShare = "share.version";
  auto update = [&](std::vector<wire::UpdateFeaturesRequest::FeatureUpdateKey> updates, int16_t version) {
    wire::UpdateFeaturesRequest r;
    r.feature_updates = std::move(updates);
    return w.did(decide(w.context(), r, version));
  };
  ASSERT_EQ(update({{kShare, 0, false, 2}}, 1).error_code, 0);
  for (int16_t version : {0, 1, 2}) {
    // Levels that are not supported, an unknown feature, a downgrade of metadata.version.
    for (const auto& bad : {wire::UpdateFeaturesRequest::FeatureUpdateKey{kShare, 3, false, 1},
                            {kElrFeature, 2, false, 1},
                            {"no.such", 1, false, 1},
                            {"metadata.version", 8, true, 2}}) {
      auto a = update({{kShare, 1, false, 1}, bad}, version);
      EXPECT_EQ(a.error_code, number(ErrorCode::invalid_update_version)) << bad.feature << " v" << version;
      EXPECT_NE(a.error_message.value_or("").find(bad.feature), std::string::npos);
      EXPECT_TRUE(a.results.empty());
      EXPECT_FALSE(w.builder.state().features.contains(kShare));
    }
  }
  EXPECT_EQ(update({{kShare, 1, false, 0}}, 1).error_code, number(ErrorCode::invalid_update_version));  // unknown type
  EXPECT_EQ(update({{kShare, 1, false, 2}}, 1).error_code, number(ErrorCode::invalid_update_version));  // no downgrade
  auto done = update({{kShare, 1, false, 1}}, 1);
  EXPECT_EQ(done.error_code, 0);
  ASSERT_EQ(done.results.size(), 1u);
  EXPECT_EQ(done.results[0].error_code, 0);
  EXPECT_EQ(w.builder.state().features.at(kShare), 1);
  EXPECT_EQ(update({{kShare, 0, false, 1}}, 2).error_code, number(ErrorCode::invalid_update_version));
  EXPECT_TRUE(update({{kShare, 0, false, 2}}, 2).results.empty());
  EXPECT_FALSE(w.builder.state().features.contains(kShare));
}

TEST(IsrChanges, OfAnEarlierRegistrationAreRefused) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2, 3}});
  wire::AlterPartitionRequest r;
  r.broker_id = 1;
  r.broker_epoch = w.builder.state().broker(1)->epoch - 1;
  wire::AlterPartitionRequest::PartitionData d;
  d.leader_epoch = d.partition_epoch = 0;
  d.new_isr_with_epochs = {{1, -1}};
  r.topics.push_back({w.builder.state().topic("t")->id, {d}});
  EXPECT_EQ(w.did(decide(w.context(), r, 3, {})).error_code, number(ErrorCode::stale_broker_epoch));
  EXPECT_EQ(w.p("t").isr, (Ids{1, 2, 3}));
}

TEST(IsrChanges, AreFencedByEveryEpoch) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2, 3}});
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2}, 0, 0), 0);
  EXPECT_EQ(w.p("t").isr, (Ids{1, 2}));
  EXPECT_EQ(w.p("t").partition_epoch, 1);
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 0), number(ErrorCode::invalid_update_version));
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 2), number(ErrorCode::not_controller));
  EXPECT_EQ(w.alter_isr(2, "t", {1, 2, 3}, 0, 1), number(ErrorCode::invalid_request));
  EXPECT_EQ(w.alter_isr(1, "t", {2, 3}, 0, 1), number(ErrorCode::invalid_request));
  w.fence(1);
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2}, 0, 2), number(ErrorCode::fenced_leader_epoch));
}

TEST(IsrChanges, AFencedOrRestartedReplicaIsIneligible) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2, 3}});
  w.fence(3);
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 1), number(ErrorCode::ineligible_replica));
  w.beat(3);
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 1, 3, 1), number(ErrorCode::ineligible_replica));  // epochs of older
                                                                                                 // lives (KIP-903)
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 1, 2), 0);
}

TEST(IsrChanges, AMemberInControlledShutdownNeitherJoinsNorLeads) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2, 3}});
  EXPECT_FALSE(w.beat(3, true).should_shut_down);
  ASSERT_TRUE(w.builder.state().broker(3)->in_controlled_shutdown);
  EXPECT_EQ(w.p("t").isr, (Ids{1, 2}));
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, w.p("t").leader_epoch, w.p("t").partition_epoch),
            number(ErrorCode::ineligible_replica));
  w.fence(1);
  w.fence(2);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  EXPECT_EQ(w.p("t").isr, (Ids{2}));
  w.restart();
  EXPECT_TRUE(w.builder.state().broker(3)->in_controlled_shutdown);
  EXPECT_EQ(w.p("t").isr, (Ids{2}));
}

TEST(IsrChanges, WhoIsNoReplicaOrNamedTwiceIsRefused) {
  ControllerWorld w(4);
  w.create("t", -1, -1, {{1, 2, 3}});
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 4}, 0, 0), number(ErrorCode::invalid_request));
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 2}, 0, 0), number(ErrorCode::invalid_request));
  EXPECT_EQ(w.alter_isr(1, "t", {}, 0, 0), number(ErrorCode::invalid_request));
  EXPECT_EQ(w.p("t").isr, (Ids{1, 2, 3}));
  EXPECT_EQ(w.p("t").partition_epoch, 0);
}

TEST(IsrChanges, WhoIsSetAsideJoinsOnlyWhenItIsHeardOf) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2, 3}});
  for (auto& r : set_aside(w.context(), 3)) w.builder.replay(r);
  w.aside = {3};
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 1), number(ErrorCode::ineligible_replica));
  EXPECT_EQ(w.alter_isr(1, "t", {1}, 0, 1), 0);
  w.aside = {};
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 2), 0);
}

TEST(IsrChanges, TheAnswerSaysWhatIsTrueAfterwards) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2, 3}});
  w.fence(1);
  w.beat(1);
  EXPECT_EQ(w.alter_isr(2, "t", {2, 3}, 2, 1), number(ErrorCode::not_controller)) << "of an epoch still to come";
  auto ask = [&](PartitionId partition, PartitionEpoch epoch) {
    wire::AlterPartitionRequest r;
    r.broker_id = 2;
    r.broker_epoch = w.builder.state().broker(2)->epoch;
    wire::AlterPartitionRequest::PartitionData d;
    d.partition_index = partition;
    d.leader_epoch = 1;
    d.partition_epoch = epoch;
    d.new_isr_with_epochs = {{2, -1}, {1, w.builder.state().broker(1)->epoch}};
    r.topics.push_back({w.builder.state().topic("t")->id, {d}});
    return w.did(decide(w.context(), r, 3, {})).topics.at(0).partitions.at(0);
  };
  EXPECT_EQ(ask(1, 1).error_code, number(ErrorCode::unknown_topic_or_partition));
  for (int i = 0; i < 2; i++) {
    // The second request changes nothing, and so its partition epoch stays.
    const auto a = ask(0, 1 + i);
    EXPECT_EQ(a.error_code, 0);
    EXPECT_EQ(a.leader_id, 2);
    EXPECT_EQ(a.leader_epoch, 1);
    EXPECT_EQ(a.isr, (Ids{2, 1}));
    EXPECT_EQ(a.partition_epoch, 2);
    EXPECT_EQ(w.p("t").partition_epoch, 2);
  }
}

TEST(IsrChanges, EachAnswerNamesItsPartition) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2}, {1, 2}});
  const Uuid topic = w.builder.state().topic("t")->id;
  wire::AlterPartitionRequest r;
  r.broker_id = 1;
  r.broker_epoch = w.builder.state().broker(1)->epoch;
  r.topics.emplace_back().topic_id = topic;
  for (PartitionId i : {1, 0}) {
    auto& p = r.topics[0].partitions.emplace_back();
    p.partition_index = i;
    p.leader_epoch = p.partition_epoch = 0;
    p.new_isr_with_epochs = {{1, -1}};
  }
  const auto answers = w.did(decide(w.context(), r, 3, {})).topics;
  ASSERT_EQ(answers.size(), 1u);
  EXPECT_EQ(answers[0].topic_id, topic);
  ASSERT_EQ(answers[0].partitions.size(), 2u);
  EXPECT_EQ(answers[0].partitions[0].partition_index, 1);
  EXPECT_EQ(answers[0].partitions[1].partition_index, 0);
}

TEST(ProducerIds, ComeInBlocksThatNeverMeet) {
  ControllerWorld w;
  wire::AllocateProducerIdsRequest r;
  r.broker_id = 1;
  r.broker_epoch = w.builder.state().broker(1)->epoch;
  EXPECT_EQ(w.did(decide(w.context(), r)).producer_id_start, 0);
  auto a = w.did(decide(w.context(), r));
  EXPECT_EQ(a.producer_id_start, 1000);
  EXPECT_EQ(a.producer_id_len, 1000);
}

TEST(ProducerIds, NoneIsHandedOutTwiceOverARestart) {
  ControllerWorld w;
  auto next = [&](BrokerId broker) {
    wire::AllocateProducerIdsRequest r;
    r.broker_id = broker;
    r.broker_epoch = w.builder.state().broker(broker)->epoch;
    return w.did(decide(w.context(), r)).producer_id_start;
  };
  for (int64_t block = 0; block < 6; block++) {
    EXPECT_EQ(next(static_cast<BrokerId>(1 + block % 3)), block * 1000);
    w.restart();
    EXPECT_EQ(w.builder.state().next_producer_id, (block + 1) * 1000);
  }
}

TEST(ProducerIds, OnlyTheBrokerOfThisRegistrationGetsThem) {
  ControllerWorld w;
  wire::AllocateProducerIdsRequest r;
  r.broker_id = 1;
  r.broker_epoch = w.builder.state().broker(1)->epoch - 1;
  EXPECT_EQ(w.did(decide(w.context(), r)).error_code, number(ErrorCode::stale_broker_epoch));
  wire::ProducerIdsRecord last;
  last.next_producer_id = INT64_MAX - 10;
  w.replay({last});
  r.broker_epoch++;
  EXPECT_NE(w.did(decide(w.context(), r)).error_code, 0) << "a block that ends beyond the last number";
}

}  // namespace
}  // namespace weir::replication
