#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "replication/controller/brokers.h"
#include "replication/controller/elections.h"
#include "replication/controller/isr_changes.h"
#include "replication/controller/partition_change.h"
#include "replication/controller/reassignment.h"
#include "replication/controller/topic_configs.h"
#include "replication/controller/topics.h"

namespace weir::replication {
namespace {

int16_t number(ErrorCode c) { return static_cast<int16_t>(c); }

/// A controller's state; what is decided is replayed at once.
struct World {
  ImageBuilder builder{"c"};
  MetadataRecords log;
  ControllerOptions options;
  SplitMix64 random{1};
  Offset end = 100;
  BrokerSessions sessions{std::chrono::seconds(2)};
  std::set<BrokerId> aside;
  LastChoice last_choice;
  MonoTime now{1};

  explicit World(int brokers = 3) {
    for (int i = 1; i <= brokers; i++) {
      enlist(i);
      beat(i);
    }
  }
  std::set<BrokerId> unheard;
  ControllerContext context() { return {builder.state(), options, random, end, last_choice, unheard}; }
  template <class D>
  auto did(D d) {
    EXPECT_TRUE(d.ok());
    replay(d->records);
    return d->response;
  }
  void replay(const MetadataRecords& records) {
    for (const auto& r : records) builder.replay(r), end++;
    log.insert(log.end(), records.begin(), records.end());
    EXPECT_EQ(builder.state().check_invariants(), "");
  }
  /// Another controller, or the same one later: what it knows is what was written.
  void restart() {
    ImageBuilder again("c");
    for (const auto& r : log) again.replay(r);
    builder = std::move(again);
  }
  wire::BrokerRegistrationResponse enlist(BrokerId id, uint64_t incarnation = 1, bool session_alive = false,
                                          uint64_t directory = 1) {
    wire::BrokerRegistrationRequest r;
    r.broker_id = id;
    r.cluster_id = "c";
    r.incarnation_id = Uuid::from_random(static_cast<uint64_t>(id), incarnation);
    r.listeners.push_back({"PLAINTEXT", "h" + std::to_string(incarnation), static_cast<uint16_t>(9092 + id), 0});
    r.log_dirs = {Uuid::from_random(static_cast<uint64_t>(id), 100 + directory)};
    auto a = did(decide(context(), r, session_alive));
    sessions.registered(id, now);
    return a;
  }
  wire::BrokerHeartbeatResponse beat(BrokerId id, bool leave = false, Offset seen = 1'000'000) {
    wire::BrokerHeartbeatRequest r;
    r.broker_id = id;
    r.broker_epoch = builder.state().broker(id)->epoch;
    r.current_metadata_offset = seen;
    r.want_shut_down = leave;
    sessions.contact(id, seen, now);
    return did(decide(context(), r, sessions));
  }
  void fence(BrokerId id) { replay(fence_broker(context(), id)); }
  wire::CreateTopicsResponse::CreatableTopicResult create(const std::string& name, int32_t partitions, int16_t factor,
                                                          std::vector<std::vector<BrokerId>> assignments = {}) {
    wire::CreateTopicsRequest r;
    wire::CreateTopicsRequest::CreatableTopic t;
    t.name = name;
    t.num_partitions = partitions;
    t.replication_factor = factor;
    for (size_t i = 0; i < assignments.size(); i++) t.assignments.push_back({static_cast<int32_t>(i), assignments[i]});
    r.topics.push_back(t);
    return did(decide(context(), r)).topics[0];
  }
  const PartitionImage& p(const std::string& topic, PartitionId i = 0) {
    return *builder.state().partition({topic, i});
  }
  int16_t alter_isr(BrokerId from, const std::string& topic, std::vector<BrokerId> isr, LeaderEpoch leader_epoch,
                    PartitionEpoch epoch, int16_t version = 3, BrokerEpoch member_epoch = -1) {
    wire::AlterPartitionRequest r;
    r.broker_id = from;
    r.broker_epoch = builder.state().broker(from)->epoch;
    wire::AlterPartitionRequest::PartitionData d;
    d.leader_epoch = leader_epoch;
    d.partition_epoch = epoch;
    for (BrokerId b : isr) d.new_isr_with_epochs.push_back({b, member_epoch});
    d.new_isr = isr;
    r.topics.push_back({builder.state().topic(topic)->id, {d}});
    auto a = did(decide(context(), r, version, aside));
    return a.error_code ? a.error_code : a.topics[0].partitions[0].error_code;
  }
};

using Ids = std::vector<BrokerId>;

}  // namespace

TEST(Brokers, ARegistrationIsCheckedAndKept) {
  World w(1);
  auto ask = [&](auto change) {
    wire::BrokerRegistrationRequest r;
    r.broker_id = 7;
    r.cluster_id = "c";
    r.incarnation_id = Uuid::from_random(7, 7);
    r.rack = "east";
    change(r);
    return w.did(decide(w.context(), r, false));
  };
  EXPECT_EQ(ask([](auto& r) { r.cluster_id = "d"; }).error_code, number(ErrorCode::inconsistent_cluster_id));
  EXPECT_EQ(ask([](auto& r) { r.incarnation_id = {}; }).error_code, number(ErrorCode::invalid_request));
  EXPECT_EQ(ask([](auto& r) { r.broker_id = -1; }).error_code, number(ErrorCode::invalid_request));
  const Offset end = w.end;
  EXPECT_EQ(ask([](auto&) {}).broker_epoch, end) << "KIP-631: the offset of its record";
  EXPECT_EQ(w.builder.state().broker(7)->rack, "east");
  w.fence(1);
  EXPECT_EQ(w.enlist(1, 2, true).error_code, 0) << "a fenced broker holds no id";
  const size_t records = w.log.size();
  w.fence(1);
  EXPECT_EQ(w.log.size(), records);
}

/// The others may be down as well. Then the ISR keeps a broker that comes back with its records, and no other.
TEST(Brokers, OnlyABrokerWithItsRecordsStaysInAnIsrOfSilentOnes) {
  for (uint64_t directory : {1, 2}) {
    World w;
    w.create("t", -1, -1, {{1, 2}});
    w.unheard = {2};
    w.enlist(1, 2, false, directory);
    EXPECT_EQ(w.p("t").isr, directory == 1 ? (Ids{1, 2}) : Ids{2});
  }
}

TEST(Topics, ManualAssignmentsNeedALiveBrokerAndEveryPartition) {
  World w;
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
  World w;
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

TEST(Features, NothingIsWrittenWithoutAChange) {
  World w;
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

TEST(Topics, DefaultsAndRealFiguresInTheAnswer) {
  World w;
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
  World w;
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
  World w;
  w.create("t", 6, 2);
  std::set<Ids> pairs;
  for (int i = 0; i < 6; i++) pairs.insert(w.p("t", i).replicas);
  EXPECT_EQ(pairs.size(), 6u) << "each broker leads with each other one as its follower";
}

TEST(Topics, ANewPartitionsIsrIsOfLiveBrokers) {
  World w;
  w.fence(2);
  EXPECT_EQ(w.create("t", -1, -1, {{2, 1, 3}}).error_code, 0);
  EXPECT_EQ(w.p("t").isr, (Ids{1, 3}));
  EXPECT_EQ(w.p("t").leader, 1);
}

TEST(Topics, NamesAreCheckedAsKafkaDoes) {
  World w;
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
  World w;
  EXPECT_EQ(w.create("t", 0, 1).error_code, number(ErrorCode::invalid_partitions));
  EXPECT_EQ(w.create("t", 1, 0).error_code, number(ErrorCode::invalid_replication_factor));
  auto a = w.create("t", 1, 4);
  EXPECT_EQ(a.error_code, number(ErrorCode::invalid_replication_factor));
  EXPECT_EQ(a.error_message,
            "Unable to replicate the partition 4 time(s): The target replication factor of 4 cannot be reached because "
            "only 3 broker(s) are registered.");
}

TEST(Topics, OneRequestMakesSoManyPartitionsAtMost) {
  World w;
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
  World w;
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
  World w;
  EXPECT_EQ(w.create("a", -1, -1, {{2, 3}, {3, 1}}).error_code, 0);
  EXPECT_EQ(w.p("a", 1).replicas, (Ids{3, 1}));
  EXPECT_EQ(w.create("b", 2, -1, {{2, 3}, {3, 1}}).error_code, number(ErrorCode::invalid_request));
  EXPECT_EQ(w.create("b", -1, -1, {{2, 3}, {3}}).error_code, number(ErrorCode::invalid_replica_assignment));
  EXPECT_EQ(w.create("b", -1, -1, {{2, 2}}).error_code, number(ErrorCode::invalid_replica_assignment));
  EXPECT_EQ(w.create("b", -1, -1, {{9}}).error_code, number(ErrorCode::invalid_replica_assignment));
}

TEST(Topics, ValidateOnlyAndInvalidConfigsCreateNothing) {
  World w;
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
  World w;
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

TEST(Topics, NoneIsDeletedWhereThatIsOff) {
  World w;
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
  World w;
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
  World w;
  w.create("__consumer_offsets", 2, 2);
  wire::CreatePartitionsRequest r;
  r.topics.push_back({"__consumer_offsets", 3, std::nullopt});
  EXPECT_EQ(w.did(decide(w.context(), r)).results[0].error_code, number(ErrorCode::invalid_partitions));
  EXPECT_EQ(w.builder.state().topic("__consumer_offsets")->partitions.size(), 2u);
}

TEST(Topics, AddedPartitionsMayBeAssignedOrOnlyTried) {
  World w;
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

TEST(Brokers, AFencedBrokerLosesLeadershipAndLeavesTheIsr) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}, {2, 3, 1}});
  w.fence(1);
  EXPECT_EQ(w.p("t", 0).leader, 2);
  EXPECT_EQ(w.p("t", 0).leader_epoch, 1);
  EXPECT_EQ(w.p("t", 0).isr, (Ids{2, 3}));
  EXPECT_EQ(w.p("t", 1).leader, 2);
  EXPECT_EQ(w.p("t", 1).leader_epoch, 0);
  EXPECT_EQ(w.p("t", 1).isr, (Ids{2, 3}));
}

TEST(Brokers, TheLastIsrMemberStaysAndLeadsAgainWhenBack) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  for (BrokerId b : {1, 2, 3}) w.fence(b);
  EXPECT_EQ(w.p("t").isr, (Ids{3}));
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  w.beat(1);  // alive, but may lack acknowledged records
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  w.beat(3);
  EXPECT_EQ(w.p("t").leader, 3);
}

