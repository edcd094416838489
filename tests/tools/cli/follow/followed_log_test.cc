#include "tools/cli/follow/followed_log.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include <fmt/format.h>

#include "base/util/rng.h"
#include "tests/base/text/gzipped.h"
#include "tools/cli/follow/state_file.h"

namespace weir::follow {
namespace {

/// A log in a directory of its own, a program that writes it, logrotate, and a follower.
class LogWorld {
 public:
  LogWorld() {
    EXPECT_NE(::mkdtemp(dir_.data()), nullptr);
    reopen();
  }
  ~LogWorld() { std::filesystem::remove_all(dir_); }

  std::string path(int number = 0) const { return dir_ + "/app.log" + (number == 0 ? "" : fmt::format(".{}", number)); }
  void reopen(int flags = O_APPEND) { writer_.reset(::open(path().c_str(), O_WRONLY | O_CREAT | flags, 0600)); }
  void write(std::string_view bytes) const {
    EXPECT_EQ(::write(writer_.get(), bytes.data(), bytes.size()), std::ssize(bytes));
  }

  void rename() {
    shift();
    std::filesystem::rename(path(), path(1));
  }
  void copy() {
    shift();
    std::filesystem::copy_file(path(), path(1));
  }
  void truncate() const { std::filesystem::resize_file(path(), 0); }
  /// `meanwhile` runs when half of the new file is written.
  void compress(
      int number, const std::function<void()>& meanwhile = [] {}) const {
    if (!std::filesystem::exists(path(number))) return;
    std::ostringstream text;
    text << std::ifstream(path(number)).rdbuf();
    const std::string packed = gzipped(text.str());
    std::ofstream out(path(number) + ".gz");
    out << packed.substr(0, packed.size() / 2) << std::flush;
    meanwhile();
    out << packed.substr(packed.size() / 2) << std::flush;
    std::filesystem::remove(path(number));
  }

  void start(std::set<std::string> wanted = {}) {
    log.emplace(path(), saved, std::move(wanted), [this](const std::string& text) { reports.push_back(text); });
    log->look(now_ms);
  }
  bool step() {
    Lines lines;
    const bool has_more = *log->read(now_ms, lines);
    received += lines.text;
    return has_more;
  }
  /// Reads all that there is after this time, and returns what is new.
  std::string read_all(int64_t after_ms = 0) {
    const size_t before = received.size();
    now_ms += after_ms;
    for (bool has_more = true; has_more;) has_more = step();
    return received.substr(before);
  }
  void stop() {
    saved = log->position();
    log.reset();
  }

  std::optional<FollowedLog> log;
  LogPosition saved;
  int64_t now_ms = 0;
  std::string received;
  std::vector<std::string> reports;

 private:
  void shift() {
    for (int number = rotations_++; number >= 1; --number) {
      std::error_code missing;
      for (const char* ending : {"", ".gz"})
        std::filesystem::rename(path(number) + ending, path(number + 1) + ending, missing);
    }
  }

  std::string dir_ = std::filesystem::temp_directory_path() / "weir-follow-XXXXXX";
  OpenFile writer_;
  int rotations_ = 0;
};

/// The follower acts between any two steps of the others. A kill takes back what has come since the last save, so the
/// result must be exactly what was written.
class LogHistory {
 public:
  explicit LogHistory(uint64_t seed) : random_(seed) {}

  void run() {
    world_.start();
    save();
    for (int round = 0; round < 40; ++round) {
      const uint64_t action = random_.below(10);
      if (action == 0) rotate_by_renaming();
      if (action == 1) rotate_by_copying();
      if (action == 2) world_.compress(1 + static_cast<int>(random_.below(3)), [&] { follow(); });
      if (action > 2) write_lines();
      follow();
    }
    if (!world_.log) world_.start();
    for (int round = 0; round < 3; ++round) world_.read_all(FollowedLog::kQuietMs);
    const auto right = static_cast<size_t>(std::ranges::mismatch(written_, world_.received).in1 - written_.begin());
    ASSERT_EQ(world_.received.substr(right, 300), written_.substr(right, 300)) << "after byte " << right;
    for (const std::string& report : world_.reports) ASSERT_THAT(report, testing::HasSubstr("has no line end yet"));
  }

