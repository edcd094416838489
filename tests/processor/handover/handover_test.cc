#include "processor/handover/handover.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "base/text/json_writer.h"
#include "base/util/check.h"
#include "base/util/rng.h"
#include "processor/job/core/job_core.h"
#include "processor/job/first_progress.h"
#include "processor/sql/binders/binder.h"
#include "tests/processor/job/seed_count.h"

namespace weir::processor::handover_test {
namespace {

using testing::HasSubstr;
using testing::Not;
using Log = std::vector<std::vector<std::string>>;  // by partition; all topics have the same records

constexpr int64_t kMinute = 60'000;
constexpr int64_t kBeforeSummerTime = 1'711'839'600'000, kBeforeWinterTime = 1'729'983'600'000;  // in Berlin

/// The script with its tables and views. `#5` stands for an interval of five minutes.
std::string with_tables(const std::string& rest, const std::string& options = "") {
  std::string text = R"(
    DROP TABLE IF EXISTS a;
    CREATE TABLE a (ts BIGINT, k STRING, v BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - #5)
      WITH ('connector' = 'kafka', 'topic' = 'in-a', 'format' = 'json')" +
                     options + R"();
    CREATE TABLE b WITH ('topic' = 'in-b') LIKE a;
    CREATE TABLE o (k STRING, n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'out-o', 'format' = 'json');
    CREATE TABLE p WITH ('topic' = 'out-p') LIKE o;
    CREATE TABLE u (k STRING, n BIGINT, PRIMARY KEY (k) NOT ENFORCED)
      WITH ('connector' = 'upsert-kafka', 'topic' = 'out-u', 'key.format' = 'json', 'value.format' = 'json');
    CREATE VIEW tens (ws, we, wt, k, n) AS SELECT window_start, window_end, window_time, k, SUM(v) -- a comment
      FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(et), #10)) GROUP BY window_start, window_end, window_time, k;
  )";
  const size_t settings = rest.starts_with("SET") ? rest.find(';') + 1 : 0;
  text = rest.substr(0, settings) + text + rest.substr(settings);
  for (size_t at = 0; (at = text.find('#')) != std::string::npos;)
    text.insert(text.find_first_not_of("0123456789", at + 1), "' MINUTE").replace(at, 1, "INTERVAL '");
  return text;
}

std::string sums(const std::string& window) {
  return "INSERT INTO o SELECT k, SUM(v) FROM TABLE(" + window + ") GROUP BY window_start, window_end, k";
}
const std::string kTumble = sums("TUMBLE(TABLE a, DESCRIPTOR(et), #10)");
const std::string kTotals = "INSERT INTO u SELECT k, SUM(v) FROM a GROUP BY k";
const std::string kCopy = "INSERT INTO o SELECT k, v FROM a";
const std::string kBerlin = "SET 'table.local-time-zone' = 'Europe/Berlin';";

std::shared_ptr<const CompiledJob> compiled(const std::string& script) {
  auto job = compile(script);
  CHECK(job.ok(), "the script compiles", job.error().message(), script);
  return std::make_shared<const CompiledJob>(std::move(*job));
}

/// Records are up to `disorder_ms` behind, and a few are ahead. The last ones close all windows.
Log make_log(SplitMix64& random, int64_t disorder_ms, size_t partitions = 3, int records = 60) {
  const int64_t begin = random.chance(1, 2) ? kBeforeSummerTime : kBeforeWinterTime;
  const auto record = [&](int64_t ts, const std::string& k) {
    return R"({"ts":)" + std::to_string(ts) + R"(,"k":")" + k + R"(","v":)" + std::to_string(random.below(1'000'000)) +
           "}";
  };
  const auto below = [&](int64_t bound) { return static_cast<int64_t>(random.below(static_cast<uint64_t>(bound))); };
  Log log(partitions);
  for (auto& partition : log) {
    int64_t now = begin;
    for (int r = 0; r < records; ++r) {
      now += below(8 * kMinute);
      int64_t ts = now - below(disorder_ms);
      if (disorder_ms > 5 * kMinute) ts = ts / kMinute * kMinute - below(2) + (random.chance(1, 60) ? 30 * kMinute : 0);
      partition.push_back(record(ts, "k" + std::to_string(below(3))));
    }
    partition.push_back(record(begin + records * 100 * kMinute, "last"));
  }
  return log;
}

/// What the topics of a job's outputs hold.
struct Written {
  std::multiset<std::string> appended;
  std::map<std::string, std::string> by_key;
};

/// A job that reads a Log.
struct Reading {
  Reading(const std::string& script, const Log& from, Written& to, Offset present = 0)
      : job(compiled(script)), log(from), written(to) {
    const TopicBounds topic{{}, std::vector<PartitionBounds>(log.size(), {.high_watermark = present})};
    for (size_t i = 0; i < job->inputs.size(); ++i)
      core->set_partitions(static_cast<int>(i), *first_progress(job->inputs[i].table.source, "", topic, false));
  }

