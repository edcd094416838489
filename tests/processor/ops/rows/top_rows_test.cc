#include "processor/ops/rows/top_rows.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"
#include "tests/processor/live_script.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

using Rows = std::vector<std::string>;
using Records = std::vector<QueryRun::Record>;

std::string upsert_table(const std::string& columns, const std::string& key) {
  return "CREATE TABLE o (" + columns + ", PRIMARY KEY (" + key +
         ") NOT ENFORCED) WITH ('connector'='upsert-kafka','topic'='o','key.format'='json','value.format'='json');\n";
}

QueryRun::Record s(int64_t ts, const std::string& k, int64_t v, PartitionId p = 0) {
  return {"s", p, "{\"ts\":" + std::to_string(ts) + ",\"k\":\"" + k + "\",\"v\":" + std::to_string(v) + "}"};
}

std::string top(const std::string& columns, const std::string& over, const std::string& where) {
  return "INSERT INTO o SELECT " + columns + " FROM (SELECT *, ROW_NUMBER() OVER (" + over + ") AS n FROM s) WHERE " +
         where + ";";
}

TEST(TopRows, GivesTheRowsWhoseNumberChanged) {
  QueryRun run(source_table("s", "k STRING, v BIGINT") + upsert_table("k STRING, n BIGINT, v BIGINT", "k, n") +
               top("k, n, v", "PARTITION BY k ORDER BY v DESC", "n <= 2"));
  const Records records = {s(1, "a", 5), s(2, "a", 3), s(3, "a", 4), s(4, "a", 1), s(5, "b", 1), s(6, "a", 9)};
  const Rows want = {R"({"k":"a","n":1,"v":5})", R"({"k":"a","n":2,"v":3})", R"({"k":"a","n":2,"v":4})",
                     R"({"k":"b","n":1,"v":1})", R"({"k":"a","n":1,"v":9})", R"({"k":"a","n":2,"v":5})"};
  for (size_t every : {0, 1, 2}) EXPECT_EQ(run.rows(records, every), want) << "restart after " << every;
}

TEST(TopRows, WithoutTheNumberARowThatLeavesIsDeleted) {
  QueryRun run(source_table("s", "k STRING, v BIGINT") + upsert_table("k STRING, n BIGINT", "k") +
               "CREATE VIEW counts AS SELECT k, COUNT(*) AS c FROM s GROUP BY k;"
               "INSERT INTO o SELECT k, c FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY c DESC, k) AS n FROM counts) "
               "WHERE n <= 2;");
  const Records records = {s(1, "a", 0), s(2, "b", 0), s(3, "c", 0), s(4, "c", 0), s(5, "b", 0), s(6, "b", 0)};
  const Rows want = {R"({"k":"a","n":1})", R"({"k":"b","n":1})", R"(-{"k":"b"})",     R"({"k":"c","n":2})",
                     R"(-{"k":"a"})",      R"({"k":"b","n":2})", R"({"k":"b","n":3})"};
  for (size_t every : {0, 1}) EXPECT_EQ(run.rows(records, every), want);
}

TEST(TopRows, DeduplicationKeepsTheFirstOrTheLastRow) {
  const std::string tables = source_table("s", "k STRING, v BIGINT") + upsert_table("k STRING, v BIGINT", "k");
  const Records records = {s(2, "a", 1), s(2, "a", 2), s(1, "a", 3), s(3, "b", 4), s(2, "a", 5)};
  EXPECT_EQ(QueryRun(tables + top("k, v", "PARTITION BY k ORDER BY et", "n = 1")).rows(records),
            (Rows{R"({"k":"a","v":1})", R"({"k":"b","v":4})"}));  // the third record is late
  // Of several last rows, the one that came last.
  EXPECT_EQ(QueryRun(tables + top("k, v", "PARTITION BY k ORDER BY et DESC", "n = 1")).rows(records),
            (Rows{R"({"k":"a","v":1})", R"({"k":"a","v":2})", R"({"k":"b","v":4})", R"({"k":"a","v":5})"}));
}

