#include "processor/job/savepoints/state_match.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "base/util/rng.h"
#include "processor/job/core/job_core.h"
#include "processor/job/savepoints/with_fields.h"
#include "processor/sql/binders/binder.h"
#include "processor/sql/stored_script.h"

namespace weir::processor {
namespace {

constexpr const char* kMatchTables = R"(SET 'execution.state-recovery.path' = 's';
CREATE TABLE i (ts BIGINT, k STRING, v INT, w INT, n ROW<p INT, q INT>, twice AS v * 2, pt AS PROCTIME(),
  et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH ('connector'='kafka','topic'='in','format'='json');
CREATE TABLE j (ts BIGINT, k STRING, x INT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et)
  WITH ('connector'='kafka','topic'='other','format'='json');
CREATE TABLE latest (k STRING, v INT, PRIMARY KEY (k) NOT ENFORCED)
  WITH ('connector'='upsert-kafka','topic'='in','key.format'='json','value.format'='json');
CREATE TABLE o (a BIGINT, b BIGINT) WITH ('connector'='kafka','topic'='o','format'='json');
CREATE TABLE p (a BIGINT, b BIGINT) WITH ('connector'='kafka','topic'='p','format'='json');
CREATE TABLE u (id STRING, a BIGINT, b BIGINT, PRIMARY KEY (id) NOT ENFORCED)
  WITH ('connector'='upsert-kafka','topic'='u','key.format'='json','value.format'='json');
)";
constexpr const char* kTenSeconds = "TABLE(TUMBLE(TABLE i, DESCRIPTOR(et), INTERVAL '10' SECOND))";

enum class Verdict : uint8_t { starts, needs_consent, refused };
using enum Verdict;

/// A change of a script's text.
struct ScriptEdit {
  Verdict verdict;
  std::string from, to;
  std::string reason{};  // a part of the message
};

std::shared_ptr<const CompiledJob> plan_to_match(const std::string& script) {
  auto job = compile(script);
  EXPECT_TRUE(job.ok()) << (job.ok() ? "" : job.error().message());
  return job ? std::make_shared<const CompiledJob>(std::move(*job)) : nullptr;
}

constexpr Offset kSavedAt = 20, kRecordsInAll = 40;

/// Feeds the records [from, end) to each input, and returns the rows.
std::vector<std::string> feed_records(JobCore& core, Offset from, Offset end) {
  std::vector<std::string> rows;
  for (Offset at = from; at < end; ++at) {
    SplitMix64 random(static_cast<uint64_t>(at));
    const std::string key = fmt::format(R"({{"k":"k{}"}})", at % 3);
    const std::string value = fmt::format(R"({{"ts":{},"k":"k{}","v":{},"w":{},"x":{},"n":{{"p":1,"q":2}}}})", at * 700,
                                          at % 3, random.below(9), random.below(9), random.below(9));
    for (size_t i = 0; i < core.job().inputs.size(); ++i) {
      core.set_partitions(static_cast<int>(i), std::vector<PartitionProgress>(1));
      EXPECT_TRUE(core.add_records(static_cast<int>(i), 0, {{at, value, false, key}}).ok());
    }
    for (const OutputRow& row : core.take_output())
      rows.push_back(fmt::format("{} {} {}", row.output, row.key.value_or(""), row.value));
  }
  std::ranges::sort(rows);
  return rows;
}

/// The rows of `to` after a savepoint of `from`.
std::vector<std::string> rows_after_savepoint(const std::shared_ptr<const CompiledJob>& from,
                                              const std::shared_ptr<const CompiledJob>& to) {
  JobCore old(from), resumed(to);
  feed_records(old, 0, kSavedAt);
  EXPECT_TRUE(resumed.restore(old.checkpoint(), nullptr, from.get()).ok());
  return feed_records(resumed, kSavedAt, kRecordsInAll);
}

/// Checks the verdict on each edit, and on none. A script that starts must give the rows that it gives from the start.
void expect_verdicts(const std::string& statements, std::vector<ScriptEdit> edits) {
  const std::string script = kMatchTables + statements + ";";
  const auto from = plan_to_match(script);
  ASSERT_TRUE(from);
  edits.push_back({starts, "", ""});
  edits.push_back({starts, "i (ts BIGINT,", "i (unread STRING, ts BIGINT,"});
  for (const ScriptEdit& edit : edits) {
    SCOPED_TRACE(edit.from + " -> " + edit.to);
    std::string changed = script;
    ASSERT_NE(changed.find(edit.from), std::string::npos);
    changed.replace(changed.find(edit.from), edit.from.size(), edit.to);
    const auto to = plan_to_match(changed);
    const auto consents = plan_to_match("SET 'weir.state-recovery.accept-changes' = 'true';" + changed);
    if (!to || !consents) continue;
    const std::string why = state_mismatch(*from, *to);
    EXPECT_EQ(why.empty(), edit.verdict == starts) << why;
    EXPECT_NE(why.find(edit.reason), std::string::npos) << why;
    EXPECT_EQ(why.find("accept-changes") != std::string::npos, edit.verdict == needs_consent) << why;
    EXPECT_EQ(state_mismatch(*from, *consents).empty(), edit.verdict != refused);
    if (edit.verdict == refused) continue;
    const std::vector<std::string> rows = rows_after_savepoint(from, consents);
    EXPECT_FALSE(rows.empty());
    if (edit.verdict == starts) {
      EXPECT_EQ(rows, rows_after_savepoint(to, to));
    }
  }
}

std::string window_sums(const std::string& sums) {
  return "SELECT " + sums + " FROM " + kTenSeconds + " GROUP BY window_start, window_end, k";
}

TEST(StateMatch, WhatNoStateDependsOnMayChange) {
  expect_verdicts("INSERT INTO o " + window_sums("SUM(v), SUM(twice)"),
                  {{starts, "SUM(v),", "SUM(v) * 10,"},
                   {starts, "window_end, k", "window_end, k HAVING SUM(v) > 3"},
                   {starts, "INTO o", "INTO p"},
                   {starts, "v INT, w INT", "w INT, v INT"},
                   {starts, "SUM(twice)", "SUM(v * 2)"},
                   {starts, "'topic'='in',", "'topic'='in','json.ignore-parse-errors'='true',"},
                   {starts, "'topic'='in',", "'topic'='in','scan.startup.mode'='latest-offset',"},
                   {starts, "", "SET 'pipeline.name' = 'x'; SET 'state.backend.type' = 'hashmap';"},
                   {starts, "", "SET 'table.exec.source.idle-timeout' = '1 s'; SET 'parallelism.default' = '2';"}});
  expect_verdicts("INSERT INTO o SELECT v, w FROM i", {{starts, "v, w FROM i", "w, n.p FROM i WHERE v > 1"},
                                                       {starts, "", "SET 'table.local-time-zone' = 'Asia/Tokyo';"},
                                                       {refused, "'in'", "'new'", "is `new`, not `in`"}});
}

TEST(StateMatch, ChangesBeforeAStateNeedConsent) {
  expect_verdicts("INSERT INTO o " + window_sums("SUM(twice), SUM(n.p)"),
                  {{needs_consent, " GROUP BY", " WHERE v > 2 GROUP BY", "gets other rows"},
                   {needs_consent, "v * 2", "v * 3", "other fields or expressions"},
                   {refused, "SUM(twice), SUM(n.p)", "SUM(n.p), SUM(twice)", "changed places"},
                   {needs_consent, "SUM(n.p)", "SUM(n.q)", "it was"},
                   {needs_consent, "window_end, k", "window_end, UPPER(k)"},
                   {needs_consent, "(ts, 3)", "(ts + 1, 3)"},
                   {needs_consent, "et AS et)", "et AS et - INTERVAL '1' SECOND)", "WATERMARK"},
                   {needs_consent, "'in',", "'in','json.timestamp-format.standard'='ISO-8601',", "other options"}});
}

TEST(StateMatch, AnotherStateIsRefused) {
  expect_verdicts("INSERT INTO o " + window_sums("SUM(v), COUNT(w)"),
                  {{refused, "'10' SECOND", "'20' SECOND", "TUMBLE(et, 20 s), k: SUM(v), COUNT(w)` has another def"},
                   {refused, "'10' SECOND", "'10' SECOND, INTERVAL '1' SECOND"},
                   {refused, "window_end, k", "window_end, v"},
                   {refused, "", "SET 'table.local-time-zone' = 'America/New_York';", "time zone"},
                   {refused, "", "SET 'state.backend.type' = 'rocksdb';", "'hashmap'"},
                   {refused, "'in',", "'in','scan.bounded.mode'='latest-offset',", "another end"}});
}

TEST(StateMatch, AnAggregateCanGoAndANewOneNeedsWindowsThatEnd) {
  expect_verdicts("INSERT INTO o " + window_sums("SUM(v), COUNT(DISTINCT w)"),
                  {{starts, "SUM(v), COUNT(DISTINCT w)", "COUNT(DISTINCT w), SUM(v)"},
                   {starts, "COUNT(DISTINCT w)", "0"},
                   {starts, "SUM(v),", "0,"},
                   {needs_consent, "DISTINCT w", "w", "the new aggregate COUNT"},
                   {needs_consent, "SUM(v)", "SUM(v) FILTER (WHERE v > 1)", "is NULL in the windows that are open"},
                   {needs_consent, "v INT", "v BIGINT"}});
  expect_verdicts("INSERT INTO u SELECT k, COUNT(*), SUM(v) FROM i GROUP BY k",
                  {{starts, "COUNT(*),", "0,"}, {refused, "SUM(v)", "MAX(v)"}});
  expect_verdicts("INSERT INTO o SELECT SUM(n), COUNT(s) FROM (" +
                      window_sums("window_start, window_end, COUNT(*) n, SUM(v) s") +
                      ") GROUP BY window_start, window_end",
                  {{refused, "COUNT(*) n", "1 n"}});
}

Result<ScriptReplacement> replacement_of(const std::string& from, const std::string& to) {
  return describe_replacement(*plan_to_match(kMatchTables + from + ";"), *plan_to_match(kMatchTables + to + ";"));
}

TEST(StateMatch, AReplacementMixesNoAggregatesUnasked) {
  const auto windowed = replacement_of("INSERT INTO o " + window_sums("SUM(v), 0"),
                                       "INSERT INTO o " + window_sums("SUM(w), 0"));
  ASSERT_TRUE(windowed.ok());
  ASSERT_EQ(windowed->changes.size(), 2u);
  EXPECT_TRUE(windowed->changes[0].contains("is NULL in the windows that are open"));
  EXPECT_EQ(windowed->changes[1], "The state of the aggregate SUM is removed.");

  const std::string of_v = "INSERT INTO u SELECT k, SUM(v), 0 FROM i GROUP BY k";
  const std::string of_w = "INSERT INTO u SELECT k, SUM(w), 0 FROM i GROUP BY k";
  const auto for_ever = replacement_of(of_v, of_w);
  ASSERT_FALSE(for_ever.ok());
  EXPECT_TRUE(for_ever.error().detail.contains("accept-changes")) << for_ever.error().detail;
  EXPECT_TRUE(replacement_of(of_v, "SET 'weir.state-recovery.accept-changes' = 'true';" + of_w).ok());
}

TEST(StateMatch, ANewAggregateIsNullInEachWindowThatHasOlderRows) {
  const auto hops = [](const char* sums) {
    return plan_to_match(fmt::format(
        "{}INSERT INTO o SELECT {} FROM TABLE(HOP(TABLE i, DESCRIPTOR(et), INTERVAL '2' SECOND, INTERVAL '6' SECOND)) "
        "GROUP BY window_start, window_end;",
        kMatchTables, sums));
  };
  const auto from = hops("SUM(v), 0"), to = hops("SUM(v), COUNT(*)");
  JobCore old(from), changed(to), restarted(to), unchanged(to);
  feed_records(old, 0, kSavedAt);  // the last one is at 13.3 s
  feed_records(unchanged, 0, kSavedAt);
  ASSERT_TRUE(changed.restore(old.checkpoint(), nullptr, from.get()).ok());
  ASSERT_TRUE(restarted.restore(changed.checkpoint()).ok());
  for (Offset at = kSavedAt; at < kRecordsInAll; ++at) {
    std::vector<std::string> expected = feed_records(unchanged, at, at + 1);
    if (at * 700 < 20'000)  // the window of 14 to 20 s is the first without such rows
      for (std::string& row : expected) row.replace(row.rfind(':') + 1, std::string::npos, "null}");
    EXPECT_EQ(feed_records(restarted, at, at + 1), expected) << at;
  }
}

TEST(StateMatch, ANewAggregateStaysNullWhenItChangesItsPlace) {
  const auto sums = [](const char* sums) {
    return plan_to_match(kMatchTables + ("INSERT INTO o " + window_sums(sums)));
  };
  const auto first = sums("SUM(v), 0"), second = sums("SUM(v), COUNT(*)"), third = sums("COUNT(*), SUM(v)");
  JobCore without(first), with(second), moved(third);
  feed_records(without, 0, 3);
  ASSERT_TRUE(with.restore(without.checkpoint(), nullptr, first.get()).ok());
  ASSERT_TRUE(moved.restore(with.checkpoint(), nullptr, second.get()).ok());
  const std::vector<std::string> rows = feed_records(moved, 3, kSavedAt);
  ASSERT_EQ(rows.size(), 3u);
  for (const std::string& row : rows) EXPECT_TRUE(row.contains(R"({"a":null,"b":)") && !row.ends_with("null}")) << row;
}

TEST(StateMatch, ColumnsAreTheirFieldsNotTheirNumbers) {
  auto sums = [](const char* format, const char* columns, const char* sums) {
    return *plan_to_match(
        fmt::format("{}CREATE TABLE t (k STRING, {}) WITH ('connector'='kafka','topic'='t','format'="
                    "'{}'); INSERT INTO u SELECT k, {} FROM t GROUP BY k;",
                    kMatchTables, columns, format, sums));
  };
  const char* both = "SUM(v), SUM(w)";
  EXPECT_NE(state_mismatch(sums("json", "v INT, w INT", both), sums("json", "w INT, v INT", "SUM(w), SUM(v)")), "");
  EXPECT_EQ(state_mismatch(sums("json", "v INT, w INT", both), sums("json", "w INT, v INT", both)), "");
  EXPECT_NE(state_mismatch(sums("csv", "v INT, w INT", both), sums("csv", "w INT, v INT", both)), "");
  EXPECT_EQ(state_mismatch(sums("csv", "v INT, w INT", both), sums("csv", "v INT, w INT, x INT", both)), "");
}

TEST(StateMatch, TimeZoneAndFunctionsCountWhereTheStateDependsOnThem) {
  const std::string tokyo = "SET 'table.local-time-zone' = 'Asia/Tokyo';";
  expect_verdicts("INSERT INTO u SELECT k, COUNT(*), SUM(v) FROM i GROUP BY k",
                  {{starts, "", tokyo},
                   {starts, "et AS et)", "et AS et - INTERVAL '1' SECOND)"},
                   {refused, "", "SET 'table.exec.state.ttl' = '1 h';", "table.exec.state.ttl"}});
  expect_verdicts("INSERT INTO u SELECT FROM_UNIXTIME(v), COUNT(*), SUM(v) FROM i GROUP BY FROM_UNIXTIME(v)",
                  {{needs_consent, "", tokyo}});
  auto calling = [](const char* function) {
    return *plan_to_match(
        fmt::format("{}CREATE FUNCTION f AS '{}' LANGUAGE PYTHON; INSERT INTO u SELECT k, COUNT(*), "
                    "COUNT(DISTINCT f(v)) FROM i GROUP BY k;",
                    kMatchTables, function));
  };
  EXPECT_EQ(state_mismatch(calling("m.one"), calling("m.one")), "");
  EXPECT_NE(state_mismatch(calling("m.one"), calling("m.two")), "");
}

TEST(StateMatch, Joins) {
  expect_verdicts("INSERT INTO o SELECT v, x FROM i JOIN j ON i.k = j.k",
                  {{starts, "SELECT v, x", "SELECT x, v + 1"},
                   {refused, "SELECT v, x", "SELECT w, x", "other fields"},
                   {refused, "SELECT v, x", "SELECT v + w, x", "holds other columns"},
                   {refused, "i.k = j.k", "UPPER(i.k) = j.k"},
                   {refused, "i JOIN j", "j JOIN i", "table 1"}});
  expect_verdicts(
      "INSERT INTO u SELECT CAST(l.ts AS STRING), COUNT(r.v), 0 FROM i l LEFT JOIN i r ON l.k = r.k AND l.v < r.v "
      "GROUP BY l.ts",
      {{refused, "l.v < r.v", "r.v < l.v"}, {refused, "LEFT JOIN", "FULL JOIN"}});
  expect_verdicts(
      "INSERT INTO o SELECT v, x FROM i JOIN j ON i.k = j.k AND j.et BETWEEN i.et AND i.et + INTERVAL '3' SECOND",
      {{refused, "'3'", "'4'"}, {needs_consent, "SELECT v, x", "SELECT w, x"}});
  expect_verdicts(
      "CREATE VIEW versions AS SELECT k, x, et FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY et DESC) AS "
      "n FROM j) WHERE n = 1;"
      "INSERT INTO o SELECT v, x FROM i JOIN versions FOR SYSTEM_TIME AS OF i.et AS r ON i.k = r.k",
      {{refused, "i JOIN", "i LEFT JOIN"}});
}

TEST(StateMatch, RanksAndFrames) {
  expect_verdicts(
      "INSERT INTO o SELECT v, w FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY v, w ORDER BY pt) AS r FROM i) WHERE "
      "r = 1",
      {{starts, "SELECT v, w", "SELECT w, v"}, {refused, "BY v, w", "BY w, v"}});
  expect_verdicts(std::string("INSERT INTO o SELECT v, r FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, "
                              "window_end ORDER BY w) AS r FROM ") +
                      kTenSeconds + ") WHERE r <= 2",
                  {{refused, "r <= 2", "r <= 3"},
                   {refused, "BY w)", "BY w DESC)"},
                   {needs_consent, "'10' SECOND", "'5' SECOND"},
                   {refused, "", "SET 'table.local-time-zone' = '+01:00';"}});
  expect_verdicts(
      "INSERT INTO o SELECT v, SUM(w) OVER (PARTITION BY k ORDER BY et ROWS BETWEEN 2 PRECEDING AND CURRENT ROW) FROM "
      "i",
      {{refused, "2 PRECEDING", "3 PRECEDING"}, {needs_consent, "SUM(w)", "SUM(v)"}});
}

TEST(StateMatch, APatternNeedsTheSameDefinitionsOverTheSameFields) {
  const std::string script = std::string(kMatchTables) +
                             "INSERT INTO o SELECT a, b FROM i MATCH_RECOGNIZE (PARTITION BY k ORDER BY et MEASURES "
                             "A.v AS a, B.v AS b PATTERN (A B) DEFINE B AS B.v > A.v);";
  auto after = [&](const std::string& from, const std::string& to) {
    return plan_to_match(std::string(script).replace(script.find(from), from.size(), to));
  };
  const auto old = after("", ""), other_result = after("SELECT a, b", "SELECT a + 1, b");
  EXPECT_EQ(state_mismatch(*old, *other_result), "");
  EXPECT_EQ(rows_after_savepoint(old, other_result), rows_after_savepoint(other_result, other_result));
  EXPECT_NE(state_mismatch(*old, *after("B.v > A.v", "B.v < A.v")), "");
  EXPECT_NE(state_mismatch(*old, *after("(A B)", "(A B{2})")), "");
  EXPECT_NE(state_mismatch(*old, *after("A.v AS a", "A.w AS a")), "");
  EXPECT_EQ(state_mismatch(*old, *after("v INT, w INT", "w INT, v INT")), "");
}

TEST(StateMatch, ChangingRowsMustBeFoundAgain) {
  expect_verdicts(
      "INSERT INTO u SELECT CAST(v AS STRING), COUNT(*), 0 FROM latest GROUP BY CAST(v AS STRING)",
      {{starts, "latest (k", "latest (unread INT, k"}, {refused, "FROM latest", "FROM latest WHERE v > 1"}});
  // The table holds rows under their old keys, and rows that the new condition would not let through.
  expect_verdicts("INSERT INTO u SELECT k, COUNT(*), SUM(v) FROM i GROUP BY k",
                  {{starts, "COUNT(*),", "COUNT(*) * 2,"},
                   {needs_consent, "GROUP BY k", "GROUP BY k HAVING COUNT(*) > 8", "would keep rows"},
                   {refused, "SELECT k,", "SELECT UPPER(k),", "PRIMARY KEY"}});
  // The key does not identify these rows, so the INSERT holds them as they were written.
  expect_verdicts("INSERT INTO u SELECT LEFT(k, 1), COUNT(*), SUM(v) FROM i GROUP BY k",
                  {{starts, "'topic'='u'", "'topic'='u2'"},
                   {refused, "COUNT(*),", "COUNT(*) * 2,"},
                   {refused, "u (id STRING, a", "u (id STRING, renamed"}});
}

TEST(StateMatch, StepsAndOutputsMustFollowEachOtherAsBefore) {
  const std::string v = window_sums("SUM(v), 0"), w = window_sums("SUM(w), 0");
  const std::string inserts = "INSERT INTO o " + v + "; INSERT INTO p " + w;
  expect_verdicts("EXECUTE STATEMENT SET BEGIN " + inserts + "; END",
                  {{refused, inserts, "INSERT INTO p " + w + "; INSERT INTO o " + v},
                   {refused, inserts, "INSERT INTO o " + v, "another number of INSERTs"},
                   {refused, inserts, "INSERT INTO o " + v + " UNION ALL " + w + "; INSERT INTO p SELECT v, w FROM i",
                    "in another order"}});
}

TEST(StateMatch, ScriptOfAnOlderReleaseContinuesUnderItsRules) {
  const std::string plain = std::string(kMatchTables) + "INSERT INTO u SELECT k, COUNT(*), SUM(v) FROM i GROUP BY k;";
  const std::string ttl = "SET 'table.exec.state.ttl' = '1 h';" + plain;
  const auto ignored_it = compile_stored(ttl), without = compile_stored(plain);
  ASSERT_TRUE(ignored_it.ok() && without.ok());
  const auto older = as_released_job(*ignored_it, *plan_to_match(ttl));
  ASSERT_TRUE(older);
  EXPECT_TRUE(older->released);
  EXPECT_EQ(older->state_ttl_ms, 0);
  EXPECT_EQ(state_mismatch(*without, *plan_to_match(plain)), "");
  EXPECT_FALSE(as_released_job(*without, *plan_to_match(plain))) << "today's rules suit the state";
  EXPECT_FALSE(as_released_job(*without, *plan_to_match(ttl))) << "a new setting would be ignored";
}

TEST(StateMatch, ConsentNeedsASavepoint) {
  const std::string tables = kMatchTables;
  const auto job = compile("SET 'weir.state-recovery.accept-changes' = 'true';" + tables.substr(tables.find('\n')) +
                           "INSERT INTO o SELECT v, w FROM i;");
  ASSERT_FALSE(job.ok());
  EXPECT_NE(job.error().detail.find("needs 'execution.state-recovery.path'"), std::string::npos);
}

TEST(WithFields, CountsArraysAndStructsAsOneField) {
  struct Mixed {
    int sides[2];
    WindowColumns window;
    std::optional<std::string> last;
  };
  size_t fields = 0;
  with_fields(Mixed{}, [&](const auto&... all) { fields = sizeof...(all); });
  EXPECT_EQ(fields, 3u);
}

}  // namespace
}  // namespace weir::processor
