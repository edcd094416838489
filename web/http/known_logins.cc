#include "web/http/known_logins.h"

#include <utility>

#include "base/auth/scram.h"

namespace weir::web {

std::string KnownLogins::key_of(std::string_view secret) {
  static const std::string kSalt = auth::secret_bytes(32);
  return auth::scram_hmac(auth::Scram::sha256, kSalt, secret);
}

bool KnownLogins::has_ended(const Entry& entry, int64_t now_ms) const {
  return now_ms - entry.used_ms >= limits_.idle_ms || now_ms - entry.added_ms >= limits_.age_ms;
}

void KnownLogins::add(const std::string& key, std::optional<auth::Login> login, int64_t now_ms) {
  std::erase_if(entries_, [&](const auto& known) { return known.first == key || has_ended(known.second, now_ms); });
  const auto user_of = [](const std::optional<auth::Login>& l) { return l ? l->who.principal : std::string_view(); };
  const auto make_room = [&](size_t limit, bool same_user) {
    size_t count = 0;
    auto oldest = entries_.end();
    for (auto at = entries_.begin(); at != entries_.end(); ++at) {
      if (same_user && user_of(at->second.login) != user_of(login)) continue;
      if (count++ == 0 || at->second.used_ms < oldest->second.used_ms) oldest = at;
    }
    if (count >= limit) entries_.erase(oldest);
  };
  make_room(limits_.count_per_user, true);
  make_room(limits_.count, false);
  entries_[key] = {std::move(login), now_ms, now_ms};
}

const KnownLogins::Entry* KnownLogins::find(const std::string& key, int64_t now_ms) {
  const auto found = entries_.find(key);
  if (found == entries_.end() || has_ended(found->second, now_ms)) return nullptr;
  found->second.used_ms = now_ms;
  return &found->second;
}

}  // namespace weir::web