TEST(TopRows, ATableKeyedByWhatIsRankedHasExactlyTheFirstRows) {
  LiveScript places("", "x",
                    "SELECT k, n FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY v DESC) AS n FROM u) WHERE n <= 2");
  EXPECT_EQ(places.add("u", {{1, 5}, {2, 4}}).add("u", {{3, 9}}).rows(), (Rows{"1 2", "3 1"}));
  LiveScript shelves(
      "", "x", "SELECT k, v FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY v ORDER BY k) AS n FROM u) WHERE n <= 2");
  EXPECT_EQ(shelves.add("u", {{1, 2}}).add("u", {{1, 1}}).rows(), Rows{"1 1"});
  LiveScript page("", "x", "SELECT k, v FROM u ORDER BY v DESC LIMIT 2 OFFSET 1");
  EXPECT_EQ(page.add("u", {{1, 40}, {2, 30}, {3, 20}}).add("u", {{3, 35}}).rows(), (Rows{"2 30", "3 35"}));
}

TEST(TopRows, KeysHoldThroughLaterStepsHoweverRecordsArrive) {
  const std::string top =
      "(SELECT * FROM (SELECT k, v, ROW_NUMBER() OVER (PARTITION BY MOD(v, 2) ORDER BY v, k) AS n FROM u) WHERE n <= "
      "2)";
  const Rows queries = {"SELECT k, n FROM " + top,
                        "SELECT k, v FROM " + top,
                        "SELECT k, n FROM " + top + " WHERE v > 1",
                        "SELECT t.k, n + w.v FROM " + top + " t JOIN w ON t.k = w.k",
                        "SELECT t.k, n + w.v FROM " + top + " t LEFT JOIN w ON t.v = w.k",
                        "SELECT w.k, n FROM w LEFT JOIN " + top + " t ON t.k = w.k",
                        "SELECT k, n FROM " + top + " WHERE k NOT IN (SELECT v FROM w)",
                        "SELECT k, n FROM " + top + " ORDER BY n, k LIMIT 2 OFFSET 1",
                        "SELECT n, k FROM (SELECT k, ROW_NUMBER() OVER (ORDER BY v, k) AS n FROM u) WHERE n <= 3"};
  SplitMix64 random(1);
  for (const std::string& query : queries) {
    const Rows tables = query.find(" w") == std::string::npos ? Rows{"u"} : Rows{"u", "w"};
    LiveScript stepwise("", "x", query);
    std::map<std::string, std::vector<LiveScript::Record>> all;
    for (int step = 1; step <= 60; ++step) {
      const std::string& table = tables[random.below(tables.size())];
      all[table].push_back({static_cast<int>(random.below(6)), static_cast<int>(random.below(6)), random.chance(1, 6)});
      stepwise.add(table, {all[table].back()});
      if (step % 10 != 0) continue;
      LiveScript at_once("", "x", query);
      for (const auto& [name, records] : all) at_once.add(name, records);
      ASSERT_EQ(stepwise.rows(), at_once.rows()) << query << " after " << step;
    }
  }
}

TEST(TopRows, RowsMayPassEachOtherAtAKeyWithoutAConflict) {
  LiveScript s("", "y", "SELECT k, v FROM u ON CONFLICT DO ERROR");
  EXPECT_EQ(s.add("u", {{1, 1}, {2, 2}}).add("u", {{1, 2}, {2, 1}}).rows(), (Rows{"2 1", "1 2"}));
  EXPECT_FALSE(s.try_add("u", {{3, 1}}).ok());
}

