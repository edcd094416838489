#include "broker/coordinators/group/streams_requests.h"

#include "tests/broker/group_client.h"

namespace weir::broker {
namespace {

using Request = wire::StreamsGroupHeartbeatRequest;
using Response = wire::StreamsGroupHeartbeatResponse;
using replication::ConfigType;

/// "in" is repartitioned and then counted.
Subtopologies counting() {
  return {{.subtopology_id = "0", .source_topics = {"in"}, .repartition_sink_topics = {"by-key"}},
          {.subtopology_id = "1",
           .state_changelog_topics = {{"counts", 0, 0, {{"cleanup.policy", "compact"}}}},
           .repartition_source_topics = {{"by-key"}}}};
}

struct Thread {
  std::string id, process;
  Subtopologies topology = counting();
  int32_t epoch = kJoinEpoch;
  TaskAssignment tasks{};
  std::map<StreamsStatus, std::string> statuses{};
};

struct StreamsGroups : testing::Test {
  Request request_of(const Thread& t) {
    Request r{.group_id = "app", .member_id = t.id, .member_epoch = t.epoch, .endpoint_information_epoch = -1};
    r.active_tasks = by_subtopology<wire::StreamsTaskIds>(t.tasks.active);
    r.standby_tasks = by_subtopology<wire::StreamsTaskIds>(t.tasks.standby);
    r.warmup_tasks.emplace();
    if (t.epoch != kJoinEpoch) return r;
    r.rebalance_timeout_ms = 20'000;
    r.topology = {0, t.topology};
    r.process_id = t.process;
    r.user_endpoint = {t.process, 80};
    return r;
  }
  Response beat(Thread& t) {
    const auto r = w.call<Response>(request_of(t), 0);
    if (r.error_code != 0) return r;
    t.epoch = r.member_epoch;
    if (r.active_tasks) t.tasks = {tasks_of(*r.active_tasks), tasks_of(*r.standby_tasks)};
    t.statuses.clear();
    for (const auto& s : *r.status) t.statuses[static_cast<StreamsStatus>(s.status_code)] = s.status_detail;
    return r;
  }
  /// Heartbeats for five seconds, during which no task may be active twice, or be in one process twice.
  void settle(const std::vector<Thread*>& threads) {
    for (int round = 0; round < 10; ++round, w.world.run_for(500ms)) {
      for (Thread* t : threads) {
        EXPECT_EQ(beat(*t).error_code, 0);
        StreamsTasks active;
        std::set<std::pair<std::string, StreamsTask>> in_process;
        for (const Thread* any : threads) {
          for (const StreamsTask& task : any->tasks.active) EXPECT_TRUE(active.insert(task).second);
          for (const auto* tasks : {&any->tasks.active, &any->tasks.standby})
            for (const StreamsTask& task : *tasks) EXPECT_TRUE(in_process.emplace(any->process, task).second);
        }
      }
    }
  }
  void leave(Thread& t, bool shut_down = false) {
    const Request r{
        .group_id = "app", .member_id = t.id, .member_epoch = kLeaveEpoch, .shutdown_application = shut_down};
    EXPECT_EQ(w.call<Response>(r, 0).error_code, 0);
  }
  wire::StreamsGroupDescribeResponse::DescribedGroup described() {
    return w.call<wire::StreamsGroupDescribeResponse>(wire::StreamsGroupDescribeRequest{{"app"}}, 0).groups.at(0);
  }
  size_t partitions(const std::string& topic) { return w.node().services().image().topic(topic)->partitions.size(); }

