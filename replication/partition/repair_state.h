#pragma once
#include <vector>

#include "base/util/types.h"
#include "log/repair.h"

namespace weir::replication {

/// What a damaged replica does next, one action at a time. Pure.
///
/// It rewrites the damaged segment with records from any other replica, and keeps its role meanwhile. If that is
/// impossible, it copies the whole partition: a leader steps down first, and the log is emptied only after the leader's
/// copy has been read and the replica has left the ISR. A replica that has lost its files leaves the ISR at once.
class RepairState {
 public:
  static constexpr Duration kPollInterval = 200ms;
  static constexpr Duration kRetryBackoff = 2s;
  static constexpr Duration kRecheckAfter = 60s;  // for steps that read or change a whole log
  static constexpr Duration kRewriteAgainAfter = 600s;

  /// The replica, and its partition according to the metadata.
  struct Facts {
    LeaderEpoch leader_epoch = 0;
    BrokerId leader = kNoBroker;
    bool leads = false, follows = false;
    bool eligible = false;  // in the ISR or the ELR
    bool alone = false;     // the only member of the ISR
    bool files_removed = false;
    Offset log_start = 0;
    bool may_rewrite = true;  // no other segment of this node is being rewritten
  };
  /// All but the first two must be answered with the event of the same name.
  enum class Action { none, wait_for_isr, rewrite, probe, check_leader, leave_isr, empty };
  Action next(const Facts& facts, MonoTime now);

  /// The result of asking the other replicas for the first offset of missing().
  struct Probed {
    bool provided;
    Offset high_watermark;
  };
  struct LeaderChecked {
    enum class Result { readable, damaged, unknown } result;
    BrokerId leader;
  };
  struct LeftIsr {
    bool ok;
  };
  struct Emptied {
    bool ok;
  };
  void step(const log::RepairResult& rewritten, MonoTime now);
  void step(const Probed& e, MonoTime now);
  void step(const LeaderChecked& e, MonoTime now);
  void step(const LeftIsr& e, MonoTime now);
  void step(const Emptied& e, MonoTime now);

  bool busy() const { return pending_ != Action::none; }
  /// For each segment that could not be completed, the first offset that no replica has provided. Another rewrite of it
  /// is pointless until one does.
  const std::vector<Offset>& missing() const { return missing_; }

 private:
  Action next_of_copy(const Facts& facts, MonoTime now);
  void finish(Action action, MonoTime due);
  /// The copy cannot proceed, so its reason is reconsidered: at once if records seemed uncommitted, else after a while.
  void postpone_copy(MonoTime now);

  enum class Plan { segment, copy } plan_ = Plan::segment;
  enum class Leadership { never_led, led, stepped_down } leadership_ = Leadership::never_led;
  Action pending_ = Action::none;
  MonoTime began_{0};                   // of the pending action
  LeaderEpoch epoch_ = kNoLeaderEpoch;  // in which the last action began
  bool files_removed_ = false;
  MonoTime due_{INT64_MIN};  // of the next action, unless the epoch has changed
  std::vector<Offset> missing_;
  bool probe_next_ = false;  // probes take turns with rewrites of the other segments
  MonoTime copy_chosen_at_{0};
  BrokerId checked_leader_ = kNoBroker;
  MonoTime left_isr_at_{INT64_MIN / 2};  // when the last successful request was sent
};

}  // namespace weir::replication
