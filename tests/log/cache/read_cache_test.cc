#include "log/cache/read_cache.h"

#include <list>
#include <map>

#include "base/text/diag.h"
#include "base/util/rng.h"
#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

constexpr size_t kCachedValueBytes = 100'000;

void add_batches(ReadCache& cache, uint64_t log, Offset from, Offset end, const Lifetime& reader) {
  for (Offset at = from; at < end; ++at) {
    cache.note_reader(log, reader.watch(), at);
    cache.add_read(log, at, {make_batch({.value_size = kCachedValueBytes}, at)});
    cache.note_reader(log, reader.watch(), at + 1);
    cache.check_invariants();
  }
}

TEST(ReadCache, TheRecordsThatAreFarthestFromTheirReaderGoFirst) {
  ReadCache cache(20 * kCachedValueBytes);
  const Lifetime fast, slow;
  for (const uint64_t log : {1, 2}) cache.note_reader(log, slow.watch(), 0);
  add_batches(cache, 1, 0, 100, fast);
  EXPECT_TRUE(cache.has(1, 15));
  add_batches(cache, 2, 0, 100, fast);
  for (const uint64_t log : {1, 2}) {
    EXPECT_GE(cache.first_missing(log, 0, SIZE_MAX), 7) << log;
    EXPECT_FALSE(cache.has(log, 15)) << log;
  }
  cache.set_limit(0);
  EXPECT_EQ(cache.used(), 0u);
}

TEST(ReadCache, NothingIsKeptForAReaderThatIsTooFarBehind) {
  ReadCache cache(20 * kCachedValueBytes);
  const Lifetime fast, slow;
  cache.note_reader(1, slow.watch(), 0);
  add_batches(cache, 1, 30, 40, fast);
  EXPECT_EQ(cache.used(), 0u);
}

TEST(ReadCache, PendingRecordsExceedTheLimitOnlyByTheirAllowance) {
  ReadCache cache(0);
  const Lifetime reader;
  const Buffer batch = make_batch({.value_size = 1'000'000});
  for (uint64_t log = 0; log < 50; ++log) {
    cache.note_reader(log, reader.watch(), 0);
    cache.add_read(log, 0, {batch});
    cache.check_invariants();
  }
  EXPECT_GT(cache.used(), ReadCache::kPendingBytesMax - 2 * batch.size());
  EXPECT_FALSE(cache.begin_ahead(1));
}

TEST(ReadCache, RecordsLeaveInTheEndEvenIfTheirReaderKeepsAsking) {
  ReadCache cache(20 * kCachedValueBytes);
  const Lifetime fast, stuck;
  cache.note_reader(1, stuck.watch(), 0);
  add_batches(cache, 1, 0, 5, fast);
  for (int tick = 0; tick <= ReadCache::kKeptTicks; ++tick) {
    EXPECT_TRUE(cache.has(1, 4));
    cache.note_reader(1, stuck.watch(), 0);
    cache.tick();
  }
  EXPECT_EQ(cache.used(), 0u);
}

constexpr size_t kSpareValueBytes = 300'000;  // too large to be joined

void write_batches(ReadCache& cache, uint64_t log, Offset from, Offset end, bool leads) {
  for (Offset at = from; at < end; ++at) {
    cache.add_spare(log, make_batch({.value_size = kSpareValueBytes}, at), leads);
    cache.check_invariants();
  }
}

/// A cache with room for ten spare batches, and for three others.
ReadCache with_spare_room() {
  ReadCache cache(7 * kSpareValueBytes / 2);
  cache.set_spare_limit(21 * kSpareValueBytes / 2);
  return cache;
}

TEST(SpareRecords, TheNewestStayWithoutAReaderAndDoNotExpire) {
  ReadCache cache = with_spare_room();
  write_batches(cache, 1, 0, 30, true);
  for (int tick = 0; tick <= 2 * ReadCache::kKeptTicks; ++tick) cache.tick();
  EXPECT_FALSE(cache.has(1, 19));
  EXPECT_EQ(cache.first_missing(1, 20, SIZE_MAX), 30);
  EXPECT_EQ(cache.used(), 0u);
  cache.set_spare_limit(5 * kSpareValueBytes / 2);
  EXPECT_FALSE(cache.has(1, 27));
  EXPECT_EQ(cache.first_missing(1, 28, SIZE_MAX), 30);
  cache.set_spare_limit(0);
  write_batches(cache, 1, 30, 31, true);
  EXPECT_EQ(cache.spare_used(), 0u);
}

