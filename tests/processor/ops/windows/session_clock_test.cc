#include "processor/ops/windows/session_clock.h"

#include "processor/expr/time_parser.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

using Rows = std::vector<std::string>;

/// Counts the rows of a table or view by windows in Berlin.
std::string counts(const std::string& windows, const std::string& views = "") {
  return "SET 'table.local-time-zone' = 'Europe/Berlin';" + source_table("t", "k INT") +
         sink_table("s TIMESTAMP(3), e TIMESTAMP(3), l TIMESTAMP_LTZ(3), n BIGINT") + views +
         "INSERT INTO o SELECT window_start, window_end, window_time, COUNT(*) FROM TABLE(" + windows +
         ") GROUP BY window_start, window_end, window_time";
}

std::vector<QueryRun::Record> at(const Rows& utc) {
  std::vector<QueryRun::Record> out;
  for (const std::string& time : utc)
    out.push_back({"t", 0, "{\"ts\":" + std::to_string(parse_timestamp(time).value_or(0)) + "}"});
  return out;
}

std::string row(const char* start, const char* end, const char* last, int n) {
  return std::string("{\"s\":\"") + start + "\",\"e\":\"" + end + "\",\"l\":\"" + last +
         "Z\",\"n\":" + std::to_string(n) + "}";
}

const std::string kDays = "TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '1' DAY)";
const std::string kHours = "TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '1' HOUR)";

TEST(SessionClock, ADayBeginsAtMidnightOfTheZone) {
  // The 31st has 23 hours.
  auto records = at({"2024-03-30 22:59:59", "2024-03-30 23:00:00", "2024-03-31 21:59:59", "2024-03-31 22:00:00"});
  const Rows want = {row("2024-03-30 00:00:00", "2024-03-31 00:00:00", "2024-03-30 22:59:59.999", 1),
                     row("2024-03-31 00:00:00", "2024-04-01 00:00:00", "2024-03-31 21:59:59.999", 2),
                     row("2024-04-01 00:00:00", "2024-04-02 00:00:00", "2024-04-01 21:59:59.999", 1)};
  QueryRun run(counts(kDays));
  EXPECT_EQ(run.rows(records), want);
  EXPECT_EQ(run.rows(records, 2), want);
}

TEST(SessionClock, TheHourThatTheClockRepeatsIsOneWindow) {
  Rows got = QueryRun(counts(kHours)).rows(at({"2024-10-27 00:30:00", "2024-10-27 01:30:00", "2024-10-27 02:30:00"}));
  ASSERT_EQ(got.size(), 2u);
  EXPECT_NE(got[0].find("\"s\":\"2024-10-27 02:00:00\""), std::string::npos) << got[0];
  EXPECT_NE(got[0].find("\"n\":2"), std::string::npos) << got[0];
}

TEST(SessionClock, SessionsKeepTheirLength) {
  EXPECT_EQ(QueryRun(counts("SESSION(TABLE t, DESCRIPTOR(et), INTERVAL '1' MINUTE)"))
                .rows(at({"2024-07-01 10:00:00", "2024-07-01 10:00:30"})),
            Rows{row("2024-07-01 12:00:00", "2024-07-01 12:01:30", "2024-07-01 10:01:29.999", 2)});
}

TEST(SessionClock, WindowsOverWindowsAndJoins) {
  const std::string
      hours = "CREATE VIEW hours AS SELECT window_start AS s, window_end AS e, window_time AS h FROM TABLE(" + kHours +
              ") GROUP BY window_start, window_end, window_time;";
  const std::string pairs = "CREATE VIEW pairs AS SELECT a.window_time AS h FROM (SELECT * FROM TABLE(" + kHours +
                            ")) a JOIN (SELECT * FROM TABLE(" + kHours +
                            ")) b ON a.k = b.k AND a.window_start = b.window_start AND a.window_end = b.window_end;";
  auto records = at({"2024-03-30 22:59:59", "2024-03-30 23:00:00", "2024-03-30 23:10:00", "2024-03-31 21:59:59"});
  for (auto& r : records) r.value.insert(1, "\"k\":1,");
  auto want = [](int second) {
    return Rows{row("2024-03-30 00:00:00", "2024-03-31 00:00:00", "2024-03-30 22:59:59.999", 1),
                row("2024-03-31 00:00:00", "2024-04-01 00:00:00", "2024-03-31 21:59:59.999", second)};
  };
  QueryRun of_hours(counts("TUMBLE(TABLE hours, DESCRIPTOR(h), INTERVAL '1' DAY)", hours));
  QueryRun of_pairs(counts("TUMBLE(TABLE pairs, DESCRIPTOR(h), INTERVAL '1' DAY)", pairs));
  for (size_t restart_every : {0, 1, 3}) {
    EXPECT_EQ(of_hours.rows(records, restart_every), want(2));
    EXPECT_EQ(of_pairs.rows(records, restart_every), want(5));
  }
}

TEST(SessionClock, TheTimeOfARecordIsTheEndOfItsWindow) {
  JobCore core(std::make_shared<const CompiledJob>(QueryRun(counts(kDays)).job()));
  core.set_partitions(0, {PartitionProgress{}});
  EXPECT_TRUE(core.add_records(0, 0, {{0, at({"2024-03-31 12:00:00"})[0].value}}).ok());
  EXPECT_TRUE(core.end_partition(0, 0).ok());
  auto rows = core.take_output();
  ASSERT_EQ(rows.size(), 1u);
  EXPECT_EQ(rows[0].window_end_ms, parse_timestamp("2024-03-31 22:00:00"));
}

}  // namespace
}  // namespace weir::processor
