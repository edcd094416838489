#include "processor/host/table/job_status.h"

#include <gtest/gtest.h>

#include "processor/host/run/job_view.h"
#include "processor/host/table/job_rights.h"
#include "processor/host/table/job_table.h"
#include "processor/host/table/script_trial.h"
#include "tests/base/service/listed_rights.h"

namespace weir::processor::host {
namespace job_status_test {

JobDefinition job() { return {.id = "id-1", .name = "j", .sql = "s", .attempt = 1}; }

processor::JobInfo info() {
  processor::JobInfo i;
  i.id = "id-1";
  i.name = "j";
  i.state = processor::JobState::running;
  i.since_ms = 1000;
  i.stats.rows_in = 100;
  processor::JobInputInfo in;
  in.topic = "in";
  in.partitions = {{{.next_offset = 40}, 50, 10, 4000}, {{.next_offset = 9}, 9, 0, 3000}};
  i.inputs = {in};
  return i;
}

/// As another node reads it.
JobStatus reported(const processor::JobInfo& i) { return *JobStatus::parse(status_of(job(), i, 2).to_json()); }

TEST(JobStatus, ReadsThoseOfOlderNodes) {
  const auto s = JobStatus::parse(R"({"id":"i","state":"running","error":null,"node":2,"late":"x",
    "inputs":[{"topic":"t","partition":1,"lag":3,"watermark_ms":null,"node":2},{"topic":"t","lag":4},7]})");
  ASSERT_TRUE(s.ok());
  EXPECT_FALSE(s->error || s->late || s->lag_ms(9000));
  ASSERT_EQ(s->inputs.size(), 2u);
  EXPECT_EQ(s->inputs[0].node, 2);
  EXPECT_EQ(s->inputs[1].node, std::nullopt);
  EXPECT_EQ(s->lag(), 7);
  for (const char* text : {R"({"id":"i"})", R"({"state":"running"})", "{", ""})
    EXPECT_FALSE(JobStatus::parse(text).ok());
}

/// After compaction, a status may precede its definition.
TEST(JobStatus, OfACulpritCountsUntilTheNextAttempt) {
  JobTable table;
  const auto state_after = [&](const JobStatus& status, bool leads = false) {
    EXPECT_TRUE(table.apply_status("j", as_bytes(status.to_json()), leads).ok());
    return table.status("j").state;
  };
  EXPECT_EQ(state_after({.id = "id-1", .state = JobState::running, .attempt = 1}, true), JobState::none);
  EXPECT_EQ(state_after({.id = "id-1", .state = JobState::failed, .attempt = 1, .culprit = true}, true),
            JobState::failed);
  const std::string definition = job().to_json();
  wire::RecordView record;
  record.value = as_bytes(definition);
  ASSERT_TRUE(table.apply_definition("j", record).ok());
  EXPECT_EQ(state_after({.id = "id-1", .state = JobState::running, .attempt = 1}), JobState::failed);
  EXPECT_EQ(state_after({.id = "id-0", .state = JobState::running, .attempt = 5}), JobState::failed);
  EXPECT_EQ(state_after({.id = "id-1", .state = JobState::running, .attempt = 2}), JobState::running);
  EXPECT_EQ(state_after({.id = "id-1", .state = JobState::failed, .attempt = 1, .culprit = true}), JobState::running);
}

TEST(JobStatus, LagInRecordsAndInTime) {
  service::JobView v = job_view(job(), reported(info()), 9000);
  EXPECT_EQ(v.state, JobState::running);
  EXPECT_EQ(v.since_ms, 1000);
  EXPECT_EQ(v.lag, 10);
  EXPECT_EQ(v.lag_ms, 5000);  // grows while nothing is read
  EXPECT_EQ(v.inputs[1].lag_ms, 0);
  EXPECT_FALSE(v.emit_p50_ms);
}

TEST(JobStatus, CarriesWarnings) {
  processor::JobInfo i = info();
  EXPECT_TRUE(reported(i).warnings.empty());
  i.warnings = {{service::WarningKind::job, "", "A \"first\" one."}, {service::WarningKind::sink, "t", "Another."}};
  EXPECT_EQ(reported(i).warnings, i.warnings);
}

TEST(JobStatus, KeepsThePlainTextsThatOlderReleasesRead) {
  JobStatus s{.id = "i", .state = JobState::running};
  EXPECT_NE(s.to_json().find(R"("waiting_for":null)"), std::string::npos);
  s.wait = {service::WaitKind::lookup, "d", "table `d`: down"};
  s.warnings = {{service::WarningKind::sink, "t", "table `t`: odd"}};
  EXPECT_NE(s.to_json().find(R"("waiting_for":"table `d`: down")"), std::string::npos);
  EXPECT_NE(s.to_json().find(R"("warnings":["table `t`: odd"])"), std::string::npos);
}

TEST(JobStatus, TextsWithoutAKnownKindAreHiddenFromLimitedUsers) {
  service::ListedRights acls;
  service::Sight bob(acls.rights_of("bob"));
  const std::string plain = R"("id":"i","state":"running","waiting_for":"topic M4RKER","warnings":["A M4RKER."])";
  const std::string later = R"(,"wait":{"kind":"later","subject":"M4RKER","text":"topic M4RKER"},)"
                            R"("warning_details":[{"kind":"later","subject":"M4RKER","text":"A M4RKER."}])";
  for (const std::string& fields : {plain, plain + later}) {
    Result<JobStatus> s = JobStatus::parse("{" + fields + "}");
    ASSERT_TRUE(s.ok());
    EXPECT_EQ(s->wait, (service::JobWait{.text = "topic M4RKER"}));
    EXPECT_EQ(s->warnings, std::vector{service::JobWarning{.text = "A M4RKER."}});
    EXPECT_EQ(s->wait->summary().find("M4RKER"), std::string::npos);
    reduce_status(*s, {"User:alice", {"in"}}, bob);
    EXPECT_TRUE(s->wait);
    EXPECT_EQ(s->warnings.size(), 1U);
    EXPECT_EQ(s->to_json().find("M4RKER"), std::string::npos) << s->to_json();
  }
}

TEST(JobStatus, AJobWithAFullStateResumesWithMoreMemory) {
  processor::JobInfo i = info();
  i.state = processor::JobState::failed;
  i.state_full = true;
  const JobStatus outcome = reported(i);
  EXPECT_TRUE(way_forward("j", outcome).starts_with("`weir job resume j --state-bytes-max SIZE`"));
  const auto again = resumed(job(), outcome, {.state_bytes_max = 4096});
  ASSERT_TRUE(again.ok());
  EXPECT_EQ(JobDefinition::parse(again->to_json())->state_bytes_max, 4096);
}

TEST(JobStatus, ShowsWhichNodeReadsAPartition) {
  processor::JobInfo i = info();
  i.inputs[0].partitions[1].scanned_by = 3;
  service::JobView v = job_view(job(), reported(i), 9000);
  EXPECT_EQ(v.inputs[0].node, 2) << "the job's own";
  EXPECT_EQ(v.inputs[1].node, 3);
}

TEST(JobStatus, PlanSaysWhichStepsAreDoneWhereTheRecordsAre) {
  const auto plan = (*compile_and_explain(
                         "CREATE TABLE i (k STRING, v INT) WITH ('connector'='kafka','topic'='in','format'='json');"
                         "CREATE TABLE o (k STRING, v INT) WITH ('connector'='kafka','topic'='out','format'='json');"
                         "INSERT INTO o SELECT * FROM i WHERE v > 1;"))
                        ->steps;
  ASSERT_EQ(plan.size(), 3u);
  EXPECT_EQ(plan[0].topic, "in");
  EXPECT_EQ(plan[2].topic, "");
}

TEST(JobStatus, ShowsHowManyWorkersShareTheRecords) {
  processor::JobInfo i = info();
  i.workers = 3;
  EXPECT_EQ(job_view(job(), reported(i), 9000).workers, 3);
}

TEST(JobStatus, CatchingUpWaitingAndFailing) {
  processor::JobInfo i = info();
  i.catching_up = true;
  i.wait = service::JobWait::of(service::WaitKind::topic, "in");
  service::JobView v = job_view(job(), reported(i), 9000);
  EXPECT_EQ(v.state, JobState::backfilling);
  EXPECT_EQ(v.wait, i.wait);
  i = info();
  i.state = processor::JobState::failed;
  i.failure = "in/0/7: why";
  i.broken_record = processor::BrokenRecord{"in", 0, 7, 8};
  const JobStatus failed = reported(i);
  v = job_view(job(), failed, 9000);
  EXPECT_EQ(v.error, "in/0/7: why");
  EXPECT_NE(v.way_forward.find("--skip 1"), std::string::npos);
  EXPECT_EQ(v.remedy, service::JobRemedy::skip);
  EXPECT_EQ(failed.broken->range, (SkippedRecords{"in", 0, 7, 8}));
  i.state_lost = true;
  v = job_view(job(), reported(i), 9000);
  EXPECT_NE(v.way_forward.find("weir job drop"), std::string::npos) << v.way_forward;
  JobDefinition again = job();
  again.attempt = 2;
  EXPECT_EQ(job_view(again, failed, 9000).state, JobState::starting);
}

TEST(JobStatus, JobThatDoesNotRunHasNoRate) {
  RowRates rates;
  service::JobView v = job_view(job(), reported(info()), 5000);
  rates.look(v, 5000);
  EXPECT_FALSE(v.rows_in_rate);
  processor::JobInfo later = info();
  later.stats.rows_in = 300;
  v = job_view(job(), reported(later), 7000);
  rates.look(v, 7000);
  EXPECT_EQ(v.rows_in_rate, 100);
  later.state = processor::JobState::paused;
  v = job_view(job(), reported(later), 8000);
  rates.look(v, 8000);
  EXPECT_EQ(v.rows_in_rate, 0);
}

}  // namespace job_status_test
}  // namespace weir::processor::host
