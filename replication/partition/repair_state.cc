#include "replication/partition/repair_state.h"

#include "base/util/check.h"
#include "replication/faults.h"
#include "replication/partition/replica_manager.h"

namespace weir::replication {

RepairState::Action RepairState::next(const Facts& facts, MonoTime now) {
  const bool changed = facts.leader_epoch != epoch_ || facts.files_removed != files_removed_;
  if (busy() || (now < due_ && !changed)) return Action::none;
  epoch_ = facts.leader_epoch;
  files_removed_ = facts.files_removed;
  began_ = now;
  if (std::erase_if(missing_, [&](Offset offset) { return offset < facts.log_start; }) > 0) plan_ = Plan::segment;
  if (facts.files_removed) plan_ = Plan::copy;
  const Action action = plan_ == Plan::copy                ? next_of_copy(facts, now)
                        : probe_next_ && !missing_.empty() ? Action::probe
                        : facts.may_rewrite                ? Action::rewrite
                                                           : Action::none;
  if (action != Action::wait_for_isr) pending_ = action;
  return action;
}

RepairState::Action RepairState::next_of_copy(const Facts& facts, MonoTime now) {
  // The leader remembers how far this replica had come. The controller keeps it out of the ISR only for a while.
  const bool kept_out = now - left_isr_at_ < IsrChanger::kGivenUpFor / 2;
  // A replica without files cannot append, so acks=all producers would wait for it.
  if (facts.files_removed && facts.eligible && !facts.alone && !kept_out) return Action::leave_isr;
  if (facts.leads && leadership_ == Leadership::never_led) leadership_ = Leadership::led;
  if (facts.follows && leadership_ == Leadership::led) leadership_ = Leadership::stepped_down;
  // Only once: two damaged replicas would pass the leadership back and forth.
  if (facts.leads && !facts.alone && leadership_ == Leadership::led && !kept_out) return Action::leave_isr;
  if (facts.alone || !facts.follows) {
    postpone_copy(now);
    due_ = now + kPollInterval;
    return facts.alone ? Action::wait_for_isr : Action::none;
  }
  if (checked_leader_ != facts.leader) return Action::check_leader;
  if (faults().emptied_in_isr) return Action::empty;
  if (!kept_out) return Action::leave_isr;
  return facts.eligible ? Action::none : Action::empty;  // none: the metadata does not show it yet
}

void RepairState::postpone_copy(MonoTime now) {
  if (probe_next_ || now - copy_chosen_at_ >= kRewriteAgainAfter) plan_ = Plan::segment;
}

void RepairState::finish(Action action, MonoTime due) {
  CHECK(pending_ == action, "the result of an action that is not pending", static_cast<int>(action));
  pending_ = Action::none;
  due_ = due;
}

void RepairState::step(const log::RepairResult& rewritten, MonoTime now) {
  using Kind = log::RepairResult::Kind;
  if (rewritten.kind == Kind::incomplete) missing_.push_back(rewritten.from);
  if (rewritten.kind == Kind::impossible) plan_ = Plan::copy, copy_chosen_at_ = now;
  probe_next_ = plan_ == Plan::segment;
  const bool retry = rewritten.kind == Kind::interrupted || rewritten.kind == Kind::incomplete;
  finish(Action::rewrite, retry ? now + kPollInterval : now);
}

void RepairState::step(const Probed& e, MonoTime now) {
  CHECK(!missing_.empty(), "a probe without a missing offset");
  const Offset offset = missing_.front();
  missing_.erase(missing_.begin());
  if (!e.provided) missing_.push_back(offset);
  // Other replicas only serve committed records, and may never have had these.
  const bool uncommitted = !e.provided && offset >= e.high_watermark;
  if (uncommitted) plan_ = Plan::copy;
  probe_next_ = uncommitted;
  finish(Action::probe, e.provided || uncommitted ? now : now + kRetryBackoff);
}

void RepairState::step(const LeaderChecked& e, MonoTime now) {
  switch (e.result) {
    case LeaderChecked::Result::readable:
      checked_leader_ = e.leader;
      return finish(Action::check_leader, now);
    case LeaderChecked::Result::damaged:
      postpone_copy(now);
      return finish(Action::check_leader, now + kRecheckAfter);
    case LeaderChecked::Result::unknown:
      return finish(Action::check_leader, now + kPollInterval);
  }
}

void RepairState::step(const LeftIsr& e, MonoTime now) {
  if (e.ok) left_isr_at_ = began_;
  finish(Action::leave_isr, e.ok ? now : now + kRetryBackoff);
}

void RepairState::step(const Emptied& e, MonoTime now) {
  finish(Action::empty, now + kRecheckAfter);
  if (e.ok) *this = {};
}

}  // namespace weir::replication
