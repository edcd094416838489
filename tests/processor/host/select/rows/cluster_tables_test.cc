#include "processor/host/select/rows/cluster_tables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "base/text/ascii.h"
#include "base/wire/record_batch.h"
#include "processor/host/select/select_run.h"
#include "processor/host/select/sql_api.h"
#include "processor/host/select/topic_sampler.h"
#include "processor/sql/binders/binder.h"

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
    if (table.assumed) (void)declare_from_sample(sample, ColumnUses::of(found.sql), table, nullptr);
  return found;
}

/// The rows, then what was left out first, and then the notes. `later` come behind the sample.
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
  left_out.take(core, rows);
  std::vector<std::string> out;
  std::ranges::transform(rows, std::back_inserter(out), &OutputRow::value);
  if (const int64_t skipped = core.stats().rows_skipped)
    out.push_back(std::to_string(skipped) + " " + left_out.first());
  if (const std::string note = LeftOut::misfits_note(core); !note.empty()) out.push_back(note);
  for (const ClusterTable& table : tables.tables) out.insert(out.end(), table.notes.begin(), table.notes.end());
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
    EXPECT_THAT(selected("SELECT n, ok, x, p.s FROM t WHERE `offset` > 1 AND value <> ''",
                         {R"({"n":1,"ok":true,"x":0.5,"p":{"s":"a"}})", "hello"},
                         {misfit, R"({"n":2.0,"ok":null,"x":1,"p":{"s":[1]}})"}),
                ElementsAre(R"({"n":2,"ok":null,"x":1.0,"s":"[1]"})", StartsWith("1 t/0/2: ")))
        << misfit;
}

/// The offset of the record for which the query has to start again, or -1. `later` come behind the sample.
Offset unfit_offset(const std::string& sql, TopicValues values, const TopicValues& later) {
  auto plan = compile_select(sampled_with(sql, values), 0);
  values.insert(values.end(), later.begin(), later.end());
  SelectCore select(std::make_shared<const CompiledJob>(std::move(*plan)), SelectCore::Changes::given);
  select.job().set_partitions(0, {{.end_offset = std::ssize(values)}});
  EXPECT_TRUE(select.job().add_batches(0, 0, batch_with(values)).ok());
  const bool has_rows = select.step(0).ok();
  EXPECT_EQ(has_rows, !select.unfit().has_value());
  return select.unfit() ? select.unfit()->place.offset : -1;
}

TEST(TopicsAsTables, ARecordThatTheSampleLacksIsNeverLeftOutOrCut) {
  const std::string fits = R"({"n":1,"a":[1],"r":[{"n":1}]})";
  const TopicValues clean = {fits, fits}, dirty = {fits, R"({"n":"-"})"};
  for (const char* query : {"SELECT n, a, r FROM t", "SELECT COUNT(n) AS n, COUNT(a) AS a, COUNT(r) AS r FROM t"}) {
    for (const char* wide : {R"({"n":19.99})", R"({"n":"19.99"})", R"({"n":99999999999999999999})", R"({"a":[1,2.5]})",
                             R"({"r":[{"n":2.5}]})", R"({"a":7,"n":2.5})", R"({"n":2.5,"a":7})", R"([{"n":2.5}])"}) {
      EXPECT_EQ(unfit_offset(query, clean, {"a line of text", wide}), 3) << wide;
      EXPECT_EQ(unfit_offset(query, dirty, {R"({"n":"x"})", wide}), 3) << wide;
      EXPECT_EQ(unfit_offset(query, {fits, fits, fits, wide}, {}), wide[0] == '[' ? 3 : -1) << wide;
    }
    EXPECT_EQ(unfit_offset(query, clean, {R"({"n":"x"})"}), 2) << "the record would not be counted";
    EXPECT_EQ(unfit_offset(query, dirty, {R"({"n":"x"})", R"({"a":[1,"x"]})"}), -1);
    EXPECT_EQ(unfit_offset(query, clean, {"a line of text", "[1]", "", std::nullopt}), -1);
  }
  EXPECT_EQ(unfit_offset("SELECT n, value FROM t", {fits, "text"}, {R"({"n":19.99})"}), 2);
}

TEST(TopicsAsTables, AFractionRoundsNoLongInteger) {
  const TopicValues ids = {R"({"n":9007199254740993})", R"({"n":1.5})"};
  EXPECT_THAT(selected("SELECT n FROM t", ids), ElementsAre(R"({"n":"9007199254740993"})", R"({"n":"1.5"})"));
  EXPECT_THAT(sampled_with("SELECT SUM(n) FROM t", ids).declarations(), HasSubstr("`n` DOUBLE"));
}

TEST(TopicsAsTables, AQueryStartsAgainOnlyOnceForARecord) {
  std::vector<RecordPlace> places;
  const UnfitRecord unfit{{"t", 0, 5}, "why"};
  EXPECT_TRUE(unfit.widen(places));
  EXPECT_FALSE(unfit.widen(places));
  EXPECT_THAT(unfit.error().detail, HasSubstr("t/0/5"));
}

TEST(TopicsAsTables, AJobThatAnybodyMayHaveSubmittedLendsNoFileOrSecret) {
  const std::vector<std::string> jobs = {
      kOneJob[0] + "CREATE TABLE f (v STRING) WITH ('connector' = 'filesystem', 'path' = '/data', 'format' = 'csv');"};
  for (const auto& [table, is_refused] : {std::pair("calls", false), {"f", true}}) {
    ClusterTables found = ClusterTables::find(std::string("SELECT * FROM ") + table, jobs, kSomeTopics);
    found.refuse_private_tables();
    EXPECT_EQ(found.compile().ok(), !is_refused) << table;
  }
}

