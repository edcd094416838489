#include "tools/cli/table.h"

#include <gtest/gtest.h>

namespace weir::cli {
namespace {

TEST(Table, CellsCannotControlTheTerminal) {
  Table table({"GROUP"});
  table.add({"red\x1b[31m\nsecond"});
  EXPECT_EQ(table.text(), "GROUP\nred\\x1b[31m\\x0asecond\n");
}

TEST(Table, AlignsByCharactersAndLeavesNoSpacesBehind) {
  Table t({"NAME", ">N", "X"});
  t.add({"a", "10", "q"});
  t.add({"größer", "7", ""});
  EXPECT_EQ(t.text(),
            "NAME     N  X\n"
            "a       10  q\n"
            "größer   7\n");
}

}  // namespace
}  // namespace weir::cli
