#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/auth/logins.h"

namespace weir::web {

/// Logins by a secret that stands for them, such as the value of a cookie. It keeps only digests of the secrets. Pure:
/// times are given, in milliseconds of a monotonic clock.
class KnownLogins {
 public:
  struct Limits {
    size_t count, count_per_user;  // at either limit, the entry that has been unused for longest goes
    int64_t idle_ms, age_ms;
  };
  struct Entry {
    std::optional<auth::Login> login;  // none: by weir.http.token
    int64_t added_ms = 0, used_ms = 0;
  };
  explicit KnownLogins(Limits limits) : limits_(limits) {}

  static std::string key_of(std::string_view secret);
  void add(const std::string& key, std::optional<auth::Login> login, int64_t now_ms);
  /// Null if it is unknown or has ended. Counts as a use.
  const Entry* find(const std::string& key, int64_t now_ms);
  void remove(const std::string& key) { entries_.erase(key); }
  void remove_all_of(const auth::Identity& who) {
    std::erase_if(entries_, [&](const auto& known) { return known.second.login && known.second.login->who == who; });
  }

 private:
  bool has_ended(const Entry& entry, int64_t now_ms) const;

  Limits limits_;
  std::map<std::string, Entry> entries_;
};

}  // namespace weir::web
