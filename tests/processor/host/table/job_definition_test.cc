#include "processor/host/table/job_definition.h"

#include <gtest/gtest.h>

namespace weir::processor::host {
namespace {

JobDefinition job() { return {.id = "id-1", .name = "a \"job\"", .sql = "SELECT\n1;", .created_ms = 5}; }

JobStatus failed_at(Offset offset, bool gone = false) {
  return {.id = "id-1",
          .state = JobState::failed,
          .error = "in/0/7: why",
          .broken = JobStatus::Broken{{"in", 0, offset, offset + 1}, gone}};
}

TEST(JobDefinition, JsonKeepsEverything) {
  JobDefinition d = job();
  d.paused = true;
  d.attempt = 3;
  d.revision = 4;
  d.skip = {{"in", 1, 7, 9}, {"other", 0, 0, 1}};
  d.ignore_errors = d.skip_lost = true;
  auto back = JobDefinition::parse(d.to_json());
  ASSERT_TRUE(back.ok());
  EXPECT_EQ(back->to_json(), d.to_json());
  EXPECT_EQ(back->skip, d.skip);
  EXPECT_EQ(back->sql, d.sql);
  EXPECT_TRUE(back->paused);
  for (const char* bad : {"", "x", "[]", "[1", "{}", "{\"id\":\"a\"}", "{\"id\":1,\"name\":2}"})
    EXPECT_EQ(JobDefinition::parse(bad).code(), ErrorCode::malformed) << bad;
}

TEST(JobDefinition, PausedJobResumesWithoutOptions) {
  JobDefinition d = job();
  d.paused = true;
  JobStatus paused{.id = "id-1", .state = JobState::paused};
  auto again = resumed(d, paused, {});
  ASSERT_TRUE(again.ok());
  EXPECT_FALSE(again->paused);
  EXPECT_EQ(again->attempt, 0);
  EXPECT_FALSE(resumed(d, paused, {.skip = 1}).ok());
}

TEST(JobDefinition, EveryChangeIsNewerThanTheOneBefore) {
  const JobDefinition first = job(), pause = paused(first);
  EXPECT_TRUE(pause.paused);
  const JobDefinition again = *resumed(pause, {.id = "id-1", .state = JobState::paused}, {});
  const JobDefinition retried = *resumed(again, failed_at(7), {});
  const std::vector<JobDefinition> states{first, pause, again, retried};
  for (size_t a = 0; a < states.size(); ++a)
    for (size_t b = 0; b < states.size(); ++b) EXPECT_EQ(states[a].older_than(states[b]), a < b) << a << " " << b;
  JobDefinition other = again;
  other.id = "id-2";
  EXPECT_FALSE(first.older_than(other));
}

TEST(JobDefinition, FailedJobResumesBehindTheBrokenRecord) {
  auto again = resumed(job(), failed_at(7), {.skip = 3});
  ASSERT_TRUE(again.ok()) << again.error().message();
  EXPECT_EQ(again->attempt, 1);
  EXPECT_EQ(again->skip, (std::vector<SkippedRecords>{{"in", 0, 7, 10}}));
  // The next one is broken as well: the two ranges are one.
  JobStatus next = failed_at(10);
  next.attempt = 1;
  again = resumed(*again, next, {.skip = 1});
  ASSERT_TRUE(again.ok());
  EXPECT_EQ(again->skip, (std::vector<SkippedRecords>{{"in", 0, 7, 11}}));
  EXPECT_EQ(again->attempt, 2);
  again = resumed(job(), failed_at(7), {.continue_at = 100});
  ASSERT_TRUE(again.ok());
  EXPECT_EQ(again->skip, (std::vector<SkippedRecords>{{"in", 0, 7, 100}}));
  EXPECT_FALSE(resumed(job(), failed_at(7), {.continue_at = 7}).ok());
  EXPECT_TRUE(resumed(job(), failed_at(7), {.ignore_errors = true})->ignore_errors);
}

TEST(JobDefinition, SkippedRangesGrowAndStayApart) {
  auto skipped = [](std::vector<SkippedRecords> before, SkippedRecords broken) {
    JobDefinition d = job();
    d.skip = std::move(before);
    JobStatus outcome = failed_at(broken.from);
    outcome.broken->range = broken;
    return resumed(d, outcome, {.skip = 1})->skip;
  };
  using Ranges = std::vector<SkippedRecords>;
  EXPECT_EQ(skipped({}, {"in", 0, 7, 20}), (Ranges{{"in", 0, 7, 20}})) << "a damaged batch is skipped whole";
  EXPECT_EQ(skipped({{"in", 0, 5, 30}}, {"in", 0, 7, 8}), (Ranges{{"in", 0, 5, 30}}));
  EXPECT_EQ(skipped({{"in", 0, 20, 30}}, {"in", 0, 7, 8}), (Ranges{{"in", 0, 20, 30}, {"in", 0, 7, 8}}));
  EXPECT_EQ(skipped({{"in", 1, 5, 7}}, {"in", 0, 7, 8}), (Ranges{{"in", 1, 5, 7}, {"in", 0, 7, 8}}));
}

TEST(JobDefinition, LostRecordsAndLostDraftsAreGivenUpSeparately) {
  EXPECT_FALSE(resumed(job(), failed_at(7, true), {.skip_lost = true})->skip_lost_drafts);
  JobStatus waiting{.id = "id-1", .state = JobState::starting};
  waiting.wait = service::JobWait::of(service::WaitKind::outputs);
  EXPECT_FALSE(resumed(job(), waiting, {.skip_lost = true}).ok());
  waiting.files.emplace().pending_rows = 1;
  const auto stored = JobDefinition::parse(resumed(job(), waiting, {.skip_lost = true})->to_json());
  EXPECT_TRUE(stored->skip_lost_drafts);
  EXPECT_FALSE(stored->skip_lost);
}

TEST(JobDefinition, LostRecordsCannotBeSkippedOneByOne) {
  EXPECT_FALSE(resumed(job(), failed_at(7, true), {.skip = 1}).ok());
  EXPECT_TRUE(resumed(job(), failed_at(7, true), {.skip_lost = true})->skip_lost);
  EXPECT_FALSE(resumed(job(), {.id = "id-1", .state = JobState::finished}, {}).ok());
}

TEST(JobDefinition, FailureNamesTheCommandsThatGetPastIt) {
  EXPECT_NE(way_forward(job().name, failed_at(7)).find("`weir job resume 'a \"job\"' --skip 1`"), std::string::npos);
  EXPECT_NE(way_forward(job().name, failed_at(7, true)).find("--skip-lost"), std::string::npos);
  EXPECT_EQ(way_forward(job().name, {.id = "id-1", .state = JobState::running}), "");
}

TEST(JobStatus, StatusOfAnEarlierAttemptEndsNothing) {
  JobStatus o = *JobStatus::parse(
      R"({"id":"id-1","attempt":1,"state":"failed","error":"e","broken_record":{"topic":"in","partition":2,"from":5,"end":6,"gone":true}})");
  EXPECT_EQ(o.broken->range, (SkippedRecords{"in", 2, 5, 6}));
  EXPECT_TRUE(o.broken->gone);
  JobDefinition d = job();
  d.attempt = 1;
  EXPECT_TRUE(d.has_ended(o));
  d.attempt = 2;
  EXPECT_FALSE(d.has_ended(o));
  EXPECT_FALSE(job().has_ended({}));
}

}  // namespace
}  // namespace weir::processor::host
