#include "processor/ops/windows/count_window_aggregate.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "processor/plan/explain.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace count_window_aggregate_test {

using Rows = std::vector<std::string>;
using Records = std::vector<QueryRun::Record>;

QueryRun::Record s(int64_t ts, const std::string& k, int64_t v, PartitionId p = 0) {
  return {"s", p, "{\"ts\":" + std::to_string(ts) + ",\"k\":\"" + k + "\",\"v\":" + std::to_string(v) + "}"};
}

std::string query(const std::string& window, const std::string& select = "k, SUM(v)", const std::string& keys = ", k",
                  const std::string& where = "") {
  return source_table("s", "k STRING, v BIGINT", "5") +
         sink_table("a TIMESTAMP(3), b TIMESTAMP(3), k STRING, n BIGINT") +
         "INSERT INTO o SELECT window_start, window_end, " + select + " FROM TABLE(" + window + ") " + where +
         " GROUP BY window_start, window_end" + keys;
}
const std::string kTumble = "TUMBLE_ROWS(TABLE s PARTITION BY k, DESCRIPTOR(et), 2)";

/// "start end k n": the times as seconds.
Rows rows_of(const std::string& script, const Records& records) {
  QueryRun run(script);
  Rows rows = run.rows(records);
  for (size_t every : {1, 2, 3}) EXPECT_EQ(run.rows(records, every), rows) << "restart after " << every;
  for (std::string& row : rows) {
    std::string out;
    for (const char* name : {"\"a\":", "\"b\":", "\"k\":", "\"n\":"}) {
      const size_t from = row.find(name) + 4, end = row.find_first_of(",}", from);
      const std::string value = row.substr(from, end - from);
      out += (out.empty() ? "" : " ") + (value.size() > 18 ? value.substr(18) : value);
    }
    std::erase(out, '"');
    row = out;
  }
  return rows;
}

const Records kRecords = {s(1000, "a", 1),  s(4000, "a", 2),  s(2000, "b", 4),   s(3000, "a", 8),
                          s(5000, "b", 16), s(9000, "a", 32), s(10'000, "b", 64)};

TEST(CountWindow, TumbleCountsEachKeyInTheOrderOfTime) {
  EXPECT_EQ(rows_of(query(kTumble), kRecords), (Rows{"01 03.001 a 9", "02 05.001 b 20", "04 09.001 a 34"}))
      << "the last record of b is alone";
  EXPECT_EQ(rows_of(query("TUMBLE_ROWS(TABLE s, DESCRIPTOR(et), 3)", "'all', SUM(v)", ""), kRecords),
            (Rows{"01 03.001 all 13", "04 09.001 all 50"}));
}

TEST(CountWindow, HopGivesTheLastRows) {
  EXPECT_EQ(rows_of(query("HOP_ROWS(TABLE s PARTITION BY k, DESCRIPTOR(et), 1, 2)"), kRecords),
            (Rows{"01 01.001 a 1", "02 02.001 b 4", "01 03.001 a 9", "03 04.001 a 10", "02 05.001 b 20",
                  "04 09.001 a 34", "05 10.001 b 80"}));
  EXPECT_EQ(rows_of(query("HOP_ROWS(TABLE s, DESCRIPTOR(et), SLIDE => 2, SIZE => 6)", "'all', COUNT(DISTINCT k)", ""),
                    kRecords),
            (Rows{"01 02.001 all 2", "01 04.001 all 2", "01 09.001 all 2"}));
}

TEST(CountWindow, WindowsMayHaveSeveralGroupsAndWhereComesFirst) {
  EXPECT_EQ(rows_of(query("TUMBLE_ROWS(TABLE s, DESCRIPTOR(et), 3)"), kRecords),
            (Rows{"01 03.001 a 9", "01 03.001 b 4", "04 09.001 a 34", "04 09.001 b 16"}));
  EXPECT_EQ(rows_of(query(kTumble, "k, SUM(v)", ", k", "WHERE v <> 8"), kRecords),
            (Rows{"01 04.001 a 3", "02 05.001 b 20"}));
}

TEST(CountWindow, RowsOfOneTimeFillSeveralWindows) {
  const Records records = {s(1000, "a", 1), s(1000, "a", 2), s(1000, "a", 4), s(1000, "a", 8), s(2000, "a", 16)};
  EXPECT_EQ(rows_of(query(kTumble), records), (Rows{"01 01.001 a 3", "01 01.001 a 12"}));
}

TEST(CountWindow, DoesNotDependOnHowPartitionsInterleave) {
  Records one, other;
  for (int64_t i = 0; i < 300; ++i)
    one.push_back(s(i / 3 * 100, i % 7 < 3 ? "a" : "b", i, static_cast<PartitionId>(i % 3)));
  for (PartitionId p : {2, 0, 1})
    std::copy_if(one.begin(), one.end(), std::back_inserter(other), [&](const auto& r) { return r.partition == p; });
  const std::string script = query("HOP_ROWS(TABLE s PARTITION BY k, DESCRIPTOR(et), 5, 20)");
  const Rows rows = QueryRun(script).rows(one);
  EXPECT_EQ(rows.size(), 59u);
  EXPECT_EQ(QueryRun(script).rows(other), rows);
}

TEST(CountWindow, ExplainNamesIt) {
  auto job = compile(query(kTumble));
  ASSERT_TRUE(job.ok());
  EXPECT_NE(plan_text(explain(*job)).find("GROUP BY TUMBLE_ROWS(et, 2 rows), k: SUM(v)"), std::string::npos)
      << plan_text(explain(*job));
}

TEST(CountWindow, Errors) {
  auto error = [](const std::string& window) {
    auto job = compile(query(window));
    return job ? "" : job.error().detail.substr(job.error().detail.find(": ") + 2);
  };
  EXPECT_EQ(error("TUMBLE_ROWS(TABLE s, DESCRIPTOR(et), INTERVAL '1' MINUTE)"),
            "the SIZE of TUMBLE_ROWS is a number of rows, such as 100");
  EXPECT_EQ(error("TUMBLE_ROWS(TABLE s, DESCRIPTOR(et))"), "TUMBLE_ROWS needs its SIZE, a number of rows such as 100");
  EXPECT_EQ(error("HOP_ROWS(TABLE s, DESCRIPTOR(et), 10, 5)"),
            "HOP_ROWS needs a size that is a multiple of the slide; the order is HOP_ROWS(…, slide, size)");
}

}  // namespace count_window_aggregate_test
}  // namespace weir::processor
