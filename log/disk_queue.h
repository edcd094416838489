#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "base/cluster/resource_model.h"
#include "base/cluster/service_class.h"

namespace weir::log {

/// Decides whose operation the disk gets next, and how large it may be. Pure.
///
/// A disk serves its queue roughly in order, so the order of service holds only for what it has not got yet.
/// - It gets the window of its model. The classes that wait share that by weights, so none starves.
/// - Control and light work also have room of their own, beyond the window.
/// - Beside more urgent work, a class may keep the disk busy, but not fill its queue. Producers seldom wait for a turn,
///   so the weights alone would let others take the disk between any two of their writes.
class DiskQueue {
 public:
  struct Grant {
    ServiceClass service;
    uint64_t bytes_max;  // for work that can be done in steps
  };

  /// Whether work of that class may begin without waiting.
  bool has_room(ServiceClass service, MonoTime now) const;
  void wait(ServiceClass service) { ++of(service).waiting; }
  /// Ends the wait of one request. The caller takes the oldest of that class, and calls began().
  std::optional<Grant> next(MonoTime now);
  /// A request no longer waits.
  void leave(ServiceClass service);
  bool has_waiting() const;
  /// Whether work waits because the window is full.
  bool is_backed_up() const { return under_way_ >= model_.window() && has_waiting(); }

  /// An operation takes its turn alone. An entry of the journal shares a write, which may itself have to wait.
  enum class Work : uint8_t { operation, entry };
  void began(Work work, ServiceClass service, uint64_t bytes, MonoTime now);
  void ended(Work work, ServiceClass service, uint64_t bytes, MonoTime now);
  /// An operation has not used its turn.
  void cancel(ServiceClass service, uint64_t bytes, MonoTime now);

  /// Whether clients would soon wait for flushing and upkeep, which then give way to nobody.
  void set_hurried(bool hurried) { hurried_ = hurried; }
  /// Compaction has one operation after the other, so it seldom waits, and the weights would give it only half of the
  /// disk. While it is behind, they also hold against flushing that is under way.
  void set_compaction_behind(bool behind) { compaction_behind_ = behind; }
  /// While the disk drains for a probe, only control and light work begins.
  void set_draining(bool draining) { draining_ = draining; }
  bool is_draining() const { return draining_; }
  bool is_drained() const { return operations_ == 0 && under_way(ServiceClass::in_sync, ServiceClass::upkeep) == 0; }

  ResourceModel& model() { return model_; }
  const ResourceModel& model() const { return model_; }
  /// Empty if all invariants hold, otherwise what is broken.
  std::string check_invariants() const;

 private:
  struct Class {
    uint64_t under_way = 0;  // bytes
    size_t waiting = 0;
    uint64_t served = 0;  // its bytes so far, divided by its weight
  };
  /// A limit on a class, and how much of it is in use.
  struct Room {
    uint64_t bytes, used;
  };
  Class& of(ServiceClass service) { return classes_[static_cast<size_t>(service)]; }
  const Class& of(ServiceClass service) const { return classes_[static_cast<size_t>(service)]; }
  uint64_t under_way(ServiceClass first, ServiceClass last) const;
  bool has_own_room(ServiceClass service) const;
  /// Nullopt if the class gives way to nobody.
  std::optional<Room> room_beside_urgent(ServiceClass service, MonoTime now) const;
  bool is_open(ServiceClass service, MonoTime now) const;
  void remove(Work work, ServiceClass service, uint64_t bytes);

  ResourceModel model_{flow::kDisk};
  std::array<Class, kServiceClasses> classes_;
  uint64_t served_ = 0;  // what the class with the last turn had got before it
  uint64_t under_way_ = 0, entry_bytes_ = 0;
  size_t operations_ = 0;
  MonoTime record_at_{INT64_MIN / 2}, light_at_{INT64_MIN / 2};
  bool hurried_ = false, compaction_behind_ = false, draining_ = false;
};

}  // namespace weir::log
