#include "processor/host/table/exempt_jobs.h"

#include <gtest/gtest.h>

namespace weir::processor::host {
namespace {

JobDefinition job_with(const char* id, const char* sql) { return {.id = id, .name = "j", .sql = sql}; }

/// What a host writes that finds these jobs in a topic without a list.
std::string list_of(const std::vector<const JobDefinition*>& jobs) { return ExemptJobs().update(jobs).value_or(""); }

TEST(ExemptJobs, AreThoseThatTheFirstHostFinds) {
  const JobDefinition stored = job_with("1", "a"), later = job_with("2", "a");
  ExemptJobs next_host;
  next_host.replay(list_of({&stored}));
  EXPECT_EQ(next_host.update({&stored, &later}), std::nullopt);
  EXPECT_TRUE(next_host.contains(stored));
  EXPECT_TRUE(next_host.contains(paused(stored)));
  EXPECT_FALSE(next_host.contains(later));
  EXPECT_FALSE(next_host.contains(job_with("1", "another script")));
}

TEST(ExemptJobs, AClientCannotAddOne) {
  const JobDefinition forged = job_with("1", "a");
  for (const std::string& value : {list_of({&forged}), std::string(), std::string("{")}) {
    ExemptJobs host;
    host.replay(list_of({}));
    host.replay(value);
    EXPECT_EQ(host.update({&forged}), "[]") << value;
    EXPECT_FALSE(host.contains(forged));
  }
  // Compaction has removed the first list, but not the correction.
  ExemptJobs host;
  host.replay(list_of({&forged}));
  host.replay(list_of({}));
  EXPECT_FALSE(host.contains(forged));
}

TEST(ExemptJobs, ADroppedOneDoesNotComeBack) {
  const JobDefinition stored = job_with("1", "a");
  ExemptJobs host;
  host.replay(list_of({&stored}));
  EXPECT_EQ(host.update({}), "[]");
  EXPECT_EQ(host.update({&stored}), std::nullopt);
  EXPECT_FALSE(host.contains(stored));
  host.rewrite();
  EXPECT_EQ(host.update({&stored}), "[]");
}

}  // namespace
}  // namespace weir::processor::host
