#include "broker/diagnosis/losses/loss_ledger.h"

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/wire/messages/delete_groups.h"
#include "tests/broker/group_client.h"

namespace weir::broker {
namespace {

/// A service whose losses and jobs a test invents.
struct InventedLosses final : service::Service {
  void stop(std::function<void()> done) override { done(); }
  void add_losses(std::vector<service::Loss>& out) override { out.insert(out.end(), losses.begin(), losses.end()); }
  void add_jobs(service::JobsView& view) override { view.jobs = jobs; }
  std::vector<service::Loss> losses;
  std::vector<service::JobView> jobs;
};

/// Simulated nodes with ledgers. Only the first has the invented service.
struct LossWorld {
  explicit LossWorld(int nodes, bool stored = true, const char* compaction_rate = "-1")
      : w({{"log.retention.check.interval.ms", "1000"},
           {"log.cleaner.backoff.ms", "1000"},
           {"log.cleaner.io.max.bytes.per.second", compaction_rate},
           {"offsets.topic.num.partitions", std::to_string(nodes)}},
          nodes, 0, {[this, stored](LocalNode& node) {
            auto made = std::make_unique<LossLedger>(node, node.node_id() == 1 ? first : others, stored);
            ledgers[node.node_id() - 1] = made.get();
            return made;
          }}) {}

  std::string shown(int machine = 0) {
    service::Findings findings;
    ledgers.at(machine)->add_findings(findings);
    std::string out;
    for (const service::Finding& f : findings.found) out += fmt::format("{} {} {};", f.kind, f.subject, f.count);
    return out;
  }
  std::string after(Duration time, int machine = 0) {
    w.world.run_for(time);
    return shown(machine);
  }
  int acknowledge(const char* kind, const char* subject, int machine = 0) {
    int status = 0;
    const std::string body = fmt::format(R"({{"kind":"{}","subject":"{}"}})", kind, subject);
    w.cluster.local(machine).routes.call({"POST", "/v1/health/acknowledge", "", body, "application/json"},
                                         [&](const service::Reply& reply) { status = reply.status; });
    EXPECT_TRUE(w.world.run_until([&] { return status != 0; }));
    return status;
  }
  void create(const char* name, const std::vector<BrokerId>& replicas) {
    wire::CreateTopicsRequest request;
    request.topics.push_back(
        {name, -1, -1, {{0, replicas}}, {{"min.insync.replicas", "1"}, {"unclean.leader.election.enable", "true"}}});
    EXPECT_EQ(w.call<wire::CreateTopicsResponse>(request, 7).topics.at(0).error_code, 0);
    w.world.run_for(1s);
  }
  void stop(int machine) {
    w.cluster.stop(machine);
    w.world.run_for(6s);
    w.cluster.kill(machine);
  }
  void restart_without(const std::string& path) {
    stop(0);
    sim::SimFs& fs = w.cluster.machine(0).fs();
    EXPECT_TRUE((fs.is_dir(path) ? fs.remove_tree(path) : fs.remove(path)).ok());
    w.restart();
  }

