// The rules of watermarks, lateness and windows, through JobCore, whose inputs are records and whose outputs are JSON.
#include "processor/ops/windows/window_aggregate.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"
#include "processor/job/core/job_core.h"
#include "processor/keys/value_set.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

std::shared_ptr<const CompiledJob> window_job(const std::string& select, const std::string& columns,
                                              const std::string& tvf, const std::string& where = "") {
  auto r = compile(
      "CREATE TABLE ev (ts BIGINT, k STRING, v BIGINT, d DOUBLE, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK "
      "FOR et AS et - INTERVAL '5' SECOND) "
      "WITH ('connector'='kafka','topic'='in','format'='json');"
      "CREATE TABLE o (" +
      columns +
      ") WITH ('connector'='kafka','topic'='out','format'='json');"
      "INSERT INTO o SELECT " +
      select + " FROM TABLE(" + tvf + ") " + where + " GROUP BY window_start, window_end, k;");
  CHECK(r.ok(), r.ok() ? "" : r.error().message().c_str());
  return std::make_shared<const CompiledJob>(std::move(*r));
}

const std::string kTumble = "TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '10' SECOND)";
std::shared_ptr<const CompiledJob> counting_job(const std::string& where = "") {
  return window_job("window_end, k, COUNT(*)", "e TIMESTAMP(3), k STRING, n BIGINT", kTumble, where);
}

struct Core {
  JobCore core;
  std::vector<Offset> next;
  explicit Core(std::shared_ptr<const CompiledJob> j, size_t partitions = 1)
      : core(std::move(j), {.keep_late = true}), next(partitions) {
    core.set_partitions(0, std::vector<PartitionProgress>(partitions));
  }
  /// One record; what fired.
  std::vector<std::string> add(int64_t ts, const std::string& k = "a", PartitionId p = 0,
                               const std::string& more = "") {
    std::string r = "{\"ts\":" + std::to_string(ts) + ",\"k\":\"" + k + "\"" + more + "}";
    Status s = core.add_records(0, p, {{next[static_cast<size_t>(p)]++, r}});
    EXPECT_TRUE(s.ok()) << (s.ok() ? "" : s.error().message());
    return take();
  }
  std::vector<std::string> end(PartitionId p = 0) {
    EXPECT_TRUE(core.end_partition(0, p).ok());
    return take();
  }
  std::vector<std::string> take() {
    std::vector<std::string> out;
    for (OutputRow& r : core.take_output()) out.push_back(r.value);
    return out;
  }
};

using Rows = std::vector<std::string>;

