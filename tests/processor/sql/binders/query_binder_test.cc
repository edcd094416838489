#include "processor/sql/binders/query_binder.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

using Rows = std::vector<std::string>;

const std::string kSource = source_table("t", "k STRING, v INT");
const std::vector<QueryRun::Record> kRecords = {{"t", 0, R"({"ts":1000,"k":"a","v":1})"},
                                                {"t", 0, R"({"ts":2000,"k":"a","v":2})"},
                                                {"t", 0, R"({"ts":3000,"k":"b","v":2})"},
                                                {"t", 0, R"({"ts":12000,"k":null,"v":null})"}};

/// The rows of GROUP BY `sets` in a window of 10 seconds, sorted. Flink gives the same.
Rows grouped(const std::string& sets, const std::string& id = "GROUPING_ID(k, v)") {
  QueryRun run(kSource + sink_table("e TIMESTAMP(3), k STRING, v INT, n BIGINT, id BIGINT") +
               "INSERT INTO o SELECT window_end, k, v, COUNT(*), " + id +
               " FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY " + sets);
  Rows rows = run.rows(kRecords);
  EXPECT_EQ(run.rows(kRecords, 1), rows) << "restarted after each record";
  for (std::string& row : rows) row = row.substr(row.find(':', 12) + 1);  // from the minutes on
  std::sort(rows.begin(), rows.end());
  return rows;
}

TEST(GroupingSets, RollupCubeAndLists) {
  const Rows rollup = {R"(00:10","k":"a","v":1,"n":1,"id":0})",     R"(00:10","k":"a","v":2,"n":1,"id":0})",
                       R"(00:10","k":"a","v":null,"n":2,"id":1})",  R"(00:10","k":"b","v":2,"n":1,"id":0})",
                       R"(00:10","k":"b","v":null,"n":1,"id":1})",  R"(00:10","k":null,"v":null,"n":3,"id":3})",
                       R"(00:20","k":null,"v":null,"n":1,"id":0})", R"(00:20","k":null,"v":null,"n":1,"id":1})",
                       R"(00:20","k":null,"v":null,"n":1,"id":3})"};
  EXPECT_EQ(grouped("window_start, window_end, ROLLUP(k, v)"), rollup);
  EXPECT_EQ(grouped("window_start, window_end, GROUPING SETS ((k, v), k, ())"), rollup);
  Rows cube = rollup;
  for (const char* more : {R"(00:10","k":null,"v":1,"n":1,"id":2})", R"(00:10","k":null,"v":2,"n":2,"id":2})",
                           R"(00:20","k":null,"v":null,"n":1,"id":2})"})
    cube.push_back(more);
  std::sort(cube.begin(), cube.end());
  EXPECT_EQ(grouped("window_start, window_end, CUBE(k, v)"), cube);
}

TEST(GroupingSets, SetsMayNameTheWindow) {
  const Rows want = {R"(00:10","k":"a","v":null,"n":2,"id":0})",  R"(00:10","k":"b","v":null,"n":1,"id":0})",
                     R"(00:10","k":null,"v":1,"n":1,"id":1})",    R"(00:10","k":null,"v":2,"n":2,"id":1})",
                     R"(00:20","k":null,"v":null,"n":1,"id":0})", R"(00:20","k":null,"v":null,"n":1,"id":1})"};
  EXPECT_EQ(grouped("GROUPING SETS ((window_start, window_end, k), (window_start, window_end, v))", "GROUPING(k)"),
            want);
}

TEST(GroupingSets, OfARunningGroupByReplaceEachOther) {
  QueryRun run(kSource +
               "CREATE TABLE o (k STRING, n BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH ('connector'='upsert-kafka',"
               "'topic'='o','key.format'='json','value.format'='json');\n"
               "INSERT INTO o SELECT COALESCE(k, 'all'), COUNT(*) FROM t WHERE k IS NOT NULL GROUP BY ROLLUP(k)");
  const Rows rows = run.rows(kRecords);
  EXPECT_EQ(std::count(rows.begin(), rows.end(), R"({"k":"a","n":2})"), 1);
  EXPECT_EQ(std::count(rows.begin(), rows.end(), R"({"k":"all","n":3})"), 1);
}

