#include "log/upkeep/scrubber.h"

#include <algorithm>

#include "base/text/diag.h"
#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

/// A log of several sealed segments that is scrubbed every hour.
class ScrubbedLog : public ::testing::Test, private LogListener {
 protected:
  static constexpr int kBatches = 200;

  void SetUp() override {
    diag::set_level(diag::Level::off);
    s_.options.scrub = {1 << 20, hours(1)};
    ASSERT_NO_FATAL_FAILURE(s_.open_with_segments(kBatches));
    listen();
    pass(seconds(10));
    ASSERT_GT(s_.log().segments().size(), 4u);
  }
  void TearDown() override {
    if (s_.set) s_.log().set_listener(nullptr);
    diag::set_level(diag::Level::info);
  }
  void on_durable(Offset) override {}
  void on_storage_failed(const Error&) override { ADD_FAILURE() << "the directory went offline"; }
  void on_damaged(const Error&) override { ++damages_; }

  void pass(Duration time) {
    for (Duration gone{}; gone < time; gone += seconds(1)) {
      s_.set->tick();
      s_.run(seconds(1));
    }
  }
  void reopen() {
    ASSERT_TRUE(s_.close_and_reopen().ok());
    s_.log().set_config(s_.config);
    listen();
  }
  /// Clears the mark of a segment whose file is sound again.
  void repair() {
    s_.set->repair(
        {"t", 0}, {}, [](Offset, auto) { ADD_FAILURE() << "the file is still damaged"; }, [](RepairResult) {});
    pass(seconds(10));
    ASSERT_FALSE(s_.log().damaged());
  }
  void listen() { s_.log().set_listener(this); }
  sim::SimFs& fs() { return s_.world->node(0).fs(); }
  std::string path(const char* suffix, size_t segment = 1) {
    return "/data/log/t-0/" + segment_file_name(s_.log().segments()[segment].base_offset, suffix);
  }
  std::string bytes(const std::string& file) {
    auto read = s_.runtime->disk().read_file(file);
    return read ? std::string(read->begin(), read->end()) : "missing";
  }
  void expect_readable() {
    const std::string content = s_.content(s_.log());
    wire::BatchIterator batches(as_bytes(content));
    int count = 0;
    while (batches.next()) ++count;
    EXPECT_EQ(count, kBatches);
    for (Offset at = kBatches; at-- > 0;) {  // backwards: a read that continues another does not use the index
      auto read = s_.read(s_.log(), {at, INT64_MAX, 1, true});
      ASSERT_TRUE(read.ok()) << at;
      EXPECT_EQ(BatchHeader(read->batches[0].data()).base_offset(), at);
    }
  }

  SimLogs s_{"/data/log", 7};
  int damages_ = 0;
};

TEST_F(ScrubbedLog, IsReadOnceAnInterval) {
  const ScrubCounts first = s_.set->scrubbed();
  EXPECT_EQ(first.rounds, 1u);
  pass(minutes(50));
  EXPECT_EQ(s_.set->scrubbed().bytes, first.bytes);
  pass(minutes(11));
  EXPECT_EQ(s_.set->scrubbed().rounds, 2u);
  EXPECT_GE(s_.set->scrubbed().bytes, s_.log().size_bytes() - s_.log().segments().back().bytes);
  EXPECT_EQ(s_.set->scrubbed().damaged + s_.set->scrubbed().indexes, 0u);
  EXPECT_EQ(damages_, 0);
}

TEST_F(ScrubbedLog, ARotByteIsFoundAlsoWhileMemoryHoldsTheRecords) {
  ASSERT_TRUE(fs().rot(path(".log", 2), 700, 4).ok());
  EXPECT_TRUE(s_.read(s_.log(), {0, INT64_MAX, 1 << 20, true}).ok()) << "from memory";
  EXPECT_EQ(damages_, 0);
  pass(hours(1));
  EXPECT_EQ(damages_, 1);
  EXPECT_EQ(s_.set->scrubbed().damaged, 1u);
}

TEST_F(ScrubbedLog, AListOfAbortedTransactionsThatAStartRepairedFitsTheMarkers) {
  ASSERT_TRUE(s_.log().append_as_leader(make_batch({.producer_id = 9, .sequence = 0, .transactional = true}), 0).ok());
  ASSERT_TRUE(s_.log().append_as_leader(make_marker(9, 0, false), 0, PartitionLog::Origin::coordinator).ok());
  pass(hours(1));
  EXPECT_EQ(damages_, 0);
  ASSERT_TRUE(fs().rot(path(".txnindex", s_.log().segments().size() - 1), 9, 1).ok());  // the producer id
  reopen();
  pass(hours(1));
  EXPECT_EQ(damages_, 0);
}

