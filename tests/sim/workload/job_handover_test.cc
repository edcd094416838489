#include <gmock/gmock.h>

#include "base/text/json_fields.h"
#include "tests/sim/workload/job_host_fixture.h"

namespace weir::processor::host::simulated {
namespace {

/// Job j copies its input, on another node than the leader of `__weir_jobs`. Requests go to the third one.
class JobHandoverTest : public JobClusterTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(world_.run_until([&] { return cluster_.local(0).weir_version() >= kOldestLevel; }, 30s));
    ASSERT_TRUE(command("drop"));
    ASSERT_EQ(submit({copying(), "j"}).status, 201);
    keeper_ = leader(kJobsTopic);
    host_ = (keeper_ + 1) % 3;
    third_ = (keeper_ + 2) % 3;
    ASSERT_TRUE(command("move", fmt::format(R"({{"node":{}}})", host_ + 1)));
    feed();
  }
  static std::string copying() {
    const std::string table = " (k BIGINT) WITH ('connector'='kafka','format'='json','topic'=";
    return "CREATE TABLE i" + table + "'in'); CREATE TABLE o" + table + "'out'); INSERT INTO o SELECT k FROM i";
  }
  void feed() {
    put("in", {}, R"({"k":1})");
    world_.run_for(2s);
  }
  /// The `outcome` is the reply's state, or the HTTP status of a refusal.
  struct Step : HandoverReply {
    std::string outcome;
  };
  Step step(const std::string& name, const std::string& attempt = "", const std::string& bootstrap = "") {
    const HandoverRequest body{attempt, "http://user:secret@flink:8083?token=x", "abc", bootstrap};
    const service::Reply reply = call({"POST", "/v1/jobs/j/handover/" + name, "", JsonWriter().value(body).take()},
                                      third_);
    if (reply.status != 200) return {{.start = reply.body}, std::to_string(reply.status)};
    const HandoverReply parsed = *JsonFields::parse<HandoverReply>(reply.body);
    return {parsed, std::string(name_of(parsed.state))};
  }
  std::string plan() {
    const Step reply = step("plan", "", "n1:9092");
    EXPECT_EQ(reply.outcome, "planned") << reply.start;
    return reply.attempt;
  }
  Step hold(const std::string& attempt) {
    Step reply = step("hold", attempt, "n1:9092");
    for (int i = 0; i < 300 && (reply.outcome == "holding" || reply.outcome == "503"); ++i) {
      world_.run_for(100ms);
      reply = step("hold", attempt, "n1:9092");
    }
    return reply;
  }
  /// Asks each node twice, as a producer would.
  int nodes_that_admit(const std::string& attempt) {
    int count = 0;
    for (int n = 0; n < 3; ++n) {
      const auto& may_write = cluster_.node(n)->services().flink_may_write;
      const bool at_once = may_write(flink_client_id(attempt));
      world_.run_for(500ms);
      count += at_once || may_write(flink_client_id(attempt)) ? 1 : 0;
    }
    return count;
  }
  void expect_to_continue() {
    ASSERT_TRUE(reaches("running", third_));
    feed();
    EXPECT_EQ(led("out").high_watermark(), led("in").high_watermark());
  }
  void expect_boundary(const HandoverReply& held) {
    EXPECT_THAT(
        held.statements,
        ::testing::Contains(::testing::HasSubstr(fmt::format("partition:0,offset:{}'", led("out").high_watermark()))));
  }

  int keeper_ = 0, host_ = 0, third_ = 0;
};

