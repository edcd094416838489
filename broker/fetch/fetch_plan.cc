#include "broker/fetch/fetch_plan.h"

#include <algorithm>
#include <utility>

#include "base/util/check.h"
#include "replication/faults.h"

namespace weir::broker {
namespace {

size_t left_of(size_t limit, size_t used) { return limit - std::min(limit, used); }

size_t read_bytes_of(const FetchPlan::Offer& offer, const FetchPlan::Grant& grant) {
  return std::min(grant.max_bytes, offer.stored_bytes);
}

}  // namespace

void FetchPlan::enqueue(Entry& entry, Kind kind) {
  if (entry.hook_.is_linked()) entry.hook_.unlink();
  entry.turn_ = ++turns_;
  entry.kind_ = kind;
  entry.visited_ = false;
  of(kind).entries.push_back(entry);
}

void FetchPlan::touch(Entry& entry) {
  const bool awaits_visit = entry.hook_.is_linked() && !entry.visited_;
  if (!entry.owed_ && !awaits_visit) enqueue(entry, first_kind_);
}

void FetchPlan::named(Entry& entry) {
  if (!entry.hook_.is_linked() || entry.kind_ == Kind::backlog) enqueue(entry, first_kind_);
}

void FetchPlan::begin_look(const Limits& limits) {
  ++looks_;
  limits_ = limits;
  arrived_ = nullptr;
  is_lagging_ = single_reads_ = false;
  for (Queue& queue : queues_) restart(queue, 0);
}

void FetchPlan::restart(Queue& queue, uint64_t behind_turn) {
  queue.visited = behind_turn;
  queue.revisited = queue.deferred = queue.taken = 0;
  queue.head = nullptr;
  queue.blocked = queue.closed = false;
}

void FetchPlan::hurry(bool reading) {
  limits_.wait_until = MonoTime{0};
  if (!reading) return;
  limits_.read_until = MonoTime{0};
  single_reads_ = true;
  for (Queue& queue : queues_) queue.blocked = false;
}

size_t FetchPlan::room(Kind kind) const {
  if (kind == Kind::light) return SIZE_MAX;  // see may_be_light()
  const size_t in_response = left_of(limits_.bytes, bytes());
  if (kind == Kind::current) return in_response;
  return is_crowded() ? 0 : std::min(in_response, left_of(limits_.backlog_bytes, of(kind).taken));
}

bool FetchPlan::may_begin(const Offer& offer, const Grant& grant) const {
  const Queue& queue = of(offer.kind);
  if (queue.reading == 0) return true;
  if (offer.stored_bytes == 0) {
    const bool waits_for_reads = !limits_.may_be_empty && !single_reads_;
    return !waits_for_reads || offer.was_read ||
           (!queue.blocked && queue.reading + grant.max_bytes <= room(offer.kind));
  }
  if (queue.blocked || offer.alone) return false;
  return queue.reading + read_bytes_of(offer, grant) <= std::min(kReadingBytesMax, room(offer.kind));
}

bool FetchPlan::is_crowded() const {
  const Queue& current = of(Kind::current);
  return current.closed || current.deferred > 0;
}

FetchPlan::Entry* FetchPlan::next(MonoTime now) {
  if (!limits_.may_be_empty && now >= limits_.read_until) hurry(true);
  if (arrived_ != nullptr) return visit(*std::exchange(arrived_, nullptr));
  if (Entry* entry = next_of(Kind::light)) return entry;
  if (Entry* entry = next_of(Kind::current)) return entry;
  const bool is_backlogs_turn = !is_crowded() || backlog_passed_ + 1 >= kBacklogEvery;
  return limits_.backlog_bytes > 0 && is_backlogs_turn ? next_of(Kind::backlog) : nullptr;
}

FetchPlan::Entry* FetchPlan::next_of(Kind kind) {
  Queue& queue = of(kind);
  if (queue.deferred > 0 && !queue.closed && !queue.blocked) {
    const auto found = std::find_if(queue.entries.upper_bound(queue.revisited), queue.entries.end(),
                                    [](const Entry& entry) { return entry.deferred_; });
    CHECK(found != queue.entries.end(), "a deferred partition is in its queue", queue.deferred);
    queue.revisited = found->turn_;
    --queue.deferred;
    return visit(*found);
  }
  // Behind a deferred partition, others may have their records in memory. A backlog hardly ever has.
  const bool has_ended = queue.closed || (kind == Kind::backlog && queue.deferred > 0);
  if (has_ended && !(limits_.names_all && kind == Kind::current)) return nullptr;
  const auto found = queue.entries.upper_bound(queue.visited);
  if (found == queue.entries.end()) return nullptr;
  queue.visited = found->turn_;
  return visit(*found);
}

FetchPlan::Entry* FetchPlan::visit(Entry& entry) {
  CHECK(entry.served_in_ != looks_, "a partition gets records once in a response", entry.turn_);
  entry.owed_ = entry.deferred_ = false;
  entry.visited_ = true;
  // It may no longer have an offer.
  if (Queue& queue = of(entry.kind_); queue.head == &entry) queue.head = nullptr;
  return &entry;
}

bool FetchPlan::may_be_light(const Entry& entry) const {
  return entry.kind_ == Kind::light && !entry.reading_ &&
         of(Kind::light).taken < std::max(limits_.bytes / 2, flow::kOperationBytes);
}

std::optional<FetchPlan::Grant> FetchPlan::offer(Entry& entry, const Offer& offer) {
  CHECK(entry.hook_.is_linked(), "only a visited partition has an offer");
  entry.owed_ = true;
  if (offer.kind != entry.kind_) {
    enqueue(entry, offer.kind);
    return std::nullopt;
  }
  Queue& queue = of(offer.kind);
  if (offer.kind == Kind::light) return Grant{offer.max_bytes, true};
  if (offer.held_back) return std::nullopt;
  if (queue.head == nullptr) queue.head = &entry;
  if (entry.reading_) return std::nullopt;
  const size_t free = room(offer.kind);
  const Grant grant{std::min(offer.max_bytes, free), queue.head == &entry && queue.taken == 0};
  if (grant.whole_first) return grant;
  queue.closed |= free == 0;
  // What is at hand may be the result of a read that began before the queue was closed.
  if (offer.stored_bytes == 0 ? free == 0 : queue.closed || single_reads_) return std::nullopt;
  if (may_begin(offer, grant)) return grant;
  entry.deferred_ = queue.blocked = true;
  ++queue.deferred;
  queue.revisited = std::min(queue.revisited, entry.turn_ - 1);
  return std::nullopt;
}

void FetchPlan::took(Entry& entry, const Offer& offer, const Grant& grant, const Taken& taken) {
  Queue& queue = of(entry.kind_);
  queue.taken += taken.bytes;
  const bool lacks_room = grant.max_bytes < offer.max_bytes && taken.more;
  is_lagging_ |= taken.more || taken.from_disk;
  if (taken.bytes > 0) {
    entry.served_in_ = looks_;
    queue.closed |= room(entry.kind_) == 0 || (lacks_room && !taken.from_disk);
  } else if (grant.whole_first) {
    entry.owed_ = false;  // the read has failed, or compaction has left nothing here
    if (queue.head == &entry && queue.taken == 0) restart(queue, entry.turn_);
  } else {
    queue.closed |= lacks_room;
    if (replication::faults().owed_below_watermark && limits_.may_be_empty && entry.kind_ == Kind::current)
      entry.owed_ = false;
  }
}

FetchPlan::Reservation FetchPlan::began_read(Entry& entry, const Offer& offer, const Grant& grant) {
  CHECK(!entry.reading_, "a partition has one read at a time");
  entry.reading_ = true;
  const Reservation reservation{entry.kind_, std::max(read_bytes_of(offer, grant), flow::kOperationBytes)};
  of(reservation.kind).reading += reservation.bytes;
  return reservation;
}

void FetchPlan::read_ended(Entry* entry, const Reservation& reservation) {
  Queue& queue = of(reservation.kind);
  CHECK(queue.reading >= reservation.bytes, "a read ends once", queue.reading, reservation.bytes);
  queue.reading -= reservation.bytes;
  queue.blocked = false;
  if (entry == nullptr) return;
  entry->reading_ = false;
  touch(*entry);
  if (entry->turn_ <= of(entry->kind_).visited) arrived_ = entry;
}

void FetchPlan::settle(Entry& entry) {
  if (!entry.owed_) entry.hook_.unlink();
}

FetchPlan::Verdict FetchPlan::verdict(MonoTime now, bool urgent) const {
  const size_t reading = of(Kind::current).reading + of(Kind::backlog).reading;
  const bool has_room = !of(Kind::current).closed || room(Kind::current) >= reading;
  if (reading > 0 && ((now < limits_.read_until && has_room) || (bytes() == 0 && !limits_.may_be_empty)))
    return Verdict::read_on;
  // A reader that lags would only lag more, and the same records would be read from the disk again.
  const bool is_complete = bytes() > 0 && (is_lagging_ || is_crowded());
  const bool enough = bytes() >= limits_.min_bytes || is_complete;
  return urgent || enough || now >= limits_.wait_until ? Verdict::respond : Verdict::wait;
}

MonoTime FetchPlan::wake_at(MonoTime now) const {
  const auto [first, second] = std::minmax(limits_.wait_until, limits_.read_until);
  if (first > now) return first;
  return second > now ? second : MonoTime::max();
}

void FetchPlan::sent(Entry& entry, bool repeats) {
  const bool served = entry.served_in_ == looks_;
  if (served && replication::faults().served_keeps_its_turn) return;
  if (served || repeats) {
    entry.owed_ = false;
    enqueue(entry, first_kind_);
  } else if (entry.turn_ <= of(entry.kind_).visited) {  // otherwise it has changed since its visit
    settle(entry);
  }
}

void FetchPlan::responded() {
  const Queue& backlog = of(Kind::backlog);
  if (backlog.taken > 0 || backlog.entries.empty())
    backlog_passed_ = 0;
  else if (is_crowded())
    backlog_passed_ = std::min(backlog_passed_ + 1, kBacklogEvery);
}

std::string FetchPlan::check_invariants() const {
  for (const Kind kind : {Kind::light, Kind::current, Kind::backlog}) {
    for (const Entry& entry : of(kind).entries) {
      if (entry.kind_ != kind) return "a partition is in the wrong queue";
      if (entry.turn_ > turns_) return "a turn that was never given";
      if (entry.deferred_ && !entry.owed_) return "a deferred partition is not owed";
    }
  }
  return {};
}

}  // namespace weir::broker
