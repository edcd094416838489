#include "base/auth/guessing.h"

#include <algorithm>
#include <array>

#include "base/text/ascii.h"

namespace weir::auth {
namespace {

constexpr size_t kPacedKeysMax = 100'000, kPacedNameBytesMax = 128;
/// A single address cannot run up this debt for a name. Beyond it, each address pays more for a failure.
constexpr Duration kDebtOfManyAddresses = std::chrono::minutes(1), kLongGuessPause = std::chrono::seconds(15);

}  // namespace

GuessPace::Key GuessPace::key_of(const std::string& host, std::string_view user) {
  return {host, std::string("User:").append(user.substr(0, kPacedNameBytesMax))};
}

Duration GuessPace::debt(const Key& key, MonoTime now) const {
  const auto found = paid_until_.find(key);
  return found == paid_until_.end() ? Duration{0} : std::max(found->second - now, Duration{0});
}

void GuessPace::charge(const Key& key, Duration cost, MonoTime now) {
  if (paid_until_.size() >= kPacedKeysMax && !paid_until_.contains(key)) return;
  paid_until_.insert_or_assign(key, now + std::min(debt(key, now) + cost, 2 * kDebtOfManyAddresses));
}

std::optional<Duration> GuessPace::wait(const std::string& host, std::string_view user, MonoTime now) const {
  const Key key = key_of(host, user);
  Duration longest = std::max(debt(key, now) - kFreeForName * kPause, Duration{0});
  if (!proven_.contains(key)) longest = std::max(longest, debt({host, ""}, now) - kFreeForAddress * kPause);
  return longest <= kWaitMax ? std::optional(longest) : std::nullopt;
}

std::optional<Duration> GuessPace::note(const std::string& host, std::string_view user, bool right, MonoTime now) {
  const std::optional<Duration> held = wait(host, user, now);
  if (!held) return held;
  const Key key = key_of(host, user), everywhere = key_of("*", user);
  if (right) {
    if (proven_.size() >= kPacedKeysMax) proven_.clear();
    proven_.insert(key);
    return held;
  }
  if (now >= next_expiry_) {
    next_expiry_ = now + kPause;
    std::erase_if(paid_until_, [now](const auto& entry) { return entry.second <= now; });
  }
  charge({host, ""}, kPause, now);
  charge(key, debt(everywhere, now) > kDebtOfManyAddresses && !proven_.contains(key) ? kLongGuessPause : kPause, now);
  charge(everywhere, kPause, now);
  return held;
}

bool is_weak_password(std::string_view user, std::string_view password) {
  constexpr size_t kLengthMin = 8, kDistinctMin = 4;
  constexpr std::array<std::string_view, 8> kObvious{"password", "changeme", "changeit", "qwertyuiop",
                                                     "admin",    "secret",   "kafka",    "weir"};
  if (password.size() < kLengthMin || std::set<char>(password.begin(), password.end()).size() < kDistinctMin)
    return true;
  const std::string word = ascii_lower(password.substr(0, password.find_last_not_of("0123456789!") + 1));
  if (password.size() - word.size() >= 2 * kLengthMin) return false;
  return word.empty() || word == ascii_lower(user) || password == user || std::ranges::count(kObvious, word) > 0;
}

}  // namespace weir::auth
