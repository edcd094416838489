#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "base/util/service_class.h"
#include "base/util/timed_window.h"

namespace weir::log {

/// Decides whose operation the disk gets next, and how large it may be. Pure.
///
/// A disk serves its queue roughly in order, so the order of service holds only for what it has not got yet. It gets a
/// window of about kQueueTime. The classes that wait share the window by weights, which fall with their order, so none
/// starves. Control and light work also have room of their own, beyond the window. Beside any producer, catching up
/// has one operation at a time, and while their writes are delayed, it also waits for its share of the bytes.
class DiskQueue {
 public:
  static constexpr Duration kQueueTime = 30ms;
  static constexpr uint64_t kOperationBytes = 64 << 10;  // what a sync or a smaller operation counts for
  static constexpr uint64_t kStepBytesMin = 128 << 10;

  struct Grant {
    ServiceClass service;
    uint64_t bytes_max;  // for work that can be done in steps
  };

  /// Whether work of that class may begin without waiting.
  bool has_room(ServiceClass service) const;
  void wait(ServiceClass service) { ++of(service).waiting; }
  /// Ends the wait of one request. The caller takes the oldest of that class, and calls began().
  std::optional<Grant> next();
  /// A request no longer waits.
  void leave(ServiceClass service);
  bool has_waiting() const;

  /// An operation takes its turn alone. An entry of the journal shares a write, which may itself have to wait.
  enum class Work : uint8_t { operation, entry };
  void began(Work work, ServiceClass service, uint64_t bytes, MonoTime now);
  void ended(Work work, ServiceClass service, uint64_t bytes, MonoTime began, MonoTime now);
  /// An operation has not used its turn.
  void cancel(ServiceClass service, uint64_t bytes, MonoTime now);
  /// A write of the journal took that long; see TimedWindow::measured().
  void measured(Duration took, bool alone) { window_.measured(took, alone); }
  /// How long a small write takes when nothing is in its way.
  Duration base() const { return window_.base(); }

  /// The most that one operation should carry.
  uint64_t step_bytes() const { return window_.bytes() / 2; }
  /// Empty if all invariants hold, otherwise what is broken.
  std::string check_invariants() const;

 private:
  struct Class {
    uint64_t under_way = 0;  // bytes
    size_t waiting = 0;
    uint64_t served = 0;  // its bytes so far, divided by its weight
  };
  Class& of(ServiceClass service) { return classes_[static_cast<size_t>(service)]; }
  const Class& of(ServiceClass service) const { return classes_[static_cast<size_t>(service)]; }
  bool has_own_room(ServiceClass service) const;
  bool holds_back_catching_up() const;
  bool is_open(ServiceClass service) const;

  TimedWindow window_{{.least_bytes = 2 * kStepBytesMin,
                       .first_bytes = 2 << 20,
                       .most_bytes = 16 << 20,
                       .queue_time = kQueueTime,
                       .base_max = 200ms}};
  std::array<Class, kServiceClasses> classes_;
  uint64_t served_ = 0;  // what the class with the last turn had got before it
  uint64_t entry_bytes_ = 0;
  int64_t bytes_before_catching_up_ = 0;
  uint64_t bytes_caught_up_alone_ = UINT64_MAX / 2;  // since the last new record
  bool last_write_was_delayed_ = false;
  size_t operations_ = 0;
};

}  // namespace weir::log
