#include "tools/services/mirror/tasks/back_plan.h"

#include <gtest/gtest.h>

namespace weir::mirror {
namespace {

/// An hour after the cutover, the topic `t` has ten new records, of which the oldest is a minute old.
struct PlanOfBack : testing::Test {
  static constexpr WallMillis kNow = 1'000'000'000, kHour = 3'600'000;

  PlanOfBack() {
    topic.here = {.partitions = 1,
                  .replication_factor = 1,
                  .inherited = {{"cleanup.policy", "delete"},
                                {"delete.retention.ms", "86400000"},
                                {"max.message.bytes", "1000"},
                                {"message.timestamp.type", "CreateTime"},
                                {"retention.bytes", "-1"},
                                {"retention.ms", "604800000"}}};
    topic.there = topic.here;
    topic.cut_ms = kNow - kHour;
    partition = {.at = {5, 5},
                 .cut = 5,
                 .pending = {.end = 15, .records = 10, .bytes = 500, .oldest = kNow - 60'000, .newest = kNow},
                 .replicas = 3,
                 .in_sync = 3};
  }
  copy::Review decide(std::set<std::string> given = {}) {
    copy::Review review{std::move(given)};
    plan = plan_back(facts, review);
    return review;
  }
  testing::AssertionResult allows() {
    const copy::Review review = decide();
    return review.allows() ? testing::AssertionSuccess() : testing::AssertionFailure() << review.objections[0].text;
  }
  /// There is one objection, it has these words, and only this option accepts it.
  testing::AssertionResult objects(const std::string& words, const std::string& option = "") {
    const auto all = decide().objections;
    if (all.size() != 1) return testing::AssertionFailure() << all.size() << " objections";
    if (all[0].text.find(words) == std::string::npos || all[0].option != option)
      return testing::AssertionFailure() << all[0].line();
    return testing::AssertionResult(decide({option.empty() ? "--force" : option}).allows() == !option.empty());
  }

  BackFacts facts{.now = kNow};
  BackFacts::Topic& topic = facts.topics["t"];
  BackFacts::Partition& partition = topic.partitions.emplace_back();
  manage::SettingValues &ours = topic.here.settings, &theirs = topic.there.settings;
  BackPlan plan;
};

TEST_F(PlanOfBack, APlainReturnHasStepsAndNothingElse) {
  const copy::Review review = decide();
  EXPECT_TRUE(review.allows() && review.warnings.empty());
  EXPECT_EQ(review.steps,
            (std::vector<std::string>{"Make these topics read-only here: t.", "Append 10 records to the source.",
                                      "Set 0 groups at the source."}));
}

TEST_F(PlanOfBack, TimestampsMustFitInBothDirections) {
  for (const std::string key : {"message.timestamp.before.max.ms", "message.timestamp.difference.max.ms"}) {
    theirs = {{key, "120000"}};
    EXPECT_TRUE(allows());
    theirs = {{key, "60500"}};  // the record would pass the limit on its way
    EXPECT_TRUE(objects(key + "=60500"));
  }
  theirs["message.timestamp.before.max.ms"] = "120000";  // the newer setting counts
  EXPECT_TRUE(allows());
  partition.pending.newest = INT64_MAX;
  EXPECT_TRUE(objects("future"));
  theirs["message.timestamp.type"] = "LogAppendTime";
  EXPECT_TRUE(allows());
}

TEST_F(PlanOfBack, SettingsMatterOnlyIfThereAreRecords) {
  theirs = {{"message.format.version", "0.10.2-IV0"}};
  EXPECT_TRUE(allows());
  facts.source.has_old_formats = true;
  EXPECT_TRUE(objects("message.format.version=0.10.2"));
  partition.pending = {.end = 5};
  EXPECT_TRUE(allows());
}

TEST_F(PlanOfBack, ALargeRecordRaisesTheLimitIfItMay) {
  partition.pending.oversized_bytes = 2'000'000;
  ASSERT_TRUE(allows());
  EXPECT_GT(plan.batch_limits.at("t"), 2'000'000);
  topic.denied = {auth::Operation::alter_configs};
  EXPECT_TRUE(objects("AlterConfigs"));
  topic.exists = false;
  ASSERT_TRUE(allows());
  EXPECT_TRUE(plan.topics.at(0).settings.contains("max.message.bytes"));
  theirs["segment.bytes"] = "1048576";
  EXPECT_TRUE(objects("segment.bytes"));
}

TEST_F(PlanOfBack, TheSourceMustCreateWhatWasAdded) {
  topic.here.partitions = 2;
  ASSERT_TRUE(allows());
  EXPECT_EQ(plan.partitions.at("t"), 2);
  topic.refusal = Error(ErrorCode::topic_authorization_failed);
  EXPECT_TRUE(objects("Allow it Alter"));
  topic.exists = false;
  EXPECT_TRUE(objects("Allow it Create"));
  topic.refusal = Error::reason(ErrorCode::invalid_config, "client", "Unknown topic config name: a.b");
  EXPECT_TRUE(objects("a.b"));
  topic.refusal.reset();
  topic.exposure = "it has no ACL";
  EXPECT_TRUE(objects("more open", "--allow-public"));
}

TEST_F(PlanOfBack, EnoughReplicasMustBeInSync) {
  theirs["min.insync.replicas"] = "4";
  EXPECT_TRUE(allows());
  facts.source.caps_min_isr = false;
  EXPECT_TRUE(objects("min.insync.replicas=4"));
  theirs["min.insync.replicas"] = "2";
  partition.in_sync = 1;
  EXPECT_TRUE(objects("t-0"));
  topic.exists = false;
  partition.replicas = 0;
  ASSERT_TRUE(allows());
  EXPECT_EQ(plan.topics.at(0).settings.at("min.insync.replicas"), "1");
}

TEST_F(PlanOfBack, RightsAreThoseAtTheSource) {
  topic.denied = {auth::Operation::write};
  facts.denies_producer_id = true;
  EXPECT_TRUE(objects("Allow it Write"));
  topic.denied = {};
  EXPECT_TRUE(objects("IdempotentWrite"));
  facts.denies_producer_id = false;
  topic.denied = {auth::Operation::read};
  EXPECT_TRUE(objects("Allow it Read"));
}

TEST_F(PlanOfBack, GroupsMustBeSetExactly) {
  BackFacts::Group& group = facts.groups["g"];
  group = {.denied = true};
  EXPECT_TRUE(objects("Allow it Read", "--force"));
  group = {.occupied = true};
  EXPECT_TRUE(objects("members", "--force"));
  group = {.type = "classic", .type_there = "consumer"};
  EXPECT_TRUE(allows());
  group.type = "share";
  EXPECT_TRUE(objects("another type", "--force"));
  group.type_there = "";
  facts.source.sets_share_offsets = false;
  EXPECT_TRUE(objects("share groups", "--force"));
  group = {.inexact = true};
  EXPECT_TRUE(objects("again", "--accept repeated-records"));
}

TEST_F(PlanOfBack, DeletedRecordsAreALossUnlessBothSidesLetThemExpire) {
  partition.start = 8;
  EXPECT_TRUE(objects("Up to 3 records", "--accept deleted-records"));
  ours["retention.ms"] = "600000";
  EXPECT_TRUE(objects("Up to 3 records", "--accept deleted-records"));
  theirs = ours;
  EXPECT_TRUE(allows());
}

TEST_F(PlanOfBack, TheSourceMustKeepWhatItGets) {
  theirs = {{"retention.ms", "600000"}};
  EXPECT_TRUE(allows());
  for (const auto& [key, value] :
       manage::SettingValues{{"retention.ms", "1000"}, {"retention.bytes", "100"}, {"cleanup.policy", "compact"}}) {
    theirs = {{key, value}};
    EXPECT_TRUE(objects(key, "--accept source-cleanup"));
  }
  theirs = {{"cleanup.policy", "compact"}};
  partition.pending.keyless = true;
  EXPECT_TRUE(objects("without a key"));
}

TEST_F(PlanOfBack, EveryPartitionCountsWhereverItStands) {
  const BackFacts::Partition plain = partition;
  topic.here.partitions = topic.there.partitions = 3;
  for (size_t odd = 0; odd < 3; ++odd) {
    SCOPED_TRACE(odd);
    const auto pending_with = [&](const manage::SettingValues& settings) -> RecordSurvey& {
      topic.partitions.assign(3, plain);
      theirs = settings;
      EXPECT_TRUE(allows());
      return topic.partitions[odd].pending;
    };
    pending_with({{"retention.ms", "600000"}}).oldest = kNow - kHour;
    EXPECT_TRUE(objects("retention.ms", "--accept source-cleanup"));
    pending_with({{"retention.bytes", "600"}}).bytes = 700;
    EXPECT_TRUE(objects("retention.bytes", "--accept source-cleanup"));
    pending_with({{"message.timestamp.before.max.ms", "600000"}}).oldest = kNow - kHour;
    EXPECT_TRUE(objects("past"));
    pending_with({{"message.timestamp.after.max.ms", "600000"}}).newest = kNow + kHour;
    EXPECT_TRUE(objects("future"));
    pending_with({{"segment.bytes", "1048576"}}).oversized_bytes = 2'000'000;
    EXPECT_TRUE(objects("segment.bytes"));
    pending_with({}).keyless = true;
    theirs = {{"cleanup.policy", "compact"}};
    EXPECT_TRUE(objects("without a key"));
    pending_with({}).records = 1;
    EXPECT_EQ(decide().steps.at(1), "Append 21 records to the source.");
  }
}

TEST_F(PlanOfBack, ACancelledReturnMayMissTombstones) {
  theirs = ours = {{"cleanup.policy", "compact"}, {"delete.retention.ms", "1000"}};
  partition.pending.cleaned = true;
  EXPECT_TRUE(allows());
  partition.at = {7, 7};
  EXPECT_TRUE(objects("cancelled", "--accept deleted-keys"));
}

TEST_F(PlanOfBack, OthersMayWriteOnlyToTheRegistrysLog) {
  partition.foreign_change = "t-0 at the source was written by somebody else";
  const RecordSurvey some = std::exchange(partition.pending, {.end = 5});
  EXPECT_TRUE(objects("somebody else", "--force"));
  facts.topics = {{"_schemas", topic}};
  EXPECT_TRUE(allows());
  facts.topics.at("_schemas").partitions[0].pending = some;
  EXPECT_TRUE(objects("somebody else", "--force"));
}

TEST_F(PlanOfBack, TheRegistryMustTakeNewSchemas) {
  facts.registry.is_locked = true;
  EXPECT_TRUE(allows());
  facts.registry.new_versions = 1;
  EXPECT_TRUE(objects("READONLY_OVERRIDE", "--force"));
  facts.registry = {.notes = {{copy::Note::Level::blocks, "schema", "t-value", "its id is taken"}}};
  EXPECT_TRUE(objects("t-value", "--force"));
}

TEST_F(PlanOfBack, ATransactionOfFlinkIsNotAbortedUnasked) {
  copy::Review review;
  review_aborts({{.transactional_id = "billing"}, {.transactional_id = "job-0-11"}}, review);
  ASSERT_EQ(review.objections.size(), 1U);
  EXPECT_EQ(review.objections[0].option, "--accept open-transactions");
}

TEST_F(PlanOfBack, OtherOffsetsAreAnnounced) {
  partition.pending.records = 9;
  const copy::Review review = decide();
  ASSERT_EQ(review.warnings.size(), 1U);
  EXPECT_NE(review.warnings[0].find("other offsets"), std::string::npos);
}

}  // namespace
}  // namespace weir::mirror
