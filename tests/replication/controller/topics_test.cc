#include "replication/controller/topics.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/cluster/own_topics.h"
#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

TEST(Topics, ManualAssignmentsNeedALiveBrokerAndEveryPartition) {
  ControllerWorld w;
  w.fence(3);
  EXPECT_EQ(w.create("dead", -1, -1, {{3}}).error_code, number(ErrorCode::invalid_replica_assignment));
  EXPECT_EQ(w.create("one", -1, -1, {{3, 1}}).error_code, 0);
  EXPECT_EQ(w.p("one").isr, Ids{1});
  wire::CreateTopicsRequest r;
  r.topics.emplace_back().name = "gap";
  r.topics[0].num_partitions = r.topics[0].replication_factor = -1;
  r.topics[0].assignments = {{0, {1}}, {2, {1}}};
  EXPECT_EQ(w.did(decide(w.context(), r)).topics.at(0).error_code, number(ErrorCode::invalid_replica_assignment));
  r.topics[0].assignments = {{1, {2}}, {0, {1}}};
  r.topics[0].configs = {{"retention.ms", "7"}};
  r.validate_only = true;
  EXPECT_TRUE(w.did(decide(w.context(), r)).topics.at(0).topic_id.is_zero()) << "there is no topic";
  r.validate_only = false;
  EXPECT_FALSE(w.did(decide(w.context(), r)).topics.at(0).topic_id.is_zero());
  EXPECT_EQ(w.p("gap", 1).leader, 2);
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "gap").at("retention.ms"), "7");
  wire::CreatePartitionsRequest grow;
  grow.topics.push_back({"gap", 3, {{{{1}}, {{2}}}}});
  EXPECT_EQ(w.did(decide(w.context(), grow)).results.at(0).error_code, number(ErrorCode::invalid_replica_assignment))
      << "two assignments for one new partition";
}

TEST(Topics, DeletionByNameAndIdAndWhenItIsDisabled) {
  ControllerWorld w;
  w.create("t", 1, 1);
  const Uuid id = w.builder.state().topic("t")->id;
  wire::DeleteTopicsRequest r;
  r.topics = {{"t", {}}, {std::nullopt, id}};
  w.options.delete_topics = false;
  auto codes = [&](int16_t version) {
    std::vector<int16_t> out;
    for (const auto& t : w.did(decide(w.context(), r, version)).responses) out.push_back(t.error_code);
    return out;
  };
  EXPECT_EQ(codes(3).at(0), number(ErrorCode::topic_deletion_disabled));
  EXPECT_EQ(codes(2).at(0), number(ErrorCode::invalid_request));
  w.options.delete_topics = true;
  EXPECT_EQ(codes(6), (std::vector<int16_t>{0, number(ErrorCode::invalid_request)})) << "the same topic";
}

TEST(Topics, DefaultsAndRealFiguresInTheAnswer) {
  ControllerWorld w;
  w.options.num_partitions = 4;
  w.options.default_replication_factor = 3;
  auto a = w.create("t", -1, -1);
  EXPECT_EQ(a.error_code, 0);
  EXPECT_EQ(a.num_partitions, 4);
  EXPECT_EQ(a.replication_factor, 3);
  EXPECT_FALSE(a.topic_id.is_zero());
  EXPECT_EQ(w.builder.state().topic("t")->partitions.size(), 4u);
}

TEST(Topics, LeadersAreSpreadEvenly) {
  ControllerWorld w;
  w.create("t", 9, 3);
  std::map<BrokerId, int> leads;
  for (int i = 0; i < 9; i++) {
    Ids replicas = w.p("t", i).replicas;
    leads[w.p("t", i).leader]++;
    std::sort(replicas.begin(), replicas.end());
    EXPECT_EQ(replicas, (Ids{1, 2, 3}));
  }
  for (auto& [id, n] : leads) EXPECT_EQ(n, 3);
}

TEST(Topics, BrokersShareTheirPartitionsWithAllOthers) {
  ControllerWorld w;
  w.create("t", 6, 2);
  std::set<Ids> pairs;
  for (int i = 0; i < 6; i++) pairs.insert(w.p("t", i).replicas);
  EXPECT_EQ(pairs.size(), 6u) << "each broker leads with each other one as its follower";
}