 private:
  void write_lines() {
    std::string text;
    for (uint64_t n = 1 + random_.below(random_.chance(1, 4) ? 200 : 3); n > 0; --n)
      text += fmt::format("line {:06} {}\n", ++lines_, std::string(is_uniform_ ? 20 : random_.below(90), 'x'));
    written_ += text;
    const size_t half = random_.below(text.size());
    world_.write(text.substr(0, half));
    follow();
    world_.write(text.substr(half));
  }

  void rotate_by_renaming() {
    world_.rename();
    follow();
    if (random_.chance(1, 2)) std::ofstream(world_.path(), std::ios::app).flush();
    follow();
    while (random_.chance(1, 2)) write_lines();  // The program has not yet been told.
    world_.reopen(random_.chance(1, 3) ? 0 : O_APPEND);
  }

  void rotate_by_copying() {
    world_.copy();
    follow();
    world_.truncate();
  }

  void follow() {
    world_.now_ms += static_cast<int64_t>(random_.below(1500));
    if (!world_.log && random_.chance(1, 8)) world_.start();
    if (!world_.log) return;
    if (random_.chance(1, 10)) is_waiting_ = !is_waiting_;
    if (is_waiting_) world_.log->look(world_.now_ms);
    for (uint64_t n = is_waiting_ ? 0 : random_.below(3); n > 0; --n) world_.step();
    if (random_.chance(1, 3)) save();
    if (!random_.chance(1, 12)) return;
    world_.log.reset();
    world_.received.resize(received_at_save_);
  }

  void save() {
    world_.saved = world_.log->position();
    received_at_save_ = world_.received.size();
  }