TEST(Brokers, UncleanElectionOnlyWhereItIsAllowed) {
  World w;
  w.create("safe", -1, -1, {{1, 2}});
  w.create("loose", -1, -1, {{1, 2}});
  w.builder.replay(config_record(ConfigType::topic, "loose", "unclean.leader.election.enable", "true"));
  w.fence(2);
  w.fence(1);
  w.beat(2);
  EXPECT_EQ(w.p("safe").leader, kNoBroker);
  EXPECT_EQ(w.p("loose").leader, 2);
  EXPECT_EQ(w.p("loose").isr, (Ids{2}));
}

TEST(Brokers, AFencedBrokerThatLostRecordsLeavesAnIsrInWhichItHadStayed) {
  World w;
  w.create("t", -1, -1, {{1, 2}});
  w.unheard = {2};
  w.enlist(1, 2);
  ASSERT_EQ(w.p("t").isr, (Ids{1, 2}));
  w.enlist(1, 3, false, 2);
  EXPECT_EQ(w.p("t").isr, Ids{2});
}

namespace {

/// Topic "t" on [1, 2, 3] with min.insync.replicas = 2. Nodes 3 and 2 have failed, in this order.
struct ElrWorld : World {
  ElrWorld() {
    replay(bootstrap_records());
    create("t", -1, -1, {{1, 2, 3}});
    set("min.insync.replicas", "2");
    fence(3), fence(2);
  }
  void set(const char* key, const char* value) {
    replay({config_record(ConfigType::topic, "t", key, value)});
    replay(clear_needless_elrs(context()));
  }
};

}  // namespace

TEST(Elr, AReplicaThatLeftATooSmallIsrLeadsWhenTheLastMemberFails) {
  ElrWorld w;
  EXPECT_EQ(w.p("t").elr, Ids{2});
  w.fence(1);
  w.beat(3);
  EXPECT_EQ(w.p("t").leader, kNoBroker) << "records were committed without node 3";
  w.beat(2);
  EXPECT_EQ(w.p("t").leader, 2);
  EXPECT_EQ(w.p("t").isr, Ids{2});
  EXPECT_EQ(w.p("t").elr, Ids{1});
  EXPECT_EQ(w.alter_isr(2, "t", {2, 3}, w.p("t").leader_epoch, w.p("t").partition_epoch), 0);
  EXPECT_EQ(w.p("t").elr, Ids{});
}

