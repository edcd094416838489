#pragma once
#include <iterator>
#include <map>

#include "base/util/check.h"
#include "replication/quorum/voter_set.h"

namespace weir::replication {

/// The voter sets along one node's metadata log (KIP-853). Each one counts from the moment its VotersRecord is in the
/// log, committed or not (Raft dissertation, §4.1). Before the first record, the initial set counts.
class VoterHistory {
 public:
  /// `dynamic`: the first leader records the initial set in the log. Otherwise it is static until an upgrade of
  /// kraft.version. It is empty on a node that finds the quorum through bootstrap servers.
  explicit VoterHistory(VoterSet initial, bool dynamic = false) : initial_(std::move(initial)), dynamic_(dynamic) {}

  const VoterSet& latest() const { return recorded_.empty() ? initial_ : recorded_.rbegin()->second; }
  /// The set of the last record below `end`; null if there is none.
  const VoterSet* recorded_below(Offset end) const {
    const auto above = recorded_.lower_bound(end);
    return above == recorded_.begin() ? nullptr : &std::prev(above)->second;
  }
  const VoterSet& below(Offset end) const { return recorded_below(end) ? *recorded_below(end) : initial_; }
  /// The offset after the last record; 0 if there is none.
  Offset end() const { return recorded_.empty() ? 0 : recorded_.rbegin()->first + 1; }
  bool dynamic() const { return dynamic_ || !recorded_.empty(); }
  /// The voter in the last set that has it; null if none does.
  const Voter* find(BrokerId id) const {
    for (auto set = recorded_.rbegin(); set != recorded_.rend(); ++set)
      if (const Voter* voter = set->second.find(id)) return voter;
    return initial_.find(id);
  }

  void add(Offset offset, VoterSet voters) {
    CHECK(offset >= end() && voters.size() > 0, "voters are recorded in order", offset, end());
    recorded_.emplace(offset, std::move(voters));
  }
  void truncate(Offset end) { recorded_.erase(recorded_.lower_bound(end), recorded_.end()); }
  /// Keeps what below(`start`) and all later offsets need.
  void forget_below(Offset start) {
    if (recorded_below(start)) recorded_.erase(recorded_.begin(), std::prev(recorded_.lower_bound(start)));
  }

 private:
  VoterSet initial_;
  bool dynamic_;
  std::map<Offset, VoterSet> recorded_;
};

}  // namespace weir::replication
