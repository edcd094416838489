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