TEST(SpareRecords, ThoseOfFollowersUseOnlyWhatLeadersLeave) {
  ReadCache cache = with_spare_room();
  write_batches(cache, 1, 0, 4, true);
  write_batches(cache, 2, 0, 20, false);
  EXPECT_EQ(cache.first_missing(1, 0, SIZE_MAX), 4);
  EXPECT_EQ(cache.first_missing(2, 14, SIZE_MAX), 20);
  write_batches(cache, 1, 4, 10, true);
  write_batches(cache, 2, 20, 30, false);
  EXPECT_EQ(cache.first_missing(1, 0, SIZE_MAX), 10);
  EXPECT_EQ(cache.next_start(2, -1), INT64_MAX);
}

TEST(SpareRecords, OneReaderLeavesThemForTheNext) {
  ReadCache cache = with_spare_room();
  write_batches(cache, 1, 0, 10, true);
  const Lifetime fast, slow;
  cache.note_reader(1, slow.watch(), 9);
  add_batches(cache, 1, 10, 12, fast);
  for (Offset at = 0; at <= 10; ++at) cache.note_reader(1, slow.watch(), at);
  cache.tick();
  cache.set_limit(0);
  EXPECT_EQ(cache.first_missing(1, 0, SIZE_MAX), 10);
}

TEST(SpareRecords, WhatAReaderIsAboutToReachOutlastsTheirLimit) {
  ReadCache cache = with_spare_room();
  const Lifetime reader;
  cache.note_reader(1, reader.watch(), 2);
  write_batches(cache, 1, 0, 30, true);
  EXPECT_FALSE(cache.has(1, 1));
  EXPECT_EQ(cache.first_missing(1, 2, SIZE_MAX), 5);
  cache.note_reader(1, reader.watch(), 5);
  EXPECT_EQ(cache.used(), 0u);
}

TEST(SpareRecords, SmallWritesCostLittleMoreThanTheirBytes) {
  ReadCache cache = with_spare_room();
  size_t bytes = 0;
  for (Offset at = 0; at < 5000; ++at) {
    const Buffer batch = make_batch({.value_size = 100}, at), block = Buffer::allocate(4096, 4096);
    std::ranges::copy(batch.bytes(), Buffer(block).data());
    cache.add_spare(1, block.slice(0, batch.size()), true);
    bytes += batch.size();
  }
  EXPECT_EQ(cache.first_missing(1, 0, SIZE_MAX), 5000);
  EXPECT_LT(cache.spare_used(), 3 * bytes / 2);
}

TEST(KnownReaders, ALaggingReaderKeepsItsPlaceAmongMoreThanFit) {
  KnownReaders readers;
  const Lifetime lagging;
  readers.note(lagging.watch(), 5);
  const std::vector<Lifetime> others(3 * KnownReaders::kReadersMax);
  for (const Lifetime& other : others) {
    readers.note(other.watch(), 1000);
    readers.note_read(1, 2);
  }
  EXPECT_EQ(readers.nearest_below(1000), 5);
  EXPECT_EQ(readers.nearest_below(5), std::nullopt) << "a single read does not make a reader";
}

/// Readers of all kinds come, go and seek, while their logs change in every way and the cache's limit moves.
class ReadersAndChanges {
 public:
  explicit ReadersAndChanges(uint64_t seed) : random_(seed), s_("/data/log", seed) {
    s_.options.direct_segments = random_.chance(7, 8);
    s_.options.tail_cache_bytes = random_.chance(1, 2) ? 1 : 200'000;
    s_.options.tail_cache_unread_bytes = 0;
    s_.config.segment_bytes = 60'000;
    s_.config.index_interval_bytes = random_.chance(1, 2) ? 100 : 4096;
    s_.config.retention_ms = -1;
    s_.config.cleanup_compact = seed % 2 == 0;
    s_.config.min_cleanable_dirty_ratio = 0.01;
  }

