#include "replication/tier/upkeep.h"

#include "base/text/diag.h"
#include "replication/faults.h"
#include "replication/tier/sweep.h"

namespace weir::replication {
namespace {

constexpr Duration kSweepRetryAfter = 5s;

}  // namespace

Upkeep::Upkeep(TierContext& context)
    : c_(context), swept_{0, context.tier->start_position}, checked_end_(context.tier->end) {}

bool Upkeep::trusts(const wire::TierObject& object) {
  const bool is_own = static_cast<uint64_t>(object.random) >> 32 == c_.writer;
  if (has_doubt_ || is_own || object.epoch < c_.replica.leader_epoch()) return !has_doubt_;
  has_doubt_ = true;
  c_.if_still_leading([this, path = c_.path_of(object)] {
    stranger_ = path;
    WEIR_ERROR("{}: another cluster writes to its tier ({}), so its objects are no longer deleted",
               c_.replica.tp().to_string(), path);
  });
  return false;
}

void Upkeep::tick() {
  if (is_sweeping_ || has_doubt_ || faults().tier_never_swept) return;
  const MonoTime now = c_.env.runtime.now();
  const Start start{c_.tier->start, c_.tier->start_position};
  if (!due_ && start.offset == swept_.offset) swept_ = start;  // the position may follow the offset late
  if (!due_ && start.offset > 0 && (start.offset > swept_.offset || sweeps_again_)) {
    sweeps_again_ = false;
    due_ = start;
    due_at_ = now + c_.replica.tier_settings().delete_delay_ms * 1ms;
  }
  if (!due_ || now < due_at_ || !c_.env.store.sees_marker()) return;
  is_sweeping_ = true;
  // A stranger's objects are at the tier's end, which a sweep does not reach.
  const auto visit = [this](const std::string& name) {
    const auto object = parse_object_name(name);
    return !object || trusts(*object);
  };
  const auto on_listed = [this, end = c_.tier->end](const Status& listed) {
    is_sweeping_ = listed && !has_doubt_;
    due_at_ = c_.env.runtime.now() + kSweepRetryAfter;
    if (!is_sweeping_) return;
    checked_end_ = end;
    sweep();
  };
  c_.env.store.scan(c_.folder(), names_above(checked_end_), lifetime_.guard(visit, [] { return false; }),
                    lifetime_.guard(on_listed));
}

void Upkeep::sweep() {
  const Offset below = faults().tier_swept_early ? c_.tier->end : due_->offset;
  sweep_tier(c_.env, {c_.tier->id, below, lifetime_.watch(), [this](const auto& object) { return trusts(object); }},
             [this](const Result<size_t>& removed) {
               is_sweeping_ = false;
               due_at_ = c_.env.runtime.now() + kSweepRetryAfter;
               if (removed) swept_ = *std::exchange(due_, std::nullopt);
             });
}

}  // namespace weir::replication
