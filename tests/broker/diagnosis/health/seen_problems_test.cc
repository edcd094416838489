#include "broker/diagnosis/health/seen_problems.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text/json_writer.h"
#include "tests/base/service/listed_rights.h"

namespace weir::broker::health {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class SeenProblems : public testing::Test {
 protected:
  SeenProblems() {
    facts.cluster.time_ms = 1'000'000;
    facts.cluster.quorum.leader = 1;
    facts.cluster.nodes = {{.id = 1, .alive = true, .uptime_ms = 9, .disk_free_bytes = 1, .disk_total_bytes = 100},
                           {.id = 2}};
    for (const char* topic : {"open", "secret"}) {
      facts.cluster.topics.push_back({.name = topic});
      facts.cluster.partitions.push_back({.topic = topic, .replicas = {2}, .transactions = {{7, 0, 1, "secret-id"}}});
    }
    facts.groups.groups = {{.group_id = "secret-group", .offsets = {{.topic = "open", .member_id = "m"}}}};
    facts.jobs.jobs = {{.name = "paused", .state = service::JobState::paused, .input_topics = {"open"}},
                       {.name = "secret-job", .state = service::JobState::failed, .input_topics = {"secret"}}};
    facts.findings.found = {{"alert_firing", "Slow"}, {"receiver_failing", "pager", "refused"}};
  }
  std::string seen(std::initializer_list<const char*> more) {
    for (const char* line : more) acls.allow(std::string("alice ") + line);
    service::DiagnosisView whole = diagnose(facts);
    for (service::ProblemView& p : whole.problems) p.since_ms = 77;
    service::Sight sight(acls.rights_of("alice"));
    return JsonWriter().value(problems_seen(facts, whole, sight)).take();
  }
  Facts facts;
  service::ListedRights acls;
};

TEST_F(SeenProblems, WithoutRightsOnlyNodesThatAreDown) {
  const std::string text = seen({});
  EXPECT_THAT(text, HasSubstr("Node 2 is down."));
  EXPECT_EQ(text.find(R"("kind")"), text.rfind(R"("kind")")) << text;
}

TEST_F(SeenProblems, NameAndCountOnlyWhatTheUserSees) {
  EXPECT_THAT(
      seen({"Describe open", "Describe weir:jobs", "Describe weir:rules", "Describe kafka-cluster"}),
      AllOf(HasSubstr(R"("since_ms":77,"message":"1 of 1 partitions have no leader (open-0))"),
            HasSubstr("Open transaction (hidden)"), HasSubstr("Job paused is paused."), HasSubstr("Slow is firing"),
            HasSubstr("disk_full"), Not(HasSubstr("secret")), Not(HasSubstr("pager")), Not(HasSubstr("POST"))));
  EXPECT_THAT(seen({"Describe secret-group", "Describe secret-id", "Write secret-id", "Alter weir:jobs"}),
              AllOf(HasSubstr(R"({"kind":"group","name":"secret-group"})"), HasSubstr("/v1/transactions/abort"),
                    HasSubstr("/v1/jobs/paused/resume"), Not(HasSubstr("secret-job"))));
}

TEST_F(SeenProblems, AStallNamesOnlyThePartitionsThatTheUserSees) {
  for (service::PartitionView& p : facts.cluster.partitions)
    p = {.topic = p.topic,
         .leader = 1,
         .replicas = {1},
         .isr = {1},
         .high_watermark = 0,
         .log_end = 9,
         .replica_states = {{1, 9, true}}};
  facts.findings.found = {{"partitions_stalled", "1-1"}};
  EXPECT_THAT(seen({}), Not(HasSubstr("stalled")));
  EXPECT_THAT(seen({"Describe open"}),
              AllOf(HasSubstr("writes to 1 partition (open-0) wait for its own disk"), Not(HasSubstr("secret"))));
}

TEST_F(SeenProblems, AFindingNeedsTheRightsOnAllThatItIsAbout) {
  facts.findings.found = {{.kind = "records_lost", .subject = "open", .about = {.topic = "open"}},
                          {.kind = "records_lost", .subject = "secret", .about = {.topic = "secret"}},
                          {.kind = "records_unread", .subject = "secret-group", .about = {"open", "secret-group"}},
                          {.kind = "job_rows_lost", .subject = "secret-job", .about = {.job = "secret-job"}}};
  EXPECT_THAT(seen({"Describe open", "Describe weir:jobs", "Describe kafka-cluster"}),
              AllOf(HasSubstr("records of open are gone"), Not(HasSubstr("secret")), Not(HasSubstr("POST"))));
  EXPECT_THAT(seen({"Alter kafka-cluster"}), HasSubstr("/v1/health/acknowledge"));
}

TEST_F(SeenProblems, AStuckGroupIsToldByTheTopicsThatTheUserSees) {
  service::GroupView& group = facts.groups.groups[0];
  group.group_id = "g";
  group.offsets = {{"secret", 0, 0, 900, 900}, {"open", 0, 4, 9, 5}};
  group.backlog = {service::BacklogKind::behind,      1, 60'000, service::BacklogCause::stuck, 0, 905, 2,
                   {{"secret", 0, 0}, {"open", 0, 4}}};
  EXPECT_THAT(seen({"Describe open", "Describe g"}),
              AllOf(HasSubstr("stands at offset 4 of open-0, with 5 records waiting"), Not(HasSubstr("secret"))));
  group.backlog.reset();
  facts.findings.found = {{.kind = "group_stuck", .subject = "g", .detail = "offset 3", .about = {"open", "g"}}};
  EXPECT_THAT(seen({}), HasSubstr("stands at offset 3")) << "an older node sends it as a finding";
}

TEST_F(SeenProblems, AGroupsVerdictNamesNoHiddenTopicAndNoClientsText) {
  service::GroupView& group = facts.groups.groups[0];
  group = {.group_id = "g", .offsets = {{.topic = "open", .lag = 5}, {.topic = "secret", .lag = 5}}};
  group.departure = {.time_ms = 1, .reason = "member m left: secret"};
  group.backlog = {service::BacklogKind::behind, 1, 1, service::BacklogCause::unread, 0, 10, 2, {{"secret"}, {"open"}}};
  EXPECT_THAT(seen({"Describe open", "Describe g"}),
              AllOf(HasSubstr("Nobody reads open-0:"), Not(HasSubstr("secret"))));
  for (const auto cause : {service::BacklogCause::stuck, service::BacklogCause::rejoining}) {
    group.backlog->cause = cause;
    EXPECT_THAT(seen({}), Not(HasSubstr("secret"))) << name_of(cause);
  }
}

TEST_F(SeenProblems, AMuteIsListedWithItsProblemAndJudgedByTheWhole) {
  facts.mutes = {
      {.kind = "node_down", .subject = "2", .user = "User:root"},
      {.kind = "job_failed", .subject = "secret-job", .severity = service::Severity::critical},
      {.kind = "group_behind", .subject = "secret-absent"},
      {.kind = "partitions_leaderless", .subject = "partitions", .severity = service::Severity::critical, .n = 1}};
  EXPECT_THAT(seen({}), AllOf(HasSubstr(R"("status":"ok")"), HasSubstr(R"("mutes":[{"kind":"node_down")"),
                              Not(HasSubstr("secret")), Not(HasSubstr("root"))));
  EXPECT_THAT(seen({"Describe open", "Describe kafka-cluster"}),
              AllOf(HasSubstr("has become worse"), HasSubstr("User:root"), Not(HasSubstr("secret"))));
  EXPECT_THAT(seen({"Alter kafka-cluster"}), HasSubstr("secret-absent"));
}

}  // namespace
}  // namespace weir::broker::health