TEST(Topics, ANewPartitionsIsrIsOfLiveBrokers) {
  ControllerWorld w;
  w.fence(2);
  EXPECT_EQ(w.create("t", -1, -1, {{2, 1, 3}}).error_code, 0);
  EXPECT_EQ(w.p("t").isr, (Ids{1, 3}));
  EXPECT_EQ(w.p("t").leader, 1);
}

TEST(Topics, NamesAreCheckedAsKafkaDoes) {
  ControllerWorld w;
  w.create("a.b", 1, 1);
  EXPECT_EQ(w.create("", 1, 1).error_code, number(ErrorCode::invalid_topic_exception));
  EXPECT_EQ(w.create("..", 1, 1).error_code, number(ErrorCode::invalid_topic_exception));
  EXPECT_EQ(w.create(std::string(250, 'x'), 1, 1).error_code, number(ErrorCode::invalid_topic_exception));
  EXPECT_EQ(w.create("sp ace", 1, 1).error_code, number(ErrorCode::invalid_topic_exception));
  EXPECT_EQ(w.create("a_b", 1, 1).error_message, "Topic 'a_b' collides with existing topic: a.b");
  EXPECT_EQ(w.create("a.b", 1, 1).error_message, "Topic 'a.b' already exists.");
  EXPECT_EQ(w.create(std::string(249, 'x'), 1, 1).error_code, 0);
}

TEST(Topics, CountsThatCannotBe) {
  ControllerWorld w;
  EXPECT_EQ(w.create("t", 0, 1).error_code, number(ErrorCode::invalid_partitions));
  EXPECT_EQ(w.create("t", 1, 0).error_code, number(ErrorCode::invalid_replication_factor));
  auto a = w.create("t", 1, 4);
  EXPECT_EQ(a.error_code, number(ErrorCode::invalid_replication_factor));
  EXPECT_EQ(a.error_message,
            "Unable to replicate the partition 4 time(s): The target replication factor of 4 cannot be reached because "
            "only 3 broker(s) are registered.");
}

TEST(Topics, OneRequestMakesSoManyPartitionsAtMost) {
  ControllerWorld w;
  wire::CreateTopicsRequest r;
  for (const char* name : {"a", "b", "c"}) {
    auto& t = r.topics.emplace_back();
    t.name = name;
    t.num_partitions = 40'000;
    t.replication_factor = 1;
  }
  auto made = w.did(decide(w.context(), r)).topics;
  EXPECT_EQ(made[0].error_code, 0);
  EXPECT_EQ(made[1].error_code, 0);
  EXPECT_EQ(made[2].error_code, number(ErrorCode::policy_violation));
  EXPECT_EQ(w.builder.state().topic("c"), nullptr);
  wire::CreatePartitionsRequest more;
  for (const char* name : {"a", "b"}) {
    auto& t = more.topics.emplace_back();
    t.name = name;
    t.count = 95'000;
    t.assignments.reset();
  }
  auto grown = w.did(decide(w.context(), more)).results;
  EXPECT_EQ(grown[0].error_code, 0);
  EXPECT_EQ(grown[1].error_code, number(ErrorCode::policy_violation));
}

TEST(Topics, ManyNamesAreComparedWithWhatExists) {
  ControllerWorld w;
  w.create("x.y", 1, 1);
  wire::CreateTopicsRequest r;
  for (const char* name : {"a.b", "x_y", "a_c", "a_b"}) {
    auto& t = r.topics.emplace_back();
    t.name = name;
    t.num_partitions = t.replication_factor = 1;
  }
  auto made = w.did(decide(w.context(), r)).topics;
  EXPECT_EQ(made[0].error_code, 0);
  EXPECT_EQ(made[1].error_code, number(ErrorCode::invalid_topic_exception));
  EXPECT_EQ(made[2].error_code, 0);
  EXPECT_EQ(made[3].error_code, number(ErrorCode::invalid_topic_exception));
}

TEST(Topics, ManualAssignments) {
  ControllerWorld w;
  EXPECT_EQ(w.create("a", -1, -1, {{2, 3}, {3, 1}}).error_code, 0);
  EXPECT_EQ(w.p("a", 1).replicas, (Ids{3, 1}));
  EXPECT_EQ(w.create("b", 2, -1, {{2, 3}, {3, 1}}).error_code, number(ErrorCode::invalid_request));
  EXPECT_EQ(w.create("b", -1, -1, {{2, 3}, {3}}).error_code, number(ErrorCode::invalid_replica_assignment));
  EXPECT_EQ(w.create("b", -1, -1, {{2, 2}}).error_code, number(ErrorCode::invalid_replica_assignment));
  EXPECT_EQ(w.create("b", -1, -1, {{9}}).error_code, number(ErrorCode::invalid_replica_assignment));
}