  SplitMix64 random_;
  const bool is_uniform_ = random_.chance(1, 3);  // Then a new file often has the size of the old one.
  LogWorld world_;
  std::string written_;
  size_t received_at_save_ = 0;
  int lines_ = 0;
  bool is_waiting_ = false;
};

std::string numbered_lines(std::string_view word, int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += fmt::format("{} {:04}\n", word, i);
  return text;
}

// With --gtest_shuffle and --gtest_repeat, it takes other seeds.
TEST(FollowedLog, FindsEveryLineOnceAndInOrderThroughRotationsAndKills) {
  const uint64_t first = 300 * static_cast<uint64_t>(testing::UnitTest::GetInstance()->random_seed() *
                                                     GTEST_FLAG_GET(shuffle));
  for (uint64_t seed = first; seed < first + 300 && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    LogHistory(seed).run();
  }
}

TEST(FollowedLog, ReadsWhatIsAddedToARenamedFileBesideTheNewOne) {
  LogWorld world;
  world.write("one\n");
  world.start();
  world.rename();
  std::ofstream(world.path()) << "new\n";
  EXPECT_EQ(world.read_all(), "one\nnew\n");
  EXPECT_EQ(world.read_all(3'600'000), "");
  world.write("late\n");
  EXPECT_EQ(world.read_all(), "late\n");
}

TEST(FollowedLog, AHalfLineWaitsUntilItsFileIsRotatedAndQuiet) {
  LogWorld world;
  world.write("one\ntw");
  world.start();
  EXPECT_EQ(world.read_all(), "one\n");
  EXPECT_EQ(world.read_all(60'000), "");
  EXPECT_THAT(world.reports, testing::ElementsAre(testing::HasSubstr("has no line end yet")));
  world.rename();
  world.reopen();
  world.write("three\n");
  EXPECT_EQ(world.read_all(), "");
  EXPECT_EQ(world.read_all(FollowedLog::kHalfLineMs), "tw\nthree\n");
}

TEST(FollowedLog, SaysThatLinesAreGone) {
  LogWorld world;
  world.write("one\n");
  world.start();
  world.read_all();
  world.write("two\n");
  world.log->look(0);
  world.truncate();
  world.write("a longer third\n");
  EXPECT_EQ(world.read_all(), "a longer third\n");
  world.stop();
  std::filesystem::remove(world.path());
  world.reopen();
  world.write("four\n");
  world.start();
  EXPECT_EQ(world.read_all(), "four\n");
  EXPECT_THAT(world.reports, testing::ElementsAre(testing::HasSubstr("no copy has the 4 bytes after byte 4"),
                                                  testing::HasSubstr("if it had lines after byte 15, they are gone")));
}

TEST(FollowedLog, NoticesATruncationBehindALongTitle) {
  LogWorld world;
  const std::string title = numbered_lines("title", 1000);
  world.write(title + "old\n");
  world.start();
  world.read_all();
  world.truncate();
  world.write(title + "new\nnewer\n");
  EXPECT_TRUE(world.read_all() == title + "new\nnewer\n");
}

TEST(FollowedLog, KeepsFilesThatAreDeletedWhileItWaits) {
  LogWorld world;
  world.start();
  for (const char* line : {"one\n", "two\n", "three\n"}) {
    world.write(line);
    world.log->look(0);
    std::filesystem::remove(world.path());
    world.reopen();
  }
  EXPECT_EQ(world.read_all(3'600'000), "one\ntwo\nthree\n");
}

TEST(FollowedLog, ACopyThatLacksTheLastLinesIsNotReadAgain) {
  LogWorld world;
  world.write(numbered_lines("line", 1000));
  world.start();
  world.copy();
  world.write("between\n");
  world.read_all();
  world.truncate();
  world.write("after\n");
  EXPECT_EQ(world.read_all(), "after\n");
  EXPECT_THAT(world.reports, testing::IsEmpty());
}

TEST(FollowedLog, GoesOnInALongerFileThatReplacesItsOwn) {
  LogWorld world;
  world.write(numbered_lines("line", 200));
  world.start();
  world.read_all();
  std::ofstream(world.path() + "~") << numbered_lines("line", 201);
  std::filesystem::rename(world.path() + "~", world.path());
  EXPECT_EQ(world.read_all(), "line 0200\n");
}

TEST(FollowedLog, ReadsOlderFilesOnlyIfTheyAreNamedAndOnlyOnce) {
  LogWorld world;
  for (const char* lines : {"title\none\n", "title\ntwo\n"}) {
    world.write(lines);
    world.rename();
    world.reopen();
  }
  world.write("title\n");
  world.start();
  EXPECT_EQ(world.read_all(), "title\n");
  world.stop();
  world.write("three\n");
  world.copy();
  world.truncate();
  world.compress(3);
  world.start();
  EXPECT_EQ(world.read_all(), "three\n");
  for (const char* expected : {"title\none\n", ""}) {
    world.stop();
    world.start({"app.log.3.gz"});
    EXPECT_EQ(world.read_all(), expected);
  }
}

TEST(FollowedLog, ItsPositionSurvivesInAStateFileThatOneProcessHas) {
  LogWorld world;
  world.write("one\n");
  world.start();
  world.read_all();
  const std::string path = world.path() + ".state";
  const SavedLog saved{world.path(), "id", 2, world.log->position()};
  {
    const auto state = StateFile::open(path);
    (*state)->set(saved);
    ASSERT_TRUE((*state)->save());
    EXPECT_EQ(StateFile::open(path).code(), ErrorCode::already_exists);
  }
  const auto state = StateFile::open(path);
  EXPECT_TRUE((*state)->find(world.path(), "id") == saved);
  EXPECT_FALSE((*state)->find(world.path(), "other").position.has_begun);
  EXPECT_EQ(StateFile::open(world.path()).code(), ErrorCode::invalid_argument);
}

}  // namespace
}  // namespace weir::follow