TEST_F(JobHandoverTest, CommittedJobNeverRunsHereAgain) {
  const JobDefinition before = cluster_.jobs(third_)->table().find("j")->definition;
  const std::string attempt = plan(), rival = plan();
  const Step held = hold(attempt);
  ASSERT_EQ(held.outcome, "held") << held.start;
  EXPECT_FALSE(held.flink_reads);
  EXPECT_EQ(nodes_that_admit(attempt), 0);
  EXPECT_EQ(step("abort", rival).outcome, "aborted");
  for (int round = 0; round < 2; ++round) {
    for (const char* name : {"hold", "commit"}) EXPECT_EQ(step(name, rival).outcome, "409");
    for (const std::string verb : {"pause", "resume", "move"})
      EXPECT_EQ(call({"POST", "/v1/jobs/j/" + verb}).status, 409);
    EXPECT_EQ(submit({copying(), "j"}).status, 409);
    feed();
    EXPECT_EQ(step("commit", attempt).outcome, "committed");
  }
  EXPECT_EQ(step("abort", attempt).outcome, "committed");
  JobDefinition resumed_by_old_command = before;
  ++resumed_by_old_command.attempt;
  define(resumed_by_old_command);
  for (int n = 0; n < 3; ++n) cluster_.kill(n);
  cluster_.start_all();
  world_.run_for(30s);
  expect_boundary(held);
  ASSERT_EQ(job()->state, service::JobState::handed_over);
  EXPECT_EQ(job()->handover->flink_url, "http://flink:8083");
  EXPECT_THAT(call({"DELETE", "/v1/jobs/j"}).body, ::testing::HasSubstr("keeps running"));
  EXPECT_EQ(nodes_that_admit(attempt), 3);
}

TEST_F(JobHandoverTest, LeaseEndsByItselfAndItsFlinkJobStaysFenced) {
  const std::string attempt = hold(plan()).attempt;
  for (int i = 0; i < 3; ++i) {
    world_.run_for(HandoverKeeper::kLease / 2);
    ASSERT_EQ(step("renew", attempt).outcome, "held");
  }
  world_.run_for(HandoverKeeper::kLease);
  expect_to_continue();
  for (const char* name : {"hold", "renew", "commit"}) EXPECT_EQ(step(name, attempt).outcome, "409");

  const std::string second = hold(plan()).attempt;
  ASSERT_TRUE(command("drop"));
  EXPECT_EQ(step("commit", second).outcome, "404");
  for (int i = 0; i < 5; ++i) EXPECT_EQ(nodes_that_admit(attempt) + nodes_that_admit(second), 0);
  service::Findings findings;
  cluster_.jobs(0)->add_findings(findings);
  EXPECT_EQ(std::ranges::count(findings.found, "flink_job_left_over", &service::Finding::kind), 1);
  EXPECT_EQ(nodes_that_admit(JobHandover().next_attempt(1, 2)), 3) << "of another cluster";
}

TEST_F(JobHandoverTest, PausedJobStaysPausedAfterAnAbort) {
  ASSERT_TRUE(command("pause"));
  ASSERT_TRUE(reaches("paused", third_));
  const Step held = hold(plan());
  EXPECT_EQ(step("abort", held.attempt).outcome, "aborted");
  feed();
  expect_boundary(held);
  ASSERT_TRUE(command("resume"));
  expect_to_continue();
}

TEST_F(JobHandoverTest, HoldOutlivesTheHostAndTheLeader) {
  const Step held = hold(plan());
  for (const int victim : {host_, keeper_}) {
    cluster_.kill(victim);
    world_.run_for(3s);
    feed();
    ASSERT_TRUE(cluster_.start(victim));
    world_.run_for(5s);
    ASSERT_EQ(step("renew", held.attempt).outcome, "held");
  }
  EXPECT_EQ(step("commit", held.attempt).outcome, "committed");
  expect_boundary(held);
}

TEST_F(JobHandoverTest, KillAroundTheHoldGivesAnExactBoundaryOrNone) {
  std::set<std::string> outcomes;
  for (int round = 0; round < 8; ++round) {
    const std::string attempt = plan();
    const int victim = round % 2 == 0 ? *job(third_)->node - 1 : leader(kJobsTopic);
    third_ = (victim + 1) % 3;
    feed();  // rows after the checkpoint
    if (round >= 2) {
      const auto asked = request_for(cluster_.jobs(third_)->table().find("j")->definition.id,
                                     {attempt, HandoverState::held, "j"});
      put(kJobsTopic, asked.key, std::string(as_string(*asked.value)));
      world_.run_for((round - 2) * 2ms);
    }
    cluster_.kill(victim);
    const Step held = hold(attempt);
    outcomes.insert(held.outcome);
    ASSERT_TRUE(cluster_.start(victim));
    world_.run_for(3s);
    feed();
    if (held.outcome == "held") expect_boundary(held);
    EXPECT_EQ(step("abort", attempt).outcome, "aborted");
    world_.run_for(35s);  // the node leads its partitions again
    expect_to_continue();
  }
  EXPECT_THAT(outcomes, ::testing::ElementsAre("409", "held"));
}

}  // namespace
}  // namespace weir::processor::host::simulated
