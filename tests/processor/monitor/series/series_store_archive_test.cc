#include <gtest/gtest.h>

#include <cmath>
#include <filesystem>

#include "base/util/rng.h"
#include "processor/monitor/series/series_reader.h"

namespace weir::processor {

bool operator==(const Sample& a, const Sample& b);

namespace series_store_archive_test {

constexpr int64_t kNow = 1'700'000'000'000, kStep = 10'000, kDay = 86'400'000;

Labels labels_of(int series) { return {{kMetricName, "m"}, {"n", std::to_string(series)}}; }

/// Series with a copy on disk, beside the same ones that are in memory only.
class ArchivedSeries : public ::testing::Test {
 protected:
  void SetUp() override { SeriesArchive::remove(directory_); }
  void TearDown() override { SeriesArchive::remove(directory_); }

  std::unique_ptr<SeriesStore> make(SeriesLimits limits = {}) {
    auto store = std::make_unique<SeriesStore>(limits);
    store->advance(now_);
    store->keep_in(SeriesArchive::open(directory_, limits.on_disk()).value());
    return store;
  }
  void append(SeriesStore& store, int steps) {
    for (int i = 0; i < steps; ++i, now_ += kStep) {
      for (SeriesStore* s : {&store, &memory_}) {
        s->advance(now_);
        for (int n = 0; n < 20; ++n) s->append(labels_of(n), {now_, std::sin(n + static_cast<double>(now_))});
      }
    }
  }
  static void save(SeriesStore& store) {
    while (store.save(7).value()) {
    }
  }
  void expect_equal(const SeriesStore& store) const {
    const auto want = memory_.select({}, 0, INT64_MAX, SIZE_MAX).value();
    const auto got = store.select({}, 0, INT64_MAX, SIZE_MAX).value();
    ASSERT_EQ(got.size(), want.size());
    for (size_t i = 0; i < want.size(); ++i) {
      EXPECT_EQ(got[i].labels, want[i].labels);
      EXPECT_TRUE(got[i].samples == want[i].samples)
          << i << ": " << got[i].samples.size() << " of " << want[i].samples.size();
    }
  }