TEST(Elr, ALeaderLearnsOfThemFromTheMetadataOnly) {
  ElrWorld w;
  w.beat(2);
  ASSERT_EQ(w.alter_isr(1, "t", {1, 2}, w.p("t").leader_epoch, w.p("t").partition_epoch), 0);
  EXPECT_EQ(w.alter_isr(1, "t", {1}, w.p("t").leader_epoch, w.p("t").partition_epoch),
            number(ErrorCode::invalid_update_version));
  EXPECT_EQ(w.p("t").elr, Ids{2});
}

TEST(Elr, TheLastMemberMayLoseItsDisk) {
  ElrWorld w;
  w.enlist(1, 2, false, 2);
  w.beat(1);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  w.beat(2);
  EXPECT_EQ(w.p("t").leader, 2);
  EXPECT_EQ(w.p("t").elr, Ids{});
}

TEST(Elr, AReplicaThatLostRecordsIsNotEligible) {
  ElrWorld replaced;
  replaced.enlist(2, 2, false, 2);
  EXPECT_EQ(replaced.p("t").elr, Ids{});
  ElrWorld damaged;
  wire::AssignReplicasToDirsRequest r;
  r.broker_id = 2;
  r.broker_epoch = damaged.builder.state().broker(2)->epoch;
  r.directories.push_back({kLostDirectory, {{damaged.builder.state().topic("t")->id, {{0}}}}});
  damaged.did(decide(damaged.context(), r));
  EXPECT_EQ(damaged.p("t").elr, Ids{});
}

TEST(Elr, SettingsThatLetThePartitionCommitClearThem) {
  for (const auto& [key, value] : {std::pair{"min.insync.replicas", "1"}, {"weir.flush", "os"}}) {
    ElrWorld w;
    w.set("min.insync.replicas", "3");
    EXPECT_EQ(w.p("t").elr, Ids{2});
    w.set(key, value);
    EXPECT_EQ(w.p("t").elr, Ids{}) << key;
  }
}

TEST(Elr, AnUncleanElectionClearsThem) {
  ElrWorld w;
  w.set("unclean.leader.election.enable", "true");
  w.beat(3);
  w.fence(1);
  EXPECT_EQ(w.p("t").leader, 3);
  EXPECT_EQ(w.p("t").elr, Ids{});
}

TEST(Brokers, TheLastIsrMemberThatLostRecordsIsNotElected) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  w.create("single", -1, -1, {{3}});
  for (BrokerId b : {1, 2, 3}) w.fence(b);
  w.enlist(3, 2, false, 2);
  for (BrokerId b : {3, 1}) w.beat(b);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  EXPECT_EQ(w.p("t").isr, (Ids{}));
  EXPECT_EQ(w.p("t").last_known_elr, (Ids{3}));
  EXPECT_EQ(w.p("single").leader, 3) << "a single replica keeps what it has";
  // It stays so over more starts and under another controller, until somebody decides.
  w.enlist(3, 3, false, 2);
  w.beat(3);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  wire::ElectLeadersRequest r;
  r.election_type = 1;
  r.topic_partitions = {{{"t", {0}}}};
  EXPECT_EQ(w.did(decide(w.context(), r)).replica_election_results[0].partition_result[0].error_code, 0);
  EXPECT_EQ(w.p("t").leader, 1);
  EXPECT_EQ(w.p("t").isr, (Ids{1}));
  EXPECT_EQ(w.p("t").last_known_elr, (Ids{}));
}

TEST(Brokers, WhoComesUnderTheIdOfAnUnregisteredBrokerIsNotElected) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  for (BrokerId b : {1, 2, 3}) w.fence(b);
  wire::UnregisterBrokerRequest r;
  r.broker_id = 3;
  EXPECT_EQ(w.did(decide(w.context(), r)).error_code, 0);
  w.enlist(3, 2, false, 2);
  w.beat(3);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  EXPECT_EQ(w.p("t").isr, (Ids{}));
}

TEST(Brokers, AnUncleanElectionPrefersAReplicaThatLostNothing) {
  World w;
  w.create("t", -1, -1, {{3, 1, 2}});
  w.builder.replay(config_record(ConfigType::topic, "t", "unclean.leader.election.enable", "true"));
  for (BrokerId b : {1, 2}) w.fence(b);
  EXPECT_EQ(w.p("t").isr, (Ids{3}));
  w.enlist(3, 2, false, 2);
  w.beat(3);
  EXPECT_EQ(w.p("t").leader, 3) << "nobody else is there";
  w.fence(3);
  w.enlist(3, 3, false, 3);
  w.beat(1);
  EXPECT_EQ(w.p("t").leader, 1);
  w.beat(3);
  EXPECT_EQ(w.p("t").leader, 1);
  EXPECT_EQ(w.p("t").isr, (Ids{1}));
}

TEST(Brokers, ARegistrationThatLostRecordsLeavesTheIsr) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  w.enlist(1, 2, false, 2);
  EXPECT_EQ(w.p("t").isr, (Ids{2, 3}));
  EXPECT_EQ(w.p("t").leader, 2);
}

TEST(Brokers, UnfencedOnlyWhenCaughtUpWithItsRegistration) {
  World w(0);
  w.enlist(1);
  BrokerEpoch epoch = w.builder.state().broker(1)->epoch;
  EXPECT_TRUE(w.beat(1, false, epoch - 1).is_fenced);
  auto a = w.beat(1, false, epoch);
  EXPECT_FALSE(a.is_fenced);
  EXPECT_TRUE(w.builder.state().alive(1));
}

TEST(Brokers, ANewIncarnationNeedsTheOldOneGone) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  EXPECT_EQ(w.enlist(1, 2, true).error_code, number(ErrorCode::duplicate_broker_registration));
  EXPECT_EQ(w.enlist(1, 1, true).broker_epoch, w.builder.state().broker(1)->epoch);  // a repeated request of the same
                                                                                     // one
  BrokerEpoch old = w.builder.state().broker(1)->epoch;
  EXPECT_GT(w.enlist(1, 2, false).broker_epoch, old);
  EXPECT_EQ(w.p("t").leader, 2);
  EXPECT_EQ(w.p("t").isr, (Ids{2, 3}));
  wire::BrokerHeartbeatRequest stale;
  stale.broker_id = 1;
  stale.broker_epoch = old;
  EXPECT_EQ(w.did(decide(w.context(), stale, w.sessions)).error_code, number(ErrorCode::stale_broker_epoch));
}