  std::unique_ptr<JobCore> fresh(bool keeps_trail = true) const {
    JobCoreOptions options;
    options.journaled = keeps_trail;
    options.workers = 2;
    options.shared_bytes_min = 300;  // larger batches reach the trail as groups
    return std::make_unique<JobCore>(job, options);
  }

  void read(size_t input, size_t p, Offset count) {
    const Offset end = std::ssize(log[p]) - (count == INT32_MAX ? 0 : 1);  // a record follows every cut
    std::vector<JobCore::Record> records;
    for (Offset o = core->partitions(static_cast<int>(input))[p].next_offset; o < end && count-- > 0; ++o)
      records.push_back({o, log[p][static_cast<size_t>(o)], false, {}, 0});
    ASSERT_TRUE(core->add_records(static_cast<int>(input), static_cast<PartitionId>(p), records).ok());
    for (const OutputRow& row : core->take_output()) {
      if (row.key)
        written.by_key[*row.key] = row.value;
      else
        written.appended.insert(job->outputs[static_cast<size_t>(row.output)].table.topic + " " + row.value);
    }
  }

  void read_all(Offset count = INT32_MAX) {
    for (size_t i = 0; i < job->inputs.size(); ++i)
      for (size_t p = 0; p < log.size(); ++p) read(i, p, count);
  }

  /// From a savepoint, if there is a script.
  void restart(const std::string& script = "", bool keeps_trail = true) {
    const Buffer bytes = core->checkpoint();
    const auto writer = std::exchange(job, script.empty() ? job : compiled(script));
    core = fresh(keeps_trail);
    ASSERT_TRUE(core->restore(bytes, nullptr, script.empty() ? nullptr : writer.get()).ok());
  }

  Result<HandoverBoundary> boundary(Offset log_start = 0, bool compacted = false) const {
    TRY_ASSIGN(const HandoverPlan plan, plan_handover(*job));
    return find_boundary(*job, plan, core->position(),
                         {job->inputs.size(), {std::vector(log.size(), log_start), compacted}});
  }

  std::vector<std::string> statements(const FlinkOptions& target = {
                                          .bootstrap = "nodes:9092", .client_id = "id", .parallelism = 4}) const {
    const auto found = boundary();
    CHECK(found.ok(), "there is a boundary", found.error().message());
    FlinkStatements all = *flink_statements(*job, *plan_handover(*job), *found, target);
    all.setup.push_back(all.insert);
    return all.setup;
  }

