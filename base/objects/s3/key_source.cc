#include "base/objects/s3/key_source.h"

#include <fmt/format.h>

#include <algorithm>

namespace weir::s3 {
namespace {

constexpr WallMillis kRenewalPauseMsMin = 1000;

}  // namespace

Status KeySource::check() {
  if (const auto* identity = std::get_if<WebIdentity>(&origin_)) TRY(read_token(*identity));
  if (const auto* role = std::get_if<HostRole>(&origin_)) TRY(read_authorization(*role));
  if (const auto* profile = std::get_if<Profile>(&origin_)) {
    const std::lock_guard state(mutex_);
    TRY_ASSIGN(last_, read_profile(*profile));
  }
  return {};
}

Result<Keys> KeySource::fetch(const Send& send) const {
  if (const auto* given = std::get_if<Keys>(&origin_)) return *given;
  if (const auto* identity = std::get_if<WebIdentity>(&origin_)) return assume_role(*identity, send);
  if (const auto* role = std::get_if<HostRole>(&origin_)) return ask_host(*role, send);
  auto read = read_profile(std::get<Profile>(origin_));
  return read ? read : Error::complete(ErrorCode::limit_reached, "S3", read.error().detail);
}

Result<Keys> KeySource::keys(WallMillis now, const Send& send) {
  const auto has_keys = [&] { return last_ && now < last_->expires_ms; };
  std::unique_lock state(mutex_);
  if (last_ && now < renew_ms_) return *last_;
  std::unique_lock fetching(fetch_mutex_, std::try_to_lock);
  if (!fetching) {
    if (has_keys()) return *last_;
    const uint64_t fetches = fetches_;
    state.unlock();
    fetching.lock();
    state.lock();
    if (fetches_ != fetches && !last_fetch_) return last_fetch_.error();
    if (fetches_ != fetches && last_) return *last_;
  }
  state.unlock();
  auto fetched = fetch(send);
  state.lock();
  ++fetches_;
  last_fetch_ = fetched ? Status() : fetched.error();
  if (fetched)
    last_ = *fetched;
  else if (!has_keys())
    return fetched;
  // While its own source is down, an instance hands out keys that look expired, and S3 still takes them.
  if (std::holds_alternative<WebIdentity>(origin_) || std::holds_alternative<HostRole>(origin_))
    renew_ms_ = now + std::max((last_->expires_ms - now) / 2, kRenewalPauseMsMin);
  return *last_;
}

bool KeySource::on_refused(const Refusal& refusal) {
  const std::lock_guard state(mutex_);
  last_.reset();
  if (std::holds_alternative<Keys>(origin_)) return false;
  // Wrong keys get one more attempt, because they may have been replaced while the request was under way.
  return refusal.says_keys_expired() || !was_refused_.exchange(true);
}

std::string KeySource::advice(const Refusal& refusal) const {
  if (const auto* identity = std::get_if<WebIdentity>(&origin_))
    return fmt::format("Check that this server takes the keys of STS at {}", identity->sts.authority());
  if (const auto* role = std::get_if<HostRole>(&origin_))
    return fmt::format("Check that this server takes the keys of the role at {}", role->url.authority());
  if (const auto* profile = std::get_if<Profile>(&origin_))
    return fmt::format("{} the keys of the profile [{}] in {}", refusal.says_keys_expired() ? "Renew" : "Check",
                       profile->name, profile->file);
  if (std::get<Keys>(origin_).token.empty()) return "Check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
  return "Renew AWS_SESSION_TOKEN, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Keys in AWS_SHARED_CREDENTIALS_FILE "
         "can be renewed without a restart";
}

}  // namespace weir::s3