/// A port has one owner: who listens where the live one did is its successor.
TEST(Brokers, ANewIncarnationInTheSamePlaceNeedNotWait) {
  World w;
  wire::BrokerRegistrationRequest r;
  r.broker_id = 1;
  r.cluster_id = "c";
  r.incarnation_id = Uuid::from_random(1, 9);
  r.log_dirs = w.builder.state().broker(1)->log_dirs;
  r.listeners = {{"PLAINTEXT", "h1", 9093, 0}};
  ASSERT_EQ(w.builder.state().broker(1)->listeners.at(0).endpoint, (io::Endpoint{"h1", 9093}));
  EXPECT_EQ(w.did(decide(w.context(), r, true)).error_code, 0);
}

TEST(Brokers, AFencedBrokerThatLeavesIsLetGoAndStaysFenced) {
  World w;
  w.fence(1);
  EXPECT_TRUE(w.beat(1, true).should_shut_down);
  EXPECT_FALSE(w.builder.state().alive(1));
}

TEST(Brokers, ADirectoryIsLostWhenNoneOfTheKnownOnesComesBack) {
  const Uuid a = Uuid::from_random(1, 1), b = Uuid::from_random(2, 2), c = Uuid::from_random(3, 3);
  BrokerImage known;
  wire::BrokerRegistrationRequest r;
  r.log_dirs = {a};
  EXPECT_FALSE(lost_records(known, r)) << "an older version registered none";
  known.log_dirs = {a, b};
  EXPECT_FALSE(lost_records(known, r));
  r.log_dirs = {c};
  EXPECT_TRUE(lost_records(known, r));
  r.log_dirs = {};
  EXPECT_TRUE(lost_records(known, r));
}

/// All nodes died at once. The first that are back must not leave the ISR to one that may never be, or without its
/// disk.
TEST(Brokers, WhoIsBackWholeStaysInTheIsrUntilAnotherMemberIsHeardOf) {
  for (bool disk_lost : {false, true}) {
    World w;
    w.create("t", -1, -1, {{2, 3, 1}});
    w.fence(1);
    ASSERT_EQ(w.p("t").isr, (Ids{2, 3}));
    w.unheard = {2, 3};
    w.enlist(2, 2);
    EXPECT_EQ(w.p("t").isr, (Ids{2, 3}));
    w.unheard = {3};
    if (disk_lost)
      w.enlist(3, 2, false, 7);
    else
      w.fence(3);
    EXPECT_EQ(w.p("t").isr, (Ids{2}));
    w.beat(2);
    EXPECT_EQ(w.p("t").leader, 2);
  }
}

TEST(Brokers, AControlledShutdownMovesLeadersThenWaitsForTheOthers) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  for (BrokerId b : {2, 3}) w.beat(b, false, w.end - 1);
  auto a = w.beat(1, true);
  EXPECT_FALSE(a.should_shut_down);
  EXPECT_EQ(w.p("t").leader, 2);
  EXPECT_EQ(w.p("t").isr, (Ids{2, 3}));
  EXPECT_FALSE(w.beat(1, true).should_shut_down);
  for (BrokerId b : {2, 3}) w.beat(b, false, w.end - 1);
  EXPECT_TRUE(w.beat(1, true, 0).should_shut_down) << "what it knows itself does not matter";
  EXPECT_FALSE(w.builder.state().alive(1));
}

TEST(Brokers, WhenAllLeaveNobodyWaits) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  for (BrokerId b : {1, 2}) EXPECT_FALSE(w.beat(b, true).should_shut_down);
  Offset end = w.end;
  for (BrokerId b : {3, 1, 2}) EXPECT_TRUE(w.beat(b, true).should_shut_down) << b;
  EXPECT_EQ(w.end, end);  // no record: the majority that would commit it is going
  EXPECT_EQ(w.p("t").leader, 3);
}

TEST(Brokers, SilentOnesExpireAndAStallOfOursForgives) {
  World w;
  w.now = MonoTime{0} + std::chrono::seconds(1);
  for (BrokerId b : {1, 2}) w.sessions.contact(b, 1, w.now);
  MonoTime later = w.now + std::chrono::milliseconds(1900);
  EXPECT_EQ(w.sessions.expired(w.builder.state(), later), (Ids{3}));
  w.sessions.forgive(later);
  EXPECT_TRUE(w.sessions.expired(w.builder.state(), later).empty());
}

TEST(Brokers, ASilentOneLeavesTheIsrsOfOthersAndKeepsWhatItLeads) {
  World w;
  w.create("mine", -1, -1, {{3, 1, 2}});
  w.create("others", -1, -1, {{1, 2, 3}});
  w.create("two", -1, -1, {{2, 3}});
  w.options.configs.topic_default = [](const MetadataImage&, const std::string& key) {
    return key == "min.insync.replicas" ? std::optional<std::string>("2") : std::nullopt;
  };
  for (auto& r : set_aside(w.context(), 3)) w.builder.replay(r);
  EXPECT_EQ(w.p("mine").leader, 3);
  EXPECT_EQ(w.p("mine").isr, (Ids{3, 1, 2}));
  EXPECT_EQ(w.p("others").isr, (Ids{1, 2}));
  EXPECT_EQ(w.p("others").leader_epoch, 0);
  EXPECT_EQ(w.p("two").isr, (Ids{2, 3}));  // without it nothing could be acknowledged either
  EXPECT_TRUE(set_aside(w.context(), 3).empty());
}

/// What the controller makes of full disks: `min.insync.replicas` is 2.
class FullDisks : public ::testing::Test {
 protected:
  FullDisks() {
    w.options.configs.topic_default = [](const MetadataImage&, const std::string& key) {
      return key == "min.insync.replicas" ? std::optional<std::string>("2") : std::nullopt;
    };
    w.create("t", -1, -1, {{1, 2, 3}, {2, 3, 1}});
    w.create("single", -1, -1, {{1}});
  }
  void beat(BrokerId id, bool full) {
    wire::BrokerHeartbeatRequest r;
    r.broker_id = id;
    r.broker_epoch = w.builder.state().broker(id)->epoch;
    r.current_metadata_offset = 1'000'000;
    if (full) r.offline_log_dirs = w.builder.state().broker(id)->log_dirs;
    w.sessions.contact(id, 1'000'000, w.now);
    EXPECT_FALSE(w.did(decide(w.context(), r, w.sessions)).is_fenced);
  }
  World w;
};

