#include <gtest/gtest.h>

#include <fmt/format.h>

#include "tests/processor/job/job_world.h"

/// Single situations of the rule for time; live_model_test.cc has the random ones.
namespace weir::processor {
namespace {

void live_for(World& w, Duration time) {
  for (Duration lived{}; lived < time; lived += 250ms) w.runtime.advance(250ms);
}

/// A script over `in` and `rates`, which have the fields of record().
std::shared_ptr<const CompiledJob> over_two_topics(const std::string& statements) {
  std::string script;
  for (const char* topic : {"in", "rates"})
    script += fmt::format(
        "CREATE TABLE t_{0} (ts BIGINT, k STRING, v BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - "
        "INTERVAL '1' SECOND) WITH ('connector'='kafka','topic'='{0}','format'='json');",
        topic);
  return compile_job(script +
                     "CREATE VIEW versions AS SELECT k, v, et FROM t_rates "
                     "QUALIFY ROW_NUMBER() OVER (PARTITION BY k ORDER BY et DESC) = 1;"
                     "CREATE TABLE o (v BIGINT) WITH ('connector'='kafka','topic'='out','format'='json');"
                     "CREATE TABLE u (k STRING, v BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH "
                     "('connector'='upsert-kafka','topic'='out','key.format'='json','value.format'='json');" +
                     statements);
}
std::shared_ptr<const CompiledJob> join_of(const std::string& join) {
  return over_two_topics("INSERT INTO o SELECT r.v FROM t_in AS l " + join);
}
const std::string kWithNear =
    "JOIN t_rates AS r ON l.k = r.k AND r.et BETWEEN l.et - INTERVAL '5' SECOND AND l.et + INTERVAL '5' SECOND";

/// A core with one partition of each input, and the values of its rows.
struct FedCore {
  static constexpr int kIn = 0, kRates = 1;
  JobCore core;
  std::vector<std::string> rows;

  explicit FedCore(const std::shared_ptr<const CompiledJob>& job, const JobCoreOptions& options = {})
      : core(job, options) {
    for (const int input : {kIn, kRates}) core.set_partitions(input, {{}});
  }
  void add(int input, const std::string& value) {
    EXPECT_TRUE(core.add_records(input, 0, {{core.partitions(input)[0].next_offset, value}}).ok());
    EXPECT_TRUE(core.pair_at_once().ok());
    take();
  }
  void take() {
    for (OutputRow& row : core.take_output()) rows.push_back(std::move(row.value));
  }
};
const std::string kWithVersions = "LEFT JOIN versions FOR SYSTEM_TIME AS OF l.et AS r ON l.k = r.k";

TEST(QuietInputs, AnIdlePartitionWithABacklogWakesBeforeTimePassesIt) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    World w({{record(0)}, {record(0)}, {record(0)}}, ",'scan.watermark.idle-timeout'='2 s'");
    w.random = SplitMix64(seed);
    w.start();
    live_for(w, 4s);
    w.crash();
    for (auto& partition : w.inputs["in"])
      for (int64_t second = 1; second <= 200; ++second) partition.push_back(record(second * 1000));
    w.start();
    live_for(w, 4s);
    EXPECT_EQ(w.rows_in(), 603) << seed;
    EXPECT_EQ(w.info().stats.rows_late, 0) << seed;
    EXPECT_EQ(w.sequences(), count_to(19)) << seed;
  }
}

TEST(QuietInputs, BacklogsThatBeginDaysApartNeedLittleState) {
  constexpr int64_t kRecords = 3000, kStepMs = 60'000;
  World w({{}});
  w.compiled = join_of("LEFT JOIN t_rates AS r ON l.k = r.k AND r.et BETWEEN l.et AND l.et + INTERVAL '1' SECOND");
  w.inputs["rates"].resize(1);
  for (int64_t n = 0; n < 2 * kRecords; ++n) {
    w.inputs["in"][0].push_back(record(n * kStepMs));
    if (n >= kRecords) w.inputs["rates"][0].push_back(record(n * kStepMs));
  }
  w.host = std::make_unique<Process>(w);
  int64_t most_rows = 0;
  while (w.runtime.turn()) most_rows = std::max(most_rows, w.info().stats.groups);
  EXPECT_EQ(w.rows_in(), 3 * kRecords);
  EXPECT_GT(most_rows, 0);
  EXPECT_LT(most_rows, 100);
}

