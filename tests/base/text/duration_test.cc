#include "base/text/duration.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

TEST(Duration, IsReadAsPrometheusDoes) {
  EXPECT_EQ(parse_duration("1h30m"), 5'400'000);
  EXPECT_EQ(parse_duration("1y2w3d4h5m6s7ms"), 33'019'506'007);
  EXPECT_EQ(parse_duration("0"), 0);
  for (const char* wrong :
       {"", "5", "m", "5min", "1m1h", "1m2m", "1.5h", "-1m", "1 m", "293y", "99999999999999999999s"})
    EXPECT_FALSE(parse_duration(wrong)) << wrong;
}

TEST(Duration, IsWrittenInUnitsThatPeopleUse) {
  EXPECT_EQ(duration_text(0), "0s");
  EXPECT_EQ(duration_text(5'400'000), "1h30m");
  EXPECT_EQ(duration_text(14 * 86'400'000), "2w");
  EXPECT_EQ(duration_text(90ll * 86'400'000), "90d");
}

}  // namespace
}  // namespace weir
