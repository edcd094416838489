#include <gtest/gtest.h>

#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

/// The quorum's timer for a silent leader runs out while the logs close.
TEST(SlowStop, LogsNoError) {
  NodeWorld nodes({}, 3);
  ASSERT_EQ(nodes.create("t", 30), 0);
  const int follower = nodes.node().services().quorum.view().leader % 3;
  nodes.cluster.machine(follower).fs().device.rate.operations_per_second = 10;
  diag::set_level(diag::Level::error);
  const int64_t errors = diag::errors_written();
  nodes.cluster.stop(follower);
  nodes.world.run_for(60s);
  nodes.cluster.reap();
  EXPECT_FALSE(nodes.cluster.up(follower));
  EXPECT_EQ(diag::errors_written(), errors);
}

}  // namespace
}  // namespace weir::broker
