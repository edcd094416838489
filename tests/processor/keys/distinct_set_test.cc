#include "processor/keys/distinct_set.h"

#include <gtest/gtest.h>

#include <set>

#include "base/util/rng.h"
#include "tests/processor/job/job_world.h"

namespace weir::processor {
namespace {

/// A set, what it should hold, and the sum of the changes that it has reported.
struct CheckedSet {
  void add(int64_t from, uint64_t range, size_t count, SplitMix64& random) {
    for (size_t i = 0; i < count; ++i) {
      model.push_back(static_cast<uint64_t>(from) + random.below(range));
      bytes += set.insert(model.back());
    }
  }
  void merge(const CheckedSet& other) {
    bytes += set.merge(other.set);
    model.insert(model.end(), other.model.begin(), other.model.end());
  }
  void check() const {
    std::vector<uint64_t> found;
    set.each([&](uint64_t v) { found.push_back(v); });
    std::ranges::sort(found);
    const std::set<uint64_t> wanted(model.begin(), model.end());
    EXPECT_TRUE(std::ranges::equal(found, wanted));
    EXPECT_EQ(set.size(), wanted.size());
    EXPECT_EQ(set.bytes(), bytes);
  }
  bool is_bitmap() const { return bytes < 5 * static_cast<int64_t>(set.size()); }

  DistinctSet set;
  std::vector<uint64_t> model;
  int64_t bytes = 0;
};

TEST(DistinctSet, IsABitmapOnlyForManyValuesThatLieCloseTogether) {
  struct Case {
    int64_t from;
    uint64_t range;
    size_t count;
    bool bitmap;
  };
  const Case cases[] = {{0, 100, 1000, false},
                        {0, 20'000, 6000, true},
                        {-10'000, 20'000, 6000, true},
                        {(int64_t{7} << 32) - 10'000, 20'000, 6000, true},
                        {INT64_MAX - 20'000, 20'001, 6000, true},
                        {INT64_MAX - 10'000, 20'000, 6000, false},  // wraps around
                        {0, 1'000'000, 6000, false},
                        {0, 10'000'000, 70'000, true},
                        {0, UINT64_MAX, 6000, false}};
  SplitMix64 random(1);
  for (const Case& c : cases) {
    SCOPED_TRACE(&c - cases);
    CheckedSet s;
    s.add(c.from, c.range, c.count, random);
    EXPECT_EQ(s.is_bitmap(), c.bitmap);
    s.check();
  }
}

TEST(DistinctSet, TellsValuesWithTheSameLowBitsApart) {
  SplitMix64 random(1);
  CheckedSet low, high;
  low.add(0, 10'000, 8000, random);
  high.add(int64_t{1} << 32, 10'000, 8000, random);
  ASSERT_TRUE(low.is_bitmap() && high.is_bitmap());
  high.merge(low);
  high.check();
  low.add(int64_t{1} << 32, 10'000, 10, random);
  low.check();
}

TEST(DistinctSet, MergesEveryKindWithEveryOther) {
  const auto fill = [](CheckedSet& s, uint64_t kind, uint64_t seed) {
    SplitMix64 random(seed);
    if (kind > 0)
      s.add(static_cast<int64_t>(seed) * -3000, kind == 1 ? 1 << 30 : 20'000, kind == 3 ? 6000 : 300, random);
  };
  for (uint64_t kinds = 0; kinds < 16; ++kinds) {
    SCOPED_TRACE(kinds);
    CheckedSet into, from;
    fill(into, kinds / 4, 1);
    fill(from, kinds % 4, 2);
    into.merge(from);
    into.check();
    EXPECT_EQ(into.is_bitmap(), (kinds / 4 == 3 && kinds % 4 != 1) || (kinds % 4 == 3 && kinds / 4 != 1));
  }
}

TEST(DistinctSet, MergesLargeHashTablesIntoABitmapThatStaysOne) {
  SplitMix64 random(1);
  CheckedSet window;
  for (int i = 0; i < 3; ++i) {
    CheckedSet pane;
    pane.add(-500'000, 1'000'000, 5000, random);
    ASSERT_FALSE(pane.is_bitmap());
    window.merge(pane);
    window.add(0, 1'000'000, 10, random);
    EXPECT_TRUE(window.is_bitmap());
  }
  window.check();
}

TEST(DistinctSet, GivesAJobItsResultsAcrossPanesAndACheckpoint) {
  const auto compiled = compile_job(
      "CREATE TABLE t (ts BIGINT, k STRING, v BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH "
      "('connector'='kafka','topic'='in','format'='json');"
      "CREATE TABLE r (n BIGINT, s BIGINT, texts BIGINT) WITH ('connector'='kafka','topic'='out','format'='json');"
      "INSERT INTO r SELECT COUNT(DISTINCT v), SUM(DISTINCT v), COUNT(DISTINCT k) FROM TABLE(HOP(TABLE t, "
      "DESCRIPTOR(et), INTERVAL '1' SECOND, INTERVAL '2' SECOND)) GROUP BY window_start, window_end");
  std::vector<std::string> values;
  for (int64_t pane = 0; pane < 2; ++pane)
    for (int64_t v = -2500; v < 2500; ++v) values.push_back(record(pane * 1000, v, v + pane * 1000));
  // With this value first, the set would not have become a bitmap.
  values.insert(values.begin() + 5000, record(0, 0, 1'000'000));
  std::vector<JobCore::Record> records;
  records.reserve(values.size());
  for (const std::string& value : values) records.push_back({std::ssize(records), value});
  JobCore before(compiled), after(compiled);
  before.set_partitions(0, {PartitionProgress{}});
  ASSERT_TRUE(before.add_records(0, 0, records).ok());
  EXPECT_EQ(before.take_output().at(0).value, R"({"n":5001,"s":997500,"texts":5000})");
  ASSERT_TRUE(after.restore(before.checkpoint()).ok());
  EXPECT_EQ(after.stats().state_bytes, before.stats().state_bytes);
  ASSERT_TRUE(after.end_partition(0, 0).ok());
  EXPECT_EQ(after.take_output().at(0).value, R"({"n":6001,"s":3997000,"texts":5000})");
}

}  // namespace
}  // namespace weir::processor
