#pragma once
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/util/types.h"

/// Defences against the guessing of passwords.
namespace weir::auth {

inline constexpr const char* kTooManyFailures = "too many logins from this address have failed; try again in a minute";

/// Decides how long the outcome of a login is held back. A right password waits as long as a wrong one, or a guesser
/// would not have to wait. Only the failures of the client's own address delay it, so nobody can lock a user out from
/// elsewhere. A state machine: time comes in as a parameter.
class GuessPace {
 public:
  /// After so many failures in quick succession, each further one costs kPause.
  static constexpr int kFreeForName = 10, kFreeForAddress = 30;
  static constexpr Duration kPause = std::chrono::seconds(1), kWaitMax = std::chrono::seconds(20);

  /// Nothing if the wait would exceed kWaitMax. The client must then not learn whether its password was right.
  std::optional<Duration> wait(const std::string& host, std::string_view user, MonoTime now) const;
  /// Returns wait(), and counts the outcome if the client is to learn it.
  std::optional<Duration> note(const std::string& host, std::string_view user, bool right, MonoTime now);

 private:
  using Key = std::pair<std::string, std::string>;  // an address and a name; "*" and "" stand for all
  static Key key_of(const std::string& host, std::string_view user);
  Duration debt(const Key& key, MonoTime now) const;
  void charge(const Key& key, Duration cost, MonoTime now);

  std::map<Key, MonoTime> paid_until_;
  std::set<Key> proven_;  // these have logged in, so failures of other names or addresses do not count against them
  MonoTime next_expiry_{0};
};

/// Whether a password is short, monotonous, the user's name, or one of the first that anybody would try.
bool is_weak_password(std::string_view user, std::string_view password);

}  // namespace weir::auth
