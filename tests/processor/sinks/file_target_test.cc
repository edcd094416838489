#include <gtest/gtest.h>
#include <stdlib.h>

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

  std::string dir_;
  Table table_;
};

TEST_F(FileTargets, CutOffWhatWasBeingWritten) {
  {
    auto target = make_target(table_);
    ASSERT_TRUE(target.ok() && (*target)->take_over({"job/0", 1}).ok());
    const std::vector<OutputRow> rows{row(1), row(2)};
    ASSERT_TRUE((*target)->write(rows).ok());
  }
  std::ofstream(dir_ + "/t.jsonl", std::ios::app) << "3\n4";
  auto target = make_target(table_);
  const auto last = (*target)->take_over({"job/0", 2});
  ASSERT_TRUE(last.ok());
  EXPECT_EQ(*last, (LastRows{{-1, 2}}));
  EXPECT_EQ(contents(), "1\n2\n");
}

TEST_F(FileTargets, CutOffAFirstWriteThatDidNotEnd) {
  auto target = make_target(table_);
  ASSERT_TRUE((*target)->take_over({"job/0", 1}).ok());
  std::ofstream(dir_ + "/t.jsonl", std::ios::app) << "1\n";
  auto next = make_target(table_);
  EXPECT_EQ(*(*next)->take_over({"job/0", 2}), LastRows());
  EXPECT_EQ(contents(), "");
}

TEST_F(FileTargets, KeepTheRowsOfOtherJobs) {
  std::ofstream(dir_ + "/t.jsonl") << "old\n";
  auto target = make_target(table_);
  ASSERT_TRUE(target.ok());
  EXPECT_EQ(*(*target)->take_over({"job/0", 1}), LastRows());
  const OutputRow one = row(1);
  ASSERT_TRUE((*target)->write({&one, 1}).ok());
  EXPECT_EQ(contents(), "old\n1\n");
}

}  // namespace
}  // namespace weir::processor
