#include "processor/host/select/cluster_tables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "base/wire/record_batch.h"
#include "processor/host/select/select_run.h"
#include "processor/host/select/sql_api.h"
#include "processor/host/select/topic_sampler.h"
#include "processor/sql/binder.h"

namespace weir::processor::host {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;
using TopicValues = std::vector<std::optional<std::string>>;

const std::set<std::string> kSomeTopics = {"t", "orders", "shop.orders", "web-logs.2", "__weir_jobs"};
const std::vector<std::string> kOneJob = {
    "CREATE TABLE calls (n INT) WITH ('connector' = 'kafka', 'topic' = 't', 'format' = 'json');"
    "CREATE VIEW large AS SELECT n FROM calls WHERE n > 5;"};

/// Record i has the key "k" and the timestamp of i times 20 s.
Buffer batch_with(const TopicValues& values) {
  wire::RecordBatchBuilder batch;
  int64_t ms = 0;
  for (const auto& v : values)
    batch.append(std::exchange(ms, ms + 20'000), as_bytes("k"), v ? std::optional(as_bytes(*v)) : std::nullopt);
  return batch.build();
}

ClusterTables sampled_with(const std::string& sql, const TopicValues& values) {
  ClusterTables found = ClusterTables::find(sql, kOneJob, kSomeTopics);
  std::vector<SampledBatches> sample;
  if (!values.empty()) sample.emplace_back().buffers.push_back(batch_with(values));
  for (ClusterTable& table : found.tables)
    if (table.assumed) (void)declare_from_sample(sample, table, nullptr);
  return found;
}

/// The rows, and last what was left out first. `later` come behind the sample.
std::vector<std::string> selected(const std::string& sql, TopicValues values, const TopicValues& later = {}) {
  const ClusterTables tables = sampled_with(sql, values);
  auto plan = compile_select(tables, 0);
  if (!plan) return {plan.error().detail + "\n" + tables.declarations()};
  values.insert(values.end(), later.begin(), later.end());
  JobCore core(std::make_shared<const CompiledJob>(std::move(*plan)));
  core.set_partitions(0, {{.end_offset = std::ssize(values)}});
  if (const Status s = core.add_batches(0, 0, batch_with(values)); !s) return {s.error().message()};
  std::vector<OutputRow> rows = core.take_output();
  LeftOut left_out;
  left_out.take(rows);
  std::vector<std::string> out;
  std::ranges::transform(rows, std::back_inserter(out), &OutputRow::value);
  if (const int64_t skipped = core.stats().rows_skipped)
    out.push_back(std::to_string(skipped) + " " + left_out.first());
  return out;
}

TEST(TopicsAsTables, FieldsBecomeColumnsBesideThoseOfTheRecord) {
  EXPECT_THAT(
      selected("SELECT * FROM t", {R"({"id":1,"to":{"city":"Oslo"},"tags":["a"]})", R"({"id":2.5,"paid":true})"}),
      ElementsAre(R"({"id":1.0,"to":{"city":"Oslo"},"tags":["a"],"paid":null,"key":"k","partition":0,"offset":0,)"
                  R"("timestamp":"1970-01-01 00:00:00Z"})",
                  StartsWith(R"({"id":2.5,"to":null,"tags":null,"paid":true,"key":"k")")));
}

TEST(TopicsAsTables, MixedValuesAndHugeNumbersAreText) {
  EXPECT_THAT(selected("SELECT a, b FROM t", {R"({"a":1,"b":12345678901234567890123})", R"({"a":{"x":[1]},"b":1})"}),
              ElementsAre(R"({"a":"1","b":"12345678901234567890123"})", R"({"a":"{\"x\":[1]}","b":"1"})"));
}

TEST(TopicsAsTables, FieldsKeepTheirNames) {
  EXPECT_THAT(selected("SELECT key, record_key, timestamp, record_offset, `a``b c` FROM t",
                       {R"({"key":5,"timestamp":"x","offset":7,"a`b c":1})"}),
              ElementsAre(R"({"key":5,"record_key":"k","timestamp":"x","record_offset":0,"a`b c":1})"));
}

TEST(TopicsAsTables, OtherRecordsAreTextBesideTheColumns) {
  EXPECT_THAT(selected("SELECT n, p.`a b`, value FROM t", {R"({"n":1,"p":{"a b":true}})", "oops", std::nullopt, "[1]"}),
              ElementsAre(StartsWith(R"({"n":1,"a b":true,"value":"{)"), R"({"n":null,"a b":null,"value":"oops"})",
                          R"({"n":null,"a b":null,"value":null})", R"({"n":null,"a b":null,"value":"[1]"})"));
}

TEST(TopicsAsTables, WhatDoesNotFitIsCountedAndNamed) {
  for (const char* misfit : {"oops", R"({"n":"x"})", R"({"n":1.5})", R"({"ok":1})", R"({"ok":"yes"})",
                             R"({"n":1}{"n":2})", R"({"n":9007199254740993.0})"})
    EXPECT_THAT(selected("SELECT n, ok FROM t", {R"({"n":1,"ok":true})"}, {misfit, R"({"n":2.0})"}),
                ElementsAre(R"({"n":1,"ok":true})", R"({"n":2,"ok":null})", StartsWith("1 t/0/1: ")))
        << misfit;
}

TEST(TopicsAsTables, TextInTheSampleDoesNotHideWhatDoesNotFit) {
  for (const char* misfit : {R"({"n":19.99})", R"({"n":"x"})", R"({"n":[1]})", R"({"n":99999999999999999999})",
                             R"({"ok":1})", R"({"x":true})", R"({"p":5})", R"({"p":[5]})"})
    EXPECT_THAT(selected("SELECT n, ok, x, p.s FROM t WHERE `offset` > 1",
                         {R"({"n":1,"ok":true,"x":0.5,"p":{"s":"a"}})", "hello"},
                         {misfit, R"({"n":2.0,"ok":null,"x":1,"p":{"s":[1]}})"}),
                ElementsAre(R"({"n":2,"ok":null,"x":1.0,"s":"[1]"})", StartsWith("1 t/0/2: ")))
        << misfit;
}

TEST(TopicsAsTables, BlankRecordsAreRowsOnlyForAQueryOfTheValue) {
  const TopicValues sample = {R"({"n":1})", std::nullopt, "", " \r"};
  EXPECT_THAT(selected("SELECT n AS value FROM t", sample, {R"({"n":19.99})"}),
              ElementsAre(R"({"value":1})", "4 t/0/4: field `n` is not a valid BIGINT: 19.99"));
  EXPECT_THAT(selected("SELECT `offset` FROM t WHERE value IS NULL", sample), ElementsAre(R"({"offset":1})"));
}

TEST(TopicsAsTables, AWideObjectBesideTextStaysWithinTheLimitsOfExpressions) {
  for (const int width : {13, 15, 40}) {
    std::string json = R"("s")";
    for (int depth = 0; depth < 2; ++depth) {
      std::string fields;
      for (int f = 0; f < width; ++f) fields += (f > 0 ? ",\"f" : "\"f") + std::to_string(f) + "\":" + json;
      json = "{" + fields + "}";
    }
    EXPECT_TRUE(sampled_with("SELECT p FROM t", {"{\"p\":" + json + "}", "hello"}).compile()) << width;
  }
}

TEST(TopicsAsTables, WindowsUseTheRecordsTime) {
  EXPECT_THAT(selected("SELECT SUM(n) AS s FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(`timestamp`), INTERVAL '1' MINUTE)) "
                       "WHERE key = 'k' GROUP BY window_start, window_end",
                       TopicValues(4, R"({"n":2})")),
              ElementsAre(R"({"s":6})", R"({"s":2})"));
}

TEST(TopicsAsTables, AnEmptyTopicSaysWhyItHasNoColumns) {
  EXPECT_TRUE(sampled_with("SELECT value FROM t", {}).compile());
  EXPECT_THAT(sampled_with("SELECT id FROM t", {}).compile().error().detail, HasSubstr("`t` has no records"));
}

std::string random_json(std::mt19937& random, int depth, bool object) {
  const std::vector<std::string> scalars = {"null", "true", "7", "-1.5", "\"s\"", "1e400", "99999999999999999999"};
  const std::vector<std::string> names = {"a", "b", "key", "value", "x.y", "it's", "`", "é", "A"};
  const size_t kind = object ? 0 : random() % (depth > 10 ? 1 : 4) + (depth > 10 ? 2 : 0);
  if (kind > 1) return scalars[random() % scalars.size()];
  std::string parts;
  for (size_t i = 0, n = random() % 3, first = random(); i < n; ++i)
    parts += (i > 0 ? "," : "") + (kind == 0 ? '"' + names[(first + i) % names.size()] + "\": " : "") +
             random_json(random, depth + 1, false);
  return kind == 0 ? "{" + parts + "}" : "[" + parts + "]";
}

TEST(TopicsAsTables, EveryRecordOfTheSampleGivesARow) {
  for (unsigned seed = 0; seed < 150; ++seed) {
    std::mt19937 random(seed);
    TopicValues values;
    for (unsigned i = 0; i <= seed % 4; ++i) values.emplace_back(random_json(random, 0, seed % 3 > 0));
    EXPECT_THAT(selected("SELECT * FROM t", values),
                testing::AllOf(testing::SizeIs(values.size()), testing::Each(StartsWith("{"))))
        << "seed " << seed << testing::PrintToString(values);
  }
}

std::string lacking(const std::string& sql) {
  const ClusterTables found = ClusterTables::find(sql, kOneJob, kSomeTopics);
  std::string out = found.problem;
  for (const ClusterTable& table : found.tables) out += "[" + table.name + "]";
  return out;
}

TEST(ClusterTables, FindsWhatAScriptDoesNotDeclare) {
  EXPECT_EQ(lacking("SELECT orders FROM large WHERE n IN (SELECT 1 FROM t)"), "[calls][large][t]");
  EXPECT_EQ(lacking("WITH orders AS (SELECT * FROM t) SELECT * FROM orders"), "[t]");
  EXPECT_EQ(lacking("SELECT * FROM shop.orders"), "[shop.orders]");
  EXPECT_EQ(lacking("SELECT ' FROM shop.orders' FROM web-logs.2 `w`;"), "[web-logs.2]");
  EXPECT_THAT(lacking("SELECT * FROM store.orders"), HasSubstr("unknown table `store.orders`"));
  EXPECT_THAT(lacking("SELECT * FROM web-log.2"), HasSubstr("did you mean `web-logs.2`?"));
  EXPECT_EQ(lacking("SELECT SUBSTRING(s FROM n-1) FROM web-logs.2"), "[web-logs.2]");
  EXPECT_EQ(lacking("SELECT * FROM\nodrers"), "2:1: unknown table `odrers`; did you mean `orders`?");
  EXPECT_THAT(sampled_with("SELECT 1 FROM shop.orders WHERE x", {}).compile().error().detail, StartsWith("1:33: "));
}

TEST(ClusterTables, AnswersInquiries) {
  const auto answer = [](const std::string& sql) {
    const auto listing = sampled_with(sql, {R"({"p":{"n":1}})"}).answer(*Inquiry::parse(sql), {});
    return listing ? listing_json(*listing) : listing.error().detail;
  };
  EXPECT_THAT(answer("show tables;"),
              HasSubstr(R"({"table":"large","source":"job"},{"table":"orders","source":"topic"})"));
  EXPECT_THAT(answer("DESCRIBE web-logs.2"), HasSubstr(R"({"column":"p","type":"ROW<n BIGINT>"})"));
  EXPECT_THAT(answer("SHOW CREATE TABLE `calls`"), HasSubstr("CREATE TABLE calls (n INT)"));
  EXPECT_THAT(answer("DESC nothing"), StartsWith("unknown table `nothing`"));
  EXPECT_FALSE(Inquiry::parse("SHOW TABLES; SELECT 1"));
}

TEST(ClusterTables, AJobIsRefusedWithTheDeclarationsThatItLacks) {
  const ClusterTables job = sampled_with(
      "CREATE TABLE o WITH ('connector' = 'kafka', 'topic' = 'o', 'format' = 'json') AS\nSELECT n FROM t",
      {R"({"n":1})"});
  const service::Reply reply = explain_script(job, kSomeTopics);
  EXPECT_EQ(reply.status, 400);
  EXPECT_THAT(reply.body, HasSubstr(R"("line":2,"column":15},"obstacles")"));
  EXPECT_THAT(reply.body, HasSubstr(R"("declarations":"CREATE TABLE `t` (\n  `n` BIGINT)"));
  EXPECT_TRUE(compile(job.script().text));
}

TEST(ClusterTables, ASelectBecomesAJob) {
  for (const char* sql : {"SELECT * FROM shop.orders -- all", "SET 'pipeline.name' = 'x'; SELECT n FROM large;",
                          "SELECT key, COUNT(*) FROM t GROUP BY key"}) {
    const ClusterTables query = sampled_with(sql, {R"({"n":1})"});
    const std::string script = query.as_job(*query.compile());
    const auto job = compile(script);
    EXPECT_TRUE(job) << script << job.error().detail;
  }
}

}  // namespace
}  // namespace weir::processor::host
