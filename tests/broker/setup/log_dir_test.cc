#include "broker/setup/log_dir.h"

#include <gmock/gmock.h>

#include <string>

#include "base/config/config.h"
#include "tests/sim/sim_cluster.h"

namespace weir::broker {
namespace {

using testing::HasSubstr;

/// Three nodes that are founded with their level held at that of the previous release.
class HeldLevel : public testing::Test {
 protected:
  HeldLevel() { cluster.start_all(); }

  bool all_reach(WeirVersion level) {
    return world.run_until([&] {
      for (int i = 0; i < cluster.size(); ++i)
        if (!cluster.node(i)->ready() || cluster.local(i).weir_version() != level) return false;
      return true;
    });
  }
  bool restart(int i, WeirVersion level_max) {
    cluster.kill(i);
    cluster.configure(i, "weir.version.max", std::to_string(level_max));
    return cluster.start(i);
  }
  std::shared_ptr<sim::SimFile> meta_file() {
    return cluster.machine(0).fs().open("/data/meta.properties", false).value();
  }
  std::string meta_text() { return std::string(as_string(meta_file()->data())); }

  sim::SimWorld world{1};
  sim::SimCluster cluster{world,
                          {.config = {{"weir.version.max", std::to_string(kOldestLevel)}}, .records_level = true}};
};

TEST_F(HeldLevel, RisesOnlyAfterTheLastHoldAndThenShutsOlderReleasesOut) {
  ASSERT_TRUE(all_reach(kOldestLevel));
  for (const int i : {0, 1}) {
    ASSERT_TRUE(restart(i, kNewestLevel));
    ASSERT_TRUE(all_reach(kOldestLevel));
  }
  cluster.kill(2);
  world.run_for(10s);
  EXPECT_EQ(cluster.local(0).weir_version(), kOldestLevel) << "a node that is down still holds it";
  EXPECT_THAT(cluster.node(0)->services().quorum.cluster_version().holders, testing::ElementsAre(3));
  EXPECT_THAT(meta_text(), HasSubstr("\nweir.version=6\n"));

  ASSERT_TRUE(restart(2, kNewestLevel));
  ASSERT_TRUE(all_reach(kNewestLevel));
  EXPECT_THAT(meta_text(), HasSubstr("\nversion=01\n"));
}

TEST_F(HeldLevel, ALowerHoldIsRefusedBeforeTheDirectoryChanges) {
  for (const int i : {0, 1, 2}) ASSERT_TRUE(restart(i, kNewestLevel));
  ASSERT_TRUE(all_reach(kNewestLevel));
  cluster.kill(0);
  const uint64_t changes = cluster.machine(0).fs().names_mark();
  EXPECT_FALSE(restart(0, kOldestLevel));
  EXPECT_THAT(cluster.start_error(), HasSubstr("/data is at weir.version 7, but weir.version.max is 6"));
  EXPECT_EQ(cluster.machine(0).fs().names_mark(), changes);
}

TEST_F(HeldLevel, ADirectoryOfAnUnknownLevelIsRefusedWhateverItsFormat) {
  ASSERT_TRUE(all_reach(kOldestLevel));
  cluster.kill(0);
  meta_file()->write_durable(meta_text().size(), as_bytes(std::string_view("version=7\nweir.version=99\n")));
  EXPECT_FALSE(cluster.start(0));
  EXPECT_THAT(cluster.start_error(), HasSubstr("is at weir.version 99, but this release understands only up to " +
                                               std::to_string(kNewestLevel)));
}

TEST(LevelSetting, TakesTheLevelsOfThisRelease) {
  for (WeirVersion level = 0; level <= kNewestLevel + 1; ++level) {
    config::Warnings warnings;
    const auto made = config::make_broker_config({{"node.id", "1"}, {"weir.version.max", std::to_string(level)}},
                                                 warnings);
    EXPECT_EQ(made.ok(), level >= kOldestLevel && level <= kNewestLevel) << level;
  }
}

}  // namespace
}  // namespace weir::broker