TEST_F(FullDisks, OthersLeadAndAreInSyncWithoutIt) {
  beat(1, true);
  EXPECT_EQ(w.p("t", 0).leader, 2);
  EXPECT_EQ(w.p("t", 0).isr, (Ids{2, 3}));
  EXPECT_EQ(w.p("t", 1).leader_epoch, 0) << "who leads already stays";
  EXPECT_EQ(w.p("t", 1).isr, (Ids{2, 3}));
  EXPECT_EQ(w.p("single").leader, 1) << "nobody else has it, and it can be read";
  EXPECT_TRUE(w.builder.state().alive(1));
  EXPECT_EQ(w.builder.state().broker(1)->log_dirs.size(), 1u) << "by which a loss of the disk is noticed";
  const Offset end = w.end;
  beat(1, true);
  EXPECT_EQ(w.end, end) << "said once";
  EXPECT_EQ(w.alter_isr(2, "t", {1, 2, 3}, 1, 1), number(ErrorCode::ineligible_replica));
  EXPECT_TRUE(rebalance_leaders(w.context(), 10).empty());
  beat(1, false);
  EXPECT_EQ(w.alter_isr(2, "t", {1, 2, 3}, 1, 1), 0);
  EXPECT_EQ(rebalance_leaders(w.context(), 10).size(), 1u);
}

TEST_F(FullDisks, WhenAllAreFullTheIsrStaysAndTheFirstWithRoomLeads) {
  for (BrokerId b : {1, 2, 3}) beat(b, true);
  EXPECT_EQ(w.p("t").isr, (Ids{2, 3})) << "without them nothing could be acknowledged either";
  EXPECT_EQ(w.p("t").leader, 3) << "the last to run full";
  EXPECT_EQ(w.create("made-meanwhile", 1, 3).error_code, 0);
  w.fence(3);
  EXPECT_EQ(w.p("t").leader, 2) << "what is there can be read";
  w.beat(3);
  beat(1, false);
  EXPECT_EQ(w.p("t").leader, 2) << "it may lack acknowledged records";
  // It caught up with the leader, which then hands over.
  EXPECT_EQ(w.alter_isr(2, "t", {2, 1}, w.p("t").leader_epoch, w.p("t").partition_epoch),
            number(ErrorCode::new_leader_elected));
  EXPECT_EQ(w.p("t").leader, 1);
  EXPECT_EQ(w.p("t").isr, (Ids{2, 1}));
  EXPECT_EQ(w.alter_isr(1, "t", {2, 1, 3}, w.p("t").leader_epoch, w.p("t").partition_epoch), 0);
  EXPECT_EQ(w.p("t").isr, (Ids{1, 3})) << "now it works without the full one";
}

TEST_F(FullDisks, AStartOnAFullDiskTakesNoLeadership) {
  w.fence(1);
  w.fence(3);
  w.fence(2);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  beat(2, true);
  EXPECT_EQ(w.p("t").leader, 2) << "of the last ISR it is the only one that can be read";
  EXPECT_TRUE(w.builder.state().broker(2)->read_only);
  w.enlist(2, 2);
  EXPECT_FALSE(w.builder.state().broker(2)->read_only) << "a new registration says nothing of the disk yet";
}

TEST(DamagedReplicas, LeaveTheIsrWhereAnotherMemberIsLeft) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}, {2, 1, 3}});
  w.create("single", -1, -1, {{1}});
  wire::AssignReplicasToDirsRequest r;
  r.broker_id = 1;
  r.broker_epoch = w.builder.state().broker(1)->epoch;
  const Uuid topic = w.builder.state().topic("t")->id;
  const Uuid single = w.builder.state().topic("single")->id;
  r.directories = {{kLostDirectory, {{topic, {{0}, {1}, {7}}}, {single, {{0}}}}},
                   {Uuid::from_random(1, 1), {{topic, {{0}}}}}};
  auto a = w.did(decide(w.context(), r)).directories;
  EXPECT_EQ(a[0].topics[0].partitions[0].error_code, 0);
  EXPECT_EQ(a[0].topics[0].partitions[2].error_code, number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(a[1].topics[0].partitions[0].error_code, number(ErrorCode::invalid_request));
  EXPECT_EQ(w.p("t", 0).leader, 2);
  EXPECT_EQ(w.p("t", 0).isr, (Ids{2, 3}));
  EXPECT_EQ(w.p("t", 1).isr, (Ids{2, 3}));
  EXPECT_EQ(w.p("t", 1).leader_epoch, 0);
  EXPECT_EQ(w.p("single").leader, 1);
  EXPECT_EQ(w.p("single").isr, (Ids{1}));
  r.broker_epoch--;
  EXPECT_EQ(w.did(decide(w.context(), r)).error_code, number(ErrorCode::stale_broker_epoch));
}

TEST(Brokers, WhoIsJustBackLeadsOnlyWhereNobodyElseCan) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  w.create("two", -1, -1, {{1, 2}});
  w.create("recent", -1, -1, {{3, 1, 2}});
  w.last_choice = {{2, MonoTime{7}}};
  w.fence(1);
  EXPECT_EQ(w.p("t").leader, 3);
  EXPECT_EQ(w.p("two").leader, 2);
  w.beat(1);
  EXPECT_EQ(w.alter_isr(3, "t", {1, 2, 3}, 1, 1), 0);
  EXPECT_EQ(w.alter_isr(3, "recent", {1, 2, 3}, 0, 1), 0);
  w.last_choice = {{1, MonoTime{9}}, {2, MonoTime{7}}};
  w.fence(3);
  EXPECT_EQ(w.p("recent").leader, 2);  // back for longer
  EXPECT_EQ(w.p("t").leader, 2);
  EXPECT_TRUE(rebalance_leaders(w.context(), 10).empty());
  w.last_choice = {};
  EXPECT_EQ(rebalance_leaders(w.context(), 10).size(), 1u);
}

TEST(Brokers, PreferredLeadersComeBack) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  w.fence(1);
  w.beat(1);
  EXPECT_TRUE(rebalance_leaders(w.context(), 10).empty());  // not in the ISR yet
  EXPECT_EQ(w.alter_isr(2, "t", {1, 2, 3}, 1, 1), 0);
  auto records = rebalance_leaders(w.context(), 10);
  ASSERT_EQ(records.size(), 1u);
  w.builder.replay(records[0]);
  EXPECT_EQ(w.p("t").leader, 1);
}

TEST(Brokers, NotAllLeadersMoveAtOnce) {
  World w;
  w.create("t", -1, -1, {{1, 2}, {1, 2}, {1, 2}});
  w.fence(1);
  w.beat(1);
  for (PartitionId p : {0, 1, 2}) {
    wire::PartitionChangeRecord back;
    back.topic_id = w.builder.state().topic("t")->id;
    back.partition_id = p;
    back.isr = {{1, 2}};
    w.replay({back});
  }
  EXPECT_EQ(rebalance_leaders(w.context(), 2).size(), 2u);
  EXPECT_EQ(rebalance_leaders(w.context(), 3).size(), 3u);
}

