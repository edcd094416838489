#include "base/text/shell_word.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

TEST(ShellWord, PlainNamesStayAsTheyAre) {
  EXPECT_EQ(shell_word("my-job_1.b"), "my-job_1.b");
  EXPECT_EQ(shell_word("/tmp/river"), "/tmp/river");
}

TEST(ShellWord, WhatAShellWouldTakeApartIsQuoted) {
  EXPECT_EQ(shell_word("my job"), "'my job'");
  EXPECT_EQ(shell_word("it's"), "'it'\\''s'");
  EXPECT_EQ(shell_word("$HOME;ls"), "'$HOME;ls'");
  EXPECT_EQ(shell_word("~"), "'~'");
  EXPECT_EQ(shell_word(""), "''");
}

}  // namespace
}  // namespace weir
