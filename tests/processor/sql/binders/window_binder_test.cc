#include "processor/sql/binders/window_binder.h"

#include <gtest/gtest.h>

#include "tests/processor/ops/timed_query.h"

namespace weir::processor {
namespace {

using Rows = std::vector<std::string>;

const std::string kTenSeconds = " FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '10' SECOND)) AS w ";
const std::string kByWindow = " GROUP BY window_start, window_end";

/// The rows of a query over one record a second, for 17 seconds.
Rows of_17_seconds(const std::string& select) {
  std::vector<TimedQuery::Record> records(17);
  for (size_t i = 0; i < records.size(); ++i) records[i] = {static_cast<int>(i) * 1000, static_cast<int>(i)};
  TimedQuery query(select);
  EXPECT_EQ(query.add(records).end().error, "");
  return query.rows;
}

std::string refusal_of_window(const std::string& select) {
  const auto job = compile_any(source_table("t", "v INT") + select);
  return job ? "" : job.error().detail;
}

TEST(WindowBinder, WhereAndAggregatesReadTheWindowOfEachRow) {
  EXPECT_EQ(of_17_seconds("SELECT COUNT(*) AS n" + kTenSeconds +
                          "WHERE w.window_start >= TIMESTAMP '1970-01-01 00:00:10'" + kByWindow),
            Rows{R"({"n":7})"});
  const std::string in_last_seconds =
      "SELECT COUNT(*) FILTER (WHERE CAST(et AS TIMESTAMP(3)) >= window_end - INTERVAL '5' SECOND) AS n";
  EXPECT_EQ(of_17_seconds(in_last_seconds + kTenSeconds + kByWindow), (Rows{R"({"n":5})", R"({"n":2})"}));
  EXPECT_EQ(of_17_seconds(in_last_seconds +
                          " FROM TABLE(HOP(TABLE t, DESCRIPTOR(et), INTERVAL '10' SECOND, INTERVAL '20' SECOND))" +
                          kByWindow),
            (Rows{R"({"n":5})", R"({"n":2})", R"({"n":0})"}));
}

TEST(WindowBinder, TheWindowsAreTheSameIfTheirRowsReadThem) {
  for (const std::string zone : {"UTC", "Asia/Shanghai"}) {
    std::string select = "SET 'table.local-time-zone' = '" + zone;
    select += "'; SELECT window_start, window_end, window_time, SUM(v) AS s" + kTenSeconds;
    const std::string groups = kByWindow + ", window_time";
    const Rows plain = of_17_seconds(select + groups);
    select += "WHERE window_end > window_start";
    EXPECT_EQ(plain.size(), 2U);
    EXPECT_EQ(of_17_seconds(select + groups), plain);
  }
}

TEST(WindowBinder, AColumnOfTheTableKeepsItsMeaningInWhere) {
  EXPECT_EQ(of_17_seconds("SELECT COUNT(*) AS n FROM TABLE(TUMBLE((SELECT et, v AS window_start FROM t), "
                          "DESCRIPTOR(et), INTERVAL '10' SECOND)) WHERE window_start > 13" +
                          kByWindow),
            Rows{R"({"n":3})"});
}

TEST(WindowBinder, ASubqueryIsTheTableOfAWindow) {
  const std::string count =
      "SELECT COUNT(*) AS n FROM TABLE(TUMBLE((SELECT et FROM few WHERE v > 1), DESCRIPTOR(et), INTERVAL '1' HOUR))" +
      kByWindow;
  EXPECT_EQ(of_17_seconds("WITH few AS (SELECT * FROM t WHERE v < 5) " + count + " UNION ALL " + count),
            (Rows{R"({"n":3})", R"({"n":3})"}));
}

TEST(WindowBinder, ARefusalSaysWhatToWriteInstead) {
  const std::pair<std::string, std::string> refusals[] = {
      {"SELECT COUNT(*) FROM TABLE(SESSION(TABLE t, DESCRIPTOR(et), INTERVAL '1' SECOND)) WHERE window_end > "
       "window_start" +
           kByWindow,
       "with HAVING"},
      {"SELECT SUM(COUNT(*)) OVER (ORDER BY window_time)" + kTenSeconds + kByWindow, "group in a subquery"},
      {"SELECT SUM(v) OVER (ORDER BY v) FROM t", "order by the column of the WATERMARK"}};
  for (const auto& [select, advice] : refusals)
    EXPECT_NE(refusal_of_window(select).find(advice), std::string::npos) << refusal_of_window(select);
}

}  // namespace
}  // namespace weir::processor