TEST(IsrChanges, OfAnEarlierRegistrationAreRefused) {
  World w;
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
  World w;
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
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  w.fence(3);
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 1), number(ErrorCode::ineligible_replica));
  w.beat(3);
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 1, 3, 1), number(ErrorCode::ineligible_replica));  // epochs of older
                                                                                                 // lives (KIP-903)
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 1, 2), 0);
}

TEST(IsrChanges, AMemberInControlledShutdownNeitherJoinsNorLeads) {
  World w;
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
  World w(4);
  w.create("t", -1, -1, {{1, 2, 3}});
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 4}, 0, 0), number(ErrorCode::invalid_request));
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 2}, 0, 0), number(ErrorCode::invalid_request));
  EXPECT_EQ(w.alter_isr(1, "t", {}, 0, 0), number(ErrorCode::invalid_request));
  EXPECT_EQ(w.p("t").isr, (Ids{1, 2, 3}));
  EXPECT_EQ(w.p("t").partition_epoch, 0);
}

TEST(IsrChanges, WhoIsSetAsideJoinsOnlyWhenItIsHeardOf) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  for (auto& r : set_aside(w.context(), 3)) w.builder.replay(r);
  w.aside = {3};
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 1), number(ErrorCode::ineligible_replica));
  EXPECT_EQ(w.alter_isr(1, "t", {1}, 0, 1), 0);
  w.aside = {};
  EXPECT_EQ(w.alter_isr(1, "t", {1, 2, 3}, 0, 2), 0);
}

TEST(ProducerIds, ComeInBlocksThatNeverMeet) {
  World w;
  wire::AllocateProducerIdsRequest r;
  r.broker_id = 1;
  r.broker_epoch = w.builder.state().broker(1)->epoch;
  EXPECT_EQ(w.did(decide(w.context(), r)).producer_id_start, 0);
  auto a = w.did(decide(w.context(), r));
  EXPECT_EQ(a.producer_id_start, 1000);
  EXPECT_EQ(a.producer_id_len, 1000);
}

TEST(ProducerIds, NoneIsHandedOutTwiceOverARestart) {
  World w;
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
  World w;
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

TEST(TopicConfigs, IncrementalAndOldForm) {
  World w;
  w.create("t", 1, 1);
  wire::IncrementalAlterConfigsRequest r;
  r.resources.push_back({2, "t", {{"retention.ms", 0, "5"}, {"cleanup.policy", 2, "compact"}}});
  w.options.configs.topic_default = [](const MetadataImage&, const std::string& key) -> std::optional<std::string> {
    if (key == "cleanup.policy") return "delete";
    return std::nullopt;
  };
  EXPECT_EQ(w.did(decide(w.context(), r)).responses[0].error_code, 0);
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"),
            (ConfigMap{{"cleanup.policy", "delete,compact"}, {"retention.ms", "5"}}));
  r.resources[0].configs = {{"cleanup.policy", 3, "delete"}, {"retention.ms", 1, std::nullopt}};
  w.did(decide(w.context(), r));
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"), (ConfigMap{{"cleanup.policy", "compact"}}));
  wire::AlterConfigsRequest old;
  old.resources.push_back({2, "t", {{"segment.bytes", "9"}}});
  w.did(decide(w.context(), old));
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"), (ConfigMap{{"segment.bytes", "9"}}));
  r.resources[0].resource_name = "nope";
  EXPECT_EQ(w.did(decide(w.context(), r)).responses[0].error_code, number(ErrorCode::unknown_topic_or_partition));
}

TEST(TopicConfigs, ATrialChangesNothingAndAListHoldsAnItemOnce) {
  World w;
  w.create("t", 1, 1);
  const ConfigMap before{{"cleanup.policy", "delete"}};
  wire::IncrementalAlterConfigsRequest r;
  r.resources.push_back({2, "t", {{"cleanup.policy", 0, "delete"}}});
  w.did(decide(w.context(), r));
  r.resources[0].configs = {{"cleanup.policy", 2, "delete"}};
  EXPECT_EQ(w.did(decide(w.context(), r)).responses[0].error_code, 0);
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"), before);
  r.resources[0].configs = {{"retention.ms", 0, "5"}};
  r.validate_only = true;
  EXPECT_EQ(w.did(decide(w.context(), r)).responses[0].error_code, 0);
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"), before);
  r.validate_only = false;
  r.resources.push_back(r.resources[0]);
  for (const auto& answer : w.did(decide(w.context(), r)).responses)
    EXPECT_EQ(answer.error_code, number(ErrorCode::invalid_request)) << "named twice";
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"), before);
}