TEST(Window, FiresWithTheRecordThatMovesTheWatermarkToItsLastMillisecond) {
  Core c(counting_job());
  EXPECT_EQ(c.add(9999), Rows{});
  EXPECT_EQ(c.add(14'998), Rows{});
  EXPECT_EQ(c.add(9998), Rows{});  // W = 9998: in time
  EXPECT_EQ(c.add(14'999), (Rows{R"({"e":"1970-01-01 00:00:10","k":"a","n":2})"}));
  EXPECT_EQ(c.add(9997), Rows{});  // late
  EXPECT_EQ(c.core.stats().rows_late, 1);
  auto late = c.core.take_late();
  ASSERT_EQ(late.size(), 1u);
  EXPECT_EQ(late[0].offset, 4);
  EXPECT_EQ(c.end(), (Rows{R"({"e":"1970-01-01 00:00:20","k":"a","n":2})"}));
  EXPECT_TRUE(c.core.finished());
}

TEST(Window, RecordIsJudgedByItsPredecessorsOnly) {
  Core c(counting_job());
  // One batch: the closing record, then one that is late by it, then one in the next window.
  Status s = c.core.add_records(0, 0,
                                {{0, R"({"ts":1000,"k":"a"})"},
                                 {1, R"({"ts":60000,"k":"a"})"},
                                 {2, R"({"ts":1001,"k":"a"})"},
                                 {3, R"({"ts":60001,"k":"a"})"}});
  ASSERT_TRUE(s.ok());
  EXPECT_EQ(c.take(), (Rows{R"({"e":"1970-01-01 00:00:10","k":"a","n":1})"}));
  EXPECT_EQ(c.core.stats().rows_late, 1);
}

TEST(Window, FilteredAndLateRecordsMoveTheWatermark) {
  Core c(counting_job("WHERE k <> 'skip'"));
  EXPECT_EQ(c.add(1000), Rows{});
  EXPECT_EQ(c.add(15'000, "skip").size(), 1u);
}

TEST(Window, FiresAtTheMinimumOverPartitionsAndDropsNothingInOrder) {
  Core c(counting_job(), 2);
  EXPECT_EQ(c.add(100'000, "a", 0), Rows{});
  EXPECT_EQ(c.add(1000, "a", 1), Rows{});  // minutes behind: in order in its partition
  EXPECT_EQ(c.add(50'000, "a", 1), (Rows{R"({"e":"1970-01-01 00:00:10","k":"a","n":1})"}));
  EXPECT_EQ(c.core.stats().rows_late, 0);
  // A record late in its own partition is late though the window is still held open by the other one.
  c.add(60'000, "a", 0);
  EXPECT_EQ(c.core.stats().rows_late, 1);
}

TEST(Window, SilentPartitionHoldsUntilIdleOrEnded) {
  Core c(counting_job(), 2);
  EXPECT_EQ(c.add(1000, "a", 0), Rows{});
  EXPECT_EQ(c.add(100'000, "a", 0), Rows{});
  ASSERT_TRUE(c.core.set_idle(0, 1, true).ok());
  EXPECT_EQ(c.take().size(), 1u);
  // What it brings afterwards for the fired window is late, for an open one it counts.
  EXPECT_EQ(c.add(2000, "a", 1), Rows{});
  EXPECT_EQ(c.core.stats().rows_late, 1);
  EXPECT_EQ(c.add(100'001, "a", 1), Rows{});
  c.end(0);
  EXPECT_EQ(c.end(1), (Rows{R"({"e":"1970-01-01 00:01:50","k":"a","n":2})"}));
}

TEST(Window, TimesBeforeTheEpochAndOffsets) {
  Core c(window_job("window_start, k, COUNT(*)", "s TIMESTAMP(3), k STRING, n BIGINT",
                    "TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '10' SECOND, INTERVAL '3' SECOND)"));
  c.add(-1);
  c.add(2999);
  c.add(3000);
  EXPECT_EQ(c.end(),
            (Rows{R"({"s":"1969-12-31 23:59:53","k":"a","n":2})", R"({"s":"1970-01-01 00:00:03","k":"a","n":1})"}));
}

TEST(Window, LateForSomeHopsCountsInTheOthers) {
  Core c(window_job("window_end, k, COUNT(*)", "e TIMESTAMP(3), k STRING, n BIGINT",
                    "HOP(TABLE ev, DESCRIPTOR(et), INTERVAL '5' SECOND, INTERVAL '10' SECOND)"));
  c.add(1000);
  EXPECT_EQ(c.add(10'000), (Rows{R"({"e":"1970-01-01 00:00:05","k":"a","n":1})"}));  // W = 5000
  c.add(1001);                                                                       // late for :05, in time for :10
  EXPECT_EQ(c.core.stats().rows_late, 0);
  EXPECT_EQ(c.add(14'999), (Rows{R"({"e":"1970-01-01 00:00:10","k":"a","n":2})"}));
  c.add(1002);
  EXPECT_EQ(c.core.stats().rows_late, 1);
}

TEST(Window, CumulateRepeatsAKeyInEveryStep) {
  Core c(window_job("window_start, window_end, k, COUNT(*)", "s TIMESTAMP(3), e TIMESTAMP(3), k STRING, n BIGINT",
                    "CUMULATE(TABLE ev, DESCRIPTOR(et), INTERVAL '10' SECOND, INTERVAL '30' SECOND)"));
  c.add(11'000);
  Rows rows = c.add(31'000);
  for (std::string& r : c.end()) rows.push_back(r);
  ASSERT_EQ(rows.size(), 5u);
  EXPECT_EQ(rows[0], R"({"s":"1970-01-01 00:00:00","e":"1970-01-01 00:00:20","k":"a","n":1})");
  EXPECT_EQ(rows[4], R"({"s":"1970-01-01 00:00:30","e":"1970-01-01 00:01:00","k":"a","n":1})");
}

TEST(Window, NullEventTimeEndsTheJobWithItsPlace) {
  Core c(counting_job());
  Status s = c.core.add_records(0, 0, {{0, R"({"ts":1})"}, {1, R"({"k":"x"})"}});
  EXPECT_EQ(s.error().detail, "in/0/1: the event time `et` is null");
}

TEST(Window, RowsThatWhereLeavesOutMayLackTheEventTime) {
  Core c(counting_job("WHERE ts IS NOT NULL AND k = 'a'"));
  Status s = c.core.add_records(
      0, 0, {{0, R"({"ts":1,"k":"a"})"}, {1, R"({"k":"a"})"}, {2, R"({"ts":null})"}, {3, R"({"ts":2,"k":"a"})"}});
  ASSERT_TRUE(s.ok()) << s.error().message();
  EXPECT_EQ(c.end(), (Rows{R"({"e":"1970-01-01 00:00:10","k":"a","n":2})"}));
}

TEST(Window, RecordsBeforeTheEpochLieInTheWindowThatHoldsThem) {
  auto rows = [](const std::string& tvf, std::vector<int64_t> times) {
    Core c(window_job("window_start, COUNT(*)", "s TIMESTAMP(3), n BIGINT", tvf));
    Rows out;
    for (int64_t t : times)
      for (std::string& r : c.add(t)) out.push_back(r);
    for (std::string& r : c.end()) out.push_back(r);
    return out;
  };
  EXPECT_EQ(rows(kTumble, {-15'000, -10'000, -1, 0}),
            (Rows{R"({"s":"1969-12-31 23:59:40","n":1})", R"({"s":"1969-12-31 23:59:50","n":2})",
                  R"({"s":"1970-01-01 00:00:00","n":1})"}));
  EXPECT_EQ(rows("TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '1' DAY, INTERVAL '8' HOUR)", {-1, 0, 1'700'000'000'000}),
            (Rows{R"({"s":"1969-12-31 08:00:00","n":2})", R"({"s":"2023-11-14 08:00:00","n":1})"}));
  EXPECT_EQ(rows("TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '1' DAY, INTERVAL '-8' HOUR)", {-1, 0}),
            (Rows{R"({"s":"1969-12-31 16:00:00","n":2})"}));
  EXPECT_EQ(rows("HOP(TABLE ev, DESCRIPTOR(et), INTERVAL '5' SECOND, INTERVAL '10' SECOND)", {-1}),
            (Rows{R"({"s":"1969-12-31 23:59:50","n":1})", R"({"s":"1969-12-31 23:59:55","n":1})"}));
}

TEST(Window, EveryObjectOfAnArrayIsARow) {
  // More objects than a batch holds, so that the batch is run in the middle of the record.
  std::string record = "[";
  for (int i = 0; i < 5000; ++i)
    record += (i ? ",{\"ts\":1,\"k\":\"key-" : "{\"ts\":1,\"k\":\"key-") + std::to_string(i % 2) + "\"}";
  Core c(counting_job());
  ASSERT_TRUE(c.core.add_records(0, 0, {{0, record + "]"}}).ok());
  EXPECT_EQ(c.end(), (Rows{R"({"e":"1970-01-01 00:00:10","k":"key-0","n":2500})",
                           R"({"e":"1970-01-01 00:00:10","k":"key-1","n":2500})"}));
}

TEST(Window, NullKeyIsAGroupAndOutputIsOrdered) {
  Core c(counting_job());
  for (const char* k : {"b", "a", "ab"}) c.add(1, k);
  ASSERT_TRUE(c.core.add_records(0, 0, {{3, R"({"ts":2})"}, {4, R"({"ts":3,"k":null})"}}).ok());
  Rows rows = c.end();
  ASSERT_EQ(rows.size(), 4u);
  EXPECT_EQ(rows[0], R"({"e":"1970-01-01 00:00:10","k":null,"n":2})");
  EXPECT_EQ(rows[1].find("\"k\":\"a\"") != std::string::npos, true);
  EXPECT_EQ(rows[3].find("\"k\":\"b\"") != std::string::npos, true);
}

TEST(Window, AggregatesOverHavingAndArithmetic) {
  Core c(window_job(
      "k, COUNT(*) FILTER (WHERE v > 1) * 1.0 / COUNT(*), SUM(DISTINCT v), AVG(d), MIN(k), MAX(CAST(v AS STRING)), "
      "SUM(v / (v - 1)) FILTER (WHERE v > 1)",
      "k STRING, r DOUBLE, s BIGINT, d DOUBLE, m STRING, x STRING, g BIGINT", kTumble));
  for (int v : {1, 2, 2, 10}) c.add(v, "a", 0, ",\"v\":" + std::to_string(v) + ",\"d\":0.5");
  EXPECT_EQ(c.end(), (Rows{R"({"k":"a","r":0.75,"s":13,"d":0.5,"m":"a","x":"2","g":5})"}));
}

TEST(Checkpoint, RefusesDamageAndOtherScripts) {
  auto j = counting_job();
  Core c(j);
  for (int i = 0; i < 20; ++i) c.add(i * 100, std::string(1, static_cast<char>('a' + i % 5)));
  Buffer good = c.core.checkpoint();
  EXPECT_TRUE(JobCore(j).restore(good).ok());
  EXPECT_EQ(JobCore(counting_job("WHERE v > 1")).restore(good).code(), ErrorCode::invalid_argument);
  for (size_t i = 0; i < good.size(); ++i) {
    Buffer bad = Buffer::copy_of(good.bytes());
    bad.data()[i] ^= 0x10;
    EXPECT_FALSE(JobCore(j).restore(bad).ok()) << i;
    EXPECT_FALSE(JobCore(j).restore(good.slice(0, i)).ok()) << i;
  }
}

/// Random records over partitions, all kinds of aggregates: any interleaving, cut and restart gives the same rows in
/// the same order.
class Determinism : public testing::TestWithParam<const char*> {};

TEST_P(Determinism, RowsDependOnTheLogsAlone) {
  auto j = window_job(
      "window_end, k, COUNT(*), SUM(v), AVG(d), SUM(d), MIN(k), MAX(d), PERCENTILE(d, 0.9), COUNT(DISTINCT v), "
      "COUNT(DISTINCT CAST(v AS STRING)), SUM(DISTINCT d)",
      "e TIMESTAMP(3), k STRING, n BIGINT, s BIGINT, a DOUBLE, sd DOUBLE, m STRING, x DOUBLE, p DOUBLE, u BIGINT, us "
      "BIGINT, ds DOUBLE",
      GetParam());
  SplitMix64 random(99);
  constexpr size_t kPartitions = 3, kRecords = 400;
  std::vector<std::vector<std::string>> log(kPartitions);
  for (size_t p = 0; p < kPartitions; ++p)
    for (size_t i = 0; i < kRecords; ++i) {
      int64_t ts = static_cast<int64_t>(i * 300 + random.below(9000)) - (random.chance(1, 20) ? 20'000 : 0);
      log[p].push_back("{\"ts\":" + std::to_string(ts) +
                       ",\"k\":" + (random.chance(1, 10) ? "null" : "\"k" + std::to_string(random.below(4)) + "\"") +
                       ",\"v\":" + std::to_string(random.below(50)) + ",\"d\":0." + std::to_string(random.below(1000)) +
                       "}");
    }
  std::vector<std::string> want;
  for (uint64_t seed = 0; seed < 40; ++seed) {
    SplitMix64 chaos(seed);
    auto core = std::make_unique<JobCore>(j);
    std::vector<PartitionProgress> progress(kPartitions);
    for (auto& p : progress) p.end_offset = kRecords;
    core->set_partitions(0, progress);
    std::vector<std::string> got;
    while (!core->finished()) {
      size_t p = chaos.below(kPartitions);
      auto from = static_cast<size_t>(core->partitions(0)[p].next_offset);
      size_t n = seed == 0 ? kRecords : 1 + chaos.below(60);
      std::vector<JobCore::Record> batch;
      for (size_t i = from; i < std::min(from + n, kRecords); ++i) batch.push_back({static_cast<Offset>(i), log[p][i]});
      ASSERT_TRUE(core->add_records(0, static_cast<PartitionId>(p), batch).ok());
      for (OutputRow& r : core->take_output()) got.push_back(r.value);
      if (seed && chaos.chance(1, 3)) {
        Buffer b = core->checkpoint();
        core = std::make_unique<JobCore>(j);
        ASSERT_TRUE(core->restore(b).ok());
      }
    }
    if (seed == 0) want = got;
    ASSERT_EQ(got, want) << "seed " << seed;
  }
  EXPECT_GT(want.size(), 50u);
}

INSTANTIATE_TEST_SUITE_P(
    Windows, Determinism,
    testing::Values("TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '10' SECOND)",
                    "HOP(TABLE ev, DESCRIPTOR(et), INTERVAL '5' SECOND, INTERVAL '20' SECOND)",
                    "CUMULATE(TABLE ev, DESCRIPTOR(et), INTERVAL '5' SECOND, INTERVAL '20' SECOND)",
                    "SESSION(TABLE ev PARTITION BY k, DESCRIPTOR(et), INTERVAL '0.2' SECOND)",
                    "SESSION(TABLE ev PARTITION BY k, DESCRIPTOR(et), INTERVAL '1' SECOND)",
                    "SESSION(TABLE ev, DESCRIPTOR(et), INTERVAL '0.1' SECOND)"));

TEST(ValueBag, PercentilesOfRunsAreThoseOfTheSortedValues) {
  SplitMix64 random(5);
  for (auto [n, values] : std::vector<std::pair<size_t, uint64_t>>{
           {1, 200}, {2, 200}, {3, 200}, {10, 200}, {1000, 200}, {5000, 200}, {1500, 1'000'000}, {9000, 5000}}) {
    ValueBag bag, left, right;
    std::vector<double> all;
    for (size_t i = 0; i < n; ++i) {
      auto v = static_cast<double>(random.below(values));
      all.push_back(v);
      bag.add(v);
      (i % 3 ? left : right).add(v);
    }
    std::sort(all.begin(), all.end());
    left.merge(right);
    for (double p : {0.0, 0.25, 0.5, 0.95, 1.0}) {
      double position = static_cast<double>(n - 1) * p;
      auto low = static_cast<size_t>(position);
      double want = all[low] + (low + 1 < n ? (all[low + 1] - all[low]) * (position - static_cast<double>(low)) : 0);
      EXPECT_NEAR(bag.percentile(p), want, 1e-9);
      EXPECT_NEAR(left.percentile(p), want, 1e-9);
    }
  }
}

TEST(ValueBag, ItsAccountHoldsItsBytesWhateverSortsIt) {
  int64_t account = 0;
  {
    SplitMix64 random(6);
    ValueBag bag(&account), other(&account);
    auto right = [&] { return account == static_cast<int64_t>(bag.bytes() + other.bytes()); };
    for (int i = 0; i < 5000; ++i) {
      bag.add(static_cast<double>(random.below(i < 500 ? 400 : 4000)));
      if (i % 3 == 0) other.add(1);
      ASSERT_TRUE(right()) << i;
      if (i % 50 == 7) bag.percentile(0.5);
      if (i % 50 == 9) bag.runs();
      if (i % 100 == 11) bag.merge(other);
      ASSERT_TRUE(right()) << i;
    }
    EXPECT_GT(account, 0);
  }
  EXPECT_EQ(account, 0);
}

TEST(ValueBag, RunsAreReadBackInOrderOnly) {
  ValueBag bag;
  EXPECT_TRUE(bag.append_run(1, 2));
  EXPECT_FALSE(bag.append_run(1, 2));
  EXPECT_FALSE(bag.append_run(0.5, 2));
  EXPECT_FALSE(bag.append_run(2, 0));
  EXPECT_TRUE(bag.append_run(3, 1));
  EXPECT_EQ(bag.size(), 3u);
  EXPECT_EQ(bag.percentile(1), 3);
}

TEST(StateBytes, AreTheSameAfterARestartAndZeroWhenAllHasFired) {
  for (const char* tvf : {"TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '10' SECOND)",
                          "HOP(TABLE ev, DESCRIPTOR(et), INTERVAL '5' SECOND, INTERVAL '20' SECOND)",
                          "SESSION(TABLE ev PARTITION BY k, DESCRIPTOR(et), INTERVAL '1' SECOND)"}) {
    auto j = window_job("k, PERCENTILE(v, 0.9), COUNT(DISTINCT v), MAX(k), SUM(d)",
                        "k STRING, p DOUBLE, u BIGINT, m STRING, s DOUBLE", tvf);
    Core c(j);
    SplitMix64 random(3);
    for (int i = 0; i < 3000; ++i) {
      c.add(i * 20, std::string(random.below(9) + 1, 'k'), 0, ",\"v\":" + std::to_string(random.below(300)));
      ASSERT_GT(c.core.stats().state_bytes, 0) << i;
      if (i % 100 != 50) continue;
      // Writing a checkpoint sorts what PERCENTILE keeps.
      Buffer b = c.core.checkpoint();
      JobCore restored(j);
      ASSERT_TRUE(restored.restore(b).ok());
      ASSERT_EQ(restored.stats().state_bytes, c.core.stats().state_bytes) << i;
    }
    c.end();
    EXPECT_EQ(c.core.stats().state_bytes, 0) << tvf;
    EXPECT_EQ(c.core.stats().groups, 0);
  }
}

TEST(StringDictionary, GivesTheSameIdsInBlocksAsOneByOne) {
  StringDictionary one, blocks;
  SplitMix64 random(7);
  std::vector<std::string> texts;
  for (int i = 0; i < 1000; ++i)
    texts.push_back(std::string(random.below(20), 'x') + std::to_string(random.below(300)));
  for (size_t i = 0; i < texts.size(); i += 50) {
    std::string_view block[50];
    uint32_t ids[50];
    std::copy_n(texts.begin() + static_cast<ptrdiff_t>(i), 50, block);
    blocks.ids_of(block, 50, ids);
    for (size_t k = 0; k < 50; ++k) {
      EXPECT_EQ(ids[k], one.id_of(block[k]));
      EXPECT_EQ(blocks.text(ids[k]), block[k]);
    }
  }
}

TEST(StringDictionary, TellsTextsApartThatDifferOnlyInTheirLength) {
  StringDictionary texts;
  const std::string zeros(300, '\0');
  for (int round = 0; round < 2; ++round)
    for (uint32_t size = 0; size < zeros.size(); ++size)
      ASSERT_EQ(texts.id_of(std::string_view(zeros).substr(0, size)), size);
}

TEST(StringDictionary, SweepKeepsWhatIsInUse) {
  // More than a megabyte of strings through a window: the dictionary is swept when windows go.
  Core c(
      window_job("k, COUNT(DISTINCT CAST(v AS STRING) || "
                 "'-a-long-text-that-fills-the-dictionary-a-long-text-that-fills-the-dictionary')",
                 "k STRING, n BIGINT", kTumble));
  int64_t high = 0;
  for (int w = 0; w < 30; ++w) {
    for (int i = 0; i < 1000; ++i) c.add(w * 10'000 + i, "a", 0, ",\"v\":" + std::to_string(w * 1000 + i));
    high = std::max(high, c.core.stats().state_bytes);
  }
  EXPECT_EQ(c.end(), (Rows{R"({"k":"a","n":1000})", R"({"k":"a","n":1000})"}));
  EXPECT_LT(high, 2'500'000);
}

}  // namespace
}  // namespace weir::processor
