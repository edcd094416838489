#include "processor/ops/rows/over_aggregate.h"

#include <gtest/gtest.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace over_aggregate_test {

using Rows = std::vector<std::string>;
using Records = std::vector<QueryRun::Record>;

std::string over(const std::string& aggregate, const std::string& frame = "", const std::string& type = "BIGINT") {
  return source_table("s", "k STRING, v BIGINT, t STRING", "2") + sink_table("ts BIGINT, k STRING, a " + type) +
         "INSERT INTO o SELECT ts, k, " + aggregate + " OVER (PARTITION BY k ORDER BY et " + frame + ") FROM s;";
}

QueryRun::Record s(int64_t ts, const std::string& k, int64_t v, PartitionId p = 0) {
  return {"s", p,
          "{\"ts\":" + std::to_string(ts) + ",\"k\":\"" + k + "\",\"v\":" + std::to_string(v) + ",\"t\":\"t" +
              std::to_string(v) + "\"}"};
}

/// "ts k a", without the quotes of JSON.
Rows run(const std::string& script, const Records& records, size_t restart_every = 0) {
  Rows out;
  for (const std::string& row : QueryRun(script).rows(records, restart_every)) {
    std::string text;
    for (const char* name : {"\"ts\":", ",\"k\":", ",\"a\":"}) {
      size_t from = row.find(name) + std::string(name).size(), end = row.find_first_of(",}", from);
      text += (text.empty() ? "" : " ") + row.substr(from, end - from);
    }
    std::erase(text, '"');
    out.push_back(text);
  }
  return out;
}

const Records kRecords = {s(1000, "a", 1),  s(3000, "a", 2),  s(2000, "a", 4), s(2000, "b", 8),
                          s(3000, "a", 16), s(6000, "a", 32), s(500, "a", 64)};

TEST(OverAggregate, RunningSumInTheOrderOfTime) {
  Rows want = {"1000 a 1", "2000 a 5", "2000 b 8", "3000 a 23", "3000 a 23", "6000 a 55"};
  EXPECT_EQ(run(over("SUM(v)"), kRecords), want) << "rows of one time are equal; the last record is late";
  for (size_t every : {1, 2, 5}) EXPECT_EQ(run(over("SUM(v)"), kRecords, every), want);
}

TEST(OverAggregate, FramesOfTimeAndOfRows) {
  EXPECT_EQ(run(over("SUM(v)", "RANGE BETWEEN INTERVAL '1' SECOND PRECEDING AND CURRENT ROW"), kRecords),
            (Rows{"1000 a 1", "2000 a 5", "2000 b 8", "3000 a 22", "3000 a 22", "6000 a 32"}));
  Rows rows = {"1000 a 1", "2000 a 5", "2000 b 8", "3000 a 6", "3000 a 18", "6000 a 48"};
  const std::string script = over("SUM(v)", "ROWS BETWEEN 1 PRECEDING AND CURRENT ROW");
  EXPECT_EQ(run(script, kRecords), rows);
  for (size_t every : {1, 3}) EXPECT_EQ(run(script, kRecords, every), rows);
}

TEST(OverAggregate, LongFramesEqualTheSumOfTheirRows) {
  Records records;
  for (int64_t i = 0; i < 5000; ++i) records.push_back(s(i * 10, "a", i % 97));
  Rows got = run(over("SUM(v)", "ROWS BETWEEN 49 PRECEDING AND CURRENT ROW"), records);
  ASSERT_EQ(got.size(), 5000u);
  int64_t sum = 0;
  for (int64_t i = 0; i < 5000; ++i) {
    sum += i % 97 - (i >= 50 ? (i - 50) % 97 : 0);
    ASSERT_EQ(got[static_cast<size_t>(i)], std::to_string(i * 10) + " a " + std::to_string(sum));
  }
}

TEST(OverAggregate, TextsAndRowsOfOneTimeBeyondABatch) {
  Records records;
  for (int64_t i = 0; i < 5000; ++i) records.push_back(s(1000, "a", i % 10));
  Rows got = run(over("MAX(t)", "", "STRING"), records);
  ASSERT_EQ(got.size(), 5000u);
  for (const std::string& row : got) ASSERT_EQ(row, "1000 a t9");
}

TEST(OverAggregate, ForgetsPartitionsThatAreSilent) {
  QueryRun query(over("COUNT(*)", "RANGE BETWEEN INTERVAL '1' SECOND PRECEDING AND CURRENT ROW"));
  JobCore core(std::make_shared<const CompiledJob>(query.job()));
  core.set_partitions(0, std::vector<PartitionProgress>(1));
  for (int64_t i = 0; i < 500; ++i)
    ASSERT_TRUE(core.add_records(0, 0, {{i, s(i * 1000, "k" + std::to_string(i), 1).value}}).ok());
  EXPECT_LT(core.stats().groups, 10);
}

/// ORDER BY without aggregates.
TEST(OverAggregate, SortsAlikeHoweverPartitionsAreInterleaved) {
  const QueryRun query(source_table("s", "k STRING, v BIGINT") + sink_table("v BIGINT") +
                       "INSERT INTO o SELECT v FROM s ORDER BY et, k;");
  const Rows want = {R"({"v":1})", R"({"v":3})", R"({"v":2})", R"({"v":4})"};
  const auto one = s(1000, "a", 1), two = s(1000, "a", 2, 1), three = s(1000, "a", 3), four = s(2000, "a", 4);
  EXPECT_EQ(query.rows({one, two, three, four}), want);
  EXPECT_EQ(query.rows({one, three, two, four}), want);
  EXPECT_EQ(query.rows({two, one, three, four}, 1), want);
}

TEST(OverAggregate, KeepsNothingOfRowsThatItHasSorted) {
  QueryRun query(source_table("s", "k STRING, v BIGINT") + sink_table("v BIGINT") +
                 "INSERT INTO o SELECT v FROM s ORDER BY et, k;");
  JobCore core(std::make_shared<const CompiledJob>(query.job()));
  core.set_partitions(0, std::vector<PartitionProgress>(1));
  for (int64_t i = 0; i < 100; ++i)
    ASSERT_TRUE(core.add_records(0, 0, {{i, s(i * 1000, "k" + std::to_string(i), 1).value}}).ok());
  EXPECT_LT(core.stats().groups, 10);
}

TEST(OverAggregate, NeedsTheEventTime) {
  auto error = [](const std::string& order) {
    auto job = compile(source_table("s", "v BIGINT") + sink_table("a BIGINT") +
                       "INSERT INTO o SELECT SUM(v) OVER (ORDER BY " + order + ") FROM s;");
    return job.ok() ? "" : job.error().message();
  };
  EXPECT_EQ(error("et"), "");
  for (const char* order : {"v", "et DESC", "et, v"})
    EXPECT_NE(error(order).find("needs ORDER BY and the event time"), std::string::npos) << order;
}

}  // namespace over_aggregate_test
}  // namespace weir::processor
