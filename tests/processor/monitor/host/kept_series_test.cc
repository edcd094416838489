#include "processor/monitor/host/kept_series.h"
#include "base/util/rocks_open.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <cmath>
#include <fstream>

namespace weir::processor::monitor {
namespace {

/// 20 days of a series, in several files.
struct KeptSeriesTest : testing::Test {
  static constexpr int64_t kNowMs = 1'700'000'000'000, kStepMs = 30'000, kSamples = 57'600;
  KeptSeriesTest() {
    {
      KeptSeries series(options);
      series.load(kNowMs);
      for (int64_t n = kSamples; n > 0; --n) series.store().append({{"a", "b"}}, {kNowMs - n * kStepMs, std::sin(n)});
      EXPECT_TRUE(series.offer(1, kNowMs));
    }
    std::unique_ptr<rocksdb::DB> db;
    EXPECT_TRUE(open_rocksdb({}, options.directory, db).ok());
    db->GetLiveFilesMetaData(&files);
    rocksdb::CompactionOptions small;
    small.output_file_size_limit = 50'000;
    EXPECT_TRUE(db->CompactFiles(small, {files.at(0).name}, 1).ok());
    files.clear();
    db->GetLiveFilesMetaData(&files);
  }
  ~KeptSeriesTest() override { SeriesArchive::remove(options.directory); }

  KeptSeries::Options options{{.retention_ms = 2 * kSamples * kStepMs, .disk_bytes_max = 1 << 20},
                              testing::TempDir() + "weir-kept-series-" + std::to_string(::getpid())};
  std::vector<rocksdb::LiveFileMetaData> files;
};

TEST_F(KeptSeriesTest, ADamagedFileOfOldSamplesCostsOnlyThose) {
  std::fstream(options.directory + files.at(2).name).seekp(1000) << "nonsense";
  KeptSeries series(options);
  series.load(kNowMs);
  EXPECT_EQ(series.store().select({}, 0, kNowMs, SIZE_MAX).code(), ErrorCode::corrupt_message);
  series.check_files();
  ASSERT_TRUE(series.damaged());
  for (int start = 0; start < 2; ++start) {
    series.load(kNowMs);
    EXPECT_GT(series.store().select({}, 0, kNowMs, SIZE_MAX)->at(0).samples.size(), kSamples * 0.8);
    EXPECT_TRUE(series.gaps().at(0).is_damage());
    const int64_t whole_ms = series.store().incomplete_before(std::nullopt);
    EXPECT_EQ(std::ssize(series.store().select({}, whole_ms, kNowMs, SIZE_MAX)->at(0).samples),
              (kNowMs - whole_ms) / kStepMs);
  }
  EXPECT_TRUE(std::filesystem::exists(damaged_folder(options.directory, kNowMs) += files[2].name));
}

TEST_F(KeptSeriesTest, AGapKeepsItsTimeAfterACrash) {
  const service::ReadPartition target{{"metrics", 0}, Uuid()};
  for (const int64_t now : {kNowMs, kNowMs + 5000}) {
    KeptSeries series(options);
    series.load(now);
    series.begin(target, now);
    series.note_deleted(target, 1, now);
    series.added({target}, now);
    EXPECT_EQ(series.gaps().at(0).until_ms, kNowMs);
  }
}

TEST_F(KeptSeriesTest, ALowerLimitFreesFilesOnAFullDisk) {
  options.limits.disk_bytes_max = 100'000;
  options.free_bytes_floor = UINT64_MAX;
  KeptSeries(options).load(kNowMs);
  EXPECT_FALSE(std::filesystem::exists(options.directory + files.at(2).name));
}

}  // namespace
}  // namespace weir::processor::monitor
