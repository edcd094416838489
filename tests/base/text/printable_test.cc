#include "base/text/printable.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

TEST(Printable, EscapesControlCharactersAndStrayBytes) {
  EXPECT_EQ(printable("größe 温度 a\\b"), "größe 温度 a\\b");
  EXPECT_EQ(printable("red\x1b[31m\r\n\x7f"), R"(red\x1b[31m\x0d\x0a\x7f)");
  EXPECT_EQ(printable("\xc2\x9b gr\xfc\xdf"), R"(\xc2\x9b gr\xfc\xdf)");
  EXPECT_EQ(printable(std::string_view("a\0\n", 3), "\n"), "a\\x00\n");
}

}  // namespace
}  // namespace weir