  std::shared_ptr<const CompiledJob> job;
  const Log& log;
  Written& written;
  std::unique_ptr<JobCore> core = fresh();
};

std::string joined(const std::vector<std::string>& statements) {
  std::string out;
  for (const std::string& statement : statements) out += statement + ";\n";
  return out;
}

template <class T>
std::string why(const Result<T>& result) {
  return result ? "" : result.error().detail;
}

void write_case(const Log& log, const std::vector<std::string>& statements, const Written& before, const Written& all) {
  const char* path = std::getenv("WEIR_HANDOVER_CASES");
  if (!path) return;
  weir::JsonWriter out;
  out.begin_object().field("statements", statements);
  for (size_t p = 0; p < log.size(); ++p) out.field(std::to_string(p), log[p]);
  std::vector<std::string> rows;
  std::ranges::set_difference(all.appended, before.appended, std::back_inserter(rows));
  for (const auto& [key, value] : all.by_key) rows.push_back("out-u " + value);
  std::ofstream(path, std::ios::app) << out.field("rows", rows).end_object().take() << '\n';
}

/// Lets Weir run the statements for Flink, and compares all rows with those of the job that stays.
void expect_same_rows(Reading& job, bool for_flink = false) {
  const std::vector<std::string> statements = job.statements();
  SCOPED_TRACE(joined(statements));
  const Written before = job.written;
  Written moved = before;
  Reading(joined(statements), job.log, moved).read_all();
  job.read_all();
  EXPECT_FALSE(moved.appended.empty() && moved.by_key.empty());
  EXPECT_EQ(moved.appended, job.written.appended);
  EXPECT_EQ(moved.by_key, job.written.by_key);
  if (for_flink) write_case(job.log, statements, before, job.written);
}

const std::string kJobs[] = {
    "INSERT INTO o (n, k) SELECT a.v, k || 'it''s' FROM a WHERE v > 1000 UNION ALL SELECT v, k FROM b",
    "INSERT INTO o SELECT k, v FROM TABLE(HOP(TABLE a, DESCRIPTOR(et), #5, #10))",
    kTumble,
    sums("TUMBLE(TABLE a, DESCRIPTOR(et), #20, #7)") + " HAVING COUNT(*) < 4 OR k = 'k1'",
    sums("HOP(TABLE a, DESCRIPTOR(et), #10, #30)"),
    sums("CUMULATE(TABLE a, DESCRIPTOR(et), #10, #40)"),
    sums("SESSION(TABLE a PARTITION BY k, DESCRIPTOR(et), #6)"),
    kBerlin + sums("HOP(TABLE a, DESCRIPTOR(et), #20, #60)"),
    "SET 'table.local-time-zone' = 'America/St_Johns';" + sums("TUMBLE(TABLE a, DESCRIPTOR(et), #60)"),
    // NOLINTNEXTLINE(bugprone-suspicious-missing-comma): long queries continue on the next line
    "INSERT INTO o SELECT k, SUM(v) FROM a GROUP BY k, TUMBLE(et, #10) HAVING SUM(v) > 1000 "
    "UNION ALL SELECT k, SUM(v) FROM b GROUP BY HOP(et, #5, #15), k",
    "INSERT INTO o SELECT k, SUM(v) FROM a GROUP BY SESSION(et, #6), k",
    "INSERT INTO o SELECT k, APPROX_COUNT_DISTINCT(v) FROM TUMBLE(TABLE a, DESCRIPTOR(et), #10) GROUP BY window_start, "
    "window_end, ROLLUP(k)",
    "INSERT INTO o SELECT k, n FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY ws, we ORDER BY n DESC) AS r FROM tens) "
    "WHERE r <= 2",
    "INSERT INTO o SELECT k, v FROM TABLE(HOP(TABLE a, DESCRIPTOR(et), #10, #20)) QUALIFY ROW_NUMBER() OVER (PARTITION "
    "BY window_start, window_end ORDER BY v) <= 2",
    "INSERT INTO o SELECT l.k, l.v - r.v FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(et), #10)) l FULL JOIN "
    "(SELECT * FROM TABLE(TUMBLE(TABLE b, DESCRIPTOR(et), #10)) WHERE v > 500000) r "
    "ON l.k = r.k AND l.window_start = r.window_start AND l.window_end = r.window_end",
    "INSERT INTO o WITH w AS (SELECT ws, we, MAX(n) AS n FROM tens GROUP BY ws, we) SELECT 'most', w.n FROM w",
    "INSERT INTO p SELECT t.k, n FROM tens t; INSERT INTO o SELECT k, MAX(n) FROM TABLE(HOP(TABLE tens, "
    "DESCRIPTOR(wt), #25, #50)) GROUP BY window_start, window_end, k",
    kBerlin + "INSERT INTO o SELECT k, SUM(n) FROM tens GROUP BY TUMBLE(wt, #30), k",
    "CREATE VIEW s AS SELECT k, SUM(v) AS v, SESSION_ROWTIME(et, #6) AS st FROM a GROUP BY SESSION(et, #6), k;" +
        sums("TUMBLE(TABLE s, DESCRIPTOR(st), #30)"),
    "BEGIN STATEMENT SET; " + kTumble + "; " + kCopy + "; INSERT INTO p SELECT x.k, v FROM a AS x; END",
    "CREATE TABLE c WITH ('connector' = 'kafka', 'topic' = 'out-c', 'format' = 'json', 'sink.delivery-guarantee' = "
    "'exactly-once') AS SELECT k, n FROM tens",
    "INSERT INTO p SELECT k, v FROM b /*+ OPTIONS('topic' = 'in-a', 'scan.startup.mode' = 'earliest-offset') */; " +
        kTumble,
    kTotals,
    kTotals + "; " + kTumble + "; INSERT INTO p SELECT k, v FROM a",
};

TEST(Handover, RowsBeforeAndAfterAnyCutAreThoseOfAJobThatStays) {
  const char* seeds = std::getenv("WEIR_HANDOVER_SEEDS");
  for (uint64_t seed = 0; seed < (seeds ? std::stoull(seeds) : seed_count(4)); ++seed) {
    SplitMix64 random(seed);
    for (const std::string& script : kJobs) {
      SCOPED_TRACE("seed " + std::to_string(seed));
      // The first seed has no late records, so that Flink gives the same rows.
      const Log log = make_log(random, (seed % 3 == 0 ? 4 : 15) * kMinute);
      Written written;
      Reading job(with_tables(script, seed % 2 ? ", 'scan.startup.mode' = 'latest-offset'" : ""), log, written, 7);
      for (uint64_t steps = (seed == 0 ? 25 : random.below(40)) * job.job->inputs.size(); steps > 0; --steps) {
        job.read(random.below(job.job->inputs.size()), random.below(log.size()), static_cast<Offset>(random.below(9)));
        if (random.chance(1, 20)) job.restart();
      }
      expect_same_rows(job, seed == 0);
      if (HasFailure()) return;
    }
  }
}

class HandoverCut : public testing::Test {
 protected:
  SplitMix64 random_{1};
  Log log_ = make_log(random_, kMinute, 2, 100);
  Written written_;
};

TEST_F(HandoverCut, WindowsThatFiredWhileAPartitionWasIdleStayWritten) {
  Reading job(with_tables(kTumble), log_, written_);
  ASSERT_TRUE(job.core->set_idle(0, 1, true).ok());
  job.read(0, 0, 50);
  EXPECT_EQ(job.boundary()->inputs[0].start[1], 0);
  job.read(0, 1, 5);
  EXPECT_GT(job.boundary()->written_until_ms[0], job.core->event_time_watermark(0) + 60 * kMinute);
  expect_same_rows(job);
}

TEST_F(HandoverCut, ALongTopicNeedsOnlyItsEnd) {
  log_ = make_log(random_, kMinute, 1, 10'000);
  Reading job(with_tables(kTumble), log_, written_);
  for (int batch = 0; batch < 1000; ++batch) job.read_all(10);
  EXPECT_LT(job.core->position().inputs[0][0].trail.marks.size(), 100);
  job.restart();
  EXPECT_LT(job.core->checkpoint().size(), 1000);
  ASSERT_EQ(why(job.boundary(9'970)), "");
  EXPECT_THAT(why(job.boundary(10'000)), HasSubstr("have been deleted; try again when the windows"));
  EXPECT_THAT(why(job.boundary(0, true)), HasSubstr("compacted"));
}

TEST_F(HandoverCut, OtherStateNeedsAllRecordsSinceTheStartOfTheFirstJob) {
  Reading job(with_tables(kTotals, ", 'scan.startup.mode' = 'latest-offset'"), log_, written_, 20);
  job.read_all(30);
  job.restart(with_tables("SET 'execution.state-recovery.path' = 'kept';" + kTotals));
  EXPECT_EQ(job.boundary(20)->records_again, 60);
  EXPECT_THAT(why(job.boundary(21)), HasSubstr("from offset 20, but the records before offset 21 have been deleted"));
  EXPECT_THAT(joined(job.statements()), Not(HasSubstr("kept")));
  expect_same_rows(job);
}

TEST_F(HandoverCut, WindowsOutliveWhatTheTrailCannotExplain) {
  Reading job(with_tables(kTumble, ", 'scan.startup.mode' = 'latest-offset'"), log_, written_, 5);
  job.read_all(10);
  job.restart("", false);
  job.restart();
  EXPECT_THAT(why(job.boundary()), HasSubstr("older release"));
  job.read_all(20);
  EXPECT_EQ(why(job.boundary()), "");
  job.restart("SET 'weir.state-recovery.accept-changes' = 'true'; SET 'execution.state-recovery.path' = 's';" +
              with_tables(kTumble));
  EXPECT_THAT(why(job.boundary()), HasSubstr("earlier script"));
  job.read_all(25);
  EXPECT_EQ(why(job.boundary()), "");
  PartitionProgress moved = job.core->partitions(0)[0];
  moved.next_offset += 3;
  job.core->set_partition(0, 0, moved);
  EXPECT_THAT(why(job.boundary()), HasSubstr("records that are gone"));
  job.read_all(30);
  expect_same_rows(job);
}

TEST_F(HandoverCut, AnyOtherWatermarkBeginsAtTheStart) {
  std::string script = with_tables(kTumble);
  script.replace(script.find("AS et -"), 7, "AS TO_TIMESTAMP_LTZ(ts - v, 3) -");
  Reading job(script, log_, written_);
  job.read_all(50);
  EXPECT_EQ(job.boundary()->records_again, 100);
  expect_same_rows(job);
}

TEST_F(HandoverCut, KnowsNewPartitionsAndSkippedRecords) {
  Reading job(with_tables(kCopy), log_, written_);
  job.read_all(10);
  JobPosition position = job.core->position();
  position.skipped = {{0, 1, 9, 10}};
  const auto boundary = [&] {
    return find_boundary(*job.job, *plan_handover(*job.job), position, {{{10, 0, 3}, true}});
  };
  EXPECT_THAT(boundary()->inputs[0].start, testing::ElementsAre(10, 10, 3));
  EXPECT_THAT(job.statements(), testing::Contains("SET 'parallelism.default' = '2'"));
  position.skipped = {{0, 1, 10, 11}};
  EXPECT_THAT(why(boundary()), HasSubstr("skipped"));
  EXPECT_THAT(why(job.boundary(11)), HasSubstr("deleted before the job read them"));
}

TEST_F(HandoverCut, TheTargetDecidesHowClientsConnect) {
  const Reading job(
      with_tables(
          "SET 'rest.address' = 'theirs'; /* 'password' = 'theirs' */" + kTumble,
          ", 'properties.sasl.jaas.config' = 'theirs', 'properties.client.id.prefix' = 'theirs', 'scan.delay' = '1 s'"),
      log_, written_);
  const std::string text = joined(job.statements({.job_name = "it's",
                                                  .bootstrap = "n:1",
                                                  .client_id = "fenced",
                                                  .group = "g",
                                                  .properties = {{"client.id", "theirs"}, {"security.protocol", "SSL"}},
                                                  .parallelism = 8}));
  for (const char* part :
       {"'pipeline.name' = 'it''s'", "client.id' = 'fenced'", "client.id.prefix' = 'fenced'", "group.id' = 'g'",
        "'SSL'", "read_committed", "'parallelism.default' = '2'", "checkpointing.interval' = '10000 ms'"})
    EXPECT_THAT(text, HasSubstr(part));
  for (const char* part : {"theirs", "scan.delay", "DROP TABLE", "out-u"}) EXPECT_THAT(text, Not(HasSubstr(part)));
}

TEST(Handover, RefusesWhatItCannotGuarantee) {
  std::string views = "CREATE VIEW v0 AS SELECT k, n FROM tens;";
  for (int v = 0; v < 101; ++v)
    views += "CREATE VIEW v" + std::to_string(v + 1) + " AS SELECT * FROM v" + std::to_string(v) + ";";
  const std::pair<std::string, const char*> cases[] = {
      {"INSERT INTO o SELECT a.k, b.v FROM a JOIN b ON a.k = b.k", "takes no upserts; write to"},
      {"INSERT INTO o SELECT k, SUM(v) OVER (ORDER BY et) FROM a", "OVER"},
      {kCopy + " UNION ALL SELECT 'k', 1", "VALUES"},
      {"INSERT INTO o SELECT k, n FROM TABLE(TUMBLE(TABLE tens, DESCRIPTOR(wt), #30))", "without GROUP BY"},
      {"INSERT INTO u SELECT k, SUM(v) FROM a WHERE RAND() < 0.5 GROUP BY k", "random"},
      {"CREATE VIEW c AS SELECT *, PROCTIME() AS pt FROM a;" + sums("TUMBLE(TABLE c, DESCRIPTOR(pt), #1)"),
       "processing time"},
      {sums("TUMBLE_ROWS(TABLE a, DESCRIPTOR(et), 5)"), "TUMBLE_ROWS"},
      {kCopy + " /*+ OPTIONS('topic' = 'x;y') */", "several topics"},
      {kCopy + " /*+ OPTIONS('scan.bounded.mode' = 'latest-offset') */", "has an end"},
      {kCopy + " /*+ OPTIONS('format' = 'csv', 'csv.header' = 'true') */", "csv.header"},
      {kCopy + " /*+ OPTIONS('format' = 'avro-confluent', 'avro-confluent.url' = 'http://me:secret@registry') */",
       "on the nodes"},
      {kCopy + " /*+ OPTIONS('topic' = 'x') */;" + kCopy, "several times"},
      {"DROP VIEW tens; CREATE VIEW tens AS SELECT 1;" + kCopy, "twice"},
      {"CREATE TABLE h (k STRING) WITH ('connector' = 'http', 'url' = 'http://h'); INSERT INTO h SELECT k FROM a",
       "not a topic"},
      {views + "INSERT INTO o SELECT * FROM v101", "100 levels"},
  };
  for (const auto& [script, reason] : cases)
    EXPECT_THAT(why(plan_handover(*compiled(with_tables(script)))), HasSubstr(reason));
}

TEST(Handover, FlinkGetsNoOptionForHeaders) {
  const auto job = compiled(with_tables(kCopy + " /*+ OPTIONS('format' = 'csv', 'csv.header' = 'false') */", ""));
  const std::string insert = flink_statements(*job, *plan_handover(*job), {}, {})->insert;
  EXPECT_NE(insert.find("'csv'"), std::string::npos) << insert;
  EXPECT_EQ(insert.find("csv.header"), std::string::npos) << insert;
}

TEST(Handover, ListsOnlyTheDifferencesOfThisJob) {
  const auto differences = [](const std::string& script, const std::string& options = "") {
    return joined(plan_handover(*compiled(with_tables(script, options)))->differences);
  };
  EXPECT_THAT(differences(kCopy), testing::AllOf(HasSubstr("come twice in `o`"), Not(HasSubstr("late"))));
  EXPECT_THAT(differences(kCopy + "; INSERT INTO p SELECT k, v FROM a"), HasSubstr("come twice in `o`, `p`"));
  EXPECT_THAT(differences(kTumble), testing::AllOf(HasSubstr("late records"), Not(HasSubstr("is idle"))));
  EXPECT_THAT(differences(kTumble, ", 'scan.watermark.idle-timeout' = '1 s'"), HasSubstr("`a` is idle"));
  EXPECT_THAT(differences(kCopy, ", 'errors.deadletterqueue.topic.name' = 'bad'"), HasSubstr("to `bad`"));
  EXPECT_THAT(differences("INSERT INTO u SELECT k, approx_count_distinct(v) FROM a GROUP BY k"),
              testing::AllOf(HasSubstr("APPROX_COUNT_DISTINCT: "), HasSubstr("older values"), Not(HasSubstr("twice"))));
}

}  // namespace
}  // namespace weir::processor::handover_test
