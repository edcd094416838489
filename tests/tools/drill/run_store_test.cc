#include "tools/drill/run_store.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

namespace weir::drill {
namespace {

class RunStoreTest : public testing::Test {
 protected:
  static std::string new_dir() {
    std::string dir = testing::TempDir() + "weir-runs.XXXXXX";
    return ::mkdtemp(dir.data()) != nullptr ? dir : "";
  }
  static Report running() {
    Report report;
    report.drill = "kill";
    report.state = Report::State::running;
    report.rounds.push_back({.fault = "node 2 is killed", .victims = {2}});
    return report;
  }
  void SetUp() override { ASSERT_FALSE(dir_.empty()); }
  void TearDown() override { std::filesystem::remove_all(dir_); }

  const std::string dir_ = new_dir();
  const RunStore store_{dir_};
};

TEST_F(RunStoreTest, HasOneRunAtATime) {
  {
    const auto first = store_.claim();
    ASSERT_TRUE(first && first->save(running()));
    EXPECT_EQ(store_.claim().code(), ErrorCode::already_exists);
  }
  EXPECT_EQ(store_.claim()->id(), 2);
}

TEST_F(RunStoreTest, ARunWithoutItsProcessHasDiedAlsoWhileAnotherRuns) {
  {
    const auto first = store_.claim();
    ASSERT_TRUE(first && first->save(running()));
    EXPECT_EQ(store_.load(1)->outcome(), "running");
  }
  EXPECT_EQ(store_.load(1)->outcome(), "died");
  EXPECT_NE(store_.load(1)->text().find("`weir cluster start 2 --dir"), std::string::npos);
  EXPECT_EQ(store_.ask_to_stop(1).code(), ErrorCode::policy_violation);
  const auto second = store_.claim();
  ASSERT_TRUE(second && second->save(running()));
  EXPECT_EQ(store_.load(1)->outcome(), "died");
  EXPECT_EQ(store_.load(2)->outcome(), "running");
}

TEST_F(RunStoreTest, ARequestToStopArrivesOnce) {
  const auto run = store_.claim();
  ASSERT_TRUE(run && run->save(running()));
  EXPECT_FALSE(run->asked_to_stop());
  ASSERT_TRUE(store_.ask_to_stop(run->id()));
  EXPECT_TRUE(run->asked_to_stop());
  EXPECT_FALSE(run->asked_to_stop());
  EXPECT_EQ(store_.ask_to_stop(9).code(), ErrorCode::not_found);
}

TEST_F(RunStoreTest, KeepsTheNewestAndPassesOverDamagedOnes) {
  for (size_t i = 0; i < RunStore::kRunsMax + 3; ++i) ASSERT_TRUE(store_.claim()->save(running()));
  ASSERT_EQ(store_.ids().size(), RunStore::kRunsMax);
  EXPECT_EQ(store_.ids().back(), 4);
  std::ofstream(dir_ + "/drills/4.json") << "{";
  EXPECT_EQ(store_.load(4).code(), ErrorCode::io_error);
  EXPECT_EQ(store_.all().size(), RunStore::kRunsMax - 1);
}

TEST(RunId, IsAPositiveNumberAndNothingElse) {
  EXPECT_EQ(parse_run_id("12"), 12);
  for (const char* text : {"", "0", "-1", "1x", "../1", "99999999999999999999"})
    EXPECT_FALSE(parse_run_id(text)) << text;
}

}  // namespace
}  // namespace weir::drill