TEST(QuietInputs, TheVersionsOfTheStartMayLieInAnyOrder) {
  World w({{record(50'000, 1), record(50'000, 2), record(90'000, 1)}});
  w.compiled = join_of(kWithVersions);
  w.batch_rows = 1;
  w.inputs["rates"] = {{record(80'000, 3, 30), record(40'000, 1, 10), record(1000, 2, 20)}};
  w.start();
  live_for(w, 3s);
  EXPECT_EQ(w.rows(), (std::vector<std::string>{R"({"v":10})", R"({"v":20})"}));
  EXPECT_EQ(w.info().stats.rows_late, 0);
  EXPECT_EQ(w.info().late_versions_topic, "");
}

TEST(QuietInputs, TheVersionsOfTheStartStayOpenAcrossARestart) {
  FedCore before(join_of(kWithVersions)), after(join_of(kWithVersions));
  before.core.set_partition(FedCore::kRates, 0, {.backlog_end = 2});
  before.add(FedCore::kRates, record(80'000, 2, 30));
  ASSERT_TRUE(after.core.restore(before.core.checkpoint()).ok());
  after.add(FedCore::kIn, record(50'000));
  after.add(FedCore::kIn, record(90'000));
  after.add(FedCore::kRates, record(40'000, 1, 10));
  EXPECT_EQ(after.rows, std::vector<std::string>{R"({"v":10})"});
}

TEST(QuietInputs, TwoLateRecordsMakeAPairAtOnce) {
  FedCore job(join_of(kWithNear));
  job.add(FedCore::kIn, record(11'000, 2));
  job.add(FedCore::kRates, record(11'000, 3));
  job.add(FedCore::kIn, record(4000));
  job.add(FedCore::kRates, record(4500, 1, 7));
  EXPECT_EQ(job.rows, std::vector<std::string>{R"({"v":7})"});
}

TEST(QuietInputs, PairsReachAnUpsertTableInTheOrderOfTime) {
  FedCore job(over_two_topics("INSERT INTO u SELECT l.k, l.v FROM t_in AS l " + kWithNear));
  job.add(FedCore::kRates, record(3500));
  job.add(FedCore::kIn, record(5000, 1, 2));
  job.add(FedCore::kIn, record(4500, 1, 1));
  job.add(FedCore::kIn, record(60'000, 2));
  job.add(FedCore::kRates, record(60'000, 3));
  ASSERT_FALSE(job.rows.empty());
  EXPECT_EQ(job.rows.back(), R"({"k":"k1","v":2})");
}

TEST(QuietInputs, AJoinTakesRowsBackAfterItsOtherInputHasEnded) {
  FedCore job(
      over_two_topics("INSERT INTO u SELECT r.k, SUM(l.v) FROM (SELECT k, SUM(v) AS v FROM t_in GROUP BY k) AS l "
                      "JOIN t_rates AS r ON l.k = r.k GROUP BY r.k"),
      {.only_final_rows = true});
  job.add(FedCore::kRates, record(0));
  ASSERT_TRUE(job.core.end_partition(FedCore::kRates, 0).ok());
  for (const int64_t v : {1, 2}) {
    job.add(FedCore::kIn, record(0, 1, v));
    ASSERT_TRUE(job.core.give_final_rows().ok());  // as for a query that is stopped
    job.take();
  }
  ASSERT_FALSE(job.rows.empty());
  EXPECT_EQ(job.rows.back(), R"({"k":"k1","v":3})");
}

TEST(QuietInputs, AVersionThatTheJoinHasPassedIsCountedAndServesLaterRows) {
  World w({{record(50'000), record(60'000)}});
  w.compiled = join_of(kWithVersions);
  w.inputs["rates"] = {{record(1000, 1, 10)}};
  w.start();
  live_for(w, 3s);
  w.inputs["rates"][0].push_back(record(40'000, 1, 11));
  w.wake();
  w.arrive({record(70'000)});
  live_for(w, 3s);
  EXPECT_EQ(w.rows(), (std::vector<std::string>{R"({"v":10})", R"({"v":11})"}));
  EXPECT_EQ(w.info().late_versions_topic, "rates");
  EXPECT_EQ(std::ranges::max(w.info().steps, {}, &StepStats::late_versions).late_versions, 1);
}

TEST(QuietInputs, AJobOfLevel6TakesOverTheRuleWhileItRunsOrWhenItStarts) {
  for (const bool restarts : {false, true}) {
    World w({{record(50'000), record(60'000)}});
    w.compiled = join_of(kWithVersions);
    w.inputs["rates"] = {{record(1000, 1, 10)}};
    JobRunnerOptions old;
    old.core.level = kOldestLevel;
    JobRunner& runner = w.start(old);
    live_for(w, 30s);
    EXPECT_EQ(w.appends, 0) << "a node of 0.6.0 could not repeat the row";
    if (restarts)
      w.start();
    else
      runner.set_level(kLevel0_7);
    live_for(w, 3s);
    w.start();
    live_for(w, 3s);
    EXPECT_EQ(w.rows(), std::vector<std::string>{R"({"v":10})"}) << restarts;
  }
}

TEST(QuietInputs, TimeDoesNotRunBackwardsThroughASharedTable) {
  World w({{record(1000), record(60'000)}});
  w.compiled = compile_job(counting("in", "out") +
                           "CREATE TABLE silent (ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) "
                           "WITH ('connector'='kafka','topic'='silent','format'='json');"
                           "CREATE TABLE o (ts BIGINT) WITH ('connector'='kafka','topic'='pairs','format'='json');"
                           "INSERT INTO o SELECT l.ts FROM t_in AS l LEFT JOIN silent AS r ON l.ts = r.ts AND r.et "
                           "BETWEEN l.et AND l.et + INTERVAL '1' SECOND;");
  w.inputs["silent"].resize(1);
  w.start();
  EXPECT_EQ(w.sequences(), count_to(1));
  ASSERT_TRUE(w.info().hold);
  EXPECT_EQ(w.info().holder.topic, "silent");
}

TEST(QuietInputs, MaxWaitClosesAllSessionsThatAreDueAtOnce) {
  World w({{}});
  w.compiled = compile_job(
      "CREATE TABLE i (ts BIGINT, k STRING, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) "
      "WITH ('connector'='kafka','topic'='in','format'='json','scan.watermark.max-wait'='1 s');"
      "CREATE TABLE o (n BIGINT) WITH ('connector'='kafka','topic'='out','format'='json');"
      "INSERT INTO o SELECT COUNT(*) FROM TABLE(SESSION(TABLE i PARTITION BY k, DESCRIPTOR(et), INTERVAL '1' MINUTE)) "
      "GROUP BY window_start, window_end, k;");
  for (int64_t key = 0; key < 300; ++key) w.inputs["in"][0].push_back(record(1000 + key, key));
  w.start();
  live_for(w, 4s);
  EXPECT_EQ(w.sequences(), count_to(300));
}

}  // namespace
}  // namespace weir::processor
