#include "tests/sim/workload/job_host_fixture.h"

namespace weir::processor::host::simulated {
namespace {

/// Besides job j, which is in `__weir_jobs`, there are jobs with homes of their own.
class JobHomesTest : public JobClusterTest {
 protected:
  JobHomesTest() {
    EXPECT_TRUE(world_.run_until([&] { return cluster_.local(0).weir_version() >= kOldestLevel; }, 30s));
    EXPECT_TRUE(reaches("running"));
    EXPECT_FALSE(cluster_.local(0).topic(kJobStateTopic));
  }
  int live() { return cluster_.up(0) ? 0 : 1; }
  const JobTable& table() { return cluster_.jobs(live())->table(); }
  const JobStatus& status(const std::string& name) { return table().status(name); }
  JobPlacement placement(const std::string& name) { return *table().placement(table().find(name)->definition); }
  int host(const std::string& name) { return *status(name).node - 1; }
  void add_jobs(int count) {
    for (int i = 0; i < count; ++i) ASSERT_EQ(submit({kScript, "k" + std::to_string(i)}).status, 201);
    world_.run_for(2s);
  }
  std::vector<int> running() {
    std::vector<int> by_node(3);
    for (const auto& [name, found] : table().jobs())
      by_node[static_cast<size_t>(host(name))] += status(name).state == service::JobState::running;
    return by_node;
  }
  int move(const std::string& name, int to, const char* query = "") {
    return call({"POST", "/v1/jobs/" + name + "/move", query, "{\"node\":" + std::to_string(to + 1) + "}"}, live())
        .status;
  }
  void restart(int node) {
    cluster_.kill(node);
    world_.run_for(2s);
    ASSERT_TRUE(cluster_.start(node));
    world_.run_for(35s);  // it leads its partitions again
  }
  /// Gives j a state with several parts, and deletes the records that it came from.
  void make_large() {
    define({.id = "id-2", .name = "j", .sql = by_key()});
    put_keys();
    world_.run_for(15s);
    ASSERT_GT(named_parts(*cluster_.jobs(host("j"))->last_checkpoint("j")).size(), 1u);
    ASSERT_TRUE(led("in").log().advance_log_start(kKeys).ok());
  }
  void expect_all_rows() {
    put("in", {}, R"({"ts":5000})");
    world_.run_for(5s);
    EXPECT_EQ(led("out").high_watermark(), kKeys) << status("j").to_json();
  }
};

TEST_F(JobHomesTest, KillPausesOnlyTheJobsOfThatNode) {
  add_jobs(8);
  ASSERT_EQ(running(), std::vector({3, 3, 3}));
  const int victim = leader(kJobsTopic);
  std::map<std::string, JobStatus> before;
  for (const auto& [name, found] : table().jobs()) before[name] = status(name);
  cluster_.kill(victim);
  world_.run_for(3s);
  for (const auto& [name, was] : before) {
    EXPECT_EQ(status(name).state, service::JobState::running);
    EXPECT_NE(host(name), victim);
    EXPECT_EQ(status(name).started_ms == was.started_ms, was.node != victim + 1) << name;
  }
  ASSERT_TRUE(cluster_.start(victim));
  world_.run_for(40s);
  EXPECT_EQ(running(), std::vector({3, 3, 3}));
}

TEST_F(JobHomesTest, JobsSpreadToANodeThatWasAwayUnlessTheyArePinned) {
  cluster_.kill(2);
  world_.run_for(3s);
  add_jobs(5);
  ASSERT_TRUE(cluster_.start(2));
  world_.run_for(3 * JobPlacer::kCalm);
  EXPECT_EQ(running(), std::vector({2, 2, 2}));
  EXPECT_EQ(placement("j").home, kMainHome);
  for (const char* name : {"k0", "k1", "k2", "k3", "k4", "j"}) ASSERT_EQ(move(name, 1), 200);
  world_.run_for(5s);
  EXPECT_EQ(running(), std::vector({0, 6, 0}));
  EXPECT_EQ(call({"POST", "/v1/jobs/j/move"}).status, 200);
  world_.run_for(2s);
  EXPECT_EQ(running()[1], 5);
  EXPECT_EQ(move("j", 8), 400);
}

TEST_F(JobHomesTest, MoveSurvivesAKillAtEachStep) {
  make_large();
  for (const int32_t stage : {JobMove::kWanted, JobMove::kLeft, JobMove::kArrived}) {
    for (int role = 0; role < 3; ++role) {
      const int from = host("j"), to = (from + 1) % 3, placer = leader(kJobsTopic);
      ASSERT_EQ(move("j", to, "wait=false"), 202);
      const JobTable& first = cluster_.jobs(placer)->table();
      ASSERT_TRUE(world_.run_until([&] { return stage == JobMove::kWanted || first.move("id-2", stage); }, 10s));
      restart(role == 0 ? from : role == 1 ? to : placer);
      ASSERT_EQ(status("j").state, service::JobState::running) << stage << role << status("j").to_json();
      ASSERT_EQ(host("j"), to);
    }
  }
  EXPECT_FALSE(newest("checkpoint/id-2"));
  expect_all_rows();
}

TEST_F(JobHomesTest, JournalMovesWithAJobThatCannotTakeACheckpoint) {
  const std::string table = " (k BIGINT) WITH ('connector'='kafka','format'='json','topic'=";
  ASSERT_TRUE(command("drop"));
  ASSERT_EQ(submit({"SET 'execution.checkpointing.interval' = '1 h'; CREATE TABLE i" + table + "'in'); CREATE TABLE o" +
                        table + "'out'); INSERT INTO o SELECT k FROM i WHERE RAND() < 0.5",
                    "j"})
                .status,
            201);
  for (int i = 0; i < 3; ++i) {
    put_keys();
    world_.run_for(2s);
  }
  const Offset written = led("out").high_watermark();
  ASSERT_GT(written, kKeys);
  {
    const Throwing throwing("job j");
    ASSERT_TRUE(reaches("failed"));
  }
  const int to = (host("j") + 1) % 3;
  ASSERT_EQ(move("j", to, "wait=false"), 202);
  world_.run_for(5s);
  ASSERT_TRUE(command("resume"));
  world_.run_for(5s);
  EXPECT_EQ(host("j"), to);
  EXPECT_EQ(status("j").rows_out, written);
  EXPECT_EQ(led("out").high_watermark(), written);
  EXPECT_EQ(status("j").checkpoints, 0);  // it has repeated exactly these rows
}

TEST_F(JobHomesTest, SavepointOutlivesItsJobAndServesAnotherHome) {
  make_large();
  ASSERT_EQ(move("j", 1), 200);
  ASSERT_EQ(call({"POST", "/v1/jobs/j/savepoints/s"}).status, 201);
  const TopicPartition home = partition_of_home(placement("j").home);
  ASSERT_TRUE(command("drop"));
  world_.run_for(2 * SavepointKeeper::kPinGrace);
  restart(1);
  // This job takes the place that the next one would get.
  ASSERT_EQ(submit({counting("missing", "2"), "other"}).status, 202);
  ASSERT_EQ(move("other", 1), 200);
  ASSERT_EQ(submit({"SET 'execution.state-recovery.path' = 's';" + by_key(), "j"}).status, 201);
  EXPECT_NE(placement("j").home, home.partition);
  ASSERT_EQ(call({"DELETE", "/v1/savepoints/s"}).status, 200);
  const replication::Partition* log = cluster_.node(1)->services().replicas.find(home);
  const Offset end = log->log_end_offset();
  world_.run_for(SavepointKeeper::kPinGrace + 5s);
  EXPECT_GE(log->log_start_offset(), end) << "its parts are deleted";
  restart(host("j"));
  expect_all_rows();
}

TEST_F(JobHomesTest, LateRecordsChangeNothing) {
  const std::string definition = *newest("job/j"), old_status = *newest("status/j");
  const int to = (host("j") + 1) % 3;
  ASSERT_EQ(move("j", to), 200);
  world_.run_for(3s);
  const JobPlacement moved = placement("j");
  put(kJobsTopic, "job/j", definition);
  put(kJobsTopic, "status/j", old_status);
  put(kJobsTopic, "move/id-1", R"({"number":1,"home":-1})");
  put(kJobsTopic, "taken/s", JobSavepoint{.job = "j", .job_id = "id-1", .checkpoint = "x", .request = 1}.to_json());
  world_.run_for(4s);
  EXPECT_EQ(placement("j"), moved);
  EXPECT_TRUE(table().savepoints().empty());
  for (int i = 0; i < 3; ++i) EXPECT_EQ(job(i)->node, to + 1);
  const Offset end = led(kJobsTopic).log_end_offset();
  world_.run_for(15s);
  EXPECT_EQ(led(kJobsTopic).log_end_offset(), end) << "an idle job writes nothing";
  ASSERT_TRUE(command("drop"));
  world_.run_for(1s);
  EXPECT_FALSE(newest("home/id-1"));
}

TEST_F(JobHomesTest, JobThatWritesFilesStaysWithTheOthersOfItsKind) {
  const std::string script =
      "CREATE TABLE f (n INT) WITH ('connector'='filesystem','path'='/dev/null/f','format'='json');"
      "CREATE TABLE i (n INT) WITH ('connector'='kafka','topic'='missing','format'='json');INSERT INTO f SELECT n FROM "
      "i;";
  ASSERT_EQ(submit({script, "f"}).status, 202);
  EXPECT_EQ(placement("f").home, kMainHome);
}

TEST_F(JobHomesTest, HostThatWouldMissADropStopsItsJobs) {
  const auto is_controller = [&](int i) { return cluster_.node(i)->services().quorum.is_leader(); };
  if (is_controller(leader(kJobsTopic))) restart(leader(kJobsTopic));
  const int keeper = leader(kJobsTopic), cut_off = (keeper + (is_controller((keeper + 1) % 3) ? 2 : 1)) % 3;
  ASSERT_EQ(move("j", cut_off), 200);
  world_.run_for(3s);
  world_.network().cut_both(cluster_.machine(keeper).index(), cluster_.machine(cut_off).index());
  world_.run_for(25s);
  EXPECT_FALSE(cluster_.jobs(cut_off)->last_checkpoint("j"));
  service::Findings findings;
  cluster_.jobs(cut_off)->add_findings(findings);
  ASSERT_EQ(findings.found.size(), 1u);
  EXPECT_EQ(findings.found[0].about.job, "j");
  world_.network().heal_all();
  put("in", {}, R"({"ts":100})");
  EXPECT_TRUE(world_.run_until([&] { return status("j").rows_in == 1; }, 30s));
}

TEST_F(JobHomesTest, CulpritStaysFailedOnOtherNodes) {
  const int first = (leader(kJobsTopic) + 1) % 3;
  ASSERT_EQ(move("j", first), 200);
  {
    const Throwing fault("job j");
    ASSERT_TRUE(reaches("failed", leader(kJobsTopic)));
  }
  cluster_.kill(first);
  world_.run_for(5s);
  ASSERT_EQ(move("j", live()), 200);
  world_.run_for(3s);
  EXPECT_EQ(status("j").state, service::JobState::failed);
  ASSERT_TRUE(command("resume", "", live()));
  EXPECT_TRUE(reaches("running", live()));
}

TEST_F(JobHomesTest, NodeInSafeModeGetsNoJobsAndGivesItsOwnAway) {
  ASSERT_EQ(move("j", 2), 200);
  cluster_.kill(2);
  ASSERT_TRUE(cluster_.start(2, /*safe_mode=*/true));
  world_.run_for(40s);
  EXPECT_EQ(status("j").state, service::JobState::stopped);
  ASSERT_EQ(call({"POST", "/v1/jobs/j/move"}).status, 200);
  add_jobs(3);
  world_.run_for(JobPlacer::kCalm + 5s);
  EXPECT_EQ(running(), std::vector({2, 2, 0}));
}

}  // namespace
}  // namespace weir::processor::host::simulated
