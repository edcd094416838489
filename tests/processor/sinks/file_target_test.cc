#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

class FileTargets : public testing::Test {
 protected:
  FileTargets() {
    char name[] = "/tmp/weir-file-target-XXXXXX";
    dir_ = ::mkdtemp(name);
    table_.name = "t";
    table_.outside = std::make_shared<const OutsideTable>(OutsideTable{"filesystem", {{"path", dir_}}});
  }
  ~FileTargets() override { std::filesystem::remove_all(dir_); }

  static OutputRow row(int64_t sequence) {
    OutputRow r;
    r.value = std::to_string(sequence);
    r.sequence = sequence;
    return r;
  }
  std::string contents() const {
    std::ifstream in(dir_ + "/t.jsonl");
    return {std::istreambuf_iterator<char>(in), {}};
  }

  std::unique_ptr<Target> started(const std::string& output, const LastRows& expected = {}) const {
    std::unique_ptr<Target> target = make_target(table_, {}).value();
    EXPECT_EQ(target->take_over({output, 1}).value(), expected);
    return target;
  }
  static void write(Target& target, int64_t sequence) {
    const OutputRow one = row(sequence);
    EXPECT_TRUE(target.write({&one, 1}).ok());
  }

  /// What becomes of a job's start.
  ErrorCode start(const std::string& name, const std::string& path) const {
    Table table;
    table.name = name;
    table.outside = std::make_shared<const OutsideTable>(OutsideTable{"filesystem", {{"path", path}}});
    auto target = make_target(table, {});
    return target ? (*target)->take_over({"job/0", 1}).code() : target.code();
  }

  std::string dir_;
  Table table_;
};

TEST_F(FileTargets, CutOffWhatWasBeingWritten) {
  {
    auto target = make_target(table_, {});
    ASSERT_TRUE(target.ok() && (*target)->take_over({"job/0", 1}).ok());
    const std::vector<OutputRow> rows{row(1), row(2)};
    ASSERT_TRUE((*target)->write(rows).ok());
  }
  std::ofstream(dir_ + "/t.jsonl", std::ios::app) << "3\n4";
  auto target = make_target(table_, {});
  const auto last = (*target)->take_over({"job/0", 2});
  ASSERT_TRUE(last.ok());
  EXPECT_EQ(*last, (LastRows{{-1, 2}}));
  EXPECT_EQ(contents(), "1\n2\n");
}

TEST_F(FileTargets, CutOffAFirstWriteThatDidNotEnd) {
  auto target = make_target(table_, {});
  ASSERT_TRUE((*target)->take_over({"job/0", 1}).ok());
  std::ofstream(dir_ + "/t.jsonl", std::ios::app) << "1\n";
  auto next = make_target(table_, {});
  EXPECT_EQ(*(*next)->take_over({"job/0", 2}), LastRows());
  EXPECT_EQ(contents(), "");
}

TEST_F(FileTargets, KeepTheRowsOfOtherJobs) {
  std::ofstream(dir_ + "/t.jsonl") << "old\n";
  auto target = make_target(table_, {});
  ASSERT_TRUE(target.ok());
  EXPECT_EQ(*(*target)->take_over({"job/0", 1}), LastRows());
  const OutputRow one = row(1);
  ASSERT_TRUE((*target)->write({&one, 1}).ok());
  EXPECT_EQ(contents(), "old\n1\n");
}

TEST_F(FileTargets, FollowAFileThatIsEmptiedMovedOrAddedTo) {
  const std::string path = dir_ + "/t.jsonl";
  const auto target = started("job/0");
  write(*target, 1);
  std::filesystem::resize_file(path, 0);
  write(*target, 2);
  EXPECT_EQ(contents(), "2\n");
  std::filesystem::rename(path, path + ".1");
  write(*target, 3);
  std::ofstream(path, std::ios::app) << "foreign";
  write(*target, 4);
  EXPECT_EQ(contents(), "3\nforeign\n4\n");
  std::filesystem::rename(path, path + ".2");
  std::ofstream(path) << "another and longer file\n";
  write(*started("job/0", {{-1, 4}}), 5);
  EXPECT_EQ(contents(), "another and longer file\n5\n");
  std::filesystem::remove(path);
  write(*started("job/0", {{-1, 5}}), 6);
  EXPECT_EQ(contents(), "6\n");
}

TEST_F(FileTargets, AreSharedByJobs) {
  const auto one = started("one/0"), two = started("two/0");
  write(*one, 1);
  write(*two, 7);
  write(*one, 2);
  // The first job ends in the middle of a write.
  std::ofstream(dir_ + "/t.jsonl.written.new") << "";
  std::ofstream(dir_ + "/t.jsonl", std::ios::app) << "3";
  write(*started("two/0", {{-1, 7}}), 8);
  write(*started("one/0", {{-1, 2}}), 3);
  EXPECT_EQ(contents(), "1\n7\n2\n8\n3\n");
  const OutputRow again = row(3);
  EXPECT_EQ(one->write({&again, 1}).code(), ErrorCode::connection_failed);  // its successor has written it
}

TEST_F(FileTargets, ContinueWhereAReleaseStopped) {
  std::ofstream(dir_ + "/t.jsonl") << "1\n2\n3";
  std::ofstream(dir_ + "/t.jsonl.written") << "job/0 4\n-1 2\n";
  write(*started("job/0", {{-1, 2}}), 3);
  EXPECT_EQ(contents(), "1\n2\n3\n");
}

TEST_F(FileTargets, StayInTheirFolder) {
  const std::string inner = dir_ + "/inner";
  std::filesystem::create_directory(inner);
  std::ofstream(dir_ + "/t.jsonl") << "foreign\n";
  for (const std::string& name : {std::string("../t"), dir_ + "/t", std::string("a\0b", 3), std::string(238, 'n')})
    EXPECT_EQ(start(name, inner), ErrorCode::invalid_argument) << name;
  EXPECT_EQ(start("t", dir_ + "/t.jsonl" + '\0'), ErrorCode::invalid_argument);
  EXPECT_TRUE(std::filesystem::is_empty(inner));
  EXPECT_EQ(start("..", inner), ErrorCode::none);
  EXPECT_TRUE(std::filesystem::exists(inner + "/...jsonl"));
  EXPECT_EQ(start(std::string(237, 'n'), inner), ErrorCode::none);
  EXPECT_EQ(contents(), "foreign\n");
}

TEST_F(FileTargets, WriteThroughNoLink) {
  const std::string foreign = dir_ + "/t.jsonl";
  std::ofstream(foreign) << "foreign\n";
  std::filesystem::create_symlink(foreign, dir_ + "/soft.jsonl");
  std::filesystem::create_symlink(dir_ + "/absent", dir_ + "/dangling.jsonl");
  std::filesystem::create_hard_link(foreign, dir_ + "/hard.jsonl");
  std::filesystem::create_symlink(foreign, dir_ + "/state.jsonl.written");
  ASSERT_EQ(::mkfifo((dir_ + "/pipe.jsonl").c_str(), 0600), 0);
  for (const char* name : {"soft", "dangling", "hard", "state", "pipe"})
    EXPECT_EQ(start(name, dir_), ErrorCode::invalid_config) << name;
  std::filesystem::create_symlink(foreign, dir_ + "/fresh.jsonl.written.new");
  EXPECT_EQ(start("fresh", dir_), ErrorCode::none);
  EXPECT_EQ(contents(), "foreign\n");
  EXPECT_FALSE(std::filesystem::exists(dir_ + "/absent"));
}

}  // namespace
}  // namespace weir::processor
