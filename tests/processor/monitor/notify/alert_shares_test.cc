#include "processor/monitor/notify/alert_shares.h"

#include <gtest/gtest.h>

namespace weir::processor::alert {
namespace {

Alert alert_from(const char* sender, const std::string& name) {
  return {.labels = {{kAlertName, name}}, .sender = sender};
}

TEST(AlertShares, AStormOfOneNameLeavesRoomForOthers) {
  AlertShares shares;
  const Alert storm = alert_from("ann", "Storm");
  int taken = 0;
  for (; shares.check_room(storm); ++taken) shares.add(storm);
  EXPECT_EQ(taken, 10'000);
  EXPECT_TRUE(shares.check_room(alert_from("ann", "Disk")));
  EXPECT_TRUE(shares.check_room(alert_from("bob", "Storm")));
  shares.remove(storm);
  EXPECT_TRUE(shares.check_room(storm));
}

TEST(AlertShares, ASenderWithManyNamesLeavesRoomForOthers) {
  AlertShares shares;
  int taken = 0;
  while (shares.check_room(alert_from("ann", "New"))) shares.add(alert_from("ann", std::to_string(++taken)));
  EXPECT_EQ(taken, 15'000);
  EXPECT_TRUE(shares.check_room(alert_from("bob", "New")));
}

}  // namespace
}  // namespace weir::processor::alert