TEST(GroupingSets, Errors) {
  auto error = [](const std::string& select, const std::string& sets) {
    auto job = compile(kSource + sink_table("e TIMESTAMP(3), k STRING") + "INSERT INTO o SELECT window_end, " + select +
                       " FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY " + sets);
    return job ? "" : job.error().detail.substr(job.error().detail.find(": ") + 2);
  };
  EXPECT_EQ(error("k", "ROLLUP(window_start, window_end, k)"),
            "expected GROUP BY window_start, window_end; `window_end` is missing");
  EXPECT_EQ(error("GROUPING(ts)", "window_start, window_end, k"), "GROUPING takes columns of GROUP BY");
  EXPECT_EQ(error("GROUPING(k, v)", "window_start, window_end, CUBE(k, v)"),
            "GROUPING takes one column; GROUPING_ID takes several");
  EXPECT_EQ(error("k", "window_start, window_end, CUBE(k, v, ts, k, v, ts, k)"), "more than 64 grouping sets");
  std::string columns = "k";
  for (int i = 1; i < 64; ++i) columns += ", k";
  EXPECT_EQ(error("k", "window_start, window_end, CUBE(" + columns + ")"), "more than 64 grouping sets");
  EXPECT_EQ(error("k", "window_start, window_end, GROUPING SETS ()"),
            "GROUPING SETS takes at least one set; () is that of all rows");
}

/// What a join could only answer wrongly.
TEST(Subqueries, Errors) {
  auto error = [](const std::string& from, const std::string& item = "k") {
    auto job = compile(kSource + sink_table("k STRING") + "INSERT INTO o SELECT " + item + " FROM " + from);
    return job ? "" : job.error().detail.substr(job.error().detail.find(": ") + 2);
  };
  EXPECT_EQ(error("t GROUP BY k HAVING (k, COUNT(*)) IN (SELECT u.k, u.v FROM t AS u)"),
            "beside GROUP BY, IN (SELECT …) compares one value; put this in a query around the groups");
  EXPECT_EQ(error("t WHERE EXISTS (SELECT 1 FROM t AS u WHERE u.v > t.v LIMIT 1)"),
            "a subquery with LIMIT compares columns with the query around it by `=`");
  EXPECT_EQ(error("t, LATERAL (SELECT DISTINCT u.v AS w FROM t AS u WHERE u.v > t.v) AS x"),
            "a subquery with DISTINCT compares columns with the query around it by `=`");
  EXPECT_EQ(
      error("t, LATERAL (SELECT SUM(u.v) OVER (ORDER BY u.et) AS w FROM t AS u WHERE u.v = t.v) AS x"),
      "OVER would see all rows of a subquery, not only those that belong to a row of the query around it; write a "
      "join");
  std::string nested = "COUNT(*)";
  for (int i = 0; i < 20; ++i) nested = "COUNT(*) + (SELECT " + nested + " FROM t)";
  EXPECT_EQ(error("t", nested), "the script needs more than 10000 steps");
}

TEST(Values, Errors) {
  auto error = [](const std::string& from) {
    auto job = compile(kSource + sink_table("k STRING") + "INSERT INTO o SELECT k FROM " + from);
    return job ? "" : job.error().detail.substr(job.error().detail.find(": ") + 2);
  };
  EXPECT_EQ(error("t JOIN (VALUES ('a', 1), ('b', NULL)) AS x (a, b) ON k = a"), "");
  EXPECT_EQ(error("t JOIN (VALUES ('a', 1), ('b')) AS x (a, b) ON k = a"),
            "the rows of VALUES have different numbers of columns");
  EXPECT_EQ(error("(VALUES 'a') AS x (k)"), "");
  std::string rows = "(VALUES 1";
  for (int i = 0; i < 1000; ++i) rows += ", 1";
  EXPECT_EQ(error(rows + ") AS x (k)"), "VALUES takes up to 1000 rows; `weir produce` writes more");
}

TEST(QueryBinder, AQueryNeedsNoTable) {
  const auto error = [](const std::string& query) {
    const auto plan = compile_any(query);
    return plan ? std::string() : plan.error().detail;
  };
  EXPECT_EQ(error("SELECT 1 + 1 AS two, UPPER('x')"), "");
  EXPECT_EQ(error("SELECT 1 UNION ALL SELECT 2"), "");
  EXPECT_EQ(error("SELECT a, b"), "1:8: unknown column `a`; the query has no FROM");
  EXPECT_EQ(error("SELECT *"), "1:9: expected `,` or FROM, found the end of the script");
}

}  // namespace
}  // namespace weir::processor
