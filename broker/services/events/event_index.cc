#include "broker/services/events/event_index.h"

#include <algorithm>

#include "base/util/check.h"

namespace weir::broker {
namespace {

constexpr size_t kEntityBytes = 80;  // of the map's node and the list
constexpr size_t kOpenEventBytes = 80;

}  // namespace

void EventIndex::add(Hash entity, Hash id, Offset offset, std::optional<ProducerId> transaction) {
  const auto [it, is_new] = entities_.try_emplace(entity);
  Events& events = it->second;
  CHECK(events.empty() || events.back().offset < offset, "events come in the order of the log", offset);
  const size_t before = events.capacity();
  events.push_back({offset, id});
  bytes_ += (events.capacity() - before) * sizeof(Event) + (is_new ? kEntityBytes : 0);
  if (!transaction) return;
  open_.insert(transactions_[*transaction].emplace_back(entity, offset));
  bytes_ += kOpenEventBytes;
}

void EventIndex::end_transaction(ProducerId producer, bool commit) {
  const auto ended = transactions_.extract(producer);
  if (!ended) return;
  const std::vector<Place>& places = ended.mapped();
  bytes_ -= places.size() * kOpenEventBytes;
  // The newest come first, because they are the cheapest to erase.
  for (auto place = places.rbegin(); place != places.rend(); ++place) {
    open_.erase(*place);
    if (commit) continue;
    Events& events = entities_.at(place->first);
    events.erase(std::ranges::lower_bound(events, place->second, {}, &Event::offset));
    if (!events.empty()) continue;
    bytes_ -= events.capacity() * sizeof(Event) + kEntityBytes;
    entities_.erase(place->first);
  }
}

void EventIndex::settle_below(Offset last_stable) {
  std::vector<ProducerId> settled;
  for (const auto& [producer, places] : transactions_)
    if (places.back().second < last_stable) settled.push_back(producer);
  for (const ProducerId producer : settled) end_transaction(producer, true);
}

EventIndex::Range EventIndex::readable(Hash entity, Range log) const {
  const auto first = open_.lower_bound({entity, log.start});
  if (first != open_.end() && first->first == entity) log.end = std::min(log.end, first->second);
  return log;
}

EventIndex::Slice EventIndex::in(Hash entity, Range log) const {
  static const Events kNone;
  const auto found = entities_.find(entity);
  const Events& all = found == entities_.end() ? kNone : found->second;
  auto place = [&](Offset offset) {
    return std::lower_bound(all.begin(), all.end(), offset, [](const Event& e, Offset o) { return e.offset < o; });
  };
  return {place(log.start), place(std::max(log.start, log.end))};
}

Offset EventIndex::version(Hash entity, Range log) const {
  const Slice events = in(entity, log);
  return events.begin == events.end ? kNoEvents : std::prev(events.end)->offset;
}

EventIndex::Verdict EventIndex::decide(Hash entity, Offset expected, const std::vector<Hash>& ids, Range log) const {
  using Kind = Verdict::Kind;
  CHECK(!ids.empty(), "an append has events");
  const Slice events = in(entity, log);
  const Offset current = version(entity, log);
  const bool is_open = readable(entity, log).end < log.end;
  if (expected == current) return {is_open ? Kind::undecided : Kind::append, current};
  auto first = expected == kAnyVersion
                   ? std::find_if(events.begin, events.end, [&](const Event& e) { return e.id == ids[0]; })
                   : std::find_if(events.begin, events.end, [&](const Event& e) { return e.offset > expected; });
  if (expected == kAnyVersion && first == events.end) return {Kind::append, current};
  for (const Hash id : ids) {
    if (first == events.end || first->id != id || open_.contains({entity, first->offset}))
      return {is_open ? Kind::undecided : Kind::conflict, current};
    ++first;
  }
  return {Kind::repeated, std::prev(first)->offset};
}

EventIndex::Page EventIndex::find(Hash entity, Offset after, size_t count, bool newest, Range log) const {
  const Slice events = in(entity, {std::max(log.start, std::min(after, log.end) + 1), log.end});
  const auto there = static_cast<size_t>(events.end - events.begin);
  const size_t taken = std::min(there, count);
  const auto begin = newest ? events.end - static_cast<ptrdiff_t>(taken) : events.begin;
  Page out{{}, taken < there};
  for (auto e = begin; e != begin + static_cast<ptrdiff_t>(taken); ++e) out.offsets.push_back(e->offset);
  return out;
}

}  // namespace weir::broker