TEST(TopicConfigs, ResourcesThatCannotBeAreRefused) {
  World w;
  w.create("t", 1, 1);
  auto code = [&](ConfigType type, const std::string& name) {
    const auto number_of_type = static_cast<int8_t>(type);
    wire::IncrementalAlterConfigsRequest r;
    r.resources.push_back({number_of_type, name, {{"retention.ms", 0, "5"}}});
    wire::AlterConfigsRequest old;
    old.resources.push_back({number_of_type, name, {{"retention.ms", "5"}}});
    const int16_t answer = w.did(decide(w.context(), r)).responses[0].error_code;
    EXPECT_EQ(w.did(decide(w.context(), old)).responses[0].error_code, answer) << name;
    return answer;
  };
  EXPECT_EQ(code(ConfigType::topic, "t"), 0);
  EXPECT_EQ(code(ConfigType::topic, "not-there"), number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(code(ConfigType::topic, "a/b"), number(ErrorCode::invalid_topic_exception));
  EXPECT_EQ(code(ConfigType::topic, ""), number(ErrorCode::invalid_request));
  EXPECT_EQ(code(ConfigType::broker, "3"), 0);
  EXPECT_EQ(code(ConfigType::broker, ""), 0);  // the defaults of all brokers
  for (const char* name : {"4", "99", "03", "-1", "one", "99999999999"})
    EXPECT_EQ(code(ConfigType::broker, name), number(ErrorCode::invalid_request)) << name;
  EXPECT_EQ(code(ConfigType::group, ""), number(ErrorCode::invalid_request));
}

TEST(Features, AllUpdatesOrNone) {
  World w;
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
    for (const auto& bad : {wire::UpdateFeaturesRequest::FeatureUpdateKey{kShare, 2, false, 1},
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

struct Reassignment : testing::Test {
  Reassignment() { w.create("t", -1, -1, {{1, 2}}); }
  int16_t move_to(std::optional<Ids> replicas, bool may_resize = true) {
    wire::AlterPartitionReassignmentsRequest r;
    r.allow_replication_factor_change = may_resize;
    r.topics.push_back({"t", {{0, std::move(replicas)}}});
    return w.did(decide(w.context(), r)).responses.at(0).partitions.at(0).error_code;
  }
  int16_t set_isr(Ids isr) {
    return w.alter_isr(w.p("t").leader, "t", std::move(isr), w.p("t").leader_epoch, w.p("t").partition_epoch);
  }
  World w{4};
};

TEST_F(Reassignment, KeepsTheReplicationFactorIfAskedTo) {
  EXPECT_EQ(move_to(Ids{1, 2, 3}, false), number(ErrorCode::invalid_replication_factor));
  EXPECT_EQ(move_to(Ids{1, 3}, false), 0);
  EXPECT_EQ(move_to(Ids{1, 4}, false), 0) << "the replica that is being removed does not count";
}

TEST_F(Reassignment, ANewTargetReplacesTheOldOne) {
  ASSERT_EQ(move_to(Ids{1, 3}), 0);
  ASSERT_EQ(move_to(Ids{1, 4}), 0);
  const auto
      listed = w.did(decide(w.context(), wire::ListPartitionReassignmentsRequest{})).topics.at(0).partitions.at(0);
  EXPECT_EQ(listed.adding_replicas, Ids{4});
  EXPECT_TRUE(std::ranges::is_permutation(listed.removing_replicas, Ids{2, 3}));
  ASSERT_EQ(set_isr({1, 2, 4}), number(ErrorCode::new_leader_elected)) << "the end of a move raises the epoch";
  EXPECT_EQ(w.p("t").replicas, (Ids{1, 4}));
  EXPECT_EQ(move_to(std::nullopt), number(ErrorCode::no_reassignment_in_progress));
}

TEST_F(Reassignment, IsNotCancelledWhileOnlyNewReplicasAreInSync) {
  ASSERT_EQ(move_to(Ids{3, 4}), 0);
  ASSERT_EQ(set_isr({1, 2, 3}), 0);
  for (BrokerId id : {1, 2}) w.fence(id);
  ASSERT_EQ(w.p("t").isr, Ids{3});
  EXPECT_EQ(move_to(std::nullopt), number(ErrorCode::invalid_replica_assignment));
  w.beat(1);
  ASSERT_EQ(set_isr({3, 1}), 0);
  EXPECT_EQ(move_to(std::nullopt), 0);
  EXPECT_EQ(w.p("t").leader, 1);
  EXPECT_TRUE(std::ranges::is_permutation(w.p("t").replicas, Ids{1, 2}));
}

TEST(Election, OnRequest) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  auto elect = [&](int8_t type) {
    wire::ElectLeadersRequest r;
    r.election_type = type;
    r.topic_partitions = {{{"t", {0}}}};
    return w.did(decide(w.context(), r)).replica_election_results[0].partition_result[0].error_code;
  };
  EXPECT_EQ(elect(0), number(ErrorCode::election_not_needed));
  EXPECT_EQ(elect(1), number(ErrorCode::election_not_needed));
  w.fence(1);
  EXPECT_EQ(elect(0), number(ErrorCode::preferred_leader_not_available));
  w.beat(1);
  w.alter_isr(2, "t", {1, 2, 3}, 1, 1);
  EXPECT_EQ(elect(0), 0);
  EXPECT_EQ(w.p("t").leader, 1);
  for (BrokerId b : {1, 2, 3}) w.fence(b);
  EXPECT_EQ(elect(1), number(ErrorCode::eligible_leaders_not_available));
  w.beat(2);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  EXPECT_EQ(elect(1), 0);
  EXPECT_EQ(w.p("t").leader, 2);
}

TEST(Election, OfAllPartitionsTellsOnlyOfThoseThatNeededOne) {
  World w;
  w.create("t", -1, -1, {{1, 2}, {2, 1}});
  w.fence(1);
  w.beat(1);
  ASSERT_EQ(w.alter_isr(2, "t", {1, 2}, 1, 1), 0);
  wire::ElectLeadersRequest r;
  r.topic_partitions.reset();
  const auto results = w.did(decide(w.context(), r)).replica_election_results;
  ASSERT_EQ(results.size(), 1u);
  ASSERT_EQ(results[0].partition_result.size(), 1u);
  EXPECT_EQ(results[0].partition_result[0].partition_id, 0);
  EXPECT_EQ(w.p("t", 0).leader, 1);
}

TEST(PlanChange, ALeaderStaysWhileItMayAndElseTheFirstReplicaInSyncLeads) {
  const Uuid topic = Uuid::from_random(1, 2);
  const PartitionImage now{.replicas = {1, 2, 3}, .isr = {3, 2, 1}, .leader = 2};
  auto planned = [&](PartitionPlan plan) { return plan_change(now, topic, 4, plan); };
  auto all = [](BrokerId) { return true; };
  auto but = [](BrokerId without) { return [without](BrokerId id) { return id != without; }; };
  EXPECT_FALSE(planned({.may_lead = all}));
  EXPECT_FALSE(planned({.isr = {3, 2, 1}, .may_lead = all}));
  auto shrunk = planned({.isr = {2, 1}, .may_lead = all});
  ASSERT_TRUE(shrunk);
  EXPECT_EQ(shrunk->topic_id, topic);
  EXPECT_EQ(shrunk->partition_id, 4);
  EXPECT_EQ(shrunk->isr, (Ids{2, 1}));
  EXPECT_EQ(shrunk->leader, -2) << "no new leader epoch for a change of the ISR alone";
  auto moved = planned({.may_lead = but(2)});
  ASSERT_TRUE(moved);
  EXPECT_EQ(moved->leader, 1) << "in the order of the assignment";
  EXPECT_FALSE(moved->isr);
  EXPECT_EQ(planned({.isr = {3}, .may_lead = all})->leader, 3);
  EXPECT_EQ(planned({.isr = {3}, .may_lead = but(3)})->leader, kNoBroker) << "1 and 2 may lack records";
  EXPECT_EQ(planned({.may_lead = all, .prefer_first = true})->leader, 1);
  EXPECT_FALSE(planned({.may_lead = but(1), .prefer_first = true}));
  EXPECT_EQ(planned({.isr = {2, 3}, .may_lead = all, .prefer_first = true})->leader, -2);
}

TEST(PlanChange, AnUncleanElectionIsTheLastResort) {
  const PartitionImage now{.replicas = {1, 2, 3}, .isr = {3, 2}, .leader = 3};
  auto but = [](BrokerId without) { return [without](BrokerId id) { return id != without; }; };
  auto clean = plan_change(now, {}, 0, {.may_lead = but(3), .unclean = true});
  ASSERT_TRUE(clean);
  EXPECT_EQ(clean->leader, 2) << "a member of the ISR, though 1 comes first";
  EXPECT_FALSE(clean->isr);
  auto unclean = plan_change(now, {}, 0, {.isr = {3}, .may_lead = but(3), .unclean = true});
  ASSERT_TRUE(unclean);
  EXPECT_EQ(unclean->leader, 1);
  EXPECT_EQ(unclean->isr, Ids{1}) << "the others may have other records";
}

TEST(Brokers, ATopicsOwnSettingOverridesTheClusters) {
  World w;
  w.options.configs.topic_default = [](const MetadataImage&, const std::string& key) {
    return key == "unclean.leader.election.enable" ? std::optional<std::string>("true") : std::nullopt;
  };
  w.create("own", -1, -1, {{1, 2}});
  w.create("default", -1, -1, {{1, 2}});
  w.replay({config_record(ConfigType::topic, "own", "unclean.leader.election.enable", "false")});
  w.fence(2);
  w.beat(2);
  w.fence(1);
  EXPECT_EQ(w.p("own").leader, kNoBroker);
  EXPECT_EQ(w.p("default").leader, 2);
}

TEST(Brokers, ABrokerThatAsksToBeFencedIsAndStays) {
  World w;
  w.create("t", -1, -1, {{1, 2}});
  wire::BrokerHeartbeatRequest r;
  r.broker_id = 1;
  r.broker_epoch = w.builder.state().broker(1)->epoch;
  r.current_metadata_offset = 1'000'000;
  r.want_fence = true;
  for (int i = 0; i < 2; i++) {
    EXPECT_TRUE(w.did(decide(w.context(), r, w.sessions)).is_fenced);
    EXPECT_FALSE(w.builder.state().alive(1));
    EXPECT_EQ(w.p("t").leader, 2);
  }
  r.want_fence = false;
  EXPECT_FALSE(w.did(decide(w.context(), r, w.sessions)).is_fenced);
  EXPECT_TRUE(w.builder.state().alive(1));
}

TEST(Brokers, TheOnlyServingBrokerMayStopAtOnceUnlessItIsTheOnlyOneAtAll) {
  World others_down;
  others_down.fence(2);
  others_down.fence(3);
  const Offset end = others_down.end;
  EXPECT_TRUE(others_down.beat(1, true).should_shut_down);
  EXPECT_EQ(others_down.end, end);
  World alone(1);
  alone.create("t", 1, 1);
  EXPECT_FALSE(alone.beat(1, true).should_shut_down);
  EXPECT_TRUE(alone.builder.state().broker(1)->in_controlled_shutdown);
  EXPECT_EQ(alone.p("t").isr, Ids{1});
  EXPECT_TRUE(alone.beat(1, true).should_shut_down);
  EXPECT_FALSE(alone.builder.state().alive(1));
}

TEST(IsrChanges, TheAnswerSaysWhatIsTrueAfterwards) {
  World w;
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

TEST(Election, ThePreferredLeaderIsElectedOnlyInSync) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  w.fence(1);
  w.beat(1);
  wire::ElectLeadersRequest r;
  r.topic_partitions = {{{"t", {0, 1}}, {"u", {0}}}};
  auto results = w.did(decide(w.context(), r)).replica_election_results;
  ASSERT_EQ(results.size(), 2u);
  EXPECT_EQ(results[0].partition_result.at(0).error_code, number(ErrorCode::preferred_leader_not_available));
  EXPECT_EQ(results[0].partition_result.at(1).error_code, number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(results[1].partition_result.at(0).error_code, number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(w.p("t").leader, 2);
  r.election_type = 2;
  EXPECT_EQ(w.did(decide(w.context(), r)).error_code, number(ErrorCode::invalid_request));
}

/// A restart with the same disk loses nothing.
TEST(Brokers, TheLastIsrMemberKeepsItsPlaceOverARestart) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  for (BrokerId b : {1, 2, 3}) w.fence(b);
  w.enlist(3, 2);
  EXPECT_EQ(w.p("t").isr, Ids{3});
  w.beat(3);
  EXPECT_EQ(w.p("t").leader, 3);
  // Nor does one of a broker that was never fenced.
  w.enlist(3, 3);
  EXPECT_EQ(w.p("t").isr, Ids{3});
  w.beat(3);
  EXPECT_EQ(w.p("t").leader, 3);
}

TEST(Brokers, AnUnregisteredBrokerIsGoneFromIsrsAndMetadata) {
  World w;
  w.create("t", -1, -1, {{1, 2, 3}});
  wire::UnregisterBrokerRequest r;
  r.broker_id = 9;
  const Offset end = w.end;
  EXPECT_EQ(w.did(decide(w.context(), r)).error_code, number(ErrorCode::broker_id_not_registered));
  EXPECT_EQ(w.end, end);
  r.broker_id = 1;
  const auto a = w.did(decide(w.context(), r));
  EXPECT_EQ(a.error_code, 0);
  EXPECT_FALSE(a.error_message);
  EXPECT_EQ(w.builder.state().broker(1), nullptr);
  EXPECT_EQ(w.p("t").leader, 2);
  EXPECT_EQ(w.p("t").isr, (Ids{2, 3}));
}

TEST_F(FullDisks, TheFirstMemberWithRoomAgainTakesOver) {
  for (BrokerId b : {1, 2, 3}) beat(b, true);
  ASSERT_EQ(w.p("t").leader, 3);
  ASSERT_EQ(w.p("t").isr, (Ids{2, 3}));
  beat(2, false);
  EXPECT_FALSE(w.builder.state().broker(2)->read_only);
  EXPECT_EQ(w.p("t").leader, 2) << "the leader takes no records";
}

TEST(PlanChange, AnUncleanElectionAvoidsTheReplicaThatLostRecords) {
  const PartitionImage now{.replicas = {1, 2, 3}, .last_known_elr = {1}};
  auto r = plan_change(now, {}, 0, {.may_lead = [](BrokerId) { return true; }, .unclean = true});
  ASSERT_TRUE(r);
  EXPECT_EQ(r->leader, 2);
  EXPECT_EQ(r->isr, Ids{2});
}

TEST(IsrChanges, EachAnswerNamesItsPartition) {
  World w;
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

}  // namespace weir::replication
