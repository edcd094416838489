#pragma once
#include <algorithm>
#include <set>

#include "replication/quorum/election.h"
#include "replication/quorum/voter_set.h"

namespace weir::replication {

/// Restrains a voter whose last write may have been lost after it was acknowledged (log/format.md §2): a record that it
/// helped to commit, or its vote. Another voter has that record, or was the candidate. Without a leader, all voters ask
/// for votes, so this one waits until it has heard each of them, and then supports only the longest log in a new epoch.
class VoteDoubt {
 public:
  /// From `until` on, it no longer waits for absent voters.
  VoteDoubt(BrokerId self, MonoTime until) : heard_{self}, until_(until) {}

  void heard(const VoteAsk& ask) {
    if (!heard_.insert(ask.candidate).second) return;
    longest_ = std::max(longest_, ask.log);
    epoch_ = std::max(epoch_, ask.epoch);
  }
  /// Whether it may support a candidate with this log in `epoch`; that includes itself.
  bool allows(LogEnd candidate, LeaderEpoch epoch, const VoterSet& voters, MonoTime now) const {
    const bool all_heard = std::ranges::all_of(voters.all(), [&](const Voter& v) { return heard_.contains(v.id); });
    return now >= until_ || (all_heard && candidate >= longest_ && epoch > epoch_);
  }

 private:
  std::set<BrokerId> heard_;
  MonoTime until_;
  LogEnd longest_;
  LeaderEpoch epoch_ = kNoLeaderEpoch;
};

}  // namespace weir::replication
