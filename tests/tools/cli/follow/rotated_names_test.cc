#include "tools/cli/follow/rotated_names.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace weir::follow {
namespace {

TEST(RotatedNames, OtherLogsAreNotTakenForEarlierFiles) {
  for (const char* name : {"app.log.1", "app.log.12.gz", "app.log-20240506", "app.log.2024-05-06_13.gz",
                           "app-2024-05-06T07-08-09.123.log.gz"})
    EXPECT_TRUE(is_rotated_name("app.log", name)) << name;
  for (const char* name : {"app.log", "app.log.gz", "app.log.bak", "app.log.8080", "app-2.log", "app-error.log",
                           "app2.log.1", "app.log.1.xz", "a"})
    EXPECT_FALSE(is_rotated_name("app.log", name)) << name;
}

TEST(RotatedNames, NumbersCountDownAndDatesUp) {
  const std::vector<std::string> oldest_first = {"a.log.10.gz",       "a.log.9.gz",         "a.log.1",
                                                 "a.log.1.gz",        "a.log.2024-05-06.9", "a.log.2024-05-06.10",
                                                 "a.log.2024-05-07.1"};
  std::vector<std::string> names(oldest_first.rbegin(), oldest_first.rend());
  std::sort(names.begin(), names.end(), is_rotated_earlier);
  EXPECT_EQ(names, oldest_first);
}

}  // namespace
}  // namespace weir::follow
