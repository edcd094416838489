#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "base/http/http_pool.h"
#include "base/io/background_work.h"
#include "base/util/lifetime.h"
#include "broker/security/auth/sasl_settings.h"

namespace weir::broker {

/// The keys that an issuer publishes. They are fetched on other threads: at the start, from time to time, and for a
/// token with an unknown key. After a failure the last ones stay in use. Lives on the event loop.
class IssuerKeys {
 public:
  /// Unknown keys cause so many fetches at once, and then one in each pause.
  static constexpr int kFetchesAtOnce = 3;
  static constexpr Duration kFetchPause = 5s;

  IssuerKeys(io::Runtime& runtime, KeysLocation location);
  /// A file is read at once; an issuer's server may start later than this node. Errors: invalid_config.
  Status start();

  /// Null until a fetch has succeeded.
  const std::shared_ptr<const KeySet>& keys() const { return keys_; }
  /// Why no token can be accepted. Empty if some can, and until the first fetch has ended.
  const std::string& problem() const { return problem_; }
  /// Calls `done` when a fetch has ended, or at once if there have been too many.
  void look_again(std::function<void()> done);
  /// Fetches the keys now, and tells `done` the outcome.
  void reload(std::function<void(Status)> done);

 private:
  void fetch();
  void fetched(Result<KeySet> keys);

  io::Runtime& runtime_;
  const KeysLocation location_;
  std::shared_ptr<const KeySet> keys_;
  std::vector<std::function<void()>> waiting_;
  std::string problem_;
  bool fetching_ = false;
  int failures_ = 0;
  Status last_fetch_;
  MonoTime paid_until_;  // each fetch for an unknown key adds a pause to it
  io::Timer timer_{[this] { fetch(); }};
  Lifetime lifetime_;
  io::BackgroundWork files_;
  HttpPool http_;
};

}  // namespace weir::broker