  InventedLosses invented;
  const service::ServiceList first{&invented}, others;
  std::map<int, LossLedger*> ledgers;
  NodeWorld w;
};

TEST(LossLedger, ALossStaysOnAllNodesUntilItIsAcknowledged) {
  LossWorld l(3);
  EXPECT_EQ(l.acknowledge("samples_lost", "s"), 404);
  EXPECT_FALSE(l.w.cluster.local(0).topic(kLossesTopic));
  l.invented.losses = {{"samples_lost", "s", "counter", 5, 5}};
  EXPECT_EQ(l.after(5s, 2), "samples_lost s 5;");
  for (int n = 6; n <= 20; ++n) {
    l.w.world.run_for(1s);
    l.invented.losses = {{"samples_lost", "s", "counter", n, n}};
  }
  EXPECT_LE(l.w.node().services().replicas.find({kLossesTopic, 0})->log_end_offset(), 3);
  EXPECT_EQ(l.acknowledge("samples_lost", "s", 1), 200);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(l.shown(i), "");
  l.w.restart();
  EXPECT_EQ(l.after(5s), "");
  l.invented.losses = {{"samples_lost", "s", "counter", 23, 23}};
  EXPECT_EQ(l.after(5s, 1), "samples_lost s 3;");
}

TEST(LossLedger, ALossThatCannotBeWrittenIsShownAndSurvivesARestart) {
  LossWorld l(3);
  l.w.cluster.kill(1);
  l.w.cluster.kill(2);
  l.invented.losses = {{"samples_lost", "s", "counter", 5, 5}};
  EXPECT_EQ(l.after(3s), "samples_lost s 5;");
  EXPECT_EQ(l.acknowledge("samples_lost", "s"), 503);
  l.invented.losses.clear();
  l.w.restart();
  EXPECT_EQ(l.after(15s, 2), "samples_lost s 5;");
}

TEST(LossLedger, ANewJobDoesNotInheritLossesAndMemoryNeedsNoTopic) {
  LossWorld l(1, false);
  l.invented.jobs = {{.name = "j", .created_ms = 1}};
  l.invented.losses = {
      {.kind = "job_rows_lost", .subject = "j", .source = "1", .mark = 5, .count = 5, .about = {.job = "j"}}};
  EXPECT_EQ(l.after(3s), "job_rows_lost j 5;");
  l.invented.jobs[0].created_ms = 2;
  l.invented.losses[0].source = "2";
  EXPECT_EQ(l.after(3s), "job_rows_lost j 5;");
  EXPECT_EQ(l.acknowledge("job_rows_lost", "j"), 200);
  EXPECT_EQ(l.after(3s), "");
  EXPECT_FALSE(l.w.cluster.local(0).topic(kLossesTopic));
}

TEST(LossLedger, EachLossOfTheOnlyReplicaCountsOnce) {
  LossWorld l(1);
  l.w.create("t");
  for (const int records : {100, 30}) {
    ASSERT_EQ(l.w.produce("t", records), 0);
    l.restart_without("/data/t-0");
    l.w.cluster.kill(0);
    l.w.cluster.start(0);
    ASSERT_TRUE(l.w.world.run_until([&] { return l.w.node().ready(); }));
    EXPECT_NE(l.shown(), "") << "not even for a moment";
    EXPECT_EQ(l.after(2s), fmt::format("records_lost t {};", records));
    EXPECT_EQ(l.acknowledge("records_lost", "t"), 200);
    l.w.restart();
    EXPECT_EQ(l.after(2s), "");
  }
}

TEST(LossLedger, AMissingSegmentOfTheOnlyReplicaIsALoss) {
  LossWorld l(1);
  l.w.create("t", 1, {{"segment.ms", "1000"}});
  for (int i = 0; i < 3; ++i) {
    l.w.produce("t", 10);
    l.w.world.run_for(3s);
  }
  l.restart_without("/data/t-0/00000000000000000010.log");
  EXPECT_EQ(l.after(5s), "records_lost t 10;");
}

TEST(LossLedger, AWipedDiskLosesOnlyWhatHasNoOtherReplica) {
  LossWorld l(3);
  l.create("safe", {1, 2, 3});
  l.create("sole", {1});
  for (const char* topic : {"safe", "sole"}) ASSERT_EQ(l.w.produce(topic, 10), 0);
  l.restart_without("/data/safe-0");
  EXPECT_EQ(l.after(5s), "");
  l.restart_without("/data");
  EXPECT_EQ(l.after(15s, 1), "records_lost sole 0;");
}

TEST(LossLedger, AnUncleanElectionIsALossThatTheFormerLeaderCounts) {
  LossWorld l(3);
  l.create("t", {1, 2});
  ASSERT_EQ(l.w.produce("t", 10), 0);
  l.stop(1);
  ASSERT_EQ(l.w.produce("t", 7), 0);
  l.stop(0);
  l.w.cluster.start(1);
  EXPECT_EQ(l.after(20s, 2), "records_lost t 0;");
  l.w.cluster.start(0);
  EXPECT_EQ(l.after(15s, 2), "records_lost t 7;");
}

TEST(LossLedger, RetentionPassesAGroupWhoseLossEndsWithIt) {
  LossWorld l(1);
  GroupClient groups(l.w);
  l.w.create("t", 1, {{"retention.ms", "2000"}});
  l.w.produce("t", 30);
  ASSERT_EQ(groups.commit("g", {"t", 0}, 10), 0);
  l.w.world.run_for(10s);
  const service::GroupOffsetView at{.topic = "t", .committed = 10, .log_end = 30, .log_start = 30};
  const service::GroupView group{
      .group_id = "g", .coordinator = 1, .offsets = {at}, .committed_ms = l.w.node_wall_now() - 10'000};
  l.ledgers[0]->look_at(std::make_shared<service::GroupsView>(service::GroupsView{l.w.node_wall_now(), {group}}));
  EXPECT_EQ(l.after(3s), "records_unread g 20;");
  l.w.call<wire::DeleteGroupsResponse>(wire::DeleteGroupsRequest{{"g"}}, 2);
  EXPECT_EQ(l.after(3s), "");
}

/// Only a group's coordinator can tell that it is gone.
TEST(LossLedger, TheLossOfAGroupEndsWithItWhicheverNodeCoordinatesIt) {
  LossWorld l(3);
  l.w.create("t");
  const auto coordinator_of = [&](const std::string& group) {
    wire::FindCoordinatorRequest request;
    request.key = group;
    return l.w.call<wire::FindCoordinatorResponse>(request, 2).node_id;
  };
  coordinator_of("any");
  l.w.world.run_for(5s);
  std::map<BrokerId, std::string> groups;
  for (char name = 'a'; name <= 'z'; ++name) groups.try_emplace(coordinator_of({name}), 1, name);
  ASSERT_EQ(groups.size(), 3U);
  for (const auto& [coordinator, group] : groups) {
    l.w.target = coordinator;
    wire::OffsetCommitRequest commit;
    commit.group_id = group;
    commit.topics.push_back({"t", {}, {{0, 0, -1, ""}}});
    ASSERT_EQ(l.w.call<wire::OffsetCommitResponse>(commit, 8).topics.at(0).partitions.at(0).error_code, 0);
    l.invented.losses = {{.kind = "records_unread",
                          .subject = group,
                          .source = "t-0",
                          .mark = 5,
                          .count = 5,
                          .about = {.group = group}}};
    l.w.world.run_for(10s);
    for (int i = 0; i < 3; ++i) EXPECT_EQ(l.shown(i), "records_unread " + group + " 5;") << i;
    l.w.call<wire::DeleteGroupsResponse>(wire::DeleteGroupsRequest{{group}}, 2);
    l.w.world.run_for(10s);
    for (int i = 0; i < 3; ++i) EXPECT_EQ(l.shown(i), "") << i;
  }
}

TEST(LossLedger, TheLossOfAJobStaysAlthoughOtherNodesDoNotListIt) {
  LossWorld l(3);
  l.invented.jobs = {{.name = "j", .created_ms = 1}};
  l.invented.losses = {
      {.kind = "job_rows_lost", .subject = "j", .source = "1", .mark = 5, .count = 5, .about = {.job = "j"}}};
  l.w.world.run_for(70s);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(l.shown(i), "job_rows_lost j 5;") << i;
}

TEST(LossLedger, ACoordinatorThatCannotLoadIsNamed) {
  LossWorld l(1);
  GroupClient groups(l.w);
  l.w.create("t");
  ASSERT_EQ(l.w.configure(replication::ConfigType::topic, kOffsetsTopic,
                          {{"segment.ms", "1000"}, {"min.compaction.lag.ms", "3600000"}}),
            0);
  for (int i = 0; i < 3; ++i) {
    groups.commit("g", {"t", 0}, i);
    l.w.world.run_for(3s);
  }
  l.stop(0);
  ASSERT_TRUE(l.w.cluster.machine(0).fs().rot("/data/__consumer_offsets-0/00000000000000000000.log", 70, 1).ok());
  l.w.restart();
  EXPECT_EQ(l.after(25s), "records_lost __consumer_offsets 1;not_advancing Loading of __consumer_offsets 1;");
}

TEST(LossLedger, ACompactionThatKeepsFailingIsNamedUntilItSucceeds) {
  LossWorld l(1);
  l.w.create("t", 1, {{"cleanup.policy", "compact"}, {"segment.ms", "1000"}});
  l.w.cluster.machine(0).fs().refused_suffix = ".compacted";
  l.w.produce("t", 10);
  EXPECT_EQ(l.after(620s), "not_advancing Compaction of t-0 1;");
  l.w.cluster.machine(0).fs().refused_suffix.clear();
  EXPECT_EQ(l.after(620s), "");
}

TEST(LossLedger, ACompactionThatMissesItsDeadlineIsNamedUntilItIsDone) {
  LossWorld l(1, true, "20");
  l.w.create("t", 1, {{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "1000"}});
  l.w.produce("t", 200);
  EXPECT_EQ(l.after(25s), "");
  EXPECT_EQ(l.after(15s), "not_advancing Compaction of t 1;");
  EXPECT_EQ(l.after(300s), "");
}

TEST(LossLedger, TheLeaderNamesRetentionThatWaitsForTheFuture) {
  LossWorld l(2);
  l.w.create("t", 1, {{"retention.ms", "10000"}, {"message.timestamp.after.max.ms", "9223372036854775807"}});
  wire::RecordBatchBuilder batch;
  batch.append(l.w.node_wall_now() * 1000, std::nullopt, as_bytes("in microseconds"));
  ASSERT_EQ(l.w.produce("t", batch.build()).error_code, 0);
  EXPECT_EQ(l.after(8s), "");
  EXPECT_EQ(l.after(70s), "not_advancing Retention of t-0 1;");
  EXPECT_EQ(l.shown(1), "");
  service::Findings findings;
  l.ledgers.at(0)->add_findings(findings);
  EXPECT_EQ(findings.found.at(0).next, "weir topic truncate t --partition 0 --before-offset 1");
  l.w.node().services().replicas.find({"t", 0})->delete_records(1, 5s, [](const Result<Offset>&) {});
  EXPECT_EQ(l.after(5s), "");
}

TEST(LossLedger, RecordsThatExpireAtOnceAreAWarningOnlyIfTheyHaveSecondsForMilliseconds) {
  LossWorld l(1);
  const WallMillis now = l.w.node_wall_now();
  for (const auto& [topic, timestamp] : {std::pair("import", now - 86'400'000), std::pair("seconds", now / 1000)}) {
    l.w.create(topic, 1, {{"retention.ms", "3600000"}});
    wire::RecordBatchBuilder batch;
    batch.append(timestamp, std::nullopt, as_bytes("21.5"));
    ASSERT_EQ(l.w.produce(topic, batch.build()).error_code, 0);
  }
  ASSERT_EQ(l.after(40s), "topic_expires_records import 1;topic_expires_records seconds 1;");
  service::Findings findings;
  l.ledgers.at(0)->add_findings(findings);
  EXPECT_EQ(findings.found.at(0).severity, service::Severity::info);
  EXPECT_EQ(findings.found.at(1).severity, service::Severity::warning);
}

}  // namespace
}  // namespace weir::broker