  const std::string directory_ = ::testing::TempDir() + "weir-archived-series-" + std::to_string(::getpid());
  int64_t now_ = kNow;
  SeriesStore memory_{{}};
};

TEST_F(ArchivedSeries, TakeNewSamplesAfterTheClockWasAhead) {
  // So few stay unpacked, fill a part of a block, or are in blocks on disk.
  for (const int ahead : {3, 20, 100}) {
    for (const bool restarts : {false, true}) {
      SeriesArchive::remove(directory_);
      const SeriesLimits limits{.retention_ms = 30 * kDay};
      auto store = make(limits);
      std::vector<Sample> right;
      const auto add = [&](int steps, int64_t error_ms) {
        for (int i = 0; i < steps; ++i, now_ += kStep) {
          const Sample sample{now_ + error_ms, static_cast<double>(i)};
          store->advance(sample.time_ms);
          ASSERT_EQ(store->admit(labels_of(1), sample), SampleOutcome::added);
          ASSERT_EQ(store->append(labels_of(1), sample), SampleOutcome::added);
          if (error_ms == 0) right.push_back(sample);
        }
      };
      const auto restart = [&] {
        save(*store);
        store.reset();
        store = make(limits);
        ASSERT_TRUE(store->load());
      };
      add(600, 0);
      add(ahead, kDay);
      save(*store);
      if (restarts) restart();
      add(600, 0);
      EXPECT_EQ(store->usage().count(SampleOutcome::too_new), static_cast<uint64_t>(ahead));
      EXPECT_TRUE(store->select({}, 0, INT64_MAX, SIZE_MAX)->at(0).samples == right);
      now_ += 3 * kDay;  // the blocks are read from disk
      restart();
      EXPECT_TRUE(store->select({}, 0, INT64_MAX, SIZE_MAX)->at(0).samples == right);
    }
  }
}

TEST_F(ArchivedSeries, KeepTheirHistoryWhenTheClockWasBehind) {
  for (const int steps : {100, 1000}) {
    SeriesArchive::remove(directory_);
    auto store = make();
    const int64_t begin_ms = now_;
    append(*store, steps);
    save(*store);
    const auto before = store->select({}, begin_ms, now_, SIZE_MAX).value();
    for (int64_t time_ms = kDay; time_ms < kDay + 50 * kStep; time_ms += kStep) {
      store->advance(time_ms);
      EXPECT_EQ(store->append(labels_of(0), {time_ms, 1}) == SampleOutcome::added, steps == 100);
    }
    const int64_t end_ms = now_ - 1;
    append(*store, 1);
    EXPECT_TRUE(store->select({}, begin_ms, end_ms, SIZE_MAX)->at(0).samples == before.at(0).samples);
  }
}

TEST_F(ArchivedSeries, AreNotDroppedOrRefusedByATimeThatIsInDoubt) {
  auto store = make();
  append(*store, 600);
  save(*store);
  store->advance(now_ + 400 * kDay, now_, now_ + 400 * kDay);
  save(*store);
  expect_equal(*store);
  EXPECT_EQ(store->append(labels_of(0), {now_, 1}), SampleOutcome::added);
  store->advance(now_, now_, now_ + kDay);
  EXPECT_EQ(store->append(labels_of(0), {now_ + kDay, 1}), SampleOutcome::added);
  store->advance(now_ + 400 * kDay);
  EXPECT_EQ(store->usage().series, 0U);
}

TEST_F(ArchivedSeries, KeepTheSamplesOfASenderThatIsAhead) {
  auto store = make();
  for (int i = 0; i < 600; ++i, now_ += 1000) {
    store->advance(now_);
    ASSERT_EQ(store->append(labels_of(0), {now_ + 300'000, 1}), SampleOutcome::added);
  }
  for (const bool restarts : {false, true}) {
    if (restarts) {
      save(*store);
      store.reset();
      store = make();
      ASSERT_TRUE(store->load());
    }
    for (const int64_t age_ms : {0, 100'000})
      EXPECT_EQ(store->append(labels_of(0), {now_ - age_ms, 2}), SampleOutcome::too_old);
    EXPECT_EQ(store->select({}, 0, INT64_MAX, SIZE_MAX)->at(0).samples.size(), 600U);
  }
}

TEST_F(ArchivedSeries, ASliceFromThePastTakesNoHistoryWithIt) {
  auto archive = SeriesArchive::open(directory_, {}).value();
  SeriesArchive::Extent series;
  for (const int64_t time_ms : {kNow - kDay / 2, kNow, kNow - 400 * kDay}) {
    SampleBlockWriter block;
    block.append({time_ms, 1});
    ASSERT_TRUE(archive->put_block(series, block.finish(), time_ms));
  }
  EXPECT_EQ(archive->trim(kNow - 100 * kDay).value(), INT64_MIN);
}

TEST_F(ArchivedSeries, ASliceFromTheFutureKeepsNoOtherOnDisk) {
  auto archive = SeriesArchive::open(directory_, {}).value();
  SeriesArchive::Extent series;
  for (const int64_t time_ms : {kNow + 400 * kDay, kNow}) {
    SampleBlockWriter block;
    block.append({time_ms, 1});
    ASSERT_TRUE(archive->put_block(series, block.finish(), time_ms));
  }
  EXPECT_EQ(archive->trim(kNow).value(), INT64_MIN);
  ASSERT_TRUE(archive->trim(kNow + 2 * kDay));
  EXPECT_EQ(archive->bytes(), 0U);
}

TEST_F(ArchivedSeries, AreTheSameAfterARestart) {
  auto store = make();
  append(*store, 3000);
  save(*store);
  store.reset();
  store = make();
  ASSERT_TRUE(store->load());
  expect_equal(*store);
  append(*store, 1000);
  expect_equal(*store);
}

TEST_F(ArchivedSeries, ContinueFromTheLastRoundAfterACrash) {
  auto store = make();
  append(*store, 700);
  save(*store);
  const int64_t saved_ms = now_;
  append(*store, 700);
  store.reset();
  store = make();
  ASSERT_TRUE(store->load());
  // What came later is read again, and some of what came before, too.
  const std::vector<Series> again = memory_.select({}, saved_ms - 50 * kStep, INT64_MAX, SIZE_MAX).value();
  for (const Series& s : again)
    for (const Sample& sample : s.samples) store->append(s.labels, sample);
  expect_equal(*store);
}

TEST_F(ArchivedSeries, StayReadableBeyondTheMemory) {
  auto store = make({.bytes_max = 400'000});
  append(*store, 8000);
  EXPECT_LE(store->usage().bytes, 400'000u);
  EXPECT_GT(memory_.usage().bytes, 1'000'000u);
  expect_equal(*store);
  save(*store);
  store.reset();
  store = make({.bytes_max = 400'000});
  ASSERT_TRUE(store->load());
  EXPECT_LE(store->usage().bytes, 400'000u);
  expect_equal(*store);
}

TEST_F(ArchivedSeries, HaveEachSampleOnceIfBlocksWereWrittenJustBeforeACrash) {
  auto store = make({.bytes_max = 200'000});
  append(*store, 700);
  save(*store);
  append(*store, 3000);
  store.reset();
  store = make({.bytes_max = 200'000});
  ASSERT_TRUE(store->load());
  for (const auto again = memory_.select({}, 0, INT64_MAX, SIZE_MAX); const Series& s : *again)
    for (const Sample& sample : s.samples) store->append(s.labels, sample);
  expect_equal(*store);
  save(*store);
  store.reset();
  store = make();
  ASSERT_TRUE(store->load());
  expect_equal(*store);
}

TEST_F(ArchivedSeries, OfAMonthTakeTheMemoryOfADayAndAreReadAtAnyStep) {
  const SeriesLimits limits{.retention_ms = 40 * kDay};
  auto store = make(limits);
  std::vector<Sample> all;  // more than a reader copies in one turn
  for (int day = 0; day < 35; ++day) {
    for (const int64_t end = now_ + kDay; now_ < end; now_ += kStep) {
      store->advance(now_);
      store->append(labels_of(0), all.emplace_back(Sample{now_, std::sin(static_cast<double>(now_))}));
    }
    save(*store);
    EXPECT_LT(store->usage().bytes, 100'000u);
  }
  store.reset();
  store = make(limits);
  int loaded = 0;
  ASSERT_TRUE(store->load([&] { ++loaded; }));
  EXPECT_LT(loaded, 25);
  EXPECT_EQ(store->oldest_ms(), kNow);
  EXPECT_TRUE(store->select({}, 0, INT64_MAX, SIZE_MAX)->at(0).samples == all);
  for (uint64_t seed = 0; seed < 20; ++seed) {
    SplitMix64 random(seed);
    const auto up_to = [&](int64_t ms) { return static_cast<int64_t>(random.below(ms / 5000)) * 5000; };
    SampleTimes times{kNow - kDay + up_to(30 * kDay), now_ - 40 * kStep - up_to(2 * kDay),
                      kStep + up_to(kDay >> seed % 8)};
    times.width_ms = up_to(times.step_ms);
    std::vector<Sample> want, got;
    for (const Sample& s : all)
      if (s.time_ms >= times.start_ms && s.time_ms <= times.end_ms &&
          (s.time_ms - times.start_ms) % times.step_ms <= times.width_ms)
        want.push_back(s);
    ASSERT_TRUE(store->each({}, times, want.size(), [&](Series& s) { return got = s.samples, Status(); })) << seed;
    EXPECT_TRUE(got == want) << seed;
  }
}

TEST_F(ArchivedSeries, TakeNoMoreOfTheDiskThanTheyMay) {
  auto store = make({.bytes_max = 400'000, .disk_bytes_max = 500'000});
  append(*store, 8000);
  save(*store);
  EXPECT_LE(store->usage().disk_bytes, 500'000u);
  const auto found = store->select({}, 0, INT64_MAX, SIZE_MAX).value();
  ASSERT_EQ(found.size(), 20u);
  EXPECT_LT(found[0].samples.size(), 8000u);
  const SeriesReader reader = SeriesReader::on_this_thread(*store);
  ASSERT_TRUE(reader.select({}, now_ - kStep, now_, SIZE_MAX));
  EXPECT_EQ(reader.incomplete_before_ms(), 0);
  ASSERT_TRUE(reader.select({}, 0, now_, SIZE_MAX));
  EXPECT_GT(reader.incomplete_before_ms(), found[0].samples[0].time_ms - kStep);
  EXPECT_EQ(found[0].samples.back().time_ms, now_ - kStep);
}

TEST_F(ArchivedSeries, OfADeletedTopicAreForgottenOnDiskToo) {
  auto store = make();
  store->read_from(1);
  store->append({{"from", "1"}}, {now_, 1});
  store->read_from(2);
  append(*store, 1000);
  save(*store);
  store->forget_source(2);
  EXPECT_EQ(store->usage().series, 1u);
  store->append(labels_of(3), {now_ + 1, 5});
  save(*store);
  store.reset();
  store = make();
  ASSERT_TRUE(store->load());
  const auto found = store->select({}, 0, INT64_MAX, SIZE_MAX).value();
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[0].samples.size(), 1u);
  EXPECT_EQ(found[1].samples.size(), 1u);
}

TEST_F(ArchivedSeries, ThatHaveEndedKeepNoNewOnesOutAfterARestart) {
  auto store = make({.series_max = 20});
  for (int n = 0; n < 100; ++n) {
    store->append(labels_of(n), {now_, 1});
    store->append(labels_of(n), {now_ + 1, std::bit_cast<double>(kStaleBits)});
  }
  save(*store);
  store.reset();
  store = make({.series_max = 20});
  ASSERT_TRUE(store->load());
  EXPECT_EQ(store->append(labels_of(100), {now_, 1}), SampleOutcome::added);
  EXPECT_EQ(store->select({}, 0, INT64_MAX, SIZE_MAX)->size(), 101u);
}

TEST_F(ArchivedSeries, LeaveTheDiskWhenTheyAreOld) {
  auto store = make();
  append(*store, 2000);
  save(*store);
  now_ += 2 * kDay;
  append(*store, 10);
  save(*store);
  size_t blocks = 0;
  ASSERT_TRUE(store->archive()->each_block(0, [&](const auto&, const SampleBlock&) { ++blocks; }));
  EXPECT_EQ(blocks, 0u);
}

}  // namespace series_store_archive_test
}  // namespace weir::processor
