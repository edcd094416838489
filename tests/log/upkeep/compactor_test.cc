#include "log/upkeep/compactor.h"

#include <map>
#include <optional>

#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(KeyOffsets, HasTheLastOffsetOfEachKeyWithinItsBudget) {
  KeyOffsets offsets(100'000);
  int room = 0;
  while (offsets.put(as_bytes(std::to_string(room)), room)) ++room;
  EXPECT_GT(room, 1000);
  EXPECT_LT(room, 100'000 / 24);
  EXPECT_TRUE(offsets.put(as_bytes("7"), room)) << "known keys need no room";
  EXPECT_EQ(offsets.last(as_bytes("7")), room);
  for (int i = 8; i < room; ++i) ASSERT_EQ(offsets.last(as_bytes(std::to_string(i))), i);
  EXPECT_EQ(offsets.last(as_bytes("x")), kNoOffset);
}

TEST(CompactionHistory, TombstonesGoOnceTheyWereKeptLongEnough) {
  CompactionHistory history;
  history.add({100, 1000}, 500);
  history.add({200, 1300}, 500);
  EXPECT_EQ(history.tombstones_below(1499, 500), 0);
  EXPECT_EQ(history.tombstones_below(1500, 500), 100);
  EXPECT_EQ(history.tombstones_below(1800, 500), 200);
  for (int i = 3; i < 100; ++i) history.add({100 * i, 1300 + i}, 500);
  EXPECT_LE(history.passes.size(), 16u);
  EXPECT_EQ(history.end(), 9900);
  const CompactionHistory read = CompactionHistory::decode(history.encode());
  EXPECT_EQ(read.tombstones_below(1500, 500), history.tombstones_below(1500, 500));
  history.limit_to(150);
  EXPECT_EQ(history.end(), 100) << "the log was truncated";
}

TEST(CompactionHistory, FrequentPassesDelayATombstoneOnlyALittle) {
  constexpr int64_t kRetention = 700;
  CompactionHistory history;
  for (WallMillis now = 1; now < 5 * kRetention; ++now) {
    history.add({now, now}, kRetention);
    ASSERT_LE(history.passes.size(), 16u);
    ASSERT_LE(history.tombstones_below(now, kRetention), std::max<Offset>(now - kRetention, 0));
    ASSERT_GE(history.tombstones_below(now, kRetention), now - kRetention - kRetention / 7);
  }
}

TEST(CompactionHistory, AReleaseMayHavePurgedAllThatItHasCompacted) {
  const CompactionHistory history{.passes = {{100, 1000}}, .purged_offset = 40};
  std::vector<uint8_t> cell = history.encode();
  EXPECT_EQ(CompactionHistory::decode(cell).purged_offset, 40);
  cell.resize(16);
  EXPECT_EQ(CompactionHistory::decode(cell).purged_offset, 100);
}

/// One record at a time.
std::optional<Buffer> compact_batch(BatchHeader batch, const CompactionRules& rules, bool ends_segment) {
  BatchCompaction work(batch);
  int32_t steps = 0;
  for (; !work.done(); ++steps) {
    size_t budget = 1;
    CHECK(work.filter(rules, budget).ok(), "the batch can be read");
  }
  EXPECT_GE(steps, batch.record_count());
  return work.finish(rules, ends_segment);
}

TEST(Compaction, AnEmptiedBatchStaysOnlyAsLongAsItIsNeeded) {
  KeyOffsets last(1 << 20);
  ASSERT_TRUE(last.put(as_bytes("k0"), 9));
  const ProducerTable producers;
  const AbortedBatches aborted;
  std::set<ProducerId> in_transaction;
  Offset purged = 0;
  const CompactionRules rules{last, 10, 0, producers, aborted, in_transaction, purged};
  const Buffer batch = make_batch({.producer_id = 7, .sequence = 3, .compression = wire::Compression::gzip});
  auto emptied = compact_batch(BatchHeader(batch.data()), rules, true);
  ASSERT_TRUE(emptied.has_value());
  const BatchHeader header(emptied->data());
  EXPECT_EQ(header.record_count(), 0);
  EXPECT_EQ(header.size(), 61u);
  EXPECT_EQ(header.codec(), 0);
  EXPECT_EQ(header.last_offset(), 0);
  EXPECT_EQ(header.last_sequence(), 3);
  EXPECT_FALSE(compact_batch(header, rules, true).has_value()) << "it ends its segment";
  auto gone = compact_batch(header, rules, false);
  ASSERT_TRUE(gone.has_value());
  EXPECT_TRUE(gone->empty());

  // As release 0.1.1 leaves it: with the codec's frame around nothing.
  Buffer old = concat({*emptied, wire::compress(wire::Compression::gzip, {}, 0).value()});
  store_be(old.data() + 8, static_cast<int32_t>(old.size() - BatchHeader::kLengthEnd));
  store_be(old.data() + BatchHeader::kCrcFrom, static_cast<int16_t>(wire::Compression::gzip));
  EXPECT_EQ(compact_batch(BatchHeader(old.data()), rules, true).value().size(), 61u);
}

/// Writes single records to a compacted log and knows what a reader must find.
class CompactedLogs {
 protected:
  explicit CompactedLogs(uint64_t seed) : s_("/data/log", seed) {
    s_.config.segment_bytes = 3000;
    s_.config.index_interval_bytes = 300;
    s_.config.cleanup_delete = false;
    s_.config.cleanup_compact = true;
  }
  void write(const std::string& key, std::optional<std::string> value) {
    wire::RecordBatchBuilder::Options options;
    options.producer_id = 7, options.producer_epoch = 0, options.base_sequence = sequence_++;
    options.compression = sequence_ % 3 == 0 ? wire::Compression::lz4 : wire::Compression::none;
    wire::RecordBatchBuilder batch(options);
    batch.append(s_.runtime->wall_now(), as_bytes(key), value ? std::optional(as_bytes(*value)) : std::nullopt);
    auto appended = s_.log().append_as_leader(batch.build(), 0);
    ASSERT_TRUE(appended.ok()) << appended.error().message();
    written_[appended->base_offset] = {key, value};
  }
  /// Lets time pass, in which the log may be compacted.
  void pass(Duration time) {
    s_.log().set_listener(&listener_);
    for (Duration gone{}; gone < time; gone += milliseconds(200)) {
      s_.log().set_high_watermark(s_.log().durable_offset());
      s_.set->tick();
      s_.run(milliseconds(200));
    }
  }
  /// How many files of the log have names that end like this.
  ptrdiff_t files(std::string_view suffix) {
    const auto all = s_.runtime->disk().list("/data/log/t-0");
    EXPECT_TRUE(all.ok());
    return std::count_if(all->begin(), all->end(), [&](const auto& f) { return f.name.ends_with(suffix); });
  }
  struct Record {
    std::string key;
    std::optional<std::string> value;
    bool operator==(const Record&) const = default;
  };
  std::map<Offset, Record> records() {
    std::map<Offset, Record> out;
    const std::string content = s_.content(s_.log());
    wire::BatchIterator batches(as_bytes(content));
    while (auto batch = batches.next()) {
      EXPECT_TRUE(batch->crc_matches());
      auto iterator = wire::RecordIterator::open(*batch);
      EXPECT_TRUE(iterator.ok());
      while (auto r = iterator->next()) {
        out[r->offset] = {std::string(as_string(*r->key)),
                          r->value ? std::optional(std::string(as_string(*r->value))) : std::nullopt};
      }
    }
    EXPECT_TRUE(batches.status().ok());
    return out;
  }
  /// Everything that is left is as it was written, and the last record of each key is there, but for tombstones.
  void expect_whole() {
    const auto found = records();
    std::map<std::string, Offset> last;
    for (const auto& [offset, record] : written_) {
      if (offset < s_.log().log_end_offset()) last[record.key] = offset;
    }
    for (const auto& [offset, record] : found) {
      ASSERT_TRUE(written_.contains(offset)) << offset;
      EXPECT_EQ(record, written_.at(offset)) << offset;
    }
    for (const auto& [key, offset] : last) {
      EXPECT_TRUE(found.contains(offset) || !written_.at(offset).value) << key << " at " << offset;
    }
  }

  RecordingListener listener_;
  SimLogs s_;
  std::map<Offset, Record> written_;
  int32_t sequence_ = 0;
};

class CompactedLog : public ::testing::Test, protected CompactedLogs {
 protected:
  CompactedLog() : CompactedLogs(3) {}
  void SetUp() override {
    ASSERT_TRUE(s_.open().ok());
    s_.make();
  }
};

TEST_F(CompactedLog, KeepsTheLastRecordOfEachKey) {
  for (int i = 0; i < 400; ++i) write("k" + std::to_string(i % 10), "value " + std::to_string(i));
  const uint64_t before = s_.log().size_bytes();
  pass(seconds(20));
  expect_whole();
  EXPECT_LT(s_.log().size_bytes(), before / 3);
  EXPECT_EQ(s_.log().log_end_offset(), 400);
  const auto left = records();
  EXPECT_LT(left.size(), 100u);
  for (bool power : {false, true}) {
    ASSERT_TRUE(s_.crash(power).ok());
    EXPECT_FALSE(s_.set->lost_end({"t", 0}).has_value());
    EXPECT_TRUE(records() == left);
  }
}

TEST_F(CompactedLog, BatchesWithMoreRecordsThanAStepAreCompacted) {
  constexpr int kRecords = 807;
  s_.config.segment_bytes = 1 << 20;
  s_.config.max_compaction_lag_ms = 1000;
  s_.log().set_config(s_.config);
  for (auto codec : {wire::Compression::none, wire::Compression::lz4, wire::Compression::none}) {
    const int records = s_.log().log_end_offset() < 2 * kRecords ? kRecords : kRecords / 2;
    ASSERT_TRUE(s_.log().append_as_leader(make_batch({.records = records, .compression = codec}), 0).ok());
  }
  pass(seconds(20));
  const auto left = records();
  ASSERT_EQ(left.size(), size_t{kRecords}) << "each batch has the same keys";
  EXPECT_EQ(left.begin()->first, kRecords + kRecords / 2);
}

TEST_F(CompactedLog, APassEndsInTheMiddleOfABatchWhenItsLogIsCutOrRemoved) {
  constexpr int kRecords = 8000;
  s_.config.segment_bytes = 1 << 20;
  s_.config.max_compaction_lag_ms = 1000;
  s_.log().set_config(s_.config);
  // Returns while the new file is open and the steps are inside the first batch.
  const auto begin_rewrite = [&] {
    while (s_.log().log_end_offset() < 2 * kRecords)
      ASSERT_TRUE(s_.log().append_as_leader(make_batch({.records = kRecords}), 0).ok());
    s_.run(milliseconds(500));  // the first write makes the directory
    for (int i = 0; i < 10'000 && files(".compacted") == 0; ++i) {
      s_.log().set_high_watermark(s_.log().durable_offset());
      s_.set->tick();
      s_.run(milliseconds(2));
    }
    s_.run(milliseconds(4));
    ASSERT_EQ(files(".compacted"), 1);
  };
  begin_rewrite();
  ASSERT_TRUE(s_.log().truncate_to(kRecords).ok());
  pass(seconds(20));
  EXPECT_EQ(records().size(), size_t{kRecords}) << "the keys of the batch that was cut must not count";
  begin_rewrite();
  ASSERT_TRUE(s_.set->remove({"t", 0}).ok());
  s_.run(seconds(1));
  s_.set->check_invariants();
}

TEST_F(CompactedLog, AnIdleLogIsCompactedAfterTheMaximumLag) {
  s_.config.segment_bytes = 1 << 20;
  s_.config.max_compaction_lag_ms = 20'000;
  s_.log().set_config(s_.config);
  for (int i = 0; i < 100; ++i) write("k" + std::to_string(i % 10), "value " + std::to_string(i));
  pass(seconds(15));
  EXPECT_EQ(records().size(), 100u);
  pass(seconds(15));
  EXPECT_EQ(records().size(), 10u);
  ASSERT_TRUE(s_.crash(true).ok());
  expect_whole();
}

TEST_F(CompactedLog, HurriesWhileAppendsOutrunIt) {
  s_.config.segment_bytes = 4 << 20;
  s_.log().set_config(s_.config);
  const Buffer batch = make_batch({.records = 20'000});
  uint64_t appended = 0, largest = 0;
  for (int i = 0; i < 1000; ++i) {  // a million records a second, for 20 seconds
    ASSERT_TRUE(s_.log().append_as_leader(Buffer::copy_of(batch), 0).ok());
    appended += batch.size();
    s_.log().set_high_watermark(s_.log().durable_offset());
    s_.set->tick();
    s_.run(milliseconds(20));
    largest = std::max(largest, s_.log().size_bytes());
  }
  EXPECT_LT(largest, appended / 2);
}

TEST_F(CompactedLog, CompactionKeepsToItsRate) {
  s_.options.compactor.bytes_per_second = 1000;
  ASSERT_TRUE(s_.close_and_reopen().ok());
  s_.log().set_config(s_.config);
  for (int i = 0; i < 400; ++i) write("k" + std::to_string(i % 10), "value " + std::to_string(i));
  const uint64_t before = s_.log().size_bytes();
  ASSERT_GT(before, 30'000u);
  pass(seconds(20));
  EXPECT_EQ(s_.log().size_bytes(), before) << "it is still reading the keys";
  pass(seconds(100));
  EXPECT_LT(s_.log().size_bytes(), before / 3);
  expect_whole();
}

TEST_F(CompactedLog, CompactionBacksOffWhenThereIsNothingToDo) {
  s_.set->set_compaction_backoff_ms(INT64_MAX);
  pass(seconds(1));
  for (int i = 0; i < 400; ++i) write("k" + std::to_string(i % 10), "value " + std::to_string(i));
  const uint64_t before = s_.log().size_bytes();
  pass(seconds(20));
  EXPECT_EQ(s_.log().size_bytes(), before);
  s_.set->set_compaction_backoff_ms(25'000);
  pass(seconds(10));
  EXPECT_LT(s_.log().size_bytes(), before / 3);
}

TEST_F(CompactedLog, OnePassFollowsAnotherWithoutATick) {
  constexpr PartitionId kLogs = 10;
  s_.set->set_compaction_backoff_ms(INT64_MAX);
  s_.set->tick();
  for (PartitionId p = 0; p < kLogs; ++p) {
    PartitionLog& log = s_.make("u", p);
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(log.append_as_leader(make_batch({.value_size = 1000}), 0).ok());
    log.set_high_watermark(log.log_end_offset());
  }
  pass(seconds(10));
  ASSERT_EQ(s_.set->compacted().passes, 0u);
  s_.set->set_compaction_backoff_ms(0);
  s_.set->tick();
  s_.run(seconds(5));
  EXPECT_EQ(s_.set->compacted().passes, uint64_t{kLogs});
}

TEST_F(CompactedLog, ATimestampInTheFutureDoesNotKeepItFromBeingCompacted) {
  s_.config.min_compaction_lag_ms = 20'000;
  s_.log().set_config(s_.config);
  ASSERT_TRUE(s_.log().append_as_leader(make_batch({.timestamp = INT64_MAX / 2}), 0).ok());
  for (int i = 0; i < 100; ++i) write("k", std::to_string(i));
  pass(seconds(15));
  EXPECT_EQ(s_.set->compacted().passes, 0u);
  pass(seconds(15));
  EXPECT_LT(records().size(), 50u);
}

TEST_F(CompactedLog, SmallSegmentsBecomeOne) {
  for (int round = 0; round < 20; ++round) {
    for (int i = 0; i < 100; ++i) write("k" + std::to_string(i % 10), std::to_string(round));
    pass(seconds(20));
  }
  EXPECT_LT(s_.log().size_bytes(), 2 * s_.config.segment_bytes);
  EXPECT_LE(files(".log"), 4);
  EXPECT_LE(files(".snapshot"), files(".log"));
  expect_whole();
}

TEST_F(CompactedLog, ReadsFromAnyOffsetFindTheNextRecord) {
  for (int i = 0; i < 200; ++i) write(i % 20 == 0 ? "rare" + std::to_string(i) : "often", std::to_string(i));
  pass(seconds(20));
  const auto left = records();
  for (Offset from = 0; from < 200; ++from) {
    auto read = s_.read(s_.log(), {from, INT64_MAX, 1, true});
    ASSERT_TRUE(read.ok());
    const Offset expected = left.lower_bound(from)->first;
    Offset at = from;
    while (at <= expected) {  // empty batches may come first
      auto next = s_.read(s_.log(), {at, INT64_MAX, 1, true});
      ASSERT_TRUE(next.ok());
      ASSERT_GT(next->next_offset, at);
      at = next->next_offset;
    }
    EXPECT_EQ(at, expected + 1) << from;
  }
}

TEST_F(CompactedLog, TombstonesGoAfterTheirTime) {
  s_.config.delete_retention_ms = 60'000;
  s_.log().set_config(s_.config);
  for (int i = 0; i < 50; ++i) write("k" + std::to_string(i), "x");
  for (int i = 0; i < 50; ++i) write("k" + std::to_string(i), std::nullopt);
  for (int i = 0; i < 100; ++i) write("other", "x");
  pass(seconds(20));
  auto tombstones = [&] {
    size_t n = 0;
    for (const auto& [offset, record] : records()) n += !record.value;
    return n;
  };
  EXPECT_GT(tombstones(), 40u) << "a consumer must learn of them";
  EXPECT_LT(records().size(), 100u);
  pass(seconds(60));
  for (int i = 0; i < 300; ++i) write("other", "x");
  pass(seconds(20));
  EXPECT_EQ(tombstones(), 0u);
  expect_whole();
}

TEST_F(CompactedLog, ADeletedKeyStaysDeletedAfterTheLogIsCopiedAgain) {
  s_.config.delete_retention_ms = 1000;
  s_.log().set_config(s_.config);
  write("gone", "old");
  write("gone", std::nullopt);
  for (int i = 0; i < 100; ++i) write("other", "x");
  const std::string uncompacted = s_.content(s_.log());
  pass(seconds(20));
  ASSERT_FALSE(records().contains(0));
  ASSERT_TRUE(s_.log().truncate_fully_and_start_at(0).ok());
  ASSERT_TRUE(s_.log().append_as_follower(Buffer::copy_of(as_bytes(uncompacted))).ok());
  for (int i = 0; i < 300; ++i) write("other", "x");
  pass(seconds(30));
  EXPECT_LT(records().size(), 100u);
  EXPECT_FALSE(records().contains(0));
}

TEST_F(CompactedLog, ItsProducerStaysKnown) {
  for (int i = 0; i < 100; ++i) write("k", "x");
  const int32_t last = sequence_ - 1;
  for (int i = 0; i < 200; ++i) {
    wire::RecordBatchBuilder batch;
    batch.append(s_.runtime->wall_now(), as_bytes("k"), as_bytes("y"));
    auto appended = s_.log().append_as_leader(batch.build(), 0);
    ASSERT_TRUE(appended.ok());
    written_[appended->base_offset] = {"k", "y"};
  }
  pass(seconds(20));
  EXPECT_LT(records().size(), 60u);
  // A follower has only the batches to learn from.
  bool known = false;
  const std::string content = s_.content(s_.log());
  wire::BatchIterator batches(as_bytes(content));
  while (auto batch = batches.next()) known = known || (batch->producer_id() == 7 && batch->last_sequence() == last);
  EXPECT_TRUE(known);
}

TEST_F(CompactedLog, YoungRecordsAreSafe) {
  s_.config.min_compaction_lag_ms = 3600'000;
  s_.log().set_config(s_.config);
  for (int i = 0; i < 100; ++i) write("k", std::to_string(i));
  pass(seconds(20));
  EXPECT_EQ(records().size(), 100u);
  s_.run(hours(1));
  pass(seconds(20));
  EXPECT_LT(records().size(), 50u);
}

/// Writes, compacts and deletes, and is interrupted by crashes at any moment.
class InterruptedCompaction : CompactedLogs {
 public:
  explicit InterruptedCompaction(uint64_t seed) : CompactedLogs(seed), random_(seed) {
    s_.options.tail_cache_bytes = random_.chance(1, 2) ? 1 : 1 << 20;
    s_.options.direct_segments = random_.chance(1, 2);
    if (random_.chance(1, 2)) keys_ = 150, s_.config.segment_bytes = 10'000;
    s_.config.min_cleanable_dirty_ratio = 0.1;
    s_.config.delete_retention_ms = 2000;
    s_.options.until_configured = s_.config;
  }
  void run() {
    ASSERT_TRUE(s_.open().ok());
    s_.make();
    for (int round = 0; round < 12 && !::testing::Test::HasFailure(); ++round) {
      write_some();
      const Offset end = s_.log().durable_offset();
      pass(milliseconds(200 * random_.below(20)));
      const auto start_at = random_.chance(1, 4) ? static_cast<Offset>(random_.below(static_cast<uint64_t>(end))) : 0;
      EXPECT_TRUE(s_.log().advance_log_start(start_at).ok());
      s_.set->tick();
      s_.run(std::chrono::microseconds(random_.below(30'000)));
      const Offset start = s_.log().durable_log_start_offset();
      ASSERT_TRUE(s_.crash(random_.chance(1, 2)).ok());
      ASSERT_GE(s_.log().log_end_offset(), end);
      ASSERT_FALSE(s_.set->lost_end({"t", 0}).has_value());
      ASSERT_GE(s_.log().log_start_offset(), start);
      std::erase_if(written_, [&](const auto& w) { return w.first < s_.log().log_start_offset(); });
      s_.log().set_config(s_.config);
      expect_whole();
      s_.set->check_invariants();
    }
  }

 private:
  void write_some() {
    const int writes = 20 + static_cast<int>(random_.below(80));
    for (int i = 0; i < writes; ++i) {
      const std::string key = "k" + std::to_string(random_.below(keys_));
      write(key, random_.chance(1, 8) ? std::nullopt : std::optional(std::to_string(i)));
      if (random_.chance(1, 5)) s_.run(milliseconds(random_.below(20)));
    }
    s_.run(seconds(1));
  }

  SplitMix64 random_;
  uint64_t keys_ = 12;
};

/// Several segments become one, and the process ends some time after that has begun.
class InterruptedMerge : CompactedLogs {
 public:
  InterruptedMerge() : CompactedLogs(5) {
    s_.config.min_cleanable_dirty_ratio = 0.1;
    s_.options.until_configured = s_.config;
  }
  /// False: it had ended before.
  bool run(Duration after, bool power) {
    EXPECT_TRUE(s_.open().ok());
    s_.make();
    for (int round = 0; round < 2; ++round) {
      for (int i = 0; i < 150; ++i) write("k" + std::to_string(i % 10), std::to_string(i));
      if (round == 0) pass(seconds(20));
    }
    s_.run(seconds(1));
    const ptrdiff_t before = files(".log");
    s_.log().set_high_watermark(s_.log().durable_offset());
    for (int waited = 0; waited < 10'000 && files(".compacted") == 0; ++waited) {
      if (waited % 100 == 0) s_.set->tick();
      s_.run(std::chrono::microseconds(100));
    }
    EXPECT_EQ(files(".compacted"), 1);
    s_.run(after);
    const bool ended = files(".compacted") == 0 && files(".log") < before;
    EXPECT_TRUE(s_.crash(power).ok());
    EXPECT_FALSE(s_.set->lost_end({"t", 0}).has_value());
    s_.log().set_config(s_.config);
    expect_whole();
    s_.set->check_invariants();
    return !ended;
  }
};

constexpr Duration kPhase = std::chrono::microseconds(100);

/// File threads replace a segment in several steps, between which the log goes on.
class LogInReplacement : CompactedLogs {
 public:
  /// Runs until so long after the first segment has lost its indexes.
  LogInReplacement(uint64_t seed, Duration delay) : CompactedLogs(seed) {
    EXPECT_TRUE(s_.open().ok());
    s_.make();
    for (int i = 0; i < 200; ++i) write(i % 2 == 0 ? "often" : "k" + std::to_string(i), "value " + std::to_string(i));
    const sim::SimFs& fs = s_.world->node(0).fs();
    const std::string first = "/data/log/t-0/" + segment_file_name(0, "");
    const auto has_begun = [&] { return fs.exists(first + ".compacted") && !fs.exists(first + ".index"); };
    s_.log().set_listener(&listener_);
    for (int tick = 0; tick < 100 && !has_begun(); ++tick) {
      s_.log().set_high_watermark(s_.log().durable_offset());
      s_.set->tick();
      (void)s_.world->run_until(has_begun, milliseconds(200));
    }
    EXPECT_TRUE(has_begun());
    s_.run(delay);
  }
  void cut_and_crash(bool power) {
    ASSERT_TRUE(s_.log().truncate_to(11).ok());
    s_.run(seconds(1));
    const auto left = records();
    EXPECT_TRUE(left.contains(9));
    ASSERT_TRUE(s_.crash(power).ok());
    EXPECT_FALSE(s_.log().damaged());
    EXPECT_EQ(records(), left);
  }
  void stop() {
    ASSERT_TRUE(s_.close_and_reopen().ok());
    EXPECT_TRUE(s_.report.clean_shutdown);
    expect_whole();
  }
};

TEST(InterruptedCompaction, ACutOrAStopMayComeBetweenTheStepsOfAReplacement) {
  for (uint64_t step = 0; step < 30; ++step) {
    const std::chrono::microseconds delay(step * step * 3);
    LogInReplacement(step + 1, delay).cut_and_crash(step % 2 == 0);
    LogInReplacement(step + 1, delay).stop();
  }
}

TEST(InterruptedCompaction, AMergeMayEndInAnyPhase) {
  int phases = 0;
  while (!HasFailure() && InterruptedMerge().run(kPhase * phases, phases % 2 == 0)) ++phases;
  EXPECT_GT(phases, 20);
}

TEST(InterruptedCompaction, NothingIsLostWhenever) {
  for (uint64_t seed = 1; seed <= 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    InterruptedCompaction(seed).run();
  }
}

TEST(InterruptedCompaction, EachDeliberateBugIsCaught) {
  const auto caught = [](bool Mutations::*bug) {
    return fails_with(bug, [] {
      for (uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) InterruptedCompaction(seed).run();
    });
  };
  EXPECT_TRUE(caught(&Mutations::compact_newest));
  EXPECT_TRUE(caught(&Mutations::compact_with_old_indexes));
  EXPECT_TRUE(fails_with(&Mutations::merge_keeps_old_segments, [] {
    for (bool power : {false, true})
      for (int at = 0; !HasFailure() && InterruptedMerge().run(kPhase * at, power);) ++at;
  }));
}

}  // namespace
}  // namespace weir::log