TEST(TopicsAsTables, ALineOfTextIsLeftOutAndChangesNoColumn) {
  const TopicValues log = {R"({"n":1,"error":{"type":"Timeout"}})", "panic: out of memory", R"({"n":2})"};
  EXPECT_THAT(selected("SELECT n FROM t WHERE `error` IS NOT NULL", log),
              ElementsAre(R"({"n":1})", StartsWith("1 t/0/1: the record is not a JSON object")));
  EXPECT_THAT(selected("SELECT n FROM t WHERE `error` IS NOT NULL AND value <> ''", log), ElementsAre(R"({"n":1})"));
  EXPECT_THAT(sampled_with("SELECT * FROM t", log).declarations(), testing::Not(HasSubstr("JSON_VALUE")));
}

TEST(TopicsAsTables, AColumnHasTheTypeOfItsMajority) {
  const TopicValues log = {R"({"ms":90,"ok":true,"e":{"code":1},"a":[1]})",
                           R"({"ms":100,"ok":true,"e":{"code":2},"a":[2]})",
                           R"({"ms":"-","ok":"n/a","e":"boom","a":7})"};
  EXPECT_THAT(selected("SELECT ms, ok, e.code, a FROM t WHERE `offset` > 0", log),
              ElementsAre(R"({"ms":100,"ok":true,"code":2,"a":[2]})", R"({"ms":null,"ok":null,"code":null,"a":null})",
                          StartsWith("1 record has a value that does not fit its column and counts as NULL; the first "
                                     "is t/0/2: field `")));
  EXPECT_THAT(selected("SELECT ms FROM t WHERE ms = '-'", log), ElementsAre(R"({"ms":"-"})"));
  EXPECT_THAT(selected("SELECT ms FROM t WHERE `offset` > 2", log, {R"({"ms":19.99})"}),
              ElementsAre(R"({"ms":null})", StartsWith("2 records have")));
}

TEST(TopicsAsTables, NumbersInQuotesAreComparedByTheirSize) {
  const TopicValues log = {R"({"s":"9.5"})", R"({"s":"10.5"})", R"({"s":"-"})", R"({"s":"NaN"})", R"({"s":"5d"})"};
  for (const char* query : {"SELECT s FROM t WHERE s > 10", "SELECT s FROM t WHERE s * 2 BETWEEN 20 AND 30",
                            "SELECT x AS s FROM (SELECT COALESCE(s, 0) AS x FROM t) WHERE x >= 10",
                            "WITH v (x) AS (SELECT s FROM t) SELECT x AS s FROM v WHERE ABS(x) > 10"})
    EXPECT_THAT(selected(query, log), ElementsAre(R"({"s":10.5})", StartsWith("3 records have"))) << query;
  EXPECT_THAT(selected("SELECT MAX(s) AS m FROM t", log), testing::Contains(R"({"m":10.5})"));
  for (const char* query : {"SELECT s FROM t ORDER BY 1 LIMIT 1", "SELECT s AS x FROM t ORDER BY x DESC LIMIT 1"})
    EXPECT_THAT(sampled_with(query, log).declarations(), HasSubstr("`s` DOUBLE")) << query;
}

TEST(TopicsAsTables, NumbersInQuotesStayTextUnlessTheirSizeMatters) {
  const TopicValues log = {R"({"s":"200","zip":"007"})", R"({"s":"50","zip":"010"})"};
  EXPECT_THAT(selected("SELECT s, zip FROM t WHERE s = '200' AND s LIKE '2%' AND zip > '001'", log),
              ElementsAre(R"({"s":"200","zip":"007"})"));
  EXPECT_THAT(selected("SELECT s FROM t WHERE s > '300'", log),
              ElementsAre(R"({"s":"50"})", StartsWith("`s` is compared as text")));
  for (const char* other : {R"({"v":"1.10"})", R"({"v":"02"})"})
    EXPECT_THAT(selected("SELECT MIN(v) AS v FROM t", {R"({"v":"1.1"})", R"({"v":"2"})", other}),
                testing::Contains(StartsWith("`v` is compared as text")));
  EXPECT_THAT(sampled_with("SELECT * FROM t", log).declarations(), HasSubstr("`s` STRING,  -- holds numbers"));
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
    EXPECT_TRUE(sampled_with("SELECT p, value FROM t", {"{\"p\":" + json + "}", "hello"}).compile()) << width;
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

TEST(TopicsAsTables, EveryObjectOfTheSampleGivesARowAndOtherRecordsAreCounted) {
  for (unsigned seed = 0; seed < 150; ++seed) {
    std::mt19937 random(seed);
    TopicValues values;
    for (unsigned i = 0; i <= seed % 4; ++i) values.emplace_back(random_json(random, 0, seed % 3 > 0));
    int64_t accounted = 0;
    const std::vector<std::string> lines = selected("SELECT * FROM t", values);
    for (const std::string& line : lines) {
      if (line.starts_with("{")) ++accounted;
      if (is_digit(line[0]) && line.find("NULL") == std::string::npos) accounted += std::stoll(line);
    }
    // An array of objects gives a row for each.
    EXPECT_GE(accounted, std::ssize(values)) << "seed " << seed << testing::PrintToString(values) << lines.back();
    if (seed % 3 > 0) {
      EXPECT_EQ(std::ranges::count_if(lines, [](auto& l) { return l[0] == '{'; }), std::ssize(values)) << seed;
    }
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
