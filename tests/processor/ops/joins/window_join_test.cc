#include "processor/ops/joins/window_join.h"

#include <gtest/gtest.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace window_join_test {

using Rows = std::vector<std::string>;
using Records = std::vector<QueryRun::Record>;

const std::string kTables = source_table("l", "k STRING, v BIGINT") + source_table("r", "k STRING, w BIGINT") +
                            sink_table("e TIMESTAMP(3), k STRING, v BIGINT, w BIGINT");

std::string windows(const std::string& table) {
  return "(SELECT * FROM TABLE(TUMBLE(TABLE " + table + ", DESCRIPTOR(et), INTERVAL '10' SECOND)))";
}

std::string join(const std::string& kind, const std::string& select = "l.window_end, l.k, l.v, r.w") {
  return kTables + "INSERT INTO o SELECT " + select + " FROM " + windows("l") + " AS l " + kind + " JOIN " +
         windows("r") + " AS r ON l.k = r.k AND l.window_start = r.window_start AND l.window_end = r.window_end;";
}

QueryRun::Record l(int64_t ts, const std::string& k, int64_t v) {
  return {"l", 0, "{\"ts\":" + std::to_string(ts) + ",\"k\":" + k + ",\"v\":" + std::to_string(v) + "}"};
}
QueryRun::Record r(int64_t ts, const std::string& k, int64_t w) {
  return {"r", 0, "{\"ts\":" + std::to_string(ts) + ",\"k\":" + k + ",\"w\":" + std::to_string(w) + "}"};
}

const Records kRecords = {l(1000, "\"a\"", 1),  l(2000, "\"a\"", 2),  r(1500, "\"a\"", 10), l(3000, "\"b\"", 3),
                          r(4000, "\"c\"", 11), l(5000, "null", 4),   r(5000, "null", 12),  r(12000, "\"b\"", 13),
                          l(13000, "\"b\"", 5), r(14000, "\"b\"", 14)};

TEST(WindowJoin, InnerJoinsEqualKeysOfAWindow) {
  Rows want = {
      R"({"e":"1970-01-01 00:00:10","k":"a","v":1,"w":10})", R"({"e":"1970-01-01 00:00:10","k":"a","v":2,"w":10})",
      R"({"e":"1970-01-01 00:00:20","k":"b","v":5,"w":13})", R"({"e":"1970-01-01 00:00:20","k":"b","v":5,"w":14})"};
  QueryRun run(join("INNER"));
  EXPECT_EQ(run.rows(kRecords), want);
  for (size_t every : {1, 3, 8}) EXPECT_EQ(run.rows(kRecords, every), want) << "restart after " << every;
}

TEST(WindowJoin, TheRowsDoNotDependOnTheInterleaving) {
  Records right_first, left_first;
  for (const auto& x : kRecords) (x.topic == "r" ? right_first : left_first).push_back(x);
  Records one = right_first, two = left_first;
  one.insert(one.end(), left_first.begin(), left_first.end());
  two.insert(two.end(), right_first.begin(), right_first.end());
  QueryRun run(join("FULL", "COALESCE(l.window_end, r.window_end), COALESCE(l.k, r.k), l.v, r.w"));
  Rows want = run.rows(kRecords);
  EXPECT_EQ(want.size(), 8u);
  EXPECT_EQ(run.rows(one), want);
  EXPECT_EQ(run.rows(two), want);
}

TEST(WindowJoin, OuterJoinsKeepRowsWithoutAMatchAndNullKeysMatchNothing) {
  EXPECT_EQ(QueryRun(join("LEFT")).rows(kRecords), (Rows{R"({"e":"1970-01-01 00:00:10","k":null,"v":4,"w":null})",
                                                         R"({"e":"1970-01-01 00:00:10","k":"a","v":1,"w":10})",
                                                         R"({"e":"1970-01-01 00:00:10","k":"a","v":2,"w":10})",
                                                         R"({"e":"1970-01-01 00:00:10","k":"b","v":3,"w":null})",
                                                         R"({"e":"1970-01-01 00:00:20","k":"b","v":5,"w":13})",
                                                         R"({"e":"1970-01-01 00:00:20","k":"b","v":5,"w":14})"}));
  EXPECT_EQ(QueryRun(join("RIGHT", "r.window_end, r.k, l.v, r.w")).rows(kRecords),
            (Rows{R"({"e":"1970-01-01 00:00:10","k":null,"v":null,"w":12})",
                  R"({"e":"1970-01-01 00:00:10","k":"a","v":1,"w":10})",
                  R"({"e":"1970-01-01 00:00:10","k":"a","v":2,"w":10})",
                  R"({"e":"1970-01-01 00:00:10","k":"c","v":null,"w":11})",
                  R"({"e":"1970-01-01 00:00:20","k":"b","v":5,"w":13})",
                  R"({"e":"1970-01-01 00:00:20","k":"b","v":5,"w":14})"}));
}

TEST(WindowJoin, JoinsAggregatesOfOneSourceAndConditionsInWhere) {
  std::string per_key =
      "(SELECT k, COUNT(*) AS n, window_start AS ws, window_end AS we FROM TABLE(TUMBLE(TABLE l, "
      "DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY k, window_start, window_end)";
  std::string all =
      "(SELECT MAX(v) AS top, window_start AS ws, window_end AS we FROM TABLE(TUMBLE(TABLE l, "
      "DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY window_start, window_end)";
  std::string script = kTables + "INSERT INTO o SELECT a.we, a.k, a.n, b.top FROM " + per_key + " a, " + all +
                       " b WHERE a.ws = b.ws AND a.we = b.we AND a.n > 1;";
  EXPECT_EQ(QueryRun(script).rows({l(1, "\"a\"", 1), l(2, "\"a\"", 2), l(3, "\"b\"", 9)}),
            Rows{R"({"e":"1970-01-01 00:00:10","k":"a","v":2,"w":9})"});
}

TEST(WindowJoin, OtherConditionsFilterAnInnerJoin) {
  std::string script = join("INNER");
  script.insert(script.size() - 1, " AND l.v + r.w > 11");
  EXPECT_EQ(QueryRun(script).rows(kRecords).size(), 3u);
}

std::string error(const std::string& script) {
  auto job = compile(script);
  return job.ok() ? "" : job.error().message();
}

TEST(WindowJoin, ErrorsNameWhatIsMissing) {
  EXPECT_NE(
      error(kTables + "INSERT INTO o SELECT l.et, l.k, l.v, r.w FROM l LEFT JOIN r ON l.k = r.k;").find("only appends"),
      std::string::npos);
  EXPECT_NE(error(join("INNER", "l.window_end, k, v, w")).find("`k` is ambiguous; write `l.k` or `r.k`"),
            std::string::npos);
  std::string outer = join("LEFT");
  outer.insert(outer.size() - 1, " AND l.v > r.w");
  EXPECT_NE(error(outer).find("an outer join compares columns of both sides with `=`"), std::string::npos);
}

}  // namespace window_join_test
}  // namespace weir::processor
