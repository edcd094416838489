#include <gtest/gtest.h>

#include <random>

#include <fmt/format.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

std::string over_prices(const std::string& window) {
  return "CREATE TABLE prices (id INT, v BIGINT, ts BIGINT, pt AS PROCTIME(), et AS TO_TIMESTAMP_LTZ(ts, 0), WATERMARK "
         "FOR et AS et - INTERVAL '2' SECOND, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector'='upsert-kafka',"
         "'topic'='prices','key.format'='json','value.format'='json');"
         "CREATE TABLE o (n BIGINT, most BIGINT) WITH ('connector'='kafka','topic'='o','format'='json');"
         "INSERT INTO o SELECT COUNT(*), MAX(v) FROM TABLE(" +
         window + ") GROUP BY window_start, window_end;";
}
constexpr const char* kTenSecondsOfPrices = "TUMBLE(TABLE prices, DESCRIPTOR(et), INTERVAL '10' SECOND)";

/// A value of 0 deletes the row.
QueryRun::Record price_at(int second, int id, int value, PartitionId partition = 0) {
  return {"prices", partition, value == 0 ? "" : fmt::format(R"({{"id":{},"v":{},"ts":{}}})", id, value, second),
          fmt::format(R"({{"id":{}}})", id), value == 0};
}

TEST(HeldChanges, AWindowCountsTheRowsThatAreThereWhenItCloses) {
  const std::vector<QueryRun::Record> records{price_at(1, 1, 9),  price_at(2, 2, 5),  price_at(3, 3, 7),
                                              price_at(4, 1, 0),  price_at(12, 3, 6), price_at(13, 2, 0),
                                              price_at(14, 3, 0), price_at(25, 4, 1)};
  for (const char* settings : {"", "SET 'table.local-time-zone' = 'Europe/Berlin';"})
    for (const size_t every : {0, 1})
      EXPECT_EQ(QueryRun(settings + over_prices(kTenSecondsOfPrices)).rows(records, every),
                (std::vector<std::string>{R"({"n":1,"most":5})", R"({"n":1,"most":1})"}));
}

TEST(HeldChanges, TheSpeedOfThePartitionsChangesNothing) {
  for (const char* window :
       {kTenSecondsOfPrices, "HOP(TABLE prices, DESCRIPTOR(et), INTERVAL '2' SECOND, INTERVAL '10' SECOND)",
        "CUMULATE(TABLE prices, DESCRIPTOR(et), INTERVAL '2' SECOND, INTERVAL '10' SECOND)",
        "SESSION(TABLE prices PARTITION BY id, DESCRIPTOR(et), INTERVAL '3' SECOND)"}) {
    const QueryRun run(over_prices(window));
    for (unsigned seed = 1; seed <= 10; ++seed) {
      std::mt19937 random(seed);
      const auto below = [&](unsigned n) { return static_cast<int>(random() % n); };
      std::vector<QueryRun::Record> records;
      for (int second = 10; second < 90; ++second)
        records.push_back(price_at(second - below(8), below(9), below(6), below(3)));
      const std::vector<std::string> rows = run.rows(records);
      EXPECT_FALSE(rows.empty());
      std::ranges::stable_sort(records, std::greater(), &QueryRun::Record::partition);
      EXPECT_EQ(run.rows(records, 7), rows) << window << ", seed " << seed;
    }
  }
}

TEST(HeldChanges, AWindowByProcessingTimeNeedsNoWatermark) {
  const QueryRun run(over_prices("TUMBLE(TABLE prices, DESCRIPTOR(pt), INTERVAL '1' DAY)"));
  JobCore core(std::make_shared<const CompiledJob>(run.job()));
  core.set_partitions(0, std::vector<PartitionProgress>(1));
  for (Offset offset = 0; const QueryRun::Record& price : {price_at(1, 1, 9), price_at(1, 2, 5), price_at(1, 1, 3)}) {
    JobCore::Record record{offset++, price.value};
    record.key = *price.key;
    ASSERT_TRUE(core.add_records(0, 0, {record}));
  }
  core.set_clock(core.clock_due());
  ASSERT_TRUE(core.advance());
  const std::vector<OutputRow> rows = core.take_output();
  ASSERT_EQ(rows.size(), 1U);
  EXPECT_EQ(rows[0].value, R"({"n":2,"most":5})");
}

TEST(HeldChanges, ChangingRowsCannotBeCounted) {
  const auto job = compile(over_prices("TUMBLE_ROWS(TABLE prices, DESCRIPTOR(et), 10)"));
  ASSERT_FALSE(job.ok());
  EXPECT_NE(job.error().message().find("TUMBLE_ROWS cannot count"), std::string::npos) << job.error().message();
}

}  // namespace
}  // namespace weir::processor
