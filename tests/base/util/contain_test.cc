#include "base/util/contain.h"

#include <gtest/gtest.h>

#include <vector>

namespace weir {
namespace {

TEST(Contain, TurnsAnExceptionIntoAnError) {
  const std::vector<int> one{7};
  auto element = [&](size_t i) { return contain("list", [&]() -> Result<int> { return one.at(i); }); };
  EXPECT_EQ(*element(0), 7);
  EXPECT_EQ(element(1).code(), ErrorCode::unknown_server_error);
  EXPECT_EQ(contain("list", [] { return Status(ErrorCode::not_found); }).code(), ErrorCode::not_found);
}

}  // namespace
}  // namespace weir
