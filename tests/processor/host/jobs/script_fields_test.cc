#include "processor/host/jobs/script_fields.h"

#include <gtest/gtest.h>

#include "processor/host/jobs/job_table.h"
#include "processor/sql/stored_script.h"

namespace weir::processor::host {
namespace {

constexpr const char* kScriptEndings[] = {"",
                                          "\n-- weir dialect 2\n",
                                          "\n-- weir dialect 3\n",
                                          "\n-- weir dialect 3",
                                          "\n-- weir owner principal=User%3Aadmin",
                                          "\n-- weir owner cluster",
                                          "\n-- weir dialect 2\n\n-- weir owner principal=User%3Aadmin"};

std::vector<JobDefinition> jobs_with_all_endings(Dialect dialect) {
  const service::Owner bob{{"User:CN=b&b\n", "::1"}, {{"a"}, {"b"}, {}}};
  std::vector<JobDefinition> jobs;
  for (const std::string ending : kScriptEndings) {
    for (const auto& owner : {std::optional(bob), std::optional<service::Owner>()})
      jobs.push_back({.id = "1", .name = "j", .sql = marked_script("SELECT 1;" + ending, dialect), .owner = owner});
  }
  return jobs;
}

TEST(ScriptFields, NoCommentForgesADialectOrAnOwner) {
  for (const Dialect dialect : {Dialect::v0_1, Dialect::v0_2, Dialect::v0_3}) {
    for (const JobDefinition& job : jobs_with_all_endings(dialect)) {
      EXPECT_EQ(marked_dialect(job.sql), dialect) << job.sql;
      const JobSavepoint taken{.job = "j", .job_id = "1", .sql = job.sql, .owner = job.owner};
      for (const WeirVersion level : {kLevel0_2, kLevel0_3}) {
        const JobDefinition read = JobDefinition::parse(job.to_json(level)).value();
        EXPECT_TRUE(read.sql == job.sql && read.owner == job.owner) << job.to_json(level);
        const JobSavepoint kept = JobSavepoint::parse(taken.to_json(level)).value();
        EXPECT_TRUE(kept.sql == job.sql && kept.owner == job.owner) << taken.to_json(level);
      }
    }
  }
}

TEST(ScriptFields, TheLevelDecidesBetweenCommentsAndFields) {
  const auto stored = [](WeirVersion level) {
    JsonWriter w;
    write_script(w.begin_object(), marked_script("S", dialect_at(level)), service::Owner{{"u", "h"}}, level);
    return w.end_object().take();
  };
  EXPECT_EQ(stored(1), R"({"sql":"S\n-- weir owner principal=u&host=h"})");
  EXPECT_EQ(stored(2), R"({"sql":"S\n-- weir dialect 2\n\n-- weir owner principal=u&host=h"})");
  EXPECT_EQ(stored(3), R"({"sql":"S","dialect":3,"owner":"principal=u&host=h"})");
  EXPECT_FALSE(JobDefinition::parse(R"({"id":"1","name":"j","sql":"S","dialect":259})").ok());
}

TEST(ScriptFields, AnOldCommandThatPausesAJobChangesNeither) {
  for (const JobDefinition& job : jobs_with_all_endings(Dialect::v0_3)) {
    JobTable table;
    const auto replay = [&](ConstBytes value) {
      wire::RecordView record;
      record.value = value;
      ASSERT_TRUE(table.apply_definition("j", record).ok());
    };
    replay(as_bytes(job.to_json(kLevel0_3)));
    JsonWriter copy;
    copy.begin_object().field("id", "1").field("name", "j").field("sql", script_as_written(job.sql));
    replay(as_bytes(copy.field("state", "paused").end_object().take()));
    const auto corrections = table.corrections(kLevel0_3);
    ASSERT_EQ(corrections.size(), 1U);
    replay(corrections[0].value->bytes());
    EXPECT_TRUE(table.corrections(kLevel0_3).empty());
    const JobDefinition& now = table.find("j")->definition;
    EXPECT_TRUE(now.paused && now.sql == job.sql && now.owner == job.owner) << job.sql;
  }
}

}  // namespace
}  // namespace weir::processor::host
