#include "log/disk_queue.h"

#include <algorithm>

#include "log/faults.h"

namespace weir::log {
namespace {

/// By ServiceClass. Each byte of a producer may be read for two followers, written by them, and flushed by all three
/// nodes. Those classes get more than that takes, so that they catch up after falling behind. While all classes wait,
/// catching up keeps a fiftieth of the disk, also if the journal's own writes take a quarter of it.
constexpr std::array<uint64_t, kServiceClasses> kWeights = {256, 128, 128, 64, 8, 6, 1};

/// Producers keep few operations under way, and seldom wait for a turn. The weights alone would let catching up take
/// the disk between any two of them.
constexpr int64_t kBytesPerByteCaughtUp = 16;
constexpr Duration kWriteDelayMax = 1ms;  // a disk that holds up writes for less has room for catching up
constexpr uint64_t kWindowsAlone = 4;     // after so many without a new record, the producers have paused

bool is_new_record(ServiceClass service) {
  return service == ServiceClass::light || service == ServiceClass::in_sync || service == ServiceClass::bulk;
}

uint64_t weighted(ServiceClass service, uint64_t bytes) { return bytes / kWeights[static_cast<size_t>(service)]; }

}  // namespace

bool DiskQueue::has_own_room(ServiceClass service) const {
  return service <= ServiceClass::light && of(service).under_way < window_.bytes() / 4;
}

bool DiskQueue::holds_back_catching_up() const {
  const bool producers_are_active = bytes_caught_up_alone_ < kWindowsAlone * window_.bytes();
  if (producers_are_active && of(ServiceClass::catching_up).under_way > 0) return true;
  const uint64_t writing = of(ServiceClass::in_sync).under_way + of(ServiceClass::flushing).under_way +
                           of(ServiceClass::bulk).under_way;
  return writing > 0 && last_write_was_delayed_ && bytes_before_catching_up_ > 0;
}

bool DiskQueue::is_open(ServiceClass service) const {
  if (service == ServiceClass::catching_up && holds_back_catching_up()) return false;
  if (window_.under_way() < window_.bytes()) return true;
  // However large an operation is, the disk should not have to wait for the next one.
  if (entry_bytes_ < window_.bytes()) return operations_ < 2;
  // The journal's entries may be waiting for this work.
  return operations_ == 0 && (service == ServiceClass::flushing || service == ServiceClass::upkeep);
}

bool DiskQueue::has_room(ServiceClass service) const {
  return has_own_room(service) ? of(service).waiting == 0 : !has_waiting() && is_open(service);
}

std::optional<DiskQueue::Grant> DiskQueue::next() {
  std::optional<ServiceClass> best;
  for (size_t rank = 0; rank < kServiceClasses; ++rank) {
    const auto service = static_cast<ServiceClass>(rank);
    if (of(service).waiting == 0) continue;
    if (has_own_room(service)) {
      leave(service);
      return Grant{service, kStepBytesMin};
    }
    const bool is_ahead = !best || (of(service).served < of(*best).served && !mutations().no_least_shares);
    if (is_open(service) && is_ahead) best = service;
  }
  if (!best) return std::nullopt;
  leave(*best);
  served_ = std::max(served_, of(*best).served);
  // A class cannot save up turns while it has nothing to do, or is held back.
  for (Class& c : classes_) c.served = std::max(c.served, served_);
  return Grant{*best, step_bytes()};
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
  of(service).served = std::min(of(service).served, served_ + weighted(service, window_.bytes())) +
                       weighted(service, bytes);
  const auto counted = static_cast<int64_t>(bytes);
  bytes_before_catching_up_ = service == ServiceClass::catching_up ? kBytesPerByteCaughtUp * counted
                                                                   : bytes_before_catching_up_ - counted;
  if (is_new_record(service)) bytes_caught_up_alone_ = 0;
  of(service).under_way += bytes;
  operations_ += work == Work::operation ? 1 : 0;
  entry_bytes_ += work == Work::entry ? bytes : 0;
  window_.began(bytes, now);
}

void DiskQueue::ended(Work work, ServiceClass service, uint64_t bytes, MonoTime began, MonoTime now) {
  CHECK(bytes <= of(service).under_way, "more of a class has ended than had begun", bytes, of(service).under_way);
  of(service).under_way -= bytes;
  operations_ -= work == Work::operation ? 1 : 0;
  entry_bytes_ -= work == Work::entry ? bytes : 0;
  if (is_new_record(service) && now > began) last_write_was_delayed_ = now - began > base() + kWriteDelayMax;
  if (service == ServiceClass::catching_up && now > began) bytes_caught_up_alone_ += bytes;
  window_.ended(bytes, began, now);
}

void DiskQueue::cancel(ServiceClass service, uint64_t bytes, MonoTime now) {
  of(service).served -= std::min(of(service).served, weighted(service, bytes));
  if (service != ServiceClass::catching_up) bytes_before_catching_up_ += static_cast<int64_t>(bytes);
  ended(Work::operation, service, bytes, now, now);
}

std::string DiskQueue::check_invariants() const {
  uint64_t under_way = 0;
  for (const Class& c : classes_) under_way += c.under_way;
  if (under_way != window_.under_way()) return "the classes do not add up to what is under way";
  if (entry_bytes_ > under_way || (operations_ == 0) != (entry_bytes_ == under_way))
    return "operations and entries do not add up to what is under way";
  if (window_.bytes() < 2 * kStepBytesMin) return "the window is too small for two steps";
  return "";
}

}  // namespace weir::log
