#include "base/util/result.h"

#include <memory>
#include <string>

#include <gtest/gtest.h>

namespace weir {
namespace {

static_assert(std::is_copy_constructible_v<Result<std::string>>);
static_assert(!std::is_copy_constructible_v<Result<std::unique_ptr<int>>>);
static_assert(std::is_nothrow_move_assignable_v<Result<std::unique_ptr<int>>>);

TEST(Result, ReleasesItsValueOnce) {
  const auto value = std::make_shared<int>(7);
  Result<std::shared_ptr<int>> first = value;
  {
    Result<std::shared_ptr<int>> copy = first;
    EXPECT_EQ(value.use_count(), 3);
    const Result<std::shared_ptr<int>> moved = std::move(copy);
    EXPECT_EQ(value.use_count(), 3);
  }
  EXPECT_EQ(value.use_count(), 2);
  first = ErrorCode::truncated;
  EXPECT_EQ(value.use_count(), 1);
  EXPECT_EQ(first.code(), ErrorCode::truncated);
  first = value;
  EXPECT_EQ(**first, 7);
}

TEST(Result, TakesAPartOfItself) {
  const std::string detail(100, 'x');
  Result<std::string> result = Error(ErrorCode::malformed, "test", detail);
  result = result.error();
  EXPECT_EQ(result.error().detail, detail);
  result = result.error().detail;
  const Result<std::string>& itself = result;
  result = itself;
  EXPECT_EQ(*result, detail);
}

}  // namespace
}  // namespace weir