// On a quiet topic, a segment stays active for days. A truncation also makes a sealed one active again.
TEST_F(ScrubbedLog, RotInTheActiveSegmentIsFound) {
  pass(minutes(5));  // until it is synced
  ASSERT_TRUE(fs().rot(path(".log", s_.log().segments().size() - 1), 100, 4).ok());
  pass(hours(1));
  EXPECT_EQ(damages_, 1);
}

TEST_F(ScrubbedLog, ALaterListenerIsToldOfTheDamage) {
  s_.log().set_listener(nullptr);
  ASSERT_TRUE(fs().rot(path(".log", 2), 700, 4).ok());
  pass(hours(1));
  EXPECT_EQ(s_.set->scrubbed().damaged, 1u);
  listen();
  s_.run();
  EXPECT_EQ(damages_, 1);
}

TEST_F(ScrubbedLog, AWrongOffsetIsFoundThoughNoChecksumCoversIt) {
  for (const int bit : {0, 3, 6}) {
    SCOPED_TRACE(bit);
    const int before = damages_;
    ASSERT_TRUE(fs().rot(path(".log"), 7, static_cast<uint8_t>(1 << bit)).ok());  // of the first batch
    pass(hours(1) + minutes(1));
    EXPECT_EQ(damages_, before + 1);
    ASSERT_TRUE(fs().rot(path(".log"), 7, static_cast<uint8_t>(1 << bit)).ok());
    repair();
  }
}

TEST_F(ScrubbedLog, AWrongEpochIsFound) {
  ASSERT_TRUE(fs().rot(path(".log"), 15, 2).ok());
  pass(hours(1) + minutes(1));
  EXPECT_EQ(damages_, 1);
}

TEST_F(ScrubbedLog, AFileThatIsGoneOrTooShortIsDamage) {
  ASSERT_TRUE(s_.runtime->disk().remove(path(".log")).ok());
  pass(hours(1));
  EXPECT_EQ(damages_, 1);
}

TEST_F(ScrubbedLog, ALostOrDamagedIndexIsRebuilt) {
  const std::string index = bytes(path(".index")), times = bytes(path(".timeindex"));
  ASSERT_GT(index.size(), OffsetIndex::kEntrySize);
  const std::vector<std::function<void()>> harms{
      [&] { ASSERT_TRUE(s_.runtime->disk().remove(path(".index")).ok()); },
      [&] { ASSERT_TRUE(s_.runtime->disk().remove(path(".timeindex")).ok()); },
      [&] { ASSERT_TRUE(fs().rot(path(".index"), 7, 1).ok()); },
      [&] { ASSERT_TRUE(fs().rot(path(".index"), 3, 1).ok()); },
      [&] { ASSERT_TRUE(fs().rot(path(".timeindex"), 6, 1).ok()); },
      [&] { ASSERT_TRUE(fs().rot(path(".timeindex"), times.size() - 1, 1).ok()); },
      [&] { ASSERT_TRUE(s_.runtime->disk().write_file_atomic(path(".index"), {}).ok()); },
      [&] { ASSERT_TRUE(s_.runtime->disk().write_file_atomic(path(".timeindex"), {}).ok()); },
  };
  for (size_t i = 0; i < harms.size(); ++i) {
    SCOPED_TRACE(i);
    harms[i]();
    pass(hours(1) + minutes(1));
    EXPECT_EQ(s_.set->scrubbed().indexes, i + 1);
    EXPECT_EQ(bytes(path(".index")), index);
    EXPECT_EQ(bytes(path(".timeindex")), times);
  }
  expect_readable();
  EXPECT_EQ(damages_, 0);
}

TEST_F(ScrubbedLog, AStartContinuesTheRound) {
  s_.options.scrub.bytes_per_second = 1000;
  reopen();
  pass(hours(1));
  const uint64_t all = s_.log().size_bytes() - s_.log().segments().back().bytes;
  uint64_t read = s_.set->scrubbed().bytes;
  if (s_.set->scrubbed().rounds == 0) {
    reopen();
    pass(minutes(10));
    read += s_.set->scrubbed().bytes;
  }
  EXPECT_EQ(s_.set->scrubbed().rounds, 1u);
  EXPECT_LE(read, all + Scrubber::kChunk);
}

