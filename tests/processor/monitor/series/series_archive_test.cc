#include "processor/monitor/series/series_archive.h"

#include <gtest/gtest.h>

#include <sys/resource.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <thread>

namespace weir::processor {
namespace {

namespace fs = std::filesystem;

class SeriesArchiveTest : public ::testing::Test {
 protected:
  void SetUp() override { fs::remove_all(directory_); }
  void TearDown() override { fs::remove_all(directory_); }

  /// Writes a note and closes the files.
  void write_something() {
    auto archive = SeriesArchive::open(directory_).value();
    ASSERT_TRUE(archive->put_note("read to 7"));
  }
  /// The files of this kind: "sst".
  std::vector<fs::path> files(const std::string& kind) const {
    std::vector<fs::path> out;
    for (const auto& file : fs::directory_iterator(directory_))
      if (file.path().extension() == "." + kind) out.push_back(file.path());
    return out;
  }
  ErrorCode reopen() const {
    auto archive = SeriesArchive::open(directory_);
    return archive ? archive.value()->note().code() : archive.code();
  }

  const std::string directory_ = ::testing::TempDir() + "weir-series-archive-" + std::to_string(::getpid());
};

TEST_F(SeriesArchiveTest, KeepsBlocksUntilTheyAreRemoved) {
  const auto key = SeriesArchive::key_of({{"a", "1"}});
  auto archive = SeriesArchive::open(directory_).value();
  SampleBlockWriter writer;
  for (int64_t start : {1000, 2000, 3000}) {
    for (int64_t i = 0; i < 100; ++i) writer.append({start + i, static_cast<double>(i) / 4});
    ASSERT_TRUE(archive->put_block(key, writer.finish()));
  }
  std::vector<Sample> read;
  archive->block(key, 2000).value().read(2010, 2011, read);
  ASSERT_EQ(read.size(), 2u);
  EXPECT_EQ(read[1].value, 2.75);
  ASSERT_TRUE(archive->remove_before(3000));
  std::vector<int64_t> left;
  ASSERT_TRUE(archive->each_block([&](const auto&, const SampleBlock& b) { left.push_back(b.first_ms()); }));
  EXPECT_EQ(left, std::vector<int64_t>{3000});
  EXPECT_EQ(archive->block(key, 2000).code(), ErrorCode::corrupt_message);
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
  auto archive = SeriesArchive::open(directory_).value();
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
