#include "processor/ops/rows/first_rows.h"

#include <gtest/gtest.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

using Rows = std::vector<std::string>;

QueryRun::Record s(int64_t ts, const std::string& k, int64_t v, PartitionId p = 0) {
  return {"s", p, "{\"ts\":" + std::to_string(ts) + ",\"k\":\"" + k + "\",\"v\":" + std::to_string(v) + "}"};
}

const std::string kFirst = "(SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY et) AS n FROM s) WHERE n = 1";

TEST(FirstRows, AreTheSameHoweverPartitionsAreInterleaved) {
  const QueryRun query(source_table("s", "k STRING, v BIGINT") + sink_table("k STRING, v BIGINT") +
                       "INSERT INTO o SELECT k, v FROM " + kFirst);
  const Rows want = {R"({"k":"a","v":2})", R"({"k":"b","v":0})"};
  const auto other = s(1000, "b", 0), one = s(1000, "a", 1, 1), two = s(1000, "a", 2);
  EXPECT_EQ(query.rows({other, one, two}), want);
  EXPECT_EQ(query.rows({other, two, one}), want);
  EXPECT_EQ(query.rows({one, other, two}, 1), want);
}

TEST(FirstRows, BelongToTheWindowThatTheyEnd) {
  const QueryRun query(source_table("s", "k STRING, v BIGINT") + sink_table("e TIMESTAMP(3), n BIGINT") +
                       "CREATE VIEW f AS SELECT k, v, et FROM " + kFirst +
                       ";INSERT INTO o SELECT window_end, COUNT(*) FROM TABLE(TUMBLE(TABLE f, DESCRIPTOR(et), INTERVAL "
                       "'1' SECOND)) GROUP BY window_start, window_end;");
  const Rows want = {R"({"e":"1970-01-01 00:00:01","n":2})", R"({"e":"1970-01-01 00:00:02","n":1})"};
  for (size_t every : {0, 1})
    EXPECT_EQ(query.rows({s(999, "a", 1), s(999, "b", 2), s(1000, "a", 3), s(1001, "c", 4)}, every), want);
}

}  // namespace
}  // namespace weir::processor
