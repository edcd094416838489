#include "tools/admin/backup/restore_plan.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/cluster/topic_lineage.h"
#include "base/wire/record_batch.h"
#include "processor/host/saved_jobs.h"

namespace weir::backup {
namespace {

/// A backup of `orders` and `other`, each with 100 records of an hour ago, and an empty cluster.
struct PlannedRestore : testing::Test {
  using Options = std::vector<std::string>;
  static constexpr WallMillis kDayMs = 86'400'000, kNowMs = 1000 * kDayMs, kWrittenMs = kNowMs - kDayMs / 24;

  PlannedRestore() {
    facts.now_ms = kNowMs;
    facts.manifest.number = 1;
    facts.manifest.cluster_id = "old";
    facts.catalog.internal_topic_ids = {"first disks"};
    facts.destination = copy::destination_with({});
    facts.contents.emplace();
    for (const auto& [name, id] : {std::pair("orders", orders_id), std::pair("other", Uuid::from_random(33, 44))}) {
      facts.catalog.topics[name] = {id, 1, 1};
      facts.manifest.partitions[{name, 0}] = {
          .topic_id = id, .end = 100, .extents = {{0, 0, 1000, 0, 100, kWrittenMs}}};
    }
    facts.catalog.groups["billing"].offsets[{"orders", 0}] = {100};
  }
  void become_the_maker() {
    facts.cluster_id = facts.manifest.cluster_id;
    facts.internal_topic_ids = facts.catalog.internal_topic_ids;
  }
  bool warns(const char* words) const {
    return std::ranges::any_of(plan.review.warnings, [&](auto& text) { return text.find(words) != std::string::npos; });
  }
  void choose(const char* topics) { options.topics = copy::TopicPattern::parse(topics).value(); }
  /// The options that the objections name.
  Options objections() {
    plan = plan_restore(facts, options);
    Options named;
    for (const copy::Objection& objection : plan.review.objections) named.push_back(objection.option);
    return named;
  }
  bool says(const char* words) const { return plan.review.objections.at(0).text.find(words) != std::string::npos; }
  /// The first half of the records of `orders` is a second older than the others.
  void end_at(WallMillis time) {
    wire::RecordBatchBuilder batch({.base_offset = 0});
    for (int i = 0; i < 100; ++i)
      batch.append(kWrittenMs + (i < 50 ? 0 : 1000), std::nullopt, as_bytes(std::string_view("x")));
    options.until = time;
    ASSERT_TRUE(facts.contents->until.emplace(time).scan({"orders", 0}, batch.build()).ok());
  }
  static std::string checkpoint_with(const Uuid& id, const std::string& before = "\4\1") {
    return before + std::string(as_string(id.bytes));
  }
  static service::JobFacts job_with(const std::string& checkpoint) {
    service::JobFacts job{"job", "sums", "id"};
    processor::host::add_topic_uses(job, "", checkpoint);
    return job;
  }
  static auth::Acl reads(const char* user, const char* name, auth::Pattern pattern = auth::Pattern::literal,
                         auth::Effect effect = auth::Effect::allow) {
    return {auth::ResourceType::topic, pattern, name, std::string("User:") + user, "*", auth::Operation::read, effect};
  }