TEST(TopRows, TheLimitMayHaveOtherForms) {
  auto first = [](const std::string& where) {
    LiveScript s("", "x", "SELECT n, k FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY v) AS n FROM a) WHERE " + where);
    return s.add("a", {{7, 4}, {8, 3}, {9, 2}}).add("a", {{6, 1}}).rows();
  };
  for (const char* where : {"2 >= n", "3 > n", "n IN (1, 2)", "n = 1 OR n = 2", "n <= 3 AND 2 >= n"})
    EXPECT_EQ(first(where), (Rows{"1 6", "2 9"})) << where;
  EXPECT_EQ(first("n IN (3, 1)"), (Rows{"1 6", "3 8"}));
  EXPECT_EQ(first("2 = n"), Rows{"2 9"});
}

TEST(TopRows, AFurtherValueBehindTheTimeKeepsTheFirstOfEqualRows) {
  LiveScript s("", "x", "SELECT k, v FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY et DESC, k) AS n FROM a) WHERE n = 1");
  EXPECT_EQ(s.add("a", {{1, 1}, {1, 2}}).rows(), Rows{"1 1"});
}

TEST(TopRows, WithoutALimitRowsOfOneTimeMayDescend) {
  LiveScript s("", "", "SELECT k, v FROM a ORDER BY et, v DESC, k");
  EXPECT_EQ(s.add("a", {{2, 1}, {3, 5}, {1, 1}}).add("a", {{4, 9}}).end().rows(), (Rows{"3 5", "1 1", "2 1", "4 9"}));
}

TEST(TopRows, TheLastRowsAsTheyCome) {
  QueryRun run(source_table("s", "k STRING, v BIGINT") + upsert_table("k STRING, v BIGINT", "k, v") +
               top("k, v", "PARTITION BY k ORDER BY PROCTIME() DESC", "n <= 2"));
  const Records records = {s(1, "a", 1), s(2, "a", 2), s(3, "a", 3), s(4, "b", 4)};
  for (size_t every : {0, 1})
    EXPECT_EQ(run.table(records, every), (Rows{R"({"k":"a","v":2})", R"({"k":"a","v":3})", R"({"k":"b","v":4})"}));
}

TEST(TopRows, TheHighestLimitIsNone) {
  QueryRun run(source_table("s", "k STRING, v BIGINT") + upsert_table("k STRING, v BIGINT", "v") +
               "INSERT INTO o SELECT k, v FROM s ORDER BY v LIMIT 9223372036854775807 OFFSET 1;");
  EXPECT_EQ(run.table({s(1, "a", 3), s(2, "b", 2), s(3, "c", 1)}), (Rows{R"({"k":"b","v":2})", R"({"k":"a","v":3})"}));
}

TEST(TopRows, TheTableDoesNotDependOnTheInterleaving) {
  QueryRun run(source_table("s", "k STRING, v BIGINT") + upsert_table("k STRING, n BIGINT, ts BIGINT", "k, n") +
               top("k, n, ts", "PARTITION BY k ORDER BY v", "n <= 3"));
  Records one, two;
  for (int64_t i = 0; i < 60; ++i) (i % 3 ? one : two).push_back(s(i, i % 2 ? "a" : "b", i * 7 % 4, i % 3 ? 0 : 1));
  Records records = one, other = two;
  records.insert(records.end(), two.begin(), two.end());
  other.insert(other.end(), one.begin(), one.end());
  const Rows want = run.table(records);
  EXPECT_EQ(want.size(), 6u);
  for (size_t every : {0, 1, 7}) EXPECT_EQ(run.table(other, every), want);
}

TEST(TopRows, NeedsALimit) {
  auto job = compile(source_table("s", "k STRING, v BIGINT") + upsert_table("k STRING, n BIGINT", "k") +
                     "INSERT INTO o SELECT k, ROW_NUMBER() OVER (PARTITION BY k ORDER BY v) FROM s;");
  ASSERT_FALSE(job.ok());
  EXPECT_NE(job.error().message().find("needs a limit"), std::string::npos) << job.error().message();
}

}  // namespace
}  // namespace weir::processor
