#pragma once
#include <functional>
#include <memory>
#include <unordered_map>
#include <unordered_set>

#include "base/io/background_work.h"

namespace weir::broker {

class Connection;

/// Work on the bytes of requests, done by the pool of threads. The requests of a connection still take effect in the
/// order in which they arrived: while one of them waits here, so do all later ones.
class RequestWork {
 public:
  explicit RequestWork(io::Runtime& runtime) : runtime_(runtime) {}

  bool busy_with(const Connection& connection) const { return !lanes_.empty() && lanes_.contains(&connection); }
  /// Calls `resume`, which must keep the connection alive, after `work` and after the connection's earlier calls. That
  /// is at once if there is neither.
  void run(const Connection& connection, std::function<void()> work, std::function<void()> resume);
  /// Its requests still take effect, but no longer count against the memory for requests.
  void closed(const Connection& connection);

 private:
  io::Runtime& runtime_;
  std::unordered_map<const Connection*, std::unique_ptr<io::BackgroundWork>> lanes_;  // never iterated
  /// These have a lane, but were closed.
  std::unordered_set<const Connection*> closed_;
};

}  // namespace weir::broker
