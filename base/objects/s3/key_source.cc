#include "base/objects/s3/key_source.h"

#include <fmt/format.h>

namespace weir::s3 {

Status KeySource::check() {
  if (const auto* identity = std::get_if<WebIdentity>(&origin_)) TRY(read_token(*identity));
  if (const auto* profile = std::get_if<Profile>(&origin_)) {
    TRY_ASSIGN(last_, read_profile(*profile));
  }
  return {};
}

Result<Keys> KeySource::fetch(const Send& send) const {
  if (const auto* given = std::get_if<Keys>(&origin_)) return *given;
  if (const auto* identity = std::get_if<WebIdentity>(&origin_)) return assume_role(*identity, send);
  auto read = read_profile(std::get<Profile>(origin_));
  return read ? read : Error::complete(ErrorCode::limit_reached, "S3", read.error().detail);
}

Result<Keys> KeySource::keys(WallMillis now, const Send& send) {
  if (last_ && now < renew_ms_) return *last_;
  auto fetched = fetch(send);
  if (fetched)
    last_ = *fetched;
  else if (!last_ || last_->expires_ms <= now)
    return fetched;
  if (std::holds_alternative<WebIdentity>(origin_)) renew_ms_ = now + (last_->expires_ms - now) / 2;
  return *last_;
}

bool KeySource::on_refused(const Refusal& refusal) {
  last_.reset();
  if (std::holds_alternative<Keys>(origin_)) return false;
  // Wrong keys get one more attempt, because they may have been replaced while the request was under way.
  return refusal.says_keys_expired() || !std::exchange(was_refused_, true);
}

std::string KeySource::advice(const Refusal& refusal) const {
  if (const auto* identity = std::get_if<WebIdentity>(&origin_))
    return fmt::format("Check that this server takes the keys of STS at {}", identity->sts.authority());
  if (const auto* profile = std::get_if<Profile>(&origin_))
    return fmt::format("{} the keys of the profile [{}] in {}", refusal.says_keys_expired() ? "Renew" : "Check",
                       profile->name, profile->file);
  if (std::get<Keys>(origin_).token.empty()) return "Check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
  return "Renew AWS_SESSION_TOKEN, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Keys in AWS_SHARED_CREDENTIALS_FILE "
         "can be renewed without a restart";
}

}  // namespace weir::s3
