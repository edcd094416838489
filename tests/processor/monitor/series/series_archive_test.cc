#include "processor/monitor/series/series_archive.h"

#include <gtest/gtest.h>

#include <rocksdb/db.h>
#include <sys/resource.h>
#include <xxhash.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <thread>

#include "base/util/rng.h"
#include "base/util/rocks_open.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor {
namespace {

namespace fs = std::filesystem;

class SeriesArchiveTest : public ::testing::Test {
 protected:
  void SetUp() override { fs::remove_all(directory_); }
  void TearDown() override { fs::remove_all(directory_); }

  /// Writes a note and closes the files.
  void write_something() {
    auto archive = SeriesArchive::open(directory_, {}).value();
    ASSERT_TRUE(archive->put_note("read to 7"));
  }
  /// The files of this kind: "sst".
  std::vector<fs::path> files(const std::string& kind) const {
    std::vector<fs::path> out;
    for (const auto& file : fs::directory_iterator(directory_))
      if (file.path().extension() == "." + kind) out.push_back(file.path());
    return out;
  }
  std::unique_ptr<rocksdb::DB> raw() const {
    rocksdb::Options options;
    options.create_if_missing = true;
    std::unique_ptr<rocksdb::DB> db;
    EXPECT_TRUE(open_rocksdb(options, directory_, db).ok());
    return db;
  }
  static SampleBlock hundred_from(int64_t first_ms) {
    SampleBlockWriter writer;
    for (int64_t i = 0; i < 100; ++i) writer.append({first_ms + i, static_cast<double>(i) / 4});
    return writer.finish();
  }
  /// As releases 0.1.1 and 0.2.0 write it: three blocks from the times 1000, 2000 and 3000, and `latest`.
  void write_first_format(const std::string& name, const SampleBlock& latest) const {
    const auto big_endian = [](uint64_t n) {
      std::string out;
      for (int shift = 56; shift >= 0; shift -= 8) out += static_cast<char>(n >> shift);
      return out;
    };
    StateWriter labels, head;
    head.u64(7);
    head.count(1);
    for (StateWriter* out : {&labels, &head}) out->string(kMetricName), out->string(name);
    latest.write(head);
    const XXH128_hash_t hash = XXH3_128bits(labels.bytes().data(), labels.bytes().size());
    const std::string series = big_endian(hash.high64) + big_endian(hash.low64);
    const auto db = raw();
    db->Put({}, "format", "series 1");
    db->Put({}, "H" + series, std::string(as_string(head.sealed())));
    for (const int64_t first_ms : {1000, 2000, 3000}) {
      StateWriter block;
      hundred_from(first_ms).write(block);
      db->Put({}, "B" + big_endian(first_ms) + series, std::string(as_string(block.sealed())));
    }
  }
  /// Two days later, so that the blocks are read from disk.
  Result<std::vector<Series>> load(SeriesStore& store) const {
    store.advance(48 * 3'600'000);
    TRY_ASSIGN(auto archive, SeriesArchive::open(directory_, kLong.on_disk()));
    store.keep_in(std::move(archive));
    TRY(store.load());
    return store.select({}, 0, INT64_MAX, SIZE_MAX);
  }
  static constexpr SeriesLimits kLong{.retention_ms = 1'000'000'000};
  ErrorCode reopen() const {
    auto archive = SeriesArchive::open(directory_, {});
    return archive ? archive.value()->note().code() : archive.code();
  }

  const std::string directory_ = ::testing::TempDir() + "weir-series-archive-" + std::to_string(::getpid());
};

TEST_F(SeriesArchiveTest, KeepsBlocksUntilTheyAreTooOld) {
  auto archive = SeriesArchive::open(directory_, {.retention_ms = 5000}).value();
  SeriesArchive::Extent series, other;
  for (int64_t start : {1000, 2000, 3000}) {
    ASSERT_TRUE(archive->put_block(series, hundred_from(start), start));
    ASSERT_TRUE(archive->put_block(other, hundred_from(start + 1), start));
  }
  const auto read = [&](const SampleTimes& times) {
    std::vector<int64_t> out;
    EXPECT_TRUE(
        archive->read(series, times, 0, [&](const SampleBlock& b) { return out.push_back(b.first_ms()), true; }));
    return out;
  };
  EXPECT_EQ(read({2010, 2011}), std::vector<int64_t>{2000});
  EXPECT_EQ(read({1050, 9000, 2000, 10}), (std::vector<int64_t>{1000, 3000})) << "a long step skips blocks";
  EXPECT_EQ(*archive->trim(8000), 2100);
  EXPECT_EQ(read({0, 9000}), std::vector<int64_t>{3000});
}

TEST_F(SeriesArchiveTest, OpensTheFirstFormatWholeAlsoAfterAnInterruptedAttempt) {
  write_first_format("ended", {});
  write_first_format("live", hundred_from(4000));
  int blocks = 0;
  const auto interrupt = [&] {
    if (++blocks == 4) throw std::bad_alloc();
  };
  EXPECT_THROW((void)SeriesArchive::open(directory_, {}, interrupt), std::bad_alloc);
  for (int start = 0; start < 2; ++start) {
    SeriesStore store(kLong);
    const std::vector<Series> all = load(store).value();
    EXPECT_EQ(all.at(0).samples.size(), 300u);
    EXPECT_EQ(all.at(1).samples.size(), 400u);
    EXPECT_EQ(store.last_sample(all[0].labels, 0, INT64_MAX)->value, 24.75);
    EXPECT_EQ(store.last_sample(all[1].labels, 0, 2900)->time_ms, 2099);
    EXPECT_EQ(store.usage().disk_bytes, 6 * hundred_from(0).bytes());
  }
}

TEST_F(SeriesArchiveTest, AChangedValueIsNoticedAndOneWithAFittingChecksumDoesNoHarm) {
  write_first_format("live", hundred_from(4000));
  ASSERT_EQ(reopen(), ErrorCode::none);
  std::vector<std::pair<std::string, std::string>> rows;
  {
    const auto db = raw();
    const std::unique_ptr<rocksdb::Iterator> at(db->NewIterator({}));
    for (at->SeekToFirst(); at->key() != "format"; at->Next())
      rows.emplace_back(at->key().ToString(), at->value().ToString());
  }
  for (uint64_t seed = 0; seed < 40; ++seed) {
    SplitMix64 random(seed);
    auto changed = rows;
    std::string& value = changed[seed % rows.size()].second;
    value[random.below(value.size())] ^= static_cast<char>(1 + random.below(255));
    if (random.below(4) == 0) value.resize(random.below(value.size()));
    const bool sealed = seed >= 10;
    StateWriter out;
    for (size_t i = 0; i + 4 < value.size(); ++i) out.u8(value[i]);
    if (sealed) value = as_string(out.sealed());
    for (const auto db = raw(); const auto& [key, bytes] : changed) db->Put({}, key, bytes);
    SeriesStore store(kLong);
    const ErrorCode code = load(store).code();
    EXPECT_TRUE(code == ErrorCode::corrupt_message || (sealed && code == ErrorCode::none)) << seed;
  }
}

TEST(SampleBlockOnDisk, SkipsRunsOfEqualSamplesExactly) {
  SampleBlockWriter writer;
  for (int64_t time_ms = 0; time_ms < 300; ++time_ms) writer.append({time_ms, time_ms < 170 ? 1.0 : 2.5});
  for (int64_t step_ms = 1; step_ms < 300; ++step_ms) {
    std::vector<Sample> samples;
    writer.block().read({0, 999, step_ms, 0}, 0, samples);
    ASSERT_EQ(std::ssize(samples), 299 / step_ms + 1);
    for (const Sample& s : samples) ASSERT_EQ(s.value, s.time_ms < 170 ? 1 : 2.5);
  }
}

TEST(SampleBlockOnDisk, AnyBytesAreRefusedOrGiveNoMoreSamplesThanTheyCanHold) {
  for (uint64_t seed = 0; seed < 3000; ++seed) {
    SplitMix64 random(seed);
    const uint64_t words = random.below(12);
    StateWriter out;
    out.count(random.below(400));
    out.i64(INT64_MAX - 1);
    out.count(words);
    for (uint64_t i = 0; i < words; ++i) out.u64(random.below(UINT64_MAX));
    StateReader in(out.bytes());
    std::vector<Sample> samples;
    SampleBlock::read(in).read(INT64_MIN, INT64_MAX, samples);
    EXPECT_LE(samples.size(), 32 * words) << seed;
  }
}

TEST_F(SeriesArchiveTest, NoticesAMissingFile) {
  write_something();
  EXPECT_EQ(reopen(), ErrorCode::none);
  ASSERT_FALSE(files("sst").empty());
  for (const fs::path& file : files("sst")) fs::remove(file);
  EXPECT_EQ(reopen(), ErrorCode::corrupt_message);
}

TEST_F(SeriesArchiveTest, NoticesADamagedFile) {
  write_something();
  for (const fs::path& file : files("sst")) {
    std::fstream bytes(file, std::ios::in | std::ios::out | std::ios::binary);
    bytes.seekp(3);
    bytes.put('\x7f');
  }
  EXPECT_EQ(reopen(), ErrorCode::corrupt_message);
}

TEST_F(SeriesArchiveTest, TellsThatTheDiskTakesNothing) {
  auto archive = SeriesArchive::open(directory_, {}).value();
  EXPECT_TRUE(archive->written());
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &before), 0);
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  const rlimit tiny{1000, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &tiny), 0);
  EXPECT_TRUE(archive->put_note(std::string(100'000, 'x'))) << "it is written later";
  for (int i = 0; i < 50'000'000 && archive->written(); ++i) std::this_thread::yield();
  EXPECT_FALSE(archive->written());
  archive.reset();
  ::setrlimit(RLIMIT_FSIZE, &before);
  std::signal(SIGXFSZ, handler);
}

TEST_F(SeriesArchiveTest, RefusesFilesOfSomethingElse) {
  fs::create_directory(directory_);
  std::ofstream(directory_ + "/CURRENT") << "a note of mine";
  EXPECT_EQ(reopen(), ErrorCode::corrupt_message);
}

}  // namespace
}  // namespace weir::processor
