#include "replication/tier/gap.h"

#include <algorithm>

#include "base/text/diag.h"
#include "replication/faults.h"

namespace weir::replication {
namespace {

constexpr size_t kCandidatesMax = 64;

}  // namespace

Gap::Gap(TierContext& context, TierIndex& index, bool is_new)
    : c_(context), index_(index), state_(is_new && is_empty(*context.tier) ? State::deleted : State::unknown) {}

void Gap::step() {
  const Offset local_start = c_.replica.local_start_offset();
  if (adopted_ && adopted_->index.back().last.end <= c_.tier->end) {
    adopted_ = nullptr;
    state_ = State::unknown;
  }
  if (local_start <= c_.tier->end) {
    adopted_ = nullptr;
    state_ = State::none;
  }
  if (state_ != State::unknown || is_searching_ || !c_.env.store.sees_marker() || !c_.replica.high_watermark_known())
    return;
  is_searching_ = true;
  candidates_.clear();
  const auto visit = [this, local_start](const std::string& name) {
    const auto object = parse_object_name(name);
    if (!object || object->base >= local_start || faults().tier_not_adopted) return true;
    const auto order = [&](const wire::TierObject& o) { return std::pair(std::min(o.end, local_start), o.epoch); };
    candidates_.insert(std::ranges::upper_bound(candidates_, order(*object), {}, order), *object);
    if (candidates_.size() > kCandidatesMax) candidates_.erase(candidates_.begin());
    return true;
  };
  c_.env.store.scan(c_.folder(), names_above(c_.tier->end), lifetime_.guard(visit, [] { return false; }),
                    lifetime_.guard([this](const Status& listed) {
                      is_searching_ = listed.ok();
                      if (listed) try_next();
                    }));
}

bool Gap::fits(const wire::TierObject& object, const wire::TierTrailer& trailer) const {
  if (object.end <= c_.tier->end) return false;
  return object.end <= c_.replica.local_start_offset() ||
         (object.end <= c_.replica.high_watermark() && c_.log().epoch_of(object.end - 1) == trailer.last_epoch);
}

void Gap::try_next() {
  if (state_ != State::unknown) return;
  if (candidates_.empty()) {
    is_searching_ = false;
    state_ = is_empty(*c_.tier) ? State::deleted : State::lost;
    if (state_ == State::lost) c_.suspect_loss({c_.tier->end, c_.replica.local_start_offset()});
    return c_.propose();
  }
  const wire::TierObject object = candidates_.back();
  candidates_.pop_back();
  index_.trailer_of(object, [this, object](const Result<TrailerPtr>& trailer) {
    if (trailer ? !fits(object, **trailer) : is_unreadable(trailer.code())) return try_next();
    is_searching_ = false;
    if (!trailer || state_ != State::unknown) return;
    WEIR_WARN("{}: the metadata ends its tier at offset {}, but the store has objects up to {}, which are used",
              c_.replica.tp().to_string(), c_.tier->end, object.end);
    adopted_ = *trailer;
    state_ = State::adopted;
    c_.propose();
  });
}

}  // namespace weir::replication
