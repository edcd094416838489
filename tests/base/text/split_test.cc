#include "base/text/split.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir {
namespace {

using ::testing::ElementsAre;

TEST(Split, KeepsEmptyPartsExceptInAList) {
  EXPECT_THAT(split_at("", ','), ElementsAre());
  EXPECT_THAT(split_at(",a,, b,", ','), ElementsAre("", "a", "", " b"));
  EXPECT_THAT(split_list(",a,, b c\t,"), ElementsAre("a", "b c"));
  EXPECT_THAT(split_list("a,b; ;c", ';'), ElementsAre("a,b", "c"));
}

}  // namespace
}  // namespace weir
