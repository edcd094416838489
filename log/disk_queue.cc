#include "log/disk_queue.h"

#include <algorithm>

#include "base/util/check.h"
#include "log/faults.h"

namespace weir::log {
namespace {

bool is_new_record(ServiceClass service) {
  return service == ServiceClass::light || service == ServiceClass::in_sync || service == ServiceClass::bulk;
}

uint64_t weighted(ServiceClass service, uint64_t bytes) { return bytes / flow::weight_of(service); }

}  // namespace

uint64_t DiskQueue::under_way(ServiceClass first, ServiceClass last) const {
  uint64_t bytes = 0;
  for (auto rank = static_cast<size_t>(first); rank <= static_cast<size_t>(last); ++rank)
    bytes += classes_[rank].under_way;
  return bytes;
}

bool DiskQueue::has_own_room(ServiceClass service) const {
  return service <= ServiceClass::light && of(service).under_way < model_.window() / 4;
}

std::optional<DiskQueue::Room> DiskQueue::room_beside_urgent(ServiceClass service, MonoTime now) const {
  const uint64_t producers = of(ServiceClass::in_sync).under_way + of(ServiceClass::bulk).under_way;
  if (service <= ServiceClass::light) return std::nullopt;
  if (is_new_record(service)) {
    if (now - light_at_ >= flow::kLightLasts) return std::nullopt;
    return Room{std::min(std::max(model_.pipe_bytes(), flow::kDisk.first_bytes), model_.window()), producers};
  }
  if (now - record_at_ >= flow::kProducersLast) return std::nullopt;
  // If the producers fill the queue themselves, holding back would only starve their checkpoints.
  const bool is_urgent = hurried_ || (service == ServiceClass::flushing && producers > model_.pipe_bytes());
  if (is_urgent && service != ServiceClass::catching_up) return std::nullopt;
  return Room{model_.pipe_bytes(), of(service).under_way};
}

bool DiskQueue::is_open(ServiceClass service, MonoTime now) const {
  if (draining_ && service > ServiceClass::light) return false;
  const Class& flushing = of(ServiceClass::flushing);
  if (compaction_behind_ && service > ServiceClass::light && flushing.under_way > 0 &&
      of(service).served > flushing.served)
    return false;
  if (const auto room = room_beside_urgent(service, now); room && room->used >= room->bytes && operations_ > 0)
    return false;
  if (under_way_ < model_.window()) return true;
  // However large an operation is, the disk should not have to wait for the next one.
  if (entry_bytes_ < model_.window()) return operations_ < 2;
  // The journal's entries may be waiting for this work.
  return operations_ == 0 && (service == ServiceClass::flushing || service == ServiceClass::upkeep);
}

bool DiskQueue::has_room(ServiceClass service, MonoTime now) const {
  if (of(service).waiting > 0) return false;
  return has_own_room(service) || (!is_backed_up() && is_open(service, now));
}

std::optional<DiskQueue::Grant> DiskQueue::next(MonoTime now) {
  std::optional<ServiceClass> best;
  for (size_t rank = 0; rank < kServiceClasses; ++rank) {
    const auto service = static_cast<ServiceClass>(rank);
    if (of(service).waiting == 0) continue;
    if (has_own_room(service)) {
      leave(service);
      return Grant{service, flow::kStepBytesMin};
    }
    const bool is_ahead = !best || (of(service).served < of(*best).served && !mutations().no_least_shares);
    if (is_ahead && is_open(service, now)) best = service;
  }
  if (!best) return std::nullopt;
  leave(*best);
  served_ = std::max(served_, of(*best).served);
  // A class cannot save up turns while it has nothing to do, or is held back.
  for (Class& c : classes_) c.served = std::max(c.served, served_);
  const auto room = room_beside_urgent(*best, now);
  return Grant{*best, (room ? room->bytes : model_.window()) / 2};
}

void DiskQueue::leave(ServiceClass service) {
  CHECK(of(service).waiting > 0, "nothing of that class waits", static_cast<int>(service));
  --of(service).waiting;
}

bool DiskQueue::has_waiting() const {
  return std::ranges::any_of(classes_, [](const Class& c) { return c.waiting > 0; });
}

void DiskQueue::began(Work work, ServiceClass service, uint64_t bytes, MonoTime now) {
  // Bytes that went without a turn are not held against a class for long.
  of(service).served = std::min(of(service).served, served_ + weighted(service, model_.window())) +
                       weighted(service, bytes);
  if (is_new_record(service)) record_at_ = now;
  if (service == ServiceClass::light && work == Work::entry) light_at_ = now;
  of(service).under_way += bytes;
  under_way_ += bytes;
  operations_ += work == Work::operation ? 1 : 0;
  entry_bytes_ += work == Work::entry ? bytes : 0;
  model_.progress(0, under_way_, now);
}

void DiskQueue::remove(Work work, ServiceClass service, uint64_t bytes) {
  CHECK(bytes <= of(service).under_way, "more of a class has ended than had begun", bytes, of(service).under_way);
  of(service).under_way -= bytes;
  under_way_ -= bytes;
  operations_ -= work == Work::operation ? 1 : 0;
  entry_bytes_ -= work == Work::entry ? bytes : 0;
}

void DiskQueue::ended(Work work, ServiceClass service, uint64_t bytes, MonoTime now) {
  remove(work, service, bytes);
  model_.progress(bytes, under_way_, now);
}

void DiskQueue::cancel(ServiceClass service, uint64_t bytes, MonoTime now) {
  of(service).served -= std::min(of(service).served, weighted(service, bytes));
  remove(Work::operation, service, bytes);
  model_.progress(0, under_way_, now);
}

std::string DiskQueue::check_invariants() const {
  if (under_way(ServiceClass::control, ServiceClass::upkeep) != under_way_)
    return "the classes do not add up to what is under way";
  if (entry_bytes_ > under_way_ || (operations_ == 0) != (entry_bytes_ == under_way_))
    return "operations and entries do not add up to what is under way";
  if (model_.window() < flow::kWindowMin) return "the window is too small for two steps";
  return "";
}

}  // namespace weir::log
