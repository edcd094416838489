#include "processor/sql/stored_script.h"

#include <gtest/gtest.h>

#include <string>

#include "processor/plan/explain.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

struct StoredScriptParts {
  std::string settings{}, options{}, hint{};

  [[nodiscard]] std::string text() const {
    return settings +
           "CREATE TABLE i (et TIMESTAMP(3), WATERMARK FOR et AS et) WITH ('connector'='kafka', 'topic'='i', "
           "'format'='json'" +
           options +
           "); CREATE TABLE o (n BIGINT) WITH ('connector'='kafka', 'topic'='o', 'format'='json');"
           "INSERT INTO o " +
           hint +
           " SELECT COUNT(*) FROM TABLE(TUMBLE(TABLE i, DESCRIPTOR(et), INTERVAL '1' SECOND)) "
           "GROUP BY window_start, window_end";
  }
};

void expect_only_stored_job_runs(const StoredScriptParts& parts) {
  const std::string script = parts.text();
  EXPECT_FALSE(compile(script, Dialect::v0_1).ok()) << script;
  const auto job = compile_stored(script);
  ASSERT_TRUE(job.ok()) << script << "\n" << job.error().message();
  EXPECT_EQ(job->sql, script);  // a checkpoint has its hash
  EXPECT_EQ(plan_text(explain(*job)), plan_text(explain(compile(StoredScriptParts().text()).value()))) << script;
}

TEST(StoredScript, OptionsThatTheFirstReleaseIgnoredHaveNoEffect) {
  for (const std::string key : {"properties.auto.offset.reset",
                                "properties.isolation.level",
                                "scan.topic-partition-discovery.interval",
                                "scan.watermark.alignment.group",
                                "scan.watermark.alignment.max-drift",
                                "scan.watermark.alignment.update-interval",
                                "scan.watermark.emit.on-event.gap",
                                "scan.parallelism",
                                "sink.partitioner",
                                "sink.parallelism",
                                "sink.delivery-guarantee",
                                "sink.semantic",
                                "sink.transaction-naming-strategy",
                                "sink.buffer-flush.max-rows",
                                "sink.buffer-flush.interval",
                                "json.map-null-key.mode",
                                "json.map-null-key.literal",
                                "json.encode.decimal-as-plain-number",
                                "json.decode.json-parser.enabled",
                                "value.fields-include"})
    expect_only_stored_job_runs({.options = ", '" + key + "'='x'"});
  expect_only_stored_job_runs({.options = ", 'scan.startup.mode'='timestamp'"});
  expect_only_stored_job_runs({.options = ", 'sink.delivery-guarantee'='EXACTLY_ONCE'"});
}

TEST(StoredScript, SoHaveSettingsAndHints) {
  expect_only_stored_job_runs({.settings = "SET 'state.backend.type'='forst';"});
  expect_only_stored_job_runs({.settings = "SET 'parallelism.default'='128';"});
  expect_only_stored_job_runs({.settings = "SET 'table.exec.emit.early-fire.enabled'='true';"});
  expect_only_stored_job_runs({.hint = "/*+ OPTIONS('sink.parallelism'='2') */"});
  const auto job = compile_stored(StoredScriptParts{.hint = "/*+ OPTIONS('sink.partitioner'='round-robin') */"}.text());
  ASSERT_TRUE(job.ok());
  EXPECT_EQ(job->outputs[0].table.partitioner, Partitioner::by_key);
}

TEST(StoredScript, EverythingElseKeepsItsEffect) {
  const auto job = compile_stored(
      StoredScriptParts{.settings = "SET 'state.backend.type'='rocksdb';",
                        .options = ", 'scan.startup.mode'='timestamp', 'scan.startup.timestamp-millis'='5', "
                                   "'json.ignore-parse-errors'='true', 'value.json.fail-on-missing-field'='TRUE'"}
          .text());
  ASSERT_TRUE(job.ok()) << job.error().message();
  EXPECT_EQ(job->settings.at("state.backend.type"), "rocksdb");
  const Table& table = job->inputs.at(0).table;
  EXPECT_EQ(table.source.startup, StartupMode::timestamp);
  EXPECT_TRUE(std::get<JsonFormat>(table.format).ignore_parse_errors);
  EXPECT_TRUE(std::get<JsonFormat>(table.format).fail_on_missing_field);
}

TEST(StoredScript, WhatNoReleaseAcceptedIsRefused) {
  const std::string without_window =
      "CREATE TABLE o (n INT) WITH ('connector'='kafka', 'topic'='o', 'format'='json', 'sink.parallelism'='2');"
      "INSERT INTO o SELECT 1 UNION ALL SELECT 2";
  for (const std::string& script : {StoredScriptParts{.options = ", 'scan.unknown'='x'"}.text(),
                                    StoredScriptParts{.settings = "SET 'unknown'='x';"}.text(), without_window}) {
    const auto job = compile_stored(script);
    ASSERT_FALSE(job.ok()) << script;
    EXPECT_EQ(job.error().message(), compile(script, Dialect::v0_2).error().message());
  }
}

}  // namespace
}  // namespace weir::processor
