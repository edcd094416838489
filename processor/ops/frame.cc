#include "processor/ops/frame.h"

#include <algorithm>
#include <optional>

#include "base/util/check.h"
#include "processor/keys/distinct_set.h"
#include "processor/ops/batch_builder.h"

namespace weir::processor {

void Frame::push(int64_t time, OwnedState state, bool keep) {
  slides() ? slide(state, true) : sum_->add(state);
  if (keep) newer_.push_back({time, std::move(state)});
}

bool Frame::can_slide() const {
  const auto suits = [](const AggregateCall& c) {
    return c.distinct ? c.kernel == &kCountKernel : c.kernel->take_back && c.kernel->order == RowOrder::none;
  };
  return std::ranges::any_of(aggregates_.calls(), &AggregateCall::distinct) &&
         std::ranges::all_of(aggregates_.calls(), suits);
}

void Frame::slide(const OwnedState& state, bool enters) {
  stop_if_overdue();
  for (size_t a = 0; a < aggregates_.size(); ++a) {
    if (!aggregates_.call(a).distinct) {
      enters ? aggregates_.merge(a, sum_->words(), state.words())
             : aggregates_.take_back(a, sum_->words(), state.words());
    } else if (const auto* set = pointer<DistinctSet>(state.words() + aggregates_.word(a))) {
      set->each([&](uint64_t value) {
        const int64_t states = counts_[a][value] += enters ? 1 : -1;
        CHECK(states >= 0, "a value leaves a frame that it has not entered");
        if (states == 0) counts_[a].erase(value);
      });
    }
  }
}

bool Frame::pop_oldest(int64_t bytes_max) {
  constexpr int64_t kHarmlessBytes = 256 << 20;  // the sums shrink again, perhaps before the budget is checked
  if (older_.empty() && !slides() && can_slide()) {
    counts_.resize(aggregates_.size());
    sum_ = std::make_unique<OwnedState>(aggregates_);
    for (const Entry& e : newer_) slide(e.state, true);
  }
  if (slides()) {
    slide(newer_.front().state, false);
    newer_.pop_front();
    return true;
  }
  if (older_.empty()) {
    while (!newer_.empty()) {
      if (aggregates_.external_bytes() / 2 > std::max(bytes_max, kHarmlessBytes)) return false;
      OwnedState from_here(aggregates_);
      from_here.add(newer_.back().state);
      if (!older_.empty()) from_here.add(older_.front().state);
      older_.push_front({newer_.back().time, std::move(from_here)});
      newer_.pop_back();
    }
    sum_ = std::make_unique<OwnedState>(aggregates_);
  }
  older_.pop_front();
  return true;
}

void Frame::finish(const std::vector<size_t>& wanted, std::vector<Vector>& out, Arena& texts) const {
  std::optional<OwnedState> both;
  if (!older_.empty()) {
    both.emplace(aggregates_).add(older_.front().state);
    both->add(*sum_);
  }
  for (size_t i = 0; i < wanted.size(); ++i) {
    if (slides() && aggregates_.call(wanted[i]).distinct)
      set_integer(out[i], 0, std::ssize(counts_[wanted[i]]));
    else
      aggregates_.finish(wanted[i], both ? both->words() : sum_->words(), out[i], 0);
    copy_value(out[i], 0, out[i], 0, texts);
  }
}

void Frame::save(StateWriter& out) const {
  OwnedState whole(aggregates_);
  if (slides())
    for (const Entry& e : newer_) whole.add(e.state);
  aggregates_.save(slides() ? whole.words() : sum_->words(), out);
  for (const auto* part : {&older_, &newer_}) {
    out.count(part->size());
    for (const Entry& e : *part) {
      out.may_end_part();
      out.i64(e.time);
      aggregates_.save(e.state.words(), out);
    }
  }
}

bool Frame::load(StateReader& in) {
  if (!aggregates_.load(sum_->words(), in)) return false;
  for (auto* part : {&older_, &newer_}) {
    for (uint64_t n = in.count(8); n > 0 && in.ok(); --n) {
      part->push_back({in.i64(), OwnedState(aggregates_)});
      if (!aggregates_.load(part->back().state.words(), in)) return false;
    }
  }
  return in.ok();
}

}  // namespace weir::processor
