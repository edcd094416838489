#include "processor/sql/options/flink_settings.h"

#include <gtest/gtest.h>

#include "processor/sql/stored_script.h"
#include "tests/processor/live_script.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

constexpr const char* kCountByKey = "SELECT k, COUNT(*) FROM a GROUP BY k;";

std::string refusal_of(const std::string& settings, const std::string& query = kCountByKey, const char* key = "x") {
  const auto job = compile(LiveScript::script(settings, key, query));
  return job.ok() ? "" : job.error().detail;
}

std::string set_statement(const std::string& key, const std::string& value) {
  return "SET '" + key + "' = '" + value + "';";
}

TEST(FlinkSettings, TuningIsAccepted) {
  for (const char* key :
       {"table.exec.mini-batch.enabled", "table.optimizer.distinct-agg.split.enabled", "table.dml-sync",
        "execution.checkpointing.unaligned", "pipeline.object-reuse", "sql-client.verbose"})
    EXPECT_EQ(refusal_of(set_statement(key, "true")), "") << key;
}

TEST(FlinkSettings, WhatChangesRowsNeedsTheValueThatWeirHas) {
  struct Values {
    const char *key, *ours, *other;
  };
  for (const auto& [key, ours, other] :
       {Values{"execution.runtime-mode", "STREAMING", "batch"},
        {"table.exec.legacy-cast-behaviour", "DISABLED", "ENABLED"},
        {"table.exec.emit.late-fire.enabled", "false", "true"},
        {"table.exec.emit.allow-lateness", "0 s", "1 min"},
        {"table.exec.sort.default-limit", "-1", "10"},
        {"table.column-expansion-strategy", "", "EXCLUDE_ALIASED_VIRTUAL_METADATA_COLUMNS"},
        {"table.sql-dialect", "default", "hive"}}) {
    EXPECT_EQ(refusal_of(set_statement(key, ours)), "") << key;
    EXPECT_NE(refusal_of(set_statement(key, other)).find(key + std::string("' = '") + other + "' changes the rows"),
              std::string::npos)
        << key;
  }
}

TEST(FlinkSettings, AnUnknownKeyIsRefused) {
  EXPECT_EQ(refusal_of(set_statement("table.exec.state.tll", "1 h")),
            "1:5: unknown setting 'table.exec.state.tll'; did you mean `table.exec.state.ttl`?");
  EXPECT_NE(refusal_of(set_statement("execution.something", "1")), "");
}

TEST(FlinkSettings, AJobHasOneValueForAllItsQueries) {
  const std::string hour = set_statement("table.exec.state.ttl", "1 h");
  EXPECT_EQ(refusal_of(hour, kCountByKey + hour), "");
  EXPECT_NE(refusal_of("", kCountByKey + hour).find("holds for the whole job"), std::string::npos);
}

TEST(FlinkSettings, ATableThatNeedsToKeepRowsCannotBeToldNotTo) {
  const std::string none = set_statement("table.exec.sink.upsert-materialize", "NONE");
  EXPECT_EQ(refusal_of(none), "");
  EXPECT_NE(refusal_of(none, kCountByKey, "y").find("upsert-materialize"), std::string::npos);
}

TEST(FlinkSettings, HintsThatChangeRowsAreRefused) {
  EXPECT_EQ(refusal_of("", "SELECT /*+ BROADCAST(a) */ k, v FROM a"), "");
  for (const std::string hint : {"STATE_TTL", "OPTIONS"})
    EXPECT_NE(refusal_of("", "SELECT /*+ " + hint + "('a' = '1 d') */ k, v FROM a").find("the hint " + hint),
              std::string::npos);
}

std::string first_rows_in_mini_batches(const std::string& key) {
  return LiveScript::script(
      set_statement("table.exec.mini-batch.enabled", "true"), key,
      "SELECT k, v FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY et) AS n FROM a) WHERE n = 1");
}

TEST(FlinkSettings, WithMiniBatchesALateRecordBecomesTheFirstRow) {
  const QueryRun run(first_rows_in_mini_batches("x"));
  EXPECT_EQ(run.rows({{"a", 0, R"({"k":1,"v":1,"ts":9})"},
                      {"a", 0, R"({"k":1,"v":2,"ts":5})"},
                      {"a", 0, R"({"k":1,"v":3,"ts":5})"}},
                     1),
            (std::vector<std::string>{R"({"x":1,"y":1})", R"({"x":1,"y":2})"}));
  EXPECT_TRUE(run.job().warnings.empty());
  EXPECT_FALSE(compile(first_rows_in_mini_batches("x"), Dialect::v0_2)->outputs[0].updating);
}

TEST(FlinkSettings, AScriptIsWarnedIfASettingDoesNotKeepItsLateRecords) {
  EXPECT_TRUE(compile(first_rows_in_mini_batches(""))->warnings.at(0).starts_with("'table.exec.mini-batch.enabled'"));
  const auto job = compile(
      LiveScript::script(set_statement("pipeline.auto-watermark-interval", "0 ms"), "", "SELECT k, v FROM a"));
  EXPECT_TRUE(job->warnings.at(0).starts_with("'pipeline.auto-watermark-interval'"));
}

TEST(FlinkSettings, AJobOfAReleaseKeepsIgnoringThemWithAWarning) {
  const std::string script = LiveScript::script(
      set_statement("table.exec.state.ttl", "1 h") + set_statement("execution.runtime-mode", "batch") +
          set_statement("table.exec.mini-batch.enabled", "true") + set_statement("table.local-time-zone", "+02:00"),
      "", "SELECT /*+ STATE_TTL('a' = '1 d') */ a.k, b.v FROM a JOIN b ON a.k = b.k");
  const auto job = compile_stored(script);
  ASSERT_TRUE(job.ok()) << job.error().message();
  EXPECT_TRUE(job->released);
  EXPECT_EQ(job->state_ttl_ms, 0);
  EXPECT_NE(job->zone, nullptr);
  ASSERT_EQ(job->warnings.size(), 3U);
  EXPECT_TRUE(job->warnings[0].starts_with("The hint STATE_TTL has no effect"));
  EXPECT_TRUE(job->warnings[1].starts_with("The setting 'execution.runtime-mode' has no effect"));
  EXPECT_TRUE(job->warnings[2].starts_with("The setting 'table.exec.state.ttl' has no effect"));
  EXPECT_FALSE(compile(script).ok());
}

TEST(FlinkSettings, ALaterJobHasThem) {
  const std::string script = LiveScript::script(set_statement("table.exec.state.ttl", "1 h"), "x", kCountByKey) +
                             " -- end";
  const std::string stored = script_to_store(script);
  EXPECT_EQ(script_as_written(stored), script);
  const auto job = compile_stored(stored);
  ASSERT_TRUE(job.ok()) << job.error().message();
  EXPECT_EQ(job->sql, stored);
  EXPECT_FALSE(job->released);
  EXPECT_EQ(job->state_ttl_ms, 3'600'000);
  EXPECT_TRUE(job->warnings.empty());
}

}  // namespace
}  // namespace weir::processor