  void run() {
    ASSERT_TRUE(s_.open().ok());
    for (PartitionId p = 0; p < kLogs; ++p) s_.make("t", p);
    for (int step = 1; step <= 600 && !::testing::Test::HasFailure(); ++step) {
      const auto p = static_cast<PartitionId>(random_.below(kLogs));
      random_.chance(1, 3) ? change(p) : move_a_reader(p);
      if (random_.chance(1, 2)) s_.run(random_.below(2000) * 1us);
      if (random_.chance(1, 30)) s_.set->tick();
      s_.set->check_invariants();
      if (step % 50 == 0) compare_with_the_disk();
    }
    readers_.clear();
    for (int tick = 0; tick <= KnownReaders::kIdleTicksMax; ++tick) s_.set->tick();
    EXPECT_EQ(s_.set->read_cache_used(), 0u) << "all readers have left";
    for (PartitionId p = 0; p < kLogs; ++p) ASSERT_TRUE(s_.set->remove({"t", p}).ok());
    EXPECT_EQ(s_.set->spare_records_used(), 0u) << "all logs are gone";
  }

 private:
  static constexpr PartitionId kLogs = 2;
  struct Reader {
    PartitionId partition = 0;
    Offset at = 0;
    bool has_lifetime = false, waits = false;
    Lifetime lifetime{};
  };
  using Batches = std::map<Offset, std::string>;  // by their last offsets