TEST(Topics, ValidateOnlyAndInvalidConfigsCreateNothing) {
  ControllerWorld w;
  w.options.configs.validate = [](ConfigType, const std::string&, const ConfigMap& m) -> Status {
    if (m.count("bad")) return Error(ErrorCode::invalid_config, "test", "Unknown topic config name: bad");
    return {};
  };
  wire::CreateTopicsRequest r;
  r.validate_only = true;
  r.topics.push_back({.name = "t", .num_partitions = 1, .replication_factor = 1});
  EXPECT_EQ(w.did(decide(w.context(), r)).topics[0].num_partitions, 1);
  r.validate_only = false;
  r.topics[0].configs.push_back({"bad", "1"});
  auto a = w.did(decide(w.context(), r));
  EXPECT_EQ(a.topics[0].error_code, number(ErrorCode::invalid_config));
  EXPECT_EQ(a.topics[0].error_message, "Unknown topic config name: bad");
  r.topics = {{.name = "d", .num_partitions = 1, .replication_factor = 1},
              {.name = "d", .num_partitions = 1, .replication_factor = 1}};
  EXPECT_EQ(w.did(decide(w.context(), r)).topics[0].error_code, number(ErrorCode::invalid_request));
  EXPECT_TRUE(w.builder.state().topics.empty());
}

