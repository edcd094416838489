#include "processor/ops/joins/temporal_join.h"

#include <gtest/gtest.h>

#include "tests/processor/query_run.h"

namespace weir::processor {
namespace temporal_join_test {

using Rows = std::vector<std::string>;
using Records = std::vector<QueryRun::Record>;

const std::string kTables =
    source_table("orders", "cur STRING, v BIGINT") +
    "CREATE TABLE rates (cur STRING, rate BIGINT, ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et, "
    "PRIMARY KEY (cur) NOT ENFORCED) WITH "
    "('connector'='upsert-kafka','topic'='rates','key.format'='json','value.format'='json');\n" +
    sink_table("cur STRING, v BIGINT, rate BIGINT");

const std::string kHistory = source_table("history", "cur STRING, rate BIGINT") +
                             "CREATE VIEW last_rates AS SELECT cur, rate, et FROM (SELECT *, ROW_NUMBER() OVER "
                             "(PARTITION BY cur ORDER BY et DESC) AS n FROM history) WHERE n = 1;\n";

std::string join(const std::string& kind, const std::string& table = "rates", const std::string& more = "") {
  return kTables + (table == "rates" ? "" : kHistory) + "INSERT INTO o SELECT o.cur, v, r.rate FROM orders AS o " +
         kind + " JOIN " + table + " FOR SYSTEM_TIME AS OF o.et AS r ON o.cur = r.cur" + more + ";";
}

QueryRun::Record order(int64_t ts, const std::string& cur, int64_t v, PartitionId p = 0) {
  return {"orders", p, "{\"ts\":" + std::to_string(ts) + ",\"cur\":" + cur + ",\"v\":" + std::to_string(v) + "}"};
}
QueryRun::Record rate(int64_t ts, const std::string& cur, int64_t rate, const std::string& topic = "rates") {
  return {topic, 0, "{\"ts\":" + std::to_string(ts) + ",\"cur\":\"" + cur + "\",\"rate\":" + std::to_string(rate) + "}",
          "{\"cur\":\"" + cur + "\"}"};
}
std::string row(const std::string& cur, int64_t v, const std::string& rate) {
  return "{\"cur\":" + cur + ",\"v\":" + std::to_string(v) + ",\"rate\":" + rate + "}";
}

const std::string kEur = "\"EUR\"", kUsd = "\"USD\"";
const Records kOrders = {order(1000, kEur, 1), order(2000, kEur, 2),   order(2999, kEur, 3), order(3000, kEur, 4),
                         order(5000, kUsd, 5), order(6000, "null", 6), order(9000, kEur, 7)};
const Records kRates = {rate(1001, "EUR", 114), rate(3000, "EUR", 116), rate(4000, "USD", 1), rate(9001, "EUR", 119)};
const Rows kInner = {row(kEur, 2, "114"), row(kEur, 3, "114"), row(kEur, 4, "116"), row(kUsd, 5, "1"),
                     row(kEur, 7, "116")};
const Rows kLeft = {row(kEur, 1, "null"), row(kEur, 2, "114"),    row(kEur, 3, "114"), row(kEur, 4, "116"),
                    row(kUsd, 5, "1"),    row("null", 6, "null"), row(kEur, 7, "116")};

/// Either side first, or in turns.
std::vector<Records> interleavings() {
  Records rates_first = kRates, orders_first = kOrders, turns;
  rates_first.insert(rates_first.end(), kOrders.begin(), kOrders.end());
  orders_first.insert(orders_first.end(), kRates.begin(), kRates.end());
  for (size_t i = 0; i < kOrders.size(); ++i) {
    turns.push_back(kOrders[i]);
    if (i < kRates.size()) turns.push_back(kRates[i]);
  }
  return {rates_first, orders_first, turns};
}

TEST(TemporalJoin, FindsTheVersionOfTheRowsTime) {
  for (const Records& records : interleavings()) {
    for (size_t every : {0, 1, 3}) {
      EXPECT_EQ(QueryRun(join("INNER")).rows(records, every), kInner) << "restart after " << every;
      EXPECT_EQ(QueryRun(join("LEFT")).rows(records, every), kLeft) << "restart after " << every;
    }
  }
}

TEST(TemporalJoin, AViewOfTheLastRecordsHasVersions) {
  Records records = kOrders;
  for (QueryRun::Record r : kRates) r.topic = "history", records.push_back(r);
  for (size_t every : {0, 1}) EXPECT_EQ(QueryRun(join("INNER", "last_rates")).rows(records, every), kInner);
}

TEST(TemporalJoin, ANullValueEndsTheLastVersion) {
  QueryRun::Record deletion{"rates", 0, "", "{\"cur\":\"EUR\"}", true};
  Records records = {rate(1000, "EUR", 114), order(1500, kEur, 1), rate(2000, "EUR", 115), deletion,
                     rate(4000, "USD", 1),   order(2500, kEur, 2), order(4000, kEur, 3)};
  Rows want = {row(kEur, 1, "114"), row(kEur, 2, "null"), row(kEur, 3, "null")};
  for (size_t every : {0, 1}) EXPECT_EQ(QueryRun(join("LEFT")).rows(records, every), want);
}

/// As in Flink, a late row is not dropped, but old versions may be gone.
TEST(TemporalJoin, LateRowsFindThePresentVersion) {
  Records records = {rate(1000, "EUR", 1), rate(3000, "EUR", 2), rate(9000, "USD", 9), order(5000, kEur, 1),
                     order(4000, kEur, 2), order(2000, kEur, 3), order(6000, kEur, 4)};
  Rows want = {row(kEur, 1, "2"), row(kEur, 3, "null"), row(kEur, 2, "2"), row(kEur, 4, "2")};
  for (size_t every : {0, 1, 2}) EXPECT_EQ(QueryRun(join("LEFT")).rows(records, every), want);
}

TEST(TemporalJoin, KeepsOneVersionOfEachKey) {
  QueryRun run(join("INNER"));
  JobCore core(std::make_shared<const CompiledJob>(run.job()));
  for (int i : {0, 1}) core.set_partitions(i, std::vector<PartitionProgress>(1));
  const int orders = run.job().inputs[0].table.topic == "orders" ? 0 : 1;
  for (int64_t t = 0; t < 100; ++t) {
    QueryRun::Record r = rate(t * 1000, "EUR", t);
    JobCore::Record record{t, r.value};
    record.key = *r.key;
    ASSERT_TRUE(core.add_records(1 - orders, 0, {record}).ok());
    ASSERT_TRUE(core.add_records(orders, 0, {{t, order(t * 1000, kEur, t).value}}).ok());
  }
  EXPECT_LT(core.stats().groups, 4);
  EXPECT_EQ(core.take_output().size(), 100u);
}

TEST(TemporalJoin, OtherConditionsHoldForTheVersion) {
  Rows want = {row(kEur, 4, "116"), row(kEur, 7, "116")};
  EXPECT_EQ(QueryRun(join("INNER", "rates", " AND r.rate > 114")).rows(interleavings()[0]), want);
  EXPECT_EQ(QueryRun(join("INNER", "rates", " WHERE r.rate > 114 AND v < 9")).rows(interleavings()[1]), want);
}

std::string error(const std::string& script) {
  auto job = compile(script);
  return job.ok() ? "" : job.error().message();
}

TEST(TemporalJoin, SaysWhatItNeeds) {
  auto expect = [](const std::string& script, const std::string& why) {
    EXPECT_NE(error(script).find(why), std::string::npos) << error(script);
  };
  expect(join("FULL"), "is INNER or LEFT");
  expect(join("INNER", "history"), "only a table with versions");
  std::string stamped = join("INNER");
  expect(stamped.insert(stamped.find("rate BIGINT"), "seen AS NOW(), "), "compute it after the join");
  expect(kTables +
             "INSERT INTO o SELECT o.cur, v, r.rate FROM orders AS o JOIN rates FOR SYSTEM_TIME AS OF o.ts AS r ON "
             "o.cur = r.cur;",
         "takes the event time");
  expect(kTables +
             "INSERT INTO o SELECT o.cur, v, r.rate FROM orders AS o JOIN rates FOR SYSTEM_TIME AS OF o.et AS r ON "
             "o.v = r.rate;",
         "the whole key of the versions in ON: `cur` is missing");
}

}  // namespace temporal_join_test
}  // namespace weir::processor
