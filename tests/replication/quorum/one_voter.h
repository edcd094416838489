#pragma once
#include <utility>
#include <vector>

#include "replication/quorum/quorum_state.h"
#include "tests/replication/quorum/quorum_world.h"

namespace weir::replication::test {

/// Node 1 of three, by hand.
struct One {
  SplitMix64 random{7};
  MemoryQuorumLog log;
  io::Leeway leeway;
  QuorumState s;
  MonoTime now{1'000'000'000};
  QuorumEffects out;
  explicit One(std::vector<Entry> entries = {}, int voters = 3, ElectionCell cell = {}, LogEnd had = {})
      : log(make(std::move(entries))), s({1}, set(voters), {.leeway = &leeway}, log, random) {
    s.start(cell, 0, had, now, out);
  }
  static MemoryQuorumLog make(std::vector<Entry> entries) {
    MemoryQuorumLog l;
    l.entries = std::move(entries);
    l.durable = l.end_offset();
    return l;
  }
  static VoterHistory set(int n) {
    std::vector<Voter> v;
    for (int i = 1; i <= n; i++) v.push_back({.id = i});
    return VoterHistory(VoterSet(v));
  }
  QuorumEffects take() { return std::exchange(out, {}); }
  void tick() {
    now = s.wake_at();
    s.on_tick(now, out);
  }
  void hold_up(Duration length) {
    leeway.on_turn(now, now);
    leeway.on_turn(now + length, now);
    now = now + length;
  }
  VoteAnswer vote(LeaderEpoch epoch, BrokerId candidate, LogEnd end, bool pre) {
    return s.on_vote({.epoch = epoch, .candidate = candidate, .log = end, .pre_vote = pre}, now, out);
  }
  /// All voters grant the pre-vote, as an empty log requires.
  void grant_pre_votes() {
    const VoteAsk ask = out.votes.back().ask;
    for (const Voter& v : s.voters().all())
      s.on_vote_answer(v.id, ask, {.granted = true, .epoch = ask.epoch}, now, out);
  }
  void win(BrokerId voter = 2) {
    tick();
    grant_pre_votes();
    s.on_vote_answer(voter, out.votes.back().ask, {.granted = true, .epoch = s.cell().epoch}, now, out);
    if (!s.leads()) return;
    log.entries.push_back({s.cell().epoch, 0});
    log.durable = log.end_offset();
    s.on_durable(now, out);
  }
};

}  // namespace weir::replication::test