  Offset between(Offset low, Offset high) {
    return low + static_cast<Offset>(random_.below(static_cast<uint64_t>(std::max<Offset>(high - low, 0)) + 1));
  }
  void append(PartitionId p) {
    PartitionLog& log = s_.log("t", p);
    const BatchSpec spec{.records = 1 + static_cast<int>(random_.below(3)),
                         .timestamp = s_.runtime->wall_now(),
                         .value_size = random_.below(random_.chance(1, 8) ? 15'000 : 800),
                         .fill = static_cast<char>(random_.next())};
    const Offset gap = random_.chance(1, 10) ? 3 : 0;
    const Buffer batch = make_batch(spec, log.log_end_offset() + gap, 1);
    ASSERT_TRUE(log.append_as_follower(Buffer::copy_of(batch)).ok());
    appended_[p][BatchHeader(batch.data()).last_offset()] = as_string(batch.bytes());
  }
  void change(PartitionId p) {
    PartitionLog& log = s_.log("t", p);
    const Offset start = log.log_start_offset(), end = log.log_end_offset();
    const uint64_t kind = random_.below(100);
    if (kind < 70) {
      for (uint64_t n = random_.below(12); n > 0; --n) append(p);
    } else if (kind < 78) {
      ASSERT_TRUE(log.truncate_to(between(std::max(start, log.high_watermark_checkpoint()), end)).ok());
      appended_[p].erase(appended_[p].lower_bound(log.log_end_offset()), appended_[p].end());
    } else if (kind < 86) {
      log.set_high_watermark(between(start, log.durable_offset()));
    } else if (kind < 89) {
      ASSERT_TRUE(log.advance_log_start(between(start, log.high_watermark_checkpoint())).ok());
    } else if (kind < 98) {
      s_.set->set_cache_limits(s_.options.tail_cache_bytes, uint64_t{1} << (12 + random_.below(13)));
      s_.set->set_spare_limit(random_.chance(1, 4) ? 0 : uint64_t{1} << (12 + random_.below(13)));
    } else if (kind < 99) {
      ASSERT_TRUE(log.truncate_fully_and_start_at(between(0, end)).ok());
      appended_[p].clear();
    } else {
      ASSERT_TRUE(s_.set->remove({"t", p}).ok());
      s_.make("t", p);
      appended_[p].clear();
    }
  }

  void move_a_reader(PartitionId p) {
    if (readers_.size() < 6) {
      Reader& added = readers_.emplace_back();
      added.partition = p;
      added.has_lifetime = random_.chance(2, 3);
    }
    const auto reader = std::next(readers_.begin(), static_cast<ptrdiff_t>(random_.below(readers_.size())));
    if (random_.chance(1, 60))
      readers_.erase(reader);
    else if (!reader->waits)
      read(*reader);
  }
  void read(Reader& reader) {
    PartitionLog& log = s_.log("t", reader.partition);
    const Offset start = log.log_start_offset(), end = log.log_end_offset();
    if (reader.at < start || reader.at > end || random_.chance(1, 10)) reader.at = between(start, end);
    ReadRequest request{.from = reader.at,
                        .up_to = random_.chance(1, 5) ? between(reader.at, end) : INT64_MAX,
                        .max_bytes = size_t{1} << random_.below(17),
                        .at_least_one = random_.chance(2, 3),
                        .sequential = true};
    if (reader.has_lifetime) log.note_reader(request.reader.emplace(reader.lifetime.watch()), reader.at);
    reader.waits = true;
    log.read(request, reader.lifetime.guard([this, &reader, request](const Result<ReadResult>& read) {
      reader.waits = false;
      if (!read) {
        EXPECT_TRUE(read.code() == ErrorCode::offset_out_of_range || read.code() == ErrorCode::kafka_storage_error)
            << read.error().message();
        return;
      }
      check(appended_[reader.partition], request, *read);
      if (random_.chance(1, 8)) return;  // it has no room for them
      reader.at = read->next_offset;
      if (request.reader) s_.log("t", reader.partition).note_reader(*request.reader, reader.at);
    }));
  }

  void check(const Batches& appended, const ReadRequest& request, const ReadResult& read) const {
    auto expected = appended.lower_bound(request.from);
    if (request.at_least_one && request.up_to == INT64_MAX && !s_.config.cleanup_compact) {
      ASSERT_EQ(read.batches.empty(), expected == appended.end()) << request.from;
    }
    if (s_.config.cleanup_compact) return;  // see compare_with_the_disk()
    const std::string bytes(as_string(concat(read.batches).bytes()));
    for (size_t at = 0; at < bytes.size(); at += (expected++)->second.size()) {
      ASSERT_TRUE(expected != appended.end()) << request.from;
      ASSERT_TRUE(bytes.compare(at, expected->second.size(), expected->second) == 0) << expected->first;
      ASSERT_LT(BatchHeader(as_bytes(expected->second).data()).base_offset(), request.up_to);
      ASSERT_TRUE(bytes.size() <= request.max_bytes || (request.at_least_one && at == 0));
      ASSERT_TRUE(at + expected->second.size() < bytes.size() || read.next_offset == expected->first + 1);
    }
  }

  /// Lets compaction run. A read that is not sequential bypasses the cache.
  void compare_with_the_disk() {
    for (int tick = 0; tick < 3; ++tick) {
      s_.set->tick();
      s_.run(2s);
    }
    for (const Reader& reader : readers_) {
      ASSERT_FALSE(reader.waits) << "a read never ended";
      PartitionLog& log = s_.log("t", reader.partition);
      const Offset end = std::min(reader.at + 6, log.log_end_offset());
      for (Offset at = std::max(reader.at, log.log_start_offset()); at < end; at += 2) {
        const Buffer cached = concat(s_.read(log, {at, INT64_MAX, 1, true, true}).value().batches);
        const Buffer stored = concat(s_.read(log, {at, INT64_MAX, 1, true, false}).value().batches);
        const size_t common = std::min(cached.size(), stored.size());
        ASSERT_EQ(cached.empty(), stored.empty()) << at;
        ASSERT_TRUE(std::ranges::equal(cached.bytes().first(common), stored.bytes().first(common))) << at;
      }
    }
  }

  SplitMix64 random_;
  SimLogs s_;
  std::map<PartitionId, Batches> appended_;
  std::list<Reader> readers_;
};

void run_readers_and_changes(uint64_t first_seed) {
  diag::set_level(diag::Level::off);
  const char* more = std::getenv("WEIR_SEEDS");
  const uint64_t seeds = more != nullptr ? std::stoull(more) : 12;
  for (uint64_t seed = first_seed; seed <= seeds && !::testing::Test::HasFailure(); seed += 2) {
    SCOPED_TRACE(seed);
    ReadersAndChanges(seed).run();
  }
  diag::set_level(diag::Level::info);
}

TEST(ReadCacheModel, ReadersGetWhatATruncatedLogHoldsNow) {
  run_readers_and_changes(1);
  EXPECT_TRUE(fails_with(&Mutations::reads_outlive_changes, [] { run_readers_and_changes(1); }));
}

TEST(ReadCacheModel, ReadersGetWhatACompactedLogHoldsNow) {
  run_readers_and_changes(2);
  EXPECT_TRUE(fails_with(&Mutations::reads_outlive_changes, [] { run_readers_and_changes(2); }));
}

}  // namespace
}  // namespace weir::log
