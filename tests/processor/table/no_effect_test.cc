#include "processor/table/no_effect.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "processor/plan/explain.h"
#include "processor/sql/binders/binder.h"
#include "processor/sql/options/jdbc_url.h"
#include "processor/sql/options/outside_options.h"
#include "processor/sql/options/settings.h"
#include "processor/sql/options/tuning_options.h"

namespace weir::processor {
namespace {

/// A name that the pattern covers.
std::string sample_name(OptionPlace place, std::string pattern) {
  if (place == OptionPlace::format && pattern.starts_with('*'))
    pattern.replace(0, 1, pattern.starts_with("*.") ? "value.avro-confluent" : "value.");
  if (pattern.starts_with("sink.partition-commit.") || pattern == "compaction.*")
    return pattern == "compaction.*" ? "compaction.file-size" : pattern.substr(0, pattern.size() - 1);
  std::ranges::replace(pattern, '*', 'x');
  return pattern;
}

/// A job that writes to a table of the kind that has the name. Without `given`, the name is left out.
std::string script_with_idle_name(OptionPlace place, const std::string& name, bool given) {
  static const std::set<std::string> kBooleans = {"scan.auto-commit", "auto-compaction", "standard-error",
                                                  "sink.shuffle-by-partition.enable"};
  const std::string value = kBooleans.contains(name) ? "true" : name == "filter.handling.policy" ? "NEVER" : "1";
  const std::string pair = "'" + name + "' = '" + value + "'", parameter = given ? "?" + name + "=" + value : "";
  const std::string format = name.find("avro-confluent") != std::string::npos ? "avro-confluent"
                             : name.find("avro") != std::string::npos         ? "avro"
                                                                              : "json";
  const std::map<OptionPlace, std::string> tables = {
      {OptionPlace::jdbc_table, "'jdbc', 'table-name' = 't', 'url' = 'jdbc:mysql://h/d'"},
      {OptionPlace::mysql_url, "'jdbc', 'table-name' = 't', 'url' = 'jdbc:mysql://h/d" + parameter + "'"},
      {OptionPlace::postgres_url, "'jdbc', 'table-name' = 't', 'url' = 'jdbc:postgresql://h/d" + parameter + "'"},
      {OptionPlace::file_table, "'filesystem', 'path' = '/p', 'format' = 'parquet'"},
      {OptionPlace::print_table, "'print'"}};
  const bool is_setting = place == OptionPlace::setting;
  const bool is_option = !is_setting && place != OptionPlace::mysql_url && place != OptionPlace::postgres_url;
  return (given && is_setting ? "SET " + pair + ";" : "") +
         "CREATE TABLE i (n INT) WITH ('connector' = 'kafka', 'topic' = 'i', 'format' = 'json');"
         "CREATE TABLE o (n INT) WITH ('connector' = " +
         (tables.contains(place) ? tables.at(place) : "'kafka', 'topic' = 'o', 'format' = '" + format + "'") +
         (given && is_option ? ", " + pair : "") + "); INSERT INTO o SELECT * FROM i";
}

TEST(NoEffect, EachNameIsAcceptedLeavesThePlanAloneAndIsNotedWithItsReason) {
  for (const NoEffect& entry : options_without_effect()) {
    EXPECT_GE(std::ranges::count(entry.reason, ' '), 3) << entry.names << " needs a reason";
    for (const char* empty : {"no effect", "is ignored", "harmless"})
      EXPECT_THAT(std::string(entry.reason), testing::Not(testing::HasSubstr(empty))) << entry.names;
    for (const std::string& pattern : parts_between(std::string(entry.names), ' ')) {
      const std::string name = sample_name(entry.place, pattern);
      EXPECT_EQ(find_no_effect(entry.place, name), &entry) << name;
      const std::string script = script_with_idle_name(entry.place, name, true);
      const auto job = compile(script), plain = compile(script_with_idle_name(entry.place, name, false));
      ASSERT_TRUE(job.ok() && plain.ok()) << script << "\n" << (job ? plain : job).error().detail;
      EXPECT_EQ(plan_text(explain(*job)), plan_text(explain(*plain))) << name;
      EXPECT_TRUE(job->warnings.empty()) << name;
      const auto has_reason = testing::EndsWith("has no effect here: " + std::string(entry.reason));
      if (entry.noted)
        EXPECT_THAT(option_notes(script), testing::ElementsAre(testing::AllOf(testing::HasSubstr(name), has_reason)));
      else
        EXPECT_THAT(option_notes(script), testing::IsEmpty());
    }
  }
}

/// These connectors take Flink's options without a line in the manual for each.
TEST(NoEffect, EachFurtherOptionOfFlinkTakesEffectOrHasAReason) {
  const std::map<std::string, OptionPlace> places = {{"jdbc", OptionPlace::jdbc_table},
                                                     {"filesystem", OptionPlace::file_table}};
  const std::vector<std::string> applied = parts_between(
      "scan.partition.column scan.partition.num scan.partition.lower-bound scan.partition.upper-bound lookup.cache "
      "lookup.cache.max-rows lookup.cache.ttl lookup.cache.caching-missing-key lookup.partial-cache.max-rows "
      "lookup.partial-cache.expire-after-write lookup.partial-cache.expire-after-access "
      "lookup.partial-cache.cache-missing-key partition.default-name sink.rolling-policy.file-size "
      "sink.rolling-policy.rollover-interval sink.rolling-policy.inactivity-interval "
      "sink.rolling-policy.check-interval sink.partition-commit.trigger sink.partition-commit.delay "
      "sink.partition-commit.watermark-time-zone sink.partition-commit.policy.kind "
      "sink.partition-commit.success-file.name partition.time-extractor.kind "
      "partition.time-extractor.timestamp-pattern partition.time-extractor.timestamp-formatter "
      "source.monitor-interval source.path.regex-pattern",
      ' ');
  for (const OutsideConnector& connector : outside_connectors()) {
    for (const OutsideOption& option : connector.options) {
      if (*option.text != '\0') continue;
      const bool is_idle = find_no_effect(OptionPlace::any_table, option.name) ||
                           find_no_effect(places.at(connector.name), option.name);
      EXPECT_NE(is_idle, std::ranges::count(applied, option.name) > 0) << option.name;
    }
  }
}

TEST(NoEffect, WhatChangesRowsInFlinkIsNeverCalledIdle) {
  for (const std::string& key : parts_between(
           "execution.runtime-mode execution.state-recovery.path execution.savepoint.path pipeline.name "
           "pipeline.auto-watermark-interval table.exec.state.ttl table.exec.source.idle-timeout "
           "table.exec.source.cdc-events-duplicate table.exec.mini-batch.enabled table.exec.sink.not-null-enforcer "
           "table.exec.sink.type-length-enforcer table.exec.sink.nested-constraint-enforcer "
           "table.exec.sink.upsert-materialize table.exec.sort.default-limit table.exec.sort.non-temporal.enabled "
           "table.exec.legacy-cast-behaviour table.exec.interval-join.min-cleanup-interval "
           "table.exec.emit.early-fire.enabled table.exec.emit.late-fire.enabled table.exec.emit.allow-lateness "
           "table.local-time-zone table.column-expansion-strategy table.legacy-nested-row-nullability "
           "table.sql-dialect",
           ' '))
    EXPECT_EQ(idle_setting(key), nullptr) << key;
  for (const std::string& name :
       parts_between("stringtype binaryTransfer binaryTransferDisable currentSchema options readOnly readOnlyMode "
                     "convertBooleanToNumeric preferQueryMode",
                     ' '))
    EXPECT_EQ(find_no_effect(OptionPlace::postgres_url, name), nullptr) << name;
  for (const std::string& name : parts_between(
           "dbname maxRows serverTimezone connectionTimeZone preserveInstants forceConnectionTimeZoneToSession "
           "treatMysqlDatetimeAsTimestamp zeroDateTimeBehavior sendFractionalSeconds sendFractionalSecondsForTime "
           "padCharsWithSpace jdbcCompliantTruncation useConfigs",
           ' '))
    EXPECT_TRUE(idle_parameters("jdbc:mysql://h/d?" + name + "=1").empty()) << name;
}

}  // namespace
}  // namespace weir::processor
