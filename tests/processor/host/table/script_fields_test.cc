#include "processor/host/table/script_fields.h"

#include <gtest/gtest.h>

#include "processor/host/table/job_table.h"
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
      const JobDefinition read = JobDefinition::parse(job.to_json()).value();
      EXPECT_TRUE(read.sql == job.sql && read.owner == job.owner) << job.to_json();
      const JobSavepoint kept = JobSavepoint::parse(taken.to_json()).value();
      EXPECT_TRUE(kept.sql == job.sql && kept.owner == job.owner) << taken.to_json();
    }
  }
}

TEST(ScriptFields, AreWrittenAsFieldsAndAlsoReadFromComments) {
  const service::Owner owner{{"u", "h"}};
  JsonWriter w;
  write_script(w.begin_object(), marked_script("S", Dialect::v0_3), owner);
  EXPECT_EQ(w.end_object().take(), R"({"sql":"S","dialect":3,"owner":"principal=u&host=h"})");
  const auto stored = JobDefinition::parse(
      R"({"id":"1","name":"j","sql":"S\n-- weir dialect 2\n\n-- weir owner principal=u&host=h"})");
  EXPECT_EQ(stored.value().sql, marked_script("S", Dialect::v0_2));
  EXPECT_EQ(stored.value().owner, owner);
  EXPECT_FALSE(JobDefinition::parse(R"({"id":"1","name":"j","sql":"S","dialect":259})").ok());
}

TEST(ScriptFields, ARecordThatLacksThemDoesNotCount) {
  for (const Dialect dialect : {Dialect::v0_1, Dialect::v0_3}) {
    for (const JobDefinition& job : jobs_with_all_endings(dialect)) {
      JobTable table;
      const auto replay = [&](const std::string& json) {
        wire::RecordView record;
        record.value = as_bytes(json);
        ASSERT_TRUE(table.apply_definition("j", record).ok());
      };
      replay(job.to_json());
      // This is what `weir job pause` of release 0.1.1 writes.
      JsonWriter copy;
      copy.begin_object().field("id", "1").field("name", "j").field("sql", script_as_written(job.sql));
      replay(copy.field("state", "paused").field("revision", 1).end_object().take());
      const JobDefinition& now = table.find("j")->definition;
      EXPECT_TRUE(now.sql == job.sql && now.owner == job.owner) << job.sql;
      EXPECT_EQ(table.corrections().size(), now.paused ? 0U : 1U);
    }
  }
}

}  // namespace
}  // namespace weir::processor::host
