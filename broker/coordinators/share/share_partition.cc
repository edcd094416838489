#include "broker/coordinators/share/share_partition.h"

#include <algorithm>
#include <utility>

#include "base/util/check.h"
#include "broker/context/faults.h"

namespace weir::broker {
namespace {

bool well_formed(std::span<const AcknowledgementBatch> batches) {
  Offset previous = -1;
  for (const AcknowledgementBatch& b : batches) {
    if (b.first <= previous || b.last < b.first || b.last == INT64_MAX) return false;
    if (b.types.size() != 1 && std::ssize(b.types) != b.last - b.first + 1) return false;
    if (std::ranges::any_of(b.types, [](int8_t t) { return t < 0 || t > static_cast<int8_t>(Acknowledgement::renew); }))
      return false;
    previous = b.last;
  }
  return true;
}

}  // namespace

std::optional<Offset> SharePartition::next_offset() const {
  for (const auto& [first, range] : records_.all()) {
    if (range.state.delivery == Delivery::available) return first;
  }
  return records_.end() - records_.start() < limits.locks_max ? std::optional(records_.end()) : std::nullopt;
}

void SharePartition::archive(Offset from, Offset to) {
  if (from >= to) return;
  records_.extend(to);
  records_.each(from, to, [](Offset, Offset, RecordState& state) {
    if (state.delivery == Delivery::available) state.delivery = Delivery::archived;
  });
  records_.advance();
}

std::vector<AcquiredRange> SharePartition::acquire(const Claim& claim, Offset from, std::span<const Batch> batches,
                                                   MonoTime now) {
  std::vector<AcquiredRange> acquired;
  int64_t left = claim.records_max;
  bool range_full = false;
  auto take = [&](Offset first, Offset end, RecordState& state) {
    if (state.delivery != Delivery::available) return;
    state = {Delivery::acquired, static_cast<int16_t>(state.count + 1), claim.member, now + limits.lock_duration};
    left -= end - first;
    const bool continues = !std::exchange(range_full, false) && !acquired.empty() && acquired.back().last + 1 == first;
    if (continues && acquired.back().delivery_count == state.count)
      acquired.back().last = end - 1;
    else
      acquired.push_back({first, end - 1, state.count});
  };
  for (const Batch& batch : batches) {
    if (left <= 0) break;
    archive(from, batch.skipped ? batch.end : batch.base);  // compaction leaves gaps between batches
    from = std::max({from, batch.skipped ? batch.end : batch.base, records_.start()});
    const Offset window_end = records_.start() + limits.locks_max;
    Offset to = batch.end;
    if (std::max(from, records_.end()) >= window_end || claim.exact)
      to = std::min(to, std::max(records_.end(), window_end));
    while (from < to && left > 0) {
      const Offset end = claim.exact ? std::min(to, from + left) : to;
      records_.extend(end);
      records_.each(std::exchange(from, end), end, take);
    }
    if (from < batch.end) break;
    range_full = !claim.exact && claim.range_records > 0 && !acquired.empty() &&
                 acquired.back().last - acquired.back().first + 1 >= claim.range_records;
  }
  return acquired;
}

void SharePartition::release(RecordState& state, int64_t records) {
  state.delivery = state.count >= limits.deliveries_max ? discarded() : Delivery::available;
  if (state.delivery == Delivery::archived) given_up_ += records;
  if (faults().release_acknowledges) state.delivery = Delivery::acknowledged;
  state.member.clear();
}

void SharePartition::apply(Acknowledgement type, Offset from, Offset to, MonoTime now) {
  records_.each(from, to, [&](Offset first, Offset end, RecordState& state) {
    if (type == Acknowledgement::renew)
      state.locked_until = now + limits.lock_duration;
    else if (type == Acknowledgement::release)
      release(state, end - first);
    else if (type == Acknowledgement::reject)
      state = {.delivery = discarded(), .count = state.count, .rejected = true};
    else
      state = {type == Acknowledgement::accept ? Delivery::acknowledged : Delivery::archived, state.count};
  });
}

ErrorCode SharePartition::acknowledge(const std::string& member, std::span<const AcknowledgementBatch> batches,
                                      MonoTime now) {
  if (!well_formed(batches)) return ErrorCode::invalid_request;
  // Offsets below the start are complete anyway, for example because retention has deleted them.
  for (const AcknowledgementBatch& b : batches) {
    bool held = b.last < records_.end();
    records_.each(b.first, b.last + 1, [&](Offset, Offset, const RecordState& state) {
      held = held && state.delivery == Delivery::acquired && state.member == member;
    });
    const bool renews = std::ranges::count(b.types, static_cast<int8_t>(Acknowledgement::renew)) > 0;
    if (!held || (renews && !limits.may_renew)) return ErrorCode::invalid_record_state;
  }
  for (const AcknowledgementBatch& b : batches) {
    for (size_t i = 0, next = 0; i < b.types.size(); i = next) {
      while (next < b.types.size() && b.types[next] == b.types[i]) ++next;
      const Offset end = next == b.types.size() ? b.last + 1 : b.first + static_cast<Offset>(next);
      apply(static_cast<Acknowledgement>(b.types[i]), b.first + static_cast<Offset>(i), end, now);
    }
  }
  records_.advance();
  return ErrorCode::none;
}

template <class Predicate>
bool SharePartition::release_if(const Predicate& wanted) {
  bool changed = false;
  records_.each(records_.start(), records_.end(), [&](Offset first, Offset end, RecordState& state) {
    if (state.delivery == Delivery::acquired && wanted(state)) release(state, end - first), changed = true;
  });
  records_.advance();
  return changed;
}

bool SharePartition::release_all(const std::string& member) {
  return release_if([&](const RecordState& state) { return state.member == member; });
}

bool SharePartition::expire_locks(MonoTime now) {
  return release_if([&](const RecordState& state) { return state.locked_until <= now; });
}

std::optional<MonoTime> SharePartition::next_expiry() const {
  std::optional<MonoTime> next;
  for (const auto& [first, range] : records_.all()) {
    const RecordState& state = range.state;
    if (state.delivery == Delivery::acquired && (!next || state.locked_until < *next)) next = state.locked_until;
  }
  return next;
}

bool SharePartition::skip_to(Offset log_start_offset) {
  if (log_start_offset <= records_.start()) return false;
  // A letter outlives its record.
  const std::vector<DeadLetter> due = due_letters(1);
  records_.advance(due.empty() ? log_start_offset : std::min(log_start_offset, due[0].offset));
  archive(records_.start(), log_start_offset);
  return true;
}

std::vector<DeadLetter> SharePartition::due_letters(size_t count_max) const {
  std::vector<DeadLetter> due;
  for (const auto& [first, range] : records_.all()) {
    const RecordState& state = range.state;
    for (Offset at = first; state.delivery == Delivery::archiving && at < range.end && due.size() < count_max; ++at)
      due.push_back({at, state.count, state.rejected || state.count < limits.deliveries_max});
  }
  return due;
}

int64_t SharePartition::archiving() const {
  int64_t count = 0;
  for (const auto& [first, range] : records_.all())
    if (range.state.delivery == Delivery::archiving) count += range.end - first;
  return count;
}

void SharePartition::letters_done(std::span<const DeadLetter> letters) {
  for (const DeadLetter& letter : letters) {
    CHECK(letter.offset >= records_.start(), "the start offset has passed a record without its letter", letter.offset);
    records_.each(letter.offset, letter.offset + 1, [](Offset at, Offset, RecordState& state) {
      CHECK(state.delivery == Delivery::archiving, "a record has not waited for its letter", at);
      state.delivery = Delivery::archived;
    });
  }
  records_.advance();
}

void SharePartition::check_invariants() const {
  records_.check_invariants();
  const auto& ranges = records_.all();
  CHECK(ranges.empty() || !ranges.begin()->second.state.complete(), "the start offset lags", records_.start());
}

}  // namespace weir::broker
