#include "processor/sql/binders/relation.h"

#include <gtest/gtest.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

using Rows = std::vector<std::string>;
using Records = std::vector<QueryRun::Record>;

const std::string kTables = source_table("l", "k STRING, who ROW<id INT, home ROW<city STRING>>, tags ARRAY<STRING>") +
                            source_table("r", "k STRING, who ROW<id INT, home ROW<city STRING>>, m MAP<STRING, INT>");

const Records kRecords = {
    {"l", 0, R"({"ts":1000,"k":"a","who":{"id":1,"home":{"city":"Rome"}},"tags":["x","y"]})"},
    {"r", 0, R"({"ts":2000,"k":"a","who":{"id":2,"home":null},"m":{"n":7}})"},
    {"l", 0, R"({"ts":3000,"k":"b","who":null,"tags":null})"},
    {"r", 0, R"({"ts":4000,"k":"c","who":{},"m":{}})"},
};

std::string windows(const std::string& table) {
  return "(SELECT * FROM TABLE(TUMBLE(TABLE " + table + ", DESCRIPTOR(et), INTERVAL '10' SECOND))) AS " + table;
}

/// The rows are the same with a restart after each record.
void expect_rows(const std::string& script, const Rows& want) {
  QueryRun run(script);
  Records read;  // of the topics that the script uses
  for (const QueryRun::Record& r : kRecords)
    for (const InputPlan& input : run.job().inputs)
      if (input.table.topic == r.topic) read.push_back(r);
  EXPECT_EQ(run.rows(read), want);
  EXPECT_EQ(run.rows(read, 1), want) << "restarted after each record";
}

TEST(Relation, RowsPassThroughJoins) {
  const std::string on = "ON l.k = r.k AND l.window_start = r.window_start AND l.window_end = r.window_end";
  expect_rows(
      kTables + sink_table("k STRING, city STRING, id INT, tag STRING, n INT, who ROW<id INT, home ROW<city STRING>>") +
          "INSERT INTO o SELECT COALESCE(l.k, r.k), l.who.home.city, r.who.id, l.tags[2], r.m['n'], r.who FROM " +
          windows("l") + " FULL JOIN " + windows("r") + " " + on,
      {R"({"k":"a","city":"Rome","id":2,"tag":"y","n":7,"who":{"id":2,"home":null}})",
       R"({"k":"b","city":null,"id":null,"tag":null,"n":null,"who":null})",
       R"({"k":"c","city":null,"id":null,"tag":null,"n":null,"who":{"id":null,"home":null}})"});
  expect_rows(kTables + sink_table("a INT, b INT") +
                  "INSERT INTO o SELECT l.who.id, r.who.id FROM l JOIN r ON l.k = r.k AND r.et BETWEEN l.et AND l.et + "
                  "INTERVAL '5' SECOND",
              {R"({"a":1,"b":2})"});
}

TEST(Relation, RowsPassThroughUnionsAndRanks) {
  const std::string ranked = kTables + sink_table("id INT, who ROW<n BIGINT, home ROW<city STRING>>") +
                             "INSERT INTO o SELECT who.id, who FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY "
                             "window_start, window_end, who ORDER BY k) AS rn FROM TABLE(TUMBLE(TABLE l, "
                             "DESCRIPTOR(et), INTERVAL '10' SECOND))) WHERE rn = 1";
  expect_rows(ranked, {R"({"id":null,"who":null})", R"({"id":1,"who":{"n":1,"home":{"city":"Rome"}}})"});
  expect_rows(kTables + sink_table("k STRING, city STRING") +
                  "INSERT INTO o SELECT k, who.home.city FROM (SELECT k, who FROM l UNION ALL SELECT 'r', who FROM r "
                  "UNION ALL SELECT 'none', NULL FROM r)",
              {R"({"k":"a","city":"Rome"})", R"({"k":"r","city":null})", R"({"k":"none","city":null})",
               R"({"k":"b","city":null})", R"({"k":"r","city":null})", R"({"k":"none","city":null})"});
}

TEST(Relation, RowsAreGroupingKeys) {
  const std::string table = sink_table("id INT, home ROW<city STRING>, n BIGINT");
  const Rows want = {R"({"id":null,"home":null,"n":1})", R"({"id":1,"home":{"city":"Rome"},"n":1})"};
  const std::string from = " FROM TABLE(TUMBLE(TABLE l, DESCRIPTOR(et), INTERVAL '10' SECOND)) ";
  expect_rows(kTables + table + "INSERT INTO o SELECT who.id, who.home, COUNT(*)" + from +
                  "GROUP BY window_start, window_end, who",
              want);
  expect_rows(kTables + table +
                  "INSERT INTO o SELECT who.id, who.home, 1 FROM (SELECT DISTINCT window_start, "
                  "window_end, who" +
                  from + ")",
              want);
}

TEST(Relation, StarOfATableOrRow) {
  expect_rows(kTables + sink_table("id INT, home ROW<city STRING>, a STRING, b STRING") +
                  "INSERT INTO o SELECT who.*, x.k, x.loud FROM (SELECT who, k, k || '!' FROM l) AS x(who, k, loud) "
                  "WHERE k = 'a'",
              {R"({"id":1,"home":{"city":"Rome"},"a":"a","b":"a!"})"});
  expect_rows(kTables + sink_table("a STRING, b STRING") +
                  "INSERT INTO o SELECT x.* FROM (SELECT k, k || '!' AS loud FROM l) AS x WHERE k = 'b'",
              {R"({"a":"b","b":"b!"})"});
}

TEST(Relation, ErrorsOfStars) {
  auto error = [](const std::string& select) {
    auto job = compile(kTables + sink_table("a STRING") + "INSERT INTO o SELECT " + select + " FROM l AS x");
    return job ? "" : job.error().detail.substr(job.error().detail.find(": ") + 2);
  };
  EXPECT_EQ(error("y.*"), "unknown table `y` before `.*`; known are `x`");
}

}  // namespace
}  // namespace weir::processor