/// Readers do not wait for the next round, nor do they depend on it.
TEST_F(ScrubbedLog, AReaderThatAWrongIndexMisleadsFindsItsRecords) {
  s_.options.scrub.bytes_per_second = 0;
  s_.options.tail_cache_bytes = 1;
  for (const char* suffix : {".index", ""}) {
    reopen();
    const std::string index = bytes(path(".index"));
    if (*suffix)
      ASSERT_TRUE(s_.runtime->disk().remove(path(".index")).ok());
    else
      ASSERT_TRUE(fs().rot(path(".index"), 7, 1).ok());
    expect_readable();
    EXPECT_EQ(damages_, 0);
    pass(seconds(30));
    EXPECT_EQ(s_.set->scrubbed().indexes, 1u);
    EXPECT_EQ(bytes(path(".index")), index);
    expect_readable();
  }
}

TEST_F(ScrubbedLog, NoReaderGetsAWrongOffsetOrEpochBeforeTheScrubberComes) {
  s_.options.scrub.bytes_per_second = 0;
  s_.options.tail_cache_bytes = 1;
  const std::string file = path(".log"), intact = bytes(file);
  const Offset base = s_.log().segments()[1].base_offset, end = s_.log().segments()[2].base_offset;
  const size_t batch = intact.size() / static_cast<size_t>(end - base);
  for (const Offset victim : {base, base + 1, base + 2, end - 1}) {
    for (const auto& [byte, mask] : {std::pair{7, 1}, {7, 4}, {7, 32}, {0, 64}, {15, 1}}) {
      SCOPED_TRACE(testing::Message() << victim << " " << byte << " " << mask);
      reopen();
      const FilePos pos = static_cast<size_t>(victim - base) * batch + static_cast<size_t>(byte);
      ASSERT_TRUE(fs().rot(file, pos, static_cast<uint8_t>(mask)).ok());
      for (Offset from = end; from-- > base;) {
        const auto read = s_.read(s_.log(), {from, end, 1 << 20, true});
        if (!read) continue;
        const std::string got(as_string(read->batches.at(0).bytes()));
        ASSERT_TRUE(got == intact.substr(static_cast<size_t>(from - base) * batch, got.size())) << from;
      }
      EXPECT_TRUE(s_.log().damaged());
      ASSERT_TRUE(fs().rot(file, pos, static_cast<uint8_t>(mask)).ok());
    }
  }
}

TEST_F(ScrubbedLog, AnIndexEntryThatIsTooLowHidesNoRecord) {
  s_.options.scrub.bytes_per_second = 0;
  s_.options.tail_cache_bytes = 1;
  reopen();
  ASSERT_EQ(bytes(path(".index"))[3], 2);
  ASSERT_TRUE(fs().rot(path(".index"), 3, 3).ok());
  expect_readable();
  EXPECT_EQ(damages_, 0);
}

TEST_F(ScrubbedLog, AnIndexThatIsUnloadedDuringAReadIsNoDamage) {
  s_.options.tail_cache_bytes = 1;
  reopen();
  bool served = false;
  s_.log().read({s_.log().segments()[1].base_offset + 9, INT64_MAX, 1, true},
                [&](Result<ReadResult> read) { served = read.ok(); });
  static_cast<PartitionLogImpl&>(s_.log()).store().close_idle_files();
  s_.run(seconds(1));
  EXPECT_TRUE(served);
  EXPECT_EQ(damages_, 0);
}

/// Retention goes by this timestamp.
TEST_F(ScrubbedLog, AWrongTimeIndexDoesNotChangeTheAgeOfASegment) {
  const WallMillis newest = s_.log().segments()[1].max_timestamp;
  const size_t entry = bytes(path(".timeindex")).size() - TimeIndex::kEntrySize;
  ASSERT_TRUE(newest & 0x400);
  ASSERT_TRUE(fs().rot(path(".timeindex"), entry + 6, 4).ok());  // older
  reopen();
  EXPECT_EQ(s_.log().segments()[1].max_timestamp, newest);
  pass(seconds(30));
  ASSERT_TRUE(fs().rot(path(".timeindex"), entry + 1, 1).ok());  // younger
  reopen();
  pass(hours(1) + minutes(1));
  EXPECT_EQ(s_.log().segments()[1].max_timestamp, newest);
}