  const Uuid orders_id = Uuid::from_random(11, 22);
  RestoreFacts facts;
  RestoreOptions options;
  RestorePlan plan;
};

TEST_F(PlannedRestore, IntoAnEmptyClusterHasNoObjection) {
  facts.highest_schema_id = 7;
  EXPECT_EQ(objections(), Options());
  EXPECT_EQ(plan.review.warnings, Options());
  EXPECT_EQ(plan.topic_names(), (Options{"orders", "other"}));
  EXPECT_EQ(plan.highest_schema_id, 7);
  choose("orders");
  EXPECT_EQ(objections(), Options());
  EXPECT_EQ(plan.highest_schema_id, 7);
  become_the_maker();
  EXPECT_EQ(objections(), Options());
  EXPECT_FALSE(plan.highest_schema_id);
}

TEST_F(PlannedRestore, OnlyInternalTopicsProveWhoMadeTheBackup) {
  const std::set acls{reads("alice", "orders")};
  facts.catalog.access = {acls, {}, false};
  facts.access = {std::set<auth::Acl>(), {}, false};
  choose("orders");
  const auto expect = [&](const char* cluster, bool adds_acls, bool leaves_room) {
    EXPECT_EQ(objections(), Options()) << cluster;
    EXPECT_EQ(plan.access.add, adds_acls ? acls : std::set<auth::Acl>()) << cluster;
    EXPECT_EQ(plan.highest_schema_id.has_value(), leaves_room) << cluster;
  };
  become_the_maker();
  expect("the maker, without a note of the backup", false, false);
  facts.internal_topic_ids = {"second disks"};
  facts.remembers_a_backup = true;
  expect("wiped, and backed up since", true, true);
  facts.hides_internal_topics = true;
  expect("not all is visible", false, true);
  facts.hides_internal_topics = false;
  facts.catalog.internal_topic_ids.clear();
  expect("a backup of 0.3.0", false, true);
  EXPECT_TRUE(warns("may have made the backup"));
  facts.remembers_a_backup = false;
  expect("without any trace of a past", true, true);
  facts.topics["other"] = facts.catalog.topics["other"];
  expect("with another topic of the backup", false, true);
}

TEST_F(PlannedRestore, ARepeatedRenameIsExplainedOrSkipped) {
  choose("orders");
  options.renames = {{"orders", "new"}};
  facts.topics["new"].id = Uuid::from_random(5, 6);
  EXPECT_EQ(objections(), Options{"--skip-existing"});
  EXPECT_TRUE(says("an earlier run"));
  options.skip_existing = true;
  EXPECT_EQ(objections(), Options());
}

TEST_F(PlannedRestore, WarnsOfJobsThatItCannotSee) {
  facts.hides_jobs = true;
  EXPECT_EQ(objections(), Options());
  EXPECT_TRUE(warns("may not read the cluster's jobs"));
}

TEST_F(PlannedRestore, OnlyWarnsIfRetentionLeavesMostRecords) {
  SavedPartition& saved = facts.manifest.partitions[{"orders", 0}];
  saved = {.topic_id = orders_id, .end = 700};
  for (Offset day = 0; day < 7; ++day)
    saved.extents.push_back({0, 0, 1000, day * 100, day * 100 + 100, kWrittenMs - (6 - day) * kDayMs});
  options.settings = {{"segment.bytes", "1000"}};
  facts.now_ms += 3 * kDayMs;
  EXPECT_EQ(objections(), Options());
  EXPECT_TRUE(warns("oldest restored records of orders"));
  facts.now_ms += kDayMs;
  EXPECT_EQ(objections(), Options{"--accept expired-records"});
}

TEST_F(PlannedRestore, TellsATakenNameFromAFinishedOrBegunRestore) {
  choose("orders");
  become_the_maker();
  facts.topics["orders"].id = Uuid::from_random(5, 6);
  EXPECT_EQ(objections(), Options{"--skip-existing"});
  EXPECT_TRUE(says("--rename"));
  options.skip_existing = true;
  EXPECT_EQ(objections(), Options());
  EXPECT_TRUE(warns("nothing is restored"));
  facts.topics["orders"].id = next_in_lineage(orders_id);
  EXPECT_EQ(objections(), Options());
  options.skip_existing = false;
  EXPECT_EQ(objections(), Options{""});
  EXPECT_TRUE(says("has finished"));
  facts.topics["orders"].mark = plan.mark + kAfterOwnRights;
  EXPECT_EQ(objections(), Options());
  EXPECT_TRUE(plan.begun.contains("orders"));
  options.renames = {{"other", "orders"}};
  choose("other");
  EXPECT_EQ(objections(), Options{""});
  EXPECT_TRUE(says("unfinished restore"));
}

TEST_F(PlannedRestore, RefusesWhatRetentionWouldDeleteAtOnce) {
  facts.now_ms += 8 * kDayMs;
  EXPECT_EQ(objections(), Options{"--accept expired-records"});
  EXPECT_TRUE(plan.may_expire && says("--config orders,other:retention.ms=-1"));
  options.topic_settings["orders"] = {{"retention.ms", "-1"}};
  EXPECT_EQ(objections(), Options{"--accept expired-records"});
  EXPECT_TRUE(says("--config other:retention.ms=-1"));
  options.topic_settings = {{"orders", {{"retention.ms", "-1"}}}, {"other", {{"retention.ms", "-1"}}}, {"typo", {}}};
  EXPECT_EQ(objections(), Options{""});
  options.topic_settings.clear();
  // A younger record keeps its segment.
  for (const char* topic : {"orders", "other"}) facts.contents->times[{topic, 0}][0] = {kWrittenMs, facts.now_ms};
  EXPECT_EQ(objections(), Options());
  EXPECT_EQ(plan.review.warnings.size(), 1U);
  facts.contents->times.clear();
  for (const auto& [key, value] : {std::pair("retention.ms", "-1"), std::pair("cleanup.policy", "compact")}) {
    options.settings = {{key, value}};
    EXPECT_EQ(objections(), Options()) << key;
  }
}

TEST_F(PlannedRestore, RefusesMoreBytesThanRetentionKeeps) {
  SavedPartition& saved = facts.manifest.partitions[{"orders", 0}];
  saved.extents.push_back({1, 0, 1000, 100, saved.end = 150, kWrittenMs});
  options.settings = {{"retention.bytes", "1000"}};
  EXPECT_EQ(objections(), Options()) << "the only segment stays";
  options.settings["segment.bytes"] = "1500";
  EXPECT_EQ(objections(), Options{"--accept expired-records"});
  options.accepted = {kExpiredRecords};
  EXPECT_EQ(objections(), Options());
}

TEST_F(PlannedRestore, RefusesATimeBeforeAllRecordsOfWhatWasMeant) {
  end_at(30);
  EXPECT_EQ(objections(), Options()) << "one topic among others may be younger";
  for (const char* topics : {"ord*", "orders,other"}) {
    choose(topics);
    EXPECT_EQ(objections(), Options{"--accept missing-records"}) << topics;
    EXPECT_TRUE(says("1970-01-01") && says("UTC"));
  }
  end_at(kWrittenMs);
  EXPECT_EQ(objections(), Options());
  EXPECT_EQ(plan.catalog.groups.at("billing").offsets.at({"orders", 0}).offset, 50);
  facts.manifest.partitions[{"orders", 0}].compacted = 80;
  EXPECT_EQ(objections(), Options{"--accept missing-records"});
}

TEST_F(PlannedRestore, RefusesToLeaveOutJobsUnasked) {
  facts.saved_jobs = {job_with(checkpoint_with(orders_id))};
  EXPECT_EQ(objections(), Options());
  options.renames = {{"orders", "new"}};
  EXPECT_EQ(objections(), Options{"--accept missing-jobs"});
  options.renames.clear();
  end_at(kWrittenMs);
  EXPECT_EQ(objections(), Options{"--accept missing-jobs"});
  facts.catalog.topics["orders"].id = facts.manifest.partitions[{"orders", 0}].topic_id = next_in_lineage(orders_id);
  EXPECT_EQ(objections(), Options{"--accept missing-jobs"}) << "the job was paused before the topic was brought back";
  options.skip_existing = true;
  facts.topics["orders"] = {};
  EXPECT_EQ(objections(), Options());
  EXPECT_TRUE(plan.left_out.contains({"job", "sums"}));
  facts.jobs = {{"job", "sums", "another id"}};
  EXPECT_EQ(objections(), Options{"--accept missing-jobs"});
}

TEST_F(PlannedRestore, AJobContinuesOrIsObjectedTo) {
  choose("orders");
  service::JobFacts& job = facts.jobs.emplace_back(job_with(checkpoint_with(next_in_lineage(orders_id))));
  job.reached = {{{"orders", 0}, 150}};
  EXPECT_EQ(objections(), Options());
  EXPECT_EQ(plan.reached, job.reached);
  // A producer had created the topic again.
  processor::host::add_topic_uses(job, "", checkpoint_with(Uuid::from_random(5, 6)));
  EXPECT_EQ(objections(), Options{"--accept repeated-records"});
  job.reached.clear();
  EXPECT_EQ(objections(), Options()) << "it does not read the topic";
  processor::host::add_topic_uses(job, "'topic-pattern' = 'orders.*'", checkpoint_with(orders_id, "\6orders"));
  EXPECT_EQ(objections(), Options{"--accept repeated-records"});
  options.renames = {{"orders", "orders-old"}};
  EXPECT_EQ(objections(), Options{"--accept repeated-records"});
  options.renames = {{"orders", "old-orders"}};
  EXPECT_EQ(objections(), Options());
}

TEST_F(PlannedRestore, GivesNoOffsetOutTwice) {
  const TopicPartition tp{"orders", 0};
  const Uuid stranger = Uuid::from_random(5, 6);
  facts.given = {{tp, next_in_lineage(orders_id), 150}, {tp, stranger, 900}};
  EXPECT_EQ(objections(), Options());
  EXPECT_EQ(plan.given_ends.at(tp), 150) << "consumers have left an earlier topic of that name";
  facts.given[1].is_last = true;
  EXPECT_EQ(objections(), Options());
  EXPECT_EQ(plan.given_ends.at(tp), 900);
  facts.given = {{tp, orders_id, kNoOffset, true}};
  EXPECT_EQ(objections(), Options());
  EXPECT_TRUE(warns("No node has told where orders-0 ended"));
  facts.groups["billing"].active = true;
  EXPECT_EQ(objections(), Options{"--accept repeated-records"});
}

TEST_F(PlannedRestore, ObjectsOnlyToTheTopicsThatTheBackupCouldNotRead) {
  facts.catalog.breaks = {{.kind = copy::Break::Kind::unread, .tp = {"other", 0}, .end = 300}};
  EXPECT_EQ(objections(), Options{"--accept missing-records"});
  EXPECT_TRUE(says("other-0 from offset 100 on"));
  choose("orders");
  EXPECT_EQ(objections(), Options());
}

TEST_F(PlannedRestore, DamageNeedsSalvage) {
  facts.contents->damage = {"data/0a.weir is missing"};
  facts.contents->salvage.scan({"orders", 0}, {}, {{0, 100}});
  EXPECT_EQ(objections(), Options{"--salvage"});
  EXPECT_TRUE(says("offsets 0 to 99"));
  options.salvage = true;
  EXPECT_EQ(objections(), Options());
  EXPECT_EQ(plan.review.warnings.size(), 1U);
}

TEST_F(PlannedRestore, ANewNameGetsTheOffsetsAndSchemasOfTheOld) {
  facts.catalog.schemas["orders-value"].versions[1].document = {"orders-value", 1, 9, "AVRO", {}, R"("int")"};
  facts.topics["orders"].id = orders_id;
  choose("orders");
  options.renames = {{"orders", "new"}};
  EXPECT_EQ(objections(), Options());
  EXPECT_TRUE(plan.catalog.topics.at("new").id.is_zero());
  EXPECT_EQ(plan.catalog.groups.at("billing").offsets, (std::map<TopicPartition, copy::Position>{{{"new", 0}, {100}}}));
  EXPECT_EQ(plan.catalog.schemas.size(), 1U);
  EXPECT_EQ(plan.catalog.schemas.at("new-value").versions.at(1).document.id, 9);
  options.renames = {{"other", "new"}, {"orders", "newer"}};
  EXPECT_EQ(objections(), Options{""}) << "a topic that is not chosen";
  choose("*");
  options.renames = {{"orders", "other"}};
  EXPECT_EQ(objections(), Options{""});
}

TEST_F(PlannedRestore, NobodyGainsARightByANewName) {
  const auth::Acl denial = reads("eve", "ord", auth::Pattern::prefixed, auth::Effect::deny);
  facts.catalog.access = {std::set{reads("alice", "orders"), reads("fired", "orders"), denial}, {}, false};
  facts.access = {
      std::set{reads("alice", "orders"), denial, reads("admin", "*"), reads("bob", "pub", auth::Pattern::prefixed)},
      {},
      false};
  become_the_maker();
  choose("orders");
  options.renames = {{"orders", "new"}};
  EXPECT_EQ(objections(), Options());
  EXPECT_EQ(plan.access.add,
            (std::set{reads("alice", "new"), reads("eve", "new", auth::Pattern::literal, auth::Effect::deny)}));
  options.renames = {{"orders", "public"}};
  EXPECT_EQ(objections(), Options{"--allow-public"});
  EXPECT_TRUE(says("User:bob"));
  facts.access = {};
  facts.cluster_id = "another";
  EXPECT_EQ(objections(), Options{"--allow-public"}) << "without an authorizer";
}

}  // namespace
}  // namespace weir::backup