  NodeWorld w;
  GroupClient c{w};
  Thread a{"a", "p"}, b{"b", "q"};
};

TEST_F(StreamsGroups, TasksAreAssignedOnceTheTopicsExist) {
  settle({&a});
  EXPECT_EQ(a.statuses.at(StreamsStatus::missing_source_topics), "Source topics in are missing.");
  EXPECT_EQ(described().group_state, "NotReady");
  w.create("in", 3);
  settle({&a});
  EXPECT_TRUE(a.statuses.empty());
  EXPECT_EQ(a.tasks.active.size(), 6u);
  EXPECT_EQ(partitions("by-key"), 3u);
  EXPECT_TRUE(w.node().services().replicas.find({"counts", 2})->log().config().cleanup_compact);
  EXPECT_EQ(described().group_state, "Stable");
  w.remove("counts");
  w.create("counts", 2);
  settle({&a});
  EXPECT_TRUE(a.statuses.contains(StreamsStatus::incorrectly_partitioned_topics));
  EXPECT_TRUE(a.tasks.active.empty());
}

TEST_F(StreamsGroups, MembersMayReportTheOffsetsOfTheirTasks) {
  Request join = request_of(a);
  join.task_offsets.emplace().push_back({"1", 0, 7});
  join.task_end_offsets = join.task_offsets;
  const auto joined = w.call<Response>(join, 1);
  EXPECT_EQ(joined.error_code, 0);
  EXPECT_GT(joined.task_offset_interval_ms, joined.heartbeat_interval_ms);
}

TEST_F(StreamsGroups, TheFirstMemberWaitsForMore) {
  w.create("in", 2);
  for (int i = 0; i < 4; ++i, w.world.run_for(500ms)) beat(a);
  EXPECT_TRUE(a.statuses.contains(StreamsStatus::assignment_delayed));
  EXPECT_TRUE(a.tasks.active.empty());
}

TEST_F(StreamsGroups, AnInternalTopicThatCannotBeCreatedIsExplained) {
  w.create("in");
  a.topology[1].state_changelog_topics[0].replication_factor = 3;
  settle({&a});
  EXPECT_NE(a.statuses.at(StreamsStatus::missing_internal_topics).find("counts cannot be created"), std::string::npos);
}

TEST_F(StreamsGroups, TasksAndStandbysMoveWithoutOverlapAndOutliveTheCoordinator) {
  w.create("in", 3);
  EXPECT_EQ(w.configure(ConfigType::group, "app", {{"streams.num.standby.replicas", "3"}}),
            number(ErrorCode::invalid_config));
  EXPECT_EQ(w.configure(ConfigType::group, "app", {{"streams.num.standby.replicas", "1"}}), 0);
  Thread second{"a2", "p"};
  settle({&a});
  settle({&a, &b});
  settle({&second, &a, &b});
  for (const Thread* t : {&a, &second, &b}) EXPECT_EQ(t->tasks.active.size(), 2u);
  EXPECT_EQ(a.tasks.standby.size() + second.tasks.standby.size() + b.tasks.standby.size(), 3u);
  const Response before = beat(a);
  EXPECT_EQ(before.partitions_by_user_endpoint->size(), 3u);
  w.restart();
  c.find();
  EXPECT_EQ(beat(a), before);
  for (int i = 0; i < 10; ++i) settle({&b});  // the others time out
  EXPECT_EQ(b.tasks.active.size(), 6u);
  EXPECT_EQ(beat(a).error_code, number(ErrorCode::unknown_member_id));
}

TEST_F(StreamsGroups, AnEarlierEpochMayCommitOnlyForTasksThatItStillHas) {
  w.create("in", 2);
  settle({&a});
  const int32_t old_epoch = a.epoch;
  settle({&a, &b});
  for (const auto& [subtopology, topic] : {std::pair("0", "in"), std::pair("1", "by-key")})
    for (PartitionId p : {0, 1})
      EXPECT_EQ(c.commit("app", {topic, p}, 5, old_epoch, "a", 9),
                a.tasks.active.contains({subtopology, p}) ? 0 : number(ErrorCode::stale_member_epoch));
  EXPECT_EQ(c.commit("app", {"in", 0}, 5), number(ErrorCode::unknown_member_id));
  a.epoch += 1;
  EXPECT_EQ(beat(a).error_code, number(ErrorCode::fenced_member_epoch));
}

TEST_F(StreamsGroups, TheTopologyChangesOnlyWhileTheGroupIsEmpty) {
  w.create("in");
  EXPECT_EQ(c.commit("app", {"in", 0}, 5), 0);  // an empty classic group
  settle({&a});
  b.topology = {{.subtopology_id = "0", .source_topics = {"in"}}};
  EXPECT_EQ(beat(b).error_code, number(ErrorCode::invalid_request));
  leave(a);
  settle({&b});
  EXPECT_EQ(b.tasks.active.size(), 1u);
  leave(b);
  c.join("app", {"in"});
  EXPECT_EQ(c.committed("app", {"in", 0}), 5);
  a.epoch = kJoinEpoch, a.tasks = {};
  EXPECT_EQ(beat(a).error_code, number(ErrorCode::group_id_not_found));
}

TEST_F(StreamsGroups, AShutdownReachesEveryMemberButNotTheNextRun) {
  w.create("in");
  settle({&a, &b});
  leave(a, true);
  beat(b);
  EXPECT_TRUE(b.statuses.contains(StreamsStatus::shutdown_application));
  leave(b);
  Thread next{"c", "r"};
  settle({&next});
  EXPECT_TRUE(next.statuses.empty());
}

TEST_F(StreamsGroups, CopartitionedTopicsGetOneSize) {
  w.create("in", 2);
  w.create("table", 5);
  w.create("other", 4);
  a.topology[1].source_topics = {"table"};
  a.topology[1].copartition_groups = {{.source_topics = {0}, .repartition_source_topics = {0}}};
  settle({&a});
  EXPECT_EQ(partitions("by-key"), 5u);
  EXPECT_EQ(a.tasks.active.size(), 7u);
  leave(a);
  b.topology = {{.subtopology_id = "0", .source_topics = {"table", "other"}, .copartition_groups = {{{0, 1}}}}};
  settle({&b});
  EXPECT_TRUE(b.statuses.contains(StreamsStatus::incorrectly_partitioned_topics));
}

TEST_F(StreamsGroups, ATopologyThatMakesNoSenseIsRefused) {
  const std::vector<std::function<void(Subtopologies&)>> changes{
      [](auto& t) { t[1].subtopology_id = "0"; },
      [](auto& t) { t[0].source_topics.clear(); },
      [](auto& t) { t[0].source_topics.resize(10'000, "in"); },
      [](auto& t) { t[0].source_topics = {"not a name"}; },
      [](auto& t) { std::swap(t[0].repartition_sink_topics, t[1].repartition_sink_topics); },
      [](auto& t) { t[1].state_changelog_topics[0].partitions = 1; },
      [](auto& t) { t[1].state_changelog_topics[0].name = kTransactionsTopic; },
      [](auto& t) { t[1].subtopology_id.assign(65, '1'); },
      [](auto& t) { t[1].copartition_groups.push_back({.source_topics = {0}}); }};
  for (const auto& change : changes) {
    change(a.topology = counting());
    EXPECT_EQ(beat(a).error_code, number(ErrorCode::streams_invalid_topology)) << &change - changes.data();
  }
  EXPECT_TRUE(c.groups().empty());
}

}  // namespace
}  // namespace weir::broker
