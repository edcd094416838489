#pragma once
#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "base/objects/s3/credentials_file.h"
#include "base/objects/s3/host_role.h"
#include "base/objects/s3/keys.h"
#include "base/objects/s3/refusal.h"
#include "base/objects/s3/web_identity.h"

namespace weir::s3 {

/// Keys are given outright, or they are found in one of three ways.
using KeyOrigin = std::variant<Keys, WebIdentity, Profile, HostRole>;

/// Keeps keys current. A profile is read for each request, and a role's keys are renewed when half of their time has
/// passed. If that fails, the last keys serve until they expire or are refused. Calls block.
///
/// Threads may share it. One of them renews the keys, and the others wait for it only if they have none.
class KeySource {
 public:
  explicit KeySource(KeyOrigin origin) : origin_(std::move(origin)) {}

  /// Finds mistakes in the files before the first request, and asks no server. Errors: invalid_argument.
  Status check();
  /// Errors: those of assume_role() and ask_host(); limit_reached if a profile is unusable, because it may be half
  /// written.
  Result<Keys> keys(WallMillis now, const Send& send);

  void on_accepted() { was_refused_ = false; }
  /// Takes a refusal that blames the keys, and returns whether a later attempt may have better ones.
  bool on_refused(const Refusal& refusal);
  /// The next step for a person after such a refusal.
  std::string advice(const Refusal& refusal) const;

 private:
  Result<Keys> fetch(const Send& send) const;

  const KeyOrigin origin_;
  std::mutex fetch_mutex_;  // held during fetch(), and taken first
  std::mutex mutex_;        // guards the next four members
  std::optional<Keys> last_;
  WallMillis renew_ms_ = 0;
  uint64_t fetches_ = 0;
  Status last_fetch_;
  std::atomic<bool> was_refused_ = false;  // as wrong, and no request was accepted since
};

}  // namespace weir::s3
