#include <gtest/gtest.h>

#include "tests/replication/quorum/quorum_world.h"

namespace weir::replication::test {
namespace {

int voter_changes = 0;  // in all runs

/// One seed: load and faults for a while, then peace. Empty: all checks held.
std::string run_world(const WorldOptions& options, bool must_settle) {
  QuorumWorld w(options);
  uint64_t value = 1;
  for (int i = 0; i < 150 && w.broken().empty(); i++) {
    for (int k = 0; k < 3; k++) {
      for (auto& [id, n] : w.nodes()) {
        if (w.random().chance(1, 2)) w.append(n, value++);
        // Fewer than three voters do not survive the loss of a disk.
        if (options.dynamic && w.random().chance(1, 3))
          voter_changes += w.change_voters(n, options.losses || options.replacements ? 3 : 1);
      }
    }
    if (w.random().chance(1, 4)) w.random_fault();
    w.run_for(Duration{static_cast<int64_t>(w.random().below(400)) * 1'000'000});
  }
  if (!w.broken().empty() || !must_settle) return w.broken();
  w.heal();
  w.run_for(10s);
  BrokerId leader = w.leader();
  if (leader == kNoBroker) return "no leader after the faults";
  w.append(w.node(leader), value);
  w.run_for(3s);
  if (!w.broken().empty()) return w.broken();
  for (auto& [id, n] : w.nodes())
    if (n.state->high_watermark() != w.node(leader).log.end_offset())
      return "node " + std::to_string(id) + " did not catch up";
  if (w.committed().empty() || w.committed().back().value != value) return "the last record is not committed";
  return {};
}

std::string run_seed(uint64_t seed, int nodes, bool must_settle = true, bool losses = false,
                     bool replacements = false) {
  return run_world({.nodes = nodes,
                    .observers = static_cast<int>(seed % 2),
                    .seed = seed,
                    .losses = losses,
                    .replacements = replacements},
                   must_settle);
}

/// Five nodes, of which one to four are the first voters.
WorldOptions changing(uint64_t seed) {
  const int voters = 1 + static_cast<int>(seed % 4);
  return {.nodes = voters, .observers = 5 - voters, .seed = seed, .dynamic = true};
}

/// Whether one of the first seeds sees the deliberate bug.
bool caught(bool Faults::*fault, bool losses = false, bool replacements = false) {
  faults().*fault = true;
  bool seen = false;
  for (uint64_t seed = 1; seed <= 2000 && !seen; seed++)
    seen = !run_seed(seed, seed % 2 ? 3 : 5, false, losses, replacements).empty();
  faults().*fault = false;
  return seen;
}

}  // namespace

TEST(QuorumRandom, ThreeVotersKeepTheirPromises) {
  for (uint64_t seed = 1; seed <= 60; seed++) ASSERT_EQ(run_seed(seed, 3), "") << "seed " << seed;
}

TEST(QuorumRandom, FiveVotersKeepTheirPromises) {
  for (uint64_t seed = 1; seed <= 40; seed++) ASSERT_EQ(run_seed(seed, 5), "") << "seed " << seed;
}

TEST(QuorumRandom, ADiskThatLosesRecordsOfOneVoterCostsNone) {
  for (uint64_t seed = 1; seed <= 60; seed++) ASSERT_EQ(run_seed(seed, 3, true, true), "") << "seed " << seed;
  for (uint64_t seed = 1; seed <= 40; seed++) ASSERT_EQ(run_seed(seed, 5, true, true), "") << "seed " << seed;
}

TEST(QuorumRandom, ADiskReplacedByAnEmptyOneCostsNoCommittedRecord) {
  for (uint64_t seed = 1; seed <= 60; seed++) ASSERT_EQ(run_seed(seed, 3, true, false, true), "") << "seed " << seed;
  for (uint64_t seed = 1; seed <= 40; seed++) ASSERT_EQ(run_seed(seed, 5, true, false, true), "") << "seed " << seed;
}

TEST(QuorumRandom, VotersComeAndGo) {
  voter_changes = 0;
  for (uint64_t seed = 1; seed <= 60; seed++) ASSERT_EQ(run_world(changing(seed), true), "") << "seed " << seed;
  EXPECT_GT(voter_changes, 200);
}

TEST(QuorumRandom, VotersComeAndGoWhileDisksAreDamagedOrReplaced) {
  for (uint64_t seed = 1; seed <= 30; seed++) {
    const WorldOptions options{.nodes = 3,
                               .observers = 2,
                               .seed = seed,
                               .losses = seed % 2 == 0,
                               .replacements = seed % 2 == 1,
                               .dynamic = true};
    ASSERT_EQ(run_world(options, true), "") << "seed " << seed;
  }
}

TEST(QuorumRandom, VotersThatChangeTooEarlyAreCaught) {
  faults().voters_changed_early = true;
  bool seen = false;
  for (uint64_t seed = 1; seed <= 2000 && !seen; seed++) seen = !run_world(changing(seed), false).empty();
  faults().voters_changed_early = false;
  EXPECT_TRUE(seen);
}

TEST(QuorumRandom, AnEmptiedVoterThatVotesAtOnceIsCaught) { EXPECT_TRUE(caught(&Faults::loss_forgotten, false, true)); }
TEST(QuorumRandom, ALossThatIsForgottenIsCaught) { EXPECT_TRUE(caught(&Faults::loss_forgotten, true)); }
TEST(QuorumRandom, AVoteThatIsNotDurableIsCaught) { EXPECT_TRUE(caught(&Faults::vote_not_durable)); }
TEST(QuorumRandom, ATailThatIsNotTruncatedIsCaught) { EXPECT_TRUE(caught(&Faults::no_truncation_by_epoch)); }
TEST(QuorumRandom, AStaleLeaderThatIsNotFencedIsCaught) { EXPECT_TRUE(caught(&Faults::stale_leader_not_fenced)); }

}  // namespace weir::replication::test
