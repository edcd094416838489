#pragma once
#include <algorithm>
#include <map>

#include "replication/quorum/election.h"
#include "replication/quorum/voter_set.h"

namespace weir::replication {

/// Restrains a voter that may have lost what it acknowledged: a record that it helped to commit, or its vote. Its last
/// write is in doubt (log/format.md §2), or an operator has admitted it. Another voter has that record, or was the
/// candidate. Without a leader, all voters ask for votes, so this one waits until it has heard each of them, and then
/// supports only the longest log in a new epoch.
class VoteDoubt {
 public:
  /// From `until` on, it no longer waits for voters that have been silent for `silence`.
  VoteDoubt(BrokerId self, MonoTime until, Duration silence) : self_(self), until_(until), silence_(silence) {}

  void heard(const VoteAsk& ask, MonoTime now) {
    Heard& voter = heard_.try_emplace(ask.candidate, Heard{.first = ask}).first->second;
    voter.last_log = ask.log;
    voter.last_at = now;
  }
  /// Whether it may support a candidate with this log in `epoch`; that includes itself.
  bool allows(LogEnd candidate, LeaderEpoch epoch, const VoterSet& voters, MonoTime now) const {
    const auto is_heard = [&](const Voter& v) { return v.id == self_ || heard_.contains(v.id); };
    if (now < until_ && !std::ranges::all_of(voters.all(), is_heard)) return false;
    return std::ranges::none_of(heard_, [&](const auto& voter) {
      const auto& [first, last_log, last_at] = voter.second;
      if (now < until_) return candidate < first.log || epoch <= first.epoch;
      return candidate < last_log && now - last_at < silence_;
    });
  }

 private:
  struct Heard {
    VoteAsk first;
    LogEnd last_log{};
    MonoTime last_at{0};
  };

  BrokerId self_;
  MonoTime until_;
  Duration silence_;
  std::map<BrokerId, Heard> heard_;
};

}  // namespace weir::replication
