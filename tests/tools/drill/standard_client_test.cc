#include "tools/drill/standard_client.h"

#include <gtest/gtest.h>

namespace weir::drill {
namespace {

TEST(StandardClient, BacksOffExponentiallyAfterARefusal) {
  const auto pause = [](int failures) {
    return retry_pause_ms(kStandardClient, failures, ErrorCode::not_leader_or_follower);
  };
  EXPECT_EQ(pause(1), 100);
  EXPECT_EQ(pause(3), 400);
  EXPECT_EQ(pause(1000), 1000);
}

TEST(StandardClient, WaitsForTheNextRefreshWhileItsLeaderCannotBeReached) {
  EXPECT_EQ(retry_pause_ms(kStandardClient, 1, ErrorCode::connection_failed), 100);
  EXPECT_EQ(retry_pause_ms(kStandardClient, 2, ErrorCode::connection_failed), 1000);
  EXPECT_EQ(retry_pause_ms(kTunedClient, 2, ErrorCode::request_timed_out), 500);
}

}  // namespace
}  // namespace weir::drill
