#include "tools/cluster/log_reader.h"

#include <gtest/gtest.h>
#include <unistd.h>

namespace weir::cluster {
namespace {

TEST(LogReader, GivesTheLastLinesAndFollowsTheFile) {
  const std::string path = testing::TempDir() + "log-reader-" + std::to_string(::getpid());
  const auto rest = [](LogReader& reader) {
    std::string out;
    while (const auto line = reader.next_line()) out += line->substr(0, 3) + ";";
    return out;
  };
  LogReader early(path, 5);
  EXPECT_EQ(rest(early), "");
  std::ofstream(path) << "one\n" << std::string(100'000, 'x') << "\ntwo\nha";
  EXPECT_EQ(rest(early), "one;xxx;two;");
  for (const auto& [lines, wanted] : {std::pair(0, ""), {1, "two;"}, {2, "xxx;two;"}, {9, "one;xxx;two;"}}) {
    LogReader reader(path, lines);
    EXPECT_EQ(rest(reader), wanted);
  }
  std::ofstream(path, std::ios::app) << "lf\n";
  EXPECT_EQ(rest(early), "hal;");
  std::ofstream(path) << "new\n";
  EXPECT_EQ(rest(early), "new;");
  std::filesystem::remove(path);
}

}  // namespace
}  // namespace weir::cluster
