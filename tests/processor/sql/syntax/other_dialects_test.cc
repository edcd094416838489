#include "processor/sql/syntax/other_dialects.h"

#include <gtest/gtest.h>

#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

/// Statements on line 2, as people write them who know another dialect or are in a hurry.
struct Wrong {
  const char* statement;
  const char* error;
};

void expect(std::initializer_list<Wrong> cases) {
  const std::string tables =
      "CREATE TABLE t (ts BIGINT, k STRING, v INT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH "
      "('connector'='kafka','topic'='t','format'='json'); CREATE TABLE o (k STRING, n BIGINT) WITH "
      "('connector'='kafka','topic'='o','format'='json');\n";
  for (const Wrong& c : cases) {
    auto job = compile_any(tables + c.statement);
    EXPECT_EQ(job ? "no error" : job.error().detail, c.error) << c.statement;
  }
}

TEST(OtherDialects, WrongWords) {
  expect(
      {{"SELECT k FROM t WHERE v == 1", "2:25: `==` is written `=`"},
       {"SELECT k FROM t WHERE v > 1 && v < 5", "2:29: unexpected character `&`; conditions are joined with AND"},
       {"SELECT k FROM t WHERE v > 1 || v < 5", "2:29: `||` joins texts, and OR conditions; found INT and INT"},
       {"SELECT k + '!' FROM t", "2:10: texts are joined with `||`"},
       {"SELECT k FROM t WHERE k = “a”", "2:27: `“` is a typographic quote; strings are in 'single quotes'"},
       {"SELECT k FROM t WHERE k ILIKE 'a%'",
        "2:25: expected `;` or the end of the script, found `ILIKE`; write LOWER(a) LIKE 'b%'"},
       {"SELECT DATE_TRUNC('hour', et) FROM t", "2:8: unknown function `DATE_TRUNC`; Flink SQL has FLOOR(t TO MINUTE)"},
       {"SELECT CAST(v AS TEXT) FROM t", "2:18: unknown type `TEXT`; Flink SQL has STRING"},
       {"SELECT et - INTERVAL '1 minute' FROM t",
        "2:22: only the number of an interval is quoted: INTERVAL '1' MINUTE"},
       {"SELECT et - INTERVAL 1 MINUTE FROM t", "2:22: the number of an interval is quoted: INTERVAL '1' MINUTE"}});
}

TEST(OtherDialects, WrongClauses) {
  expect(
      {{"SELECT k, FROM t", "2:11: expected an expression, found `FROM`; the comma before it is one too many"},
       {"SELECT k, COUNT(*) FROM t GROUPBY k",
        "2:27: expected `;` or the end of the script, found `GROUPBY`; write GROUP BY"},
       {"SELECT k, COUNT(*) FROM t GROUP BY k WHERE v > 1",
        "2:38: expected `;` or the end of the script, found `WHERE`; WHERE stands before GROUP BY"},
       {"SELECT k, COUNT(*) AS n FROM t GROUP BY k HAVING n > 1",
        "2:50: `n` is a name that this SELECT gives; repeat its expression in HAVING"},
       {"SELECT UPPER(k) AS u, COUNT(*) FROM t GROUP BY u",
        "2:48: `u` is a name that this SELECT gives; repeat its expression in GROUP BY"},
       {"SELECT k FROM t HAVING v > 1", "2:26: HAVING needs GROUP BY; use WHERE"},
       {"SELECT k, COUNT(*) FROM t GROUP BY k EMIT CHANGES",
        "2:38: expected `;` or the end of the script, found `EMIT`; the rows of a query come by themselves; leave it "
        "out"},
       {"SELECT TUMBLE_END(et, INTERVAL '1' MINUTE) FROM t GROUP BY TUMBLE(et, INTERVAL '2' MINUTE)",
        "2:8: TUMBLE_END needs GROUP BY TUMBLE(…) with the same arguments"},
       {"SELECT k FROM t WHERE TUMBLE(et, INTERVAL '2' MINUTE)",
        "2:23: TUMBLE stands in GROUP BY, or in FROM TABLE(TUMBLE(…))"},
       {"SELECT k FROM TABLE(TUMBLING(TABLE t, DESCRIPTOR(et), INTERVAL '1' MINUTE))",
        "2:21: unknown window function `TUMBLING`; write TUMBLE"}});
}

TEST(OtherDialects, WrongStatements) {
  expect({{"SELECT k FROM t\nSELECT v FROM t",
           "3:1: expected `;` or the end of the script, found `SELECT`; the statement before it ends with `;`"},
          {"CREATE STREAM s (k STRING)",
           "2:8: expected TABLE, VIEW, FUNCTION or TEMPORARY, found `STREAM`; write CREATE TABLE"},
          {"CREATE TABLE c AS SELECT k FROM t",
           "2:16: expected WITH ('connector' = 'kafka', 'topic' = …) before AS SELECT"},
          {"CREATE TABLE c (et TIMESTAMP(3), WATERMARK et AS et)",
           "2:44: expected `FOR` after WATERMARK: WATERMARK FOR et AS …"},
          {"CREATE TABLE c (k STRING) WITH ('connector': 'kafka')",
           "2:44: unexpected character `:`; an option is written 'key' = 'value', and a cast CAST(a AS type)"},
          {"CREATE TABLE c (k STRING) WITH ('bootstrap.servers' = 'localhost:9092')",
           "2:33: unknown option 'bootstrap.servers'; Flink writes 'properties.bootstrap.servers', which a job in the "
           "cluster does not need"}});
}

TEST(OtherDialects, AnAggregateNeedsNoGroupBy) { expect({{"SELECT COUNT(*), SUM(v) FROM t", "no error"}}); }

}  // namespace
}  // namespace weir::processor
