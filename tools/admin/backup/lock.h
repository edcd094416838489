#pragma once
#include <optional>
#include <string>

#include "base/objects/store.h"

namespace weir::backup {

/// Lets only one command at a time change a repository (format.md, "Locks").
class RepositoryLock {
 public:
  static constexpr int64_t kExpiryMs = 300'000;

  explicit RepositoryLock(objects::Store& store);
  RepositoryLock(const RepositoryLock&) = delete;
  RepositoryLock& operator=(const RepositoryLock&) = delete;
  ~RepositoryLock();

  /// Waits up to `wait_ms` for another holder. Errors: already_exists, naming it.
  Status take(int wait_ms);
  /// Call it often, and with `now` before a step that needs the lock. Errors: closed if the lock was broken.
  Status renew(bool now = false);
  /// When it was taken, by the store's clock.
  std::optional<WallMillis> taken_ms() const { return taken_ms_; }

 private:
  Status try_once();
  Status release(const std::string& name);

  objects::Store& store_;
  const std::string name_, text_;
  WallMillis written_ms_ = 0;  // 0: not held
  std::optional<WallMillis> taken_ms_;
};

}  // namespace weir::backup
