#pragma once
#include <optional>

#include "base/util/lifetime.h"
#include "base/wire/messages/weir_backup.h"
#include "broker/context/delayed_tasks.h"
#include "broker/context/services.h"

namespace weir::broker {

/// Finds ends of all partitions that a backup can stop at. The command asks one node, which asks all:
///
/// 1. Hold. Coordinators begin no more markers, and finish those under way. So each transaction has all its markers or
///    none. The command now reads the groups' offsets.
/// 2. Freeze. Each node tells its high watermarks, and stops raising them.
/// 3. Release, as soon as all have answered. There was a moment at which all high watermarks were as told, so whatever
///    was written because of a committed record is in the point only with that record. Jobs need no more than that.
///
/// A node ends hold and freeze by itself when their lease is over. That voids the point, and so does a new transaction
/// coordinator, or any new leader during the freeze. Lives on the event loop.
class BackupBarrier {
 public:
  using Request = wire::WeirBackupRequest;
  using Response = wire::WeirBackupResponse;

  explicit BackupBarrier(Services& node) : node_(node), polls_(node.runtime) {}
  /// Takes all steps but kUsers. Errors: request_timed_out if a longer lease may help, and others that may pass.
  void serve(Request request, const Reply<Response>& reply);
  bool holds_markers() const;
  void on_coordinators_changed() { coordinators_changed_ = true; }

 private:
  void hold_all(Request request, MonoTime deadline, const Reply<Response>& reply);
  void ask_all(Request request, int8_t step, const Reply<Response>& reply);
  Response answer(const Request& request);
  Status hold(const Request& request);
  Status check_held(const Request& request) const;
  Status list_led(const Request& request, Response& out) const;
  void release();

  Services& node_;
  std::optional<int64_t> held_for_;
  bool coordinators_changed_ = false;
  io::Timer lease_{[this] { release(); }};
  DelayedTasks polls_;
  Lifetime lifetime_;
};

}  // namespace weir::broker