TEST_F(ScrubbedLog, AReadOfASegmentWhoseFileIsGoneEnds) {
  s_.options.tail_cache_bytes = 1;
  reopen();
  const Offset base = s_.log().segments()[1].base_offset;
  ASSERT_TRUE(s_.runtime->disk().remove(path(".log")).ok());
  EXPECT_EQ(s_.read(s_.log(), {base, INT64_MAX, 1000, true}).code(), ErrorCode::corrupt_message);
  s_.run();
  EXPECT_EQ(damages_, 1);
}

TEST_F(ScrubbedLog, APowerFailureLeavesRebuiltIndexesWholeOrMissing) {
  s_.options.until_configured = s_.config;
  std::map<std::string, std::string> whole;
  for (const char* suffix : kIndexFiles) whole[path(suffix)] = bytes(path(suffix));
  sim::SimNode& node = s_.world->node(0);
  for (const bool by_start : {false, true}) {
    bool completed = false;
    for (uint64_t change = 1; !completed && !HasFailure(); ++change) {
      SCOPED_TRACE(change);
      reopen();
      const Offset offset = s_.log().segments()[1].base_offset;
      if (by_start) s_.close();
      for (const auto& [file, content] : whole) ASSERT_TRUE(fs().remove(file).ok());
      node.power_off_at_disk_change(change);
      if (by_start) {
        (void)s_.open().ok();
      } else {
        s_.log().read({offset, INT64_MAX, 1, true}, [](const auto&) {});  // finds that they are missing
        for (int second = 0; second < 8 && node.running(); ++second) pass(seconds(1));
      }
      completed = node.running() && !node.doomed();
      node.cancel_power_off();
      node.power_off();
      s_.set.reset();
      s_.runtime = &node.start_shard();
      for (const auto& [file, content] : whole)
        EXPECT_TRUE(bytes(file) == "missing" ? !completed : bytes(file) == content) << file;
      ASSERT_TRUE(s_.open().ok());
    }
  }
}

/// Truncations, restarts, retention and compaction under a scrubber that never rests: it never takes them for damage.
TEST(Scrubber, TakesNoChangeOfTheLogForDamage) {
  diag::set_level(diag::Level::off);
  uint64_t read = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    SplitMix64 random(seed);
    SimLogs s("/data/log", seed);
    s.options.scrub = {1 << 20, Duration{0}};
    s.options.direct_segments = random.chance(1, 2);
    s.config.segment_bytes = 3000;
    s.config.index_interval_bytes = 300;
    s.config.cleanup_compact = random.chance(1, 2);
    s.config.min_cleanable_dirty_ratio = 0.1;
    s.config.retention_ms = -1;
    s.config.retention_bytes = 30'000;
    ASSERT_TRUE(s.open().ok());
    s.make();
    for (int i = 0; i < 400; ++i) {
      PartitionLog& log = s.log();
      const int records = static_cast<int>(1 + random.below(5));
      ASSERT_TRUE(log.append_as_leader(make_batch({.records = records, .value_size = 1 + random.below(400)}), 0).ok());
      s.run(Duration{static_cast<int64_t>(random.below(50'000'000))});
      if (random.chance(1, 2)) log.set_high_watermark(log.durable_offset());
      if (random.chance(1, 8)) s.set->tick();
      const Offset start = log.log_start_offset(), end = log.log_end_offset();
      Status changed;
      if (random.chance(1, 30)) changed = log.truncate_to(std::max(start, end - static_cast<Offset>(random.below(20))));
      if (random.chance(1, 100)) changed = log.truncate_fully_and_start_at(end + 5);
      if (random.chance(1, 100)) {
        changed = s.crash(random.chance(1, 2));
        s.log().set_config(s.config);
      }
      ASSERT_TRUE(changed.ok()) << changed.error().message();
      ASSERT_EQ(s.set->scrubbed().damaged, 0u) << i;
      ASSERT_EQ(s.set->scrubbed().indexes, 0u) << i;
    }
    read += s.set->scrubbed().bytes;
  }
  EXPECT_GT(read, 1'000'000u);
  diag::set_level(diag::Level::info);
}

}  // namespace
}  // namespace weir::log
