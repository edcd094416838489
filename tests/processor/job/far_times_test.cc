#include <gtest/gtest.h>

#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

/// Queries that keep rows by their event time, from `t` (ts BIGINT, k STRING, et).
const char* const kQueries[] = {
    "SELECT k, COUNT(*) FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '1' SECOND)) GROUP BY window_start, "
    "window_end, k",
    "SELECT k, COUNT(*) FROM TABLE(HOP(TABLE t, DESCRIPTOR(et), INTERVAL '1' SECOND, INTERVAL '1' HOUR)) GROUP BY "
    "window_start, window_end, k",
    "SELECT k, COUNT(*) FROM TABLE(CUMULATE(TABLE t, DESCRIPTOR(et), INTERVAL '1' SECOND, INTERVAL '1' HOUR)) GROUP "
    "BY window_start, window_end, k",
    "SELECT k, COUNT(*) FROM TABLE(SESSION(TABLE t PARTITION BY k, DESCRIPTOR(et), INTERVAL '1' SECOND)) GROUP BY "
    "window_start, window_end, k",
    "SELECT k, ts FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '1' SECOND))",
    "SELECT k, COUNT(*) OVER (PARTITION BY k ORDER BY et RANGE BETWEEN INTERVAL '1' DAY PRECEDING AND CURRENT ROW) "
    "FROM t",
    "SELECT a.k, b.ts FROM t AS a JOIN t AS b ON a.k = b.k AND b.et BETWEEN a.et - INTERVAL '1' SECOND AND a.et + "
    "INTERVAL '1' DAY",
};

std::shared_ptr<const CompiledJob> timed_job(const std::string& time, const std::string& query) {
  auto compiled = compile("CREATE TABLE t (ts BIGINT, k STRING, et " + time +
                          ", WATERMARK FOR et AS et - INTERVAL '1' SECOND) WITH ('connector'='kafka','topic'='t',"
                          "'format'='json');"
                          "CREATE TABLE o (k STRING, n BIGINT) WITH ('connector'='kafka','topic'='o','format'='json');"
                          "INSERT INTO o " +
                          query + ";");
  EXPECT_TRUE(compiled.ok()) << (compiled.ok() ? "" : compiled.error().message());
  return std::make_shared<const CompiledJob>(std::move(*compiled));
}

constexpr const char* kOfRecord = "TIMESTAMP_LTZ(3) METADATA FROM 'timestamp'";
constexpr int64_t kNow = 1'700'000'000'000, kYear0 = -62'167'219'200'000, kYear9999 = 253'402'300'799'999;

class FarTimes : public ::testing::TestWithParam<const char*> {};

/// A record from another age may close windows, but it neither breaks the job nor takes it long.
TEST_P(FarTimes, BreakNothing) {
  const auto compiled = timed_job(kOfRecord, GetParam());
  for (const int64_t far : {kYear0, int64_t{-1}, int64_t{0}, kYear9999}) {
    auto core = std::make_unique<JobCore>(compiled);
    core->set_partitions(0, {PartitionProgress{}});
    Offset offset = 0;
    for (const int64_t time : {kNow, far, kNow + 1, kNow + 10'000}) {
      const Status added = core->add_records(0, 0,
                                             {{.offset = offset++, .value = R"({"ts":1,"k":"a"})", .timestamp = time}});
      ASSERT_TRUE(added.ok()) << far << ": " << added.error().message();
      while (core->busy()) ASSERT_TRUE(core->resume().ok());
      core->take_output();
      const Buffer checkpoint = core->checkpoint();
      core = std::make_unique<JobCore>(compiled);
      ASSERT_TRUE(core->restore(checkpoint).ok());
    }
  }
}

/// Such a time is no NULL, so the operators would count with it.
TEST_P(FarTimes, ThatAreComputedEndTheJobBeforeTheyOverflow) {
  const auto compiled = timed_job("AS TIMESTAMPADD(DAY, ts, TIMESTAMP '2024-01-01 00:00:00')", GetParam());
  constexpr int64_t kDays = INT64_MAX / 86'400'000;  // as many as fit into an event time
  constexpr int64_t kFirst = -kDays - 19'723;        // the first day that is a time, counted from 2024
  for (const int64_t days :
       {kFirst, kDays, -kDays, kDays / 2, -kDays / 2, kDays / 10, -kDays / 10, int64_t{5'000'000}}) {
    JobCore core(compiled);
    core.set_partitions(0, {PartitionProgress{}});
    Offset offset = 0;
    for (const int64_t ts : {int64_t{1}, days, int64_t{2}}) {
      const std::string record = "{\"k\":\"a\",\"ts\":" + std::to_string(ts) + "}";
      const Status added = core.add_records(0, 0, {{.offset = offset++, .value = record}});
      EXPECT_EQ(added.ok(), ts != days || std::abs(days) <= kDays / 10) << days;
      if (!added) {
        EXPECT_EQ(added.error().detail, "t/0/1: the event time is out of range");
        break;
      }
      while (core.busy()) ASSERT_TRUE(core.resume().ok());
      core.take_output();
    }
  }
}

TEST(FarTimesOfRecords, BeyondTheYear9999AreNoTimes) {
  for (const char* source : {kOfRecord, "AS TO_TIMESTAMP_LTZ(ts, 3)"}) {
    const auto compiled = timed_job(source, kQueries[0]);
    auto add = [&](int64_t time) {
      JobCore core(compiled);
      core.set_partitions(0, {PartitionProgress{}});
      const std::string record = "{\"ts\":" + std::to_string(time) + "}";
      const Status added = core.add_records(0, 0, {{.offset = 0, .value = record, .timestamp = time}});
      return added ? "" : added.error().detail;
    };
    for (const int64_t time : {kYear0, kNow, kYear9999}) EXPECT_EQ(add(time), "");
    for (const int64_t time : {kYear0 - 1, kYear9999 + 1, INT64_MAX, INT64_MIN})
      EXPECT_EQ(add(time), "t/0/0: the event time `et` is null") << source << " " << time;
  }
}

INSTANTIATE_TEST_SUITE_P(Queries, FarTimes, ::testing::ValuesIn(kQueries));

}  // namespace
}  // namespace weir::processor
