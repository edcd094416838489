#include <gtest/gtest.h>

#include "processor/job/savepoints/state_match.h"
#include "tests/processor/job/job_world.h"

namespace weir::processor {
namespace {

/// The script of the job with `from` replaced by `to`, starting from the savepoint `s`.
std::shared_ptr<const CompiledJob> changed(const std::string& from, const std::string& to) {
  std::string script = counting("in", "out");
  script.replace(script.find(from), from.size(), to);
  return compile_job("SET 'execution.state-recovery.path' = 's';" + script);
}

constexpr const char*
    kSideTopics = ",'errors.deadletterqueue.topic.name'='bad','scan.watermark.late-records.topic'='late'";

/// A job that was dropped after a savepoint in the middle of a window.
struct Dropped : World {
  explicit Dropped(const std::string& options = "")
      : World({{record(1000, 1, 7), record(2000, 1, 7), record(3000, 2, 7)}}, options) {
    start().savepoint([](const Status&) {});
    runtime.settle();
    savepoints["s"] = {"job-1", compiled->sql, checkpoints.at("job-1")};
    checkpoints.clear();
  }
};

TEST(Savepoint, ChangedScriptContinuesWithTheState) {
  Dropped w;
  w.compiled = changed("COUNT(*)", "COUNT(*) * 10");
  w.start();
  EXPECT_EQ(w.rows_in(), 3);
  w.start();  // from a checkpoint of its own
  w.arrive({record(4000, 2, 7), record(20'000)});
  EXPECT_EQ(w.rows(), (std::vector<std::string>{R"({"window_end":"1970-01-01 00:00:10","k":"k1","n":20,"d":2.0})",
                                                R"({"window_end":"1970-01-01 00:00:10","k":"k2","n":20,"d":2.0})"}));
}

TEST(Savepoint, TopicsForUnusableRecordsMayBeAdded) {
  Dropped w;
  w.compiled = changed("'format'='json'", std::string("'format'='json'") + kSideTopics);
  w.start();
  EXPECT_EQ(w.info().failure, "");
  w.arrive({"{\"ts\":oops}", record(20'000), record(4000), record(30'000)});
  EXPECT_EQ(w.results(), (std::vector<std::string>{R"({"window_end":"1970-01-01 00:00:10","k":"k1")",
                                                   R"({"window_end":"1970-01-01 00:00:10","k":"k2")"}));
  for (const char* topic : {"bad", "late"}) {
    size_t records = 0;
    for (const auto& partition : w.outputs.at(topic)) records += partition.size();
    EXPECT_EQ(records, 1u) << topic;
  }
}

TEST(Savepoint, TopicsForUnusableRecordsMayBeLeftOut) {
  Dropped w(kSideTopics);
  w.compiled = changed("COUNT(*)", "COUNT(*)");
  w.start();
  EXPECT_EQ(w.info().failure, "");
  w.start();  // from a checkpoint of its own
  EXPECT_EQ(w.rows_in(), 3);
  EXPECT_EQ(w.info().outputs.size(), 1u);
}

TEST(Savepoint, OtherStateIsRefused) {
  Dropped w;
  w.compiled = changed("INTERVAL '10' SECOND", "INTERVAL '20' SECOND");
  w.start();
  EXPECT_EQ(w.info().state, JobState::failed);
  EXPECT_EQ(w.info().failure, "the script cannot start from savepoint `s`: " +
                                  state_mismatch(*compile_job(counting("in", "out")), *w.compiled));
  EXPECT_NE(w.info().failure.find("TUMBLE(et, 20 s)"), std::string::npos);
}

TEST(Savepoint, MustExist) {
  Dropped w;
  w.savepoints.clear();
  w.compiled = changed("COUNT(*)", "COUNT(*)");
  w.start();
  EXPECT_EQ(w.info().failure, "there is no savepoint `s`");
}

}  // namespace
}  // namespace weir::processor
