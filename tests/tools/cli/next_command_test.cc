#include "tools/cli/next_command.h"

#include <gtest/gtest.h>

namespace weir::cli {
namespace {

TEST(NextCommand, TalksToTheSameCluster) {
  EXPECT_EQ(with_address("it waits (`weir topic create a`); `weir job show b` tells more", " -b host:19092"),
            "it waits (`weir topic create a -b host:19092`); `weir job show b -b host:19092` tells more");
  EXPECT_EQ(with_address("`weir info`", " --dir /tmp/river"), "`weir info --dir /tmp/river`");
}

TEST(NextCommand, LeavesOtherWordsAlone) {
  for (const char* text : {"`weir drill ls` lists them", "did you mean `name`?", "`weir topic", "`weir cluster ps`"})
    EXPECT_EQ(with_address(text, " -b host:19092"), text);
  EXPECT_EQ(with_address("`weir info`", ""), "`weir info`");
}

TEST(NextCommand, FillsInTheDirectory) {
  EXPECT_EQ(with_address("`weir cluster ps` lists the nodes", " --dir /tmp/river"),
            "`weir cluster ps --dir /tmp/river` lists the nodes");
  EXPECT_EQ(with_address("`weir cluster remove 4`, `weir cluster up --dir a`", " --dir a"),
            "`weir cluster remove 4 --dir a`, `weir cluster up --dir a`");
}

TEST(NextCommand, OnlyClientsGetTheCommandConfig) {
  EXPECT_EQ(with_address("`weir acl ls`, `weir cluster ps`", " --dir d --command-config f"),
            "`weir acl ls --dir d --command-config f`, `weir cluster ps --dir d`");
}

}  // namespace
}  // namespace weir::cli