TEST(Topics, DeletedByNameOrId) {
  ControllerWorld w;
  w.create("a", 1, 1);
  Uuid b = w.create("b", 1, 1).topic_id;
  wire::DeleteTopicsRequest r;
  r.topics = {{.name = "a"},
              {.topic_id = b},
              {.name = "x"},
              {.topic_id = Uuid::from_random(9, 9)},
              {.name = "a", .topic_id = b}};
  auto a = w.did(decide(w.context(), r, 6)).responses;
  // "a" is named twice, once with an id.
  EXPECT_EQ(a[0].error_code, number(ErrorCode::invalid_request));
  EXPECT_EQ(a[1].error_code, 0);
  EXPECT_EQ(a[1].name, "b");
  EXPECT_EQ(a[2].error_code, number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(a[3].error_code, number(ErrorCode::unknown_topic_id));
  EXPECT_EQ(a[4].error_code, number(ErrorCode::invalid_request));
  wire::DeleteTopicsRequest old;
  old.topic_names = {"a"};
  EXPECT_EQ(w.did(decide(w.context(), old, 5)).responses[0].error_code, 0);
  EXPECT_TRUE(w.builder.state().topics.empty());
}

TEST(Topics, StateTopicsAreNeitherDeletedNorGrown) {
  for (const std::string name : {"__weir_jobs", "__weir_alerts", "__weir_panels", "__weir_losses", "__weir_targets"}) {
    ControllerWorld w;
    const Uuid id = w.create(name, 1, 1).topic_id;
    EXPECT_EQ(w.builder.state().config(ConfigType::topic, name), (ConfigMap{{"cleanup.policy", "compact"}}));
    wire::DeleteTopicsRequest r;
    r.topics = {{.name = name}, {.topic_id = id}};
    for (const auto& a : w.did(decide(w.context(), r, 6)).responses)
      EXPECT_EQ(a.error_code, number(ErrorCode::policy_violation));
    wire::CreatePartitionsRequest grow;
    grow.topics.push_back({.name = name, .count = 2});
    EXPECT_EQ(w.did(decide(w.context(), grow)).results[0].error_code, number(ErrorCode::invalid_partitions));
    w.options.delete_state_topics = true;
    EXPECT_EQ(w.did(decide(w.context(), r, 6)).responses[0].error_code, 0);
    wire::CreateTopicsRequest create;
    create.topics.push_back({.name = name, .num_partitions = 1, .replication_factor = 1});
    create.topics[0].configs = {{"cleanup.policy", "delete"}};
    EXPECT_EQ(w.did(decide(w.context(), create)).topics[0].error_code, number(ErrorCode::policy_violation));
  }
}

TEST(Topics, OwnLogsTakeAnotherRetentionButNoHarmfulChange) {
  for (const std::string name : {kMetricsTopic, kHistoryTopic, kAuditTopic}) {
    ControllerWorld w;
    ASSERT_EQ(w.create(name, 1, 1).error_code, 0);
    wire::DeleteTopicsRequest r;
    r.topics = {{.name = name}};
    EXPECT_EQ(w.did(decide(w.context(), r, 6)).responses[0].error_code, number(ErrorCode::policy_violation));
    const ConfigMap created = own_topic_settings(name);
    EXPECT_TRUE(created.contains("retention.ms") && created.contains("segment.ms"));
    EXPECT_EQ(check_own_topic(name, {}, created).code, ErrorCode::none);
    EXPECT_EQ(check_own_topic(name, created, {{"retention.ms", "1000"}}).code, ErrorCode::none);
    EXPECT_EQ(check_own_topic(name, created, {{"cleanup.policy", "compact"}}).code, ErrorCode::policy_violation);
    EXPECT_EQ(check_own_topic(name, created, {{"max.message.bytes", "1"}}).code, ErrorCode::policy_violation);
  }
}

TEST(Topics, NoneIsDeletedWhereThatIsOff) {
  ControllerWorld w;
  w.create("a", 1, 1);
  w.options.delete_topics = false;
  wire::DeleteTopicsRequest r;
  r.topics = {{.name = "a"}, {.name = "x"}};
  for (const auto& answer : w.did(decide(w.context(), r, 6)).responses)
    EXPECT_EQ(answer.error_code, number(ErrorCode::topic_deletion_disabled));
  wire::DeleteTopicsRequest old;
  old.topic_names = {"a"};
  EXPECT_EQ(w.did(decide(w.context(), old, 2)).responses[0].error_code, number(ErrorCode::invalid_request));
  EXPECT_EQ(w.builder.state().topics.size(), 1u);
}

TEST(Topics, PartitionsAreOnlyAdded) {
  ControllerWorld w;
  w.create("t", 2, 2);
  auto grow = [&](int32_t count) {
    wire::CreatePartitionsRequest r;
    r.topics.push_back({"t", count, std::nullopt});
    return w.did(decide(w.context(), r)).results[0];
  };
  EXPECT_EQ(grow(1).error_message, "The topic t currently has 2 partition(s); 1 would not be an increase.");
  EXPECT_EQ(grow(2).error_message, "Topic already has 2 partition(s).");
  EXPECT_EQ(grow(5).error_code, 0);
  EXPECT_EQ(w.builder.state().topic("t")->partitions.size(), 5u);
  EXPECT_EQ(w.p("t", 4).replicas.size(), 2u);
}

/// A group's partition follows from their number.
TEST(Topics, TheOffsetsTopicKeepsItsPartitions) {
  ControllerWorld w;
  w.create("__consumer_offsets", 2, 2);
  wire::CreatePartitionsRequest r;
  r.topics.push_back({"__consumer_offsets", 3, std::nullopt});
  EXPECT_EQ(w.did(decide(w.context(), r)).results[0].error_code, number(ErrorCode::invalid_partitions));
  EXPECT_EQ(w.builder.state().topic("__consumer_offsets")->partitions.size(), 2u);
}

TEST(Topics, AddedPartitionsMayBeAssignedOrOnlyTried) {
  ControllerWorld w;
  w.create("t", 1, 2);
  auto grow = [&](std::vector<Ids> assigned, bool validate_only = false) {
    wire::CreatePartitionsRequest r;
    r.validate_only = validate_only;
    auto& t = r.topics.emplace_back();
    t.name = "t";
    t.count = 3;
    t.assignments.emplace();
    for (Ids& ids : assigned) t.assignments->push_back({std::move(ids)});
    return w.did(decide(w.context(), r)).results[0].error_code;
  };
  const int16_t bad = number(ErrorCode::invalid_replica_assignment);
  EXPECT_EQ(grow({{1, 2}}), bad) << "two are added";
  EXPECT_EQ(grow({{1, 2}, {3}}), bad) << "the topic has two replicas of each";
  EXPECT_EQ(grow({{1, 2}, {3, 1}}, true), 0);
  EXPECT_EQ(w.builder.state().topic("t")->partitions.size(), 1u) << "validate_only";
  EXPECT_EQ(grow({{1, 2}, {3, 1}}), 0);
  EXPECT_EQ(w.p("t", 2).replicas, (Ids{3, 1}));
}

}  // namespace
}  // namespace weir::replication
