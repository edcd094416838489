#include "tests/sim/simulation.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <vector>

#include "base/text/diag.h"
#include "tests/sim/mix.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/workload/event_load.h"

namespace weir::sim {
namespace {

class Simulation : public ::testing::Test {
 protected:
  void SetUp() override { diag::set_level(diag::Level::off); }
  /// The report of one run in a child process; a broken invariant fails the test with the command that repeats it.
  static SimulationReport run(SimulationOptions options) {
    auto report = simulate_isolated(options);
    EXPECT_TRUE(report.ok()) << report.error().message();
    if (!report.ok()) return {};
    EXPECT_TRUE(report->ok) << report->failure << "\n  " << replay_command(options) << "\n  " << report->summary();
    return *report;
  }
};

TEST_F(Simulation, AClusterWithoutFaultsServes) {
  SimulationReport r = run({.seed = 1, .minutes = 0.3, .faults = "none"});
  EXPECT_GT(r.acknowledged, 500u);
  EXPECT_GT(r.seen, r.acknowledged);  // by the consumer and by the group
  EXPECT_GT(r.commits, 10u);
  // A client may hear of a new topic before the topic's leader does.
  EXPECT_LT(r.retries, 20u);
}

TEST_F(Simulation, EligibleLeadersLoseNothing) {
  for (uint64_t seed = 1; seed <= 4; ++seed) run({.seed = seed, .nodes = 5, .minutes = 0.5, .faults = "dwindle,cut"});
}

TEST_F(Simulation, SeparateControllersServeAndReplicasThatWereAwayHaveTheSameTable) {
  EXPECT_GT(run({.seed = 1, .minutes = 0.5, .faults = "away", .compaction = true, .controllers = 3}).transactions, 20u);
}

TEST_F(Simulation, SeedsDrawEveryCombinationOfWorkloadsAndRoles) {
  std::set<std::tuple<bool, bool, bool, int, bool, int>> drawn;
  for (uint64_t seed = 1; seed <= 3000; ++seed) {
    const SimulationOptions o = mixed({.seed = seed});
    ASSERT_TRUE(parse_faults(o.faults).ok()) << o.faults;
    drawn.emplace(o.job, o.coordinators, o.compaction, o.nodes, o.voters, o.controllers);
    const SimulationOptions given = mixed({.seed = seed, .faults = "cut", .compaction = true, .controllers = 3});
    ASSERT_TRUE(given.faults == "cut" && given.compaction && given.controllers == 3 && !given.voters);
  }
  EXPECT_EQ(drawn.size(), 2u * 2 * 2 * 2 * 4) << "the quorum is static, changes, or has one or three nodes of its own";
}

TEST_F(Simulation, OneNodeAloneServes) {
  SimulationReport r = run({.seed = 2, .nodes = 1, .minutes = 0.3, .faults = "none"});
  EXPECT_GT(r.acknowledged, 500u);
}

TEST_F(Simulation, EqualSeedsGiveEqualTraces) {
  SimulationReport a = run({.seed = 5, .minutes = 0.5, .faults = "kill,cut,pause"}),
                   b = run({.seed = 5, .minutes = 0.5, .faults = "kill,cut,pause"});
  SimulationReport other = run({.seed = 6, .minutes = 0.5, .faults = "kill,cut,pause"});
  EXPECT_EQ(a.trace_hash, b.trace_hash);
  EXPECT_EQ(a.events, b.events);
  EXPECT_NE(a.trace_hash, other.trace_hash);
}

/// The later runs are forked from a process with another memory layout, which would reorder what is sorted by address.
TEST_F(Simulation, ARunDoesNotDependOnWhatRanBefore) {
  auto trace = [](uint64_t seed) { return run({.seed = seed, .minutes = 0.5, .faults = "full"}).trace_hash; };
  std::vector<uint64_t> alone;
  for (uint64_t seed = 1; seed <= 5; ++seed) alone.push_back(trace(seed));
  std::vector<std::unique_ptr<char[]>> memory;
  for (size_t i = 0; i < 100'000; ++i) memory.push_back(std::make_unique<char[]>(16 + i * 37 % 700));
  for (size_t i = 0; i < memory.size(); i += 1 + i % 3) memory[i].reset();
  for (uint64_t seed = 1; seed <= 5; ++seed) EXPECT_EQ(trace(seed), alone[seed - 1]) << "seed " << seed;
}

TEST_F(Simulation, FixedSeedsHoldWithAllFaults) {
  for (uint64_t seed = 1; seed <= 8; ++seed) run({.seed = seed, .faults = "all"});
}

/// JobLoad::check verifies that each row is written once and follows from the input. Seven seeds cover all kinds.
TEST_F(Simulation, AJobsRowsFollowFromItsInputWhateverHappensToItsHost) {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    SimulationReport r = run({.seed = seed, .minutes = 0.5, .faults = "cut,kill,pause", .job = true});
    EXPECT_GT(r.job_rows, 3u);
  }
}

TEST_F(Simulation, AlertsAreNotifiedAndEventsKeptWithAllFaults) {
  uint64_t notifications = 0, events = 0;
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    const SimulationReport r = run({.seed = seed, .alerts = true, .events = true});
    notifications += r.notifications;
    events += r.entity_events;
  }
  EXPECT_GT(notifications, 40u);
  EXPECT_GT(events, 200u);
}

TEST(EventLoad, NoticesEventsThatAreLostDoubledOrForked) {
  const std::vector<EventLoad::Event> sound = {{0, "a", "-1"}, {3, "", ""}, {4, "b", "3"}};
  EXPECT_EQ(EventLoad::judge(sound, {{0, "a"}, {4, "b"}}), "");
  EXPECT_EQ(EventLoad::judge(sound, {{4, "b"}, {4, "c"}}), "the event c, acknowledged as version 4, is lost");
  EXPECT_EQ(EventLoad::judge({{0, "a", "-1"}, {1, "a", "0"}}, {}), "the event a was appended twice");
  EXPECT_EQ(EventLoad::judge({{0, "a", "-1"}, {1, "b", "-1"}}, {}), "the event at 1 was to follow -1, but follows 0");
}

TEST_F(Simulation, TransactionsAndGroupsKeepTheirPromisesWithAllFaults) {
  for (uint64_t seed = 1; seed <= 8; ++seed)
    EXPECT_GT(run({.seed = seed, .minutes = 1.25, .faults = "all", .coordinators = true}).transactions, 10u);
}

}  // namespace
}  // namespace weir::sim
