#pragma once
#include <cstdint>
#include <limits>
#include <set>

#include "base/util/types.h"
#include "base/util/uuid.h"
#include "replication/quorum/voter_set.h"

namespace weir::replication {

/// A node's promises, on disk (LogSet::write_cell "quorum-state") before any message that reveals them is sent.
struct ElectionCell {
  LeaderEpoch epoch = 0;
  BrokerId voted_for = kNoBroker;  // in `epoch`
  BrokerId leader = kNoBroker;     // of `epoch`, once known
  /// This node's log started empty and has not caught up with a leader since. An earlier log directory of the same
  /// voter may have granted votes and acknowledged records that this one knows nothing of, so neither its votes nor its
  /// fetches count, except to elect the first leader of a cluster.
  bool joining = false;
  bool operator==(const ElectionCell&) const = default;
};

/// The highest valid epoch: below the type's maximum, so that it can still be incremented.
inline constexpr LeaderEpoch kEpochMax = std::numeric_limits<LeaderEpoch>::max() - 1;
/// From here on a request may raise the epoch by kEpochStep at most: a stray message must not use up the rest.
inline constexpr LeaderEpoch kEpochHigh = std::numeric_limits<LeaderEpoch>::max() - 1'000'000;
inline constexpr LeaderEpoch kEpochStep = 1000;
/// An admitted voter raises its epoch by at least this, which tells the next controller that metadata may be lost.
inline constexpr LeaderEpoch kAdmissionLeap = 100'000;

/// Whether a node in epoch `own` accepts a request that carries `epoch`.
inline bool may_ask(LeaderEpoch epoch, LeaderEpoch own) {
  return epoch >= 0 && epoch <= kEpochMax && (epoch < kEpochHigh || epoch - kEpochStep <= own);
}

/// End of a log, as elections compare it: a larger epoch wins, then the longer log (Raft §5.4.1).
struct LogEnd {
  LeaderEpoch epoch = 0;
  Offset offset = 0;
  auto operator<=>(const LogEnd&) const = default;
};

struct VoteAsk {
  LeaderEpoch epoch = 0;  // pre-vote: the candidate's current epoch, else the one it campaigns for
  BrokerId candidate = kNoBroker;
  LogEnd log;
  bool pre_vote = false;  // KIP-996
};
struct VoteAnswer {
  bool granted = false;
  bool fenced = false;   // the request's epoch is older than ours
  bool refused = false;  // no election can have reached the request's epoch
  LeaderEpoch epoch = 0;
  BrokerId leader = kNoBroker;
};

/// The votes of one round. Only a voter's first answer counts.
class Tally {
 public:
  /// `self`: kNoBroker if the candidate is not in the voter set.
  void reset(BrokerId self) {
    granted_ = {self};
    granted_.erase(kNoBroker);
    rejected_.clear();
  }
  void count(BrokerId from, bool granted) {
    if (granted_.count(from) || rejected_.count(from)) return;
    (granted ? granted_ : rejected_).insert(from);
  }
  bool won(const VoterSet& voters) const { return granted_.size() >= voters.majority(); }
  /// A majority is no longer possible.
  bool lost(const VoterSet& voters) const { return voters.size() - rejected_.size() < voters.majority(); }
  const std::set<BrokerId>& granted() const { return granted_; }
  const std::set<BrokerId>& rejected() const { return rejected_; }

 private:
  std::set<BrokerId> granted_, rejected_;
};

}  // namespace weir::replication
