#include "broker/security/rights/node_authority.h"

#include <algorithm>
#include <utility>

#include "base/util/shares.h"

namespace weir::broker {

void NodeAuthority::set_acls(std::shared_ptr<const auth::AclTable> acls) {
  const std::lock_guard lock(mutex_);
  if (acls == acls_) return;
  acls_.swap(acls);
  ++version_;
}

std::shared_ptr<const auth::AclTable> NodeAuthority::acls() const {
  const std::lock_guard lock(mutex_);
  return acls_;
}

bool NodeAuthority::allows(const auth::Identity& who, auth::Operation operation, auth::ResourceType type,
                           std::string_view name) const {
  if (allows_all(who)) return !authorizer_.withholds(who, operation, type, name);
  const auto table = acls();
  return table && authorizer_.allows(*table, who, operation, type, name);
}

bool NodeAuthority::allows_some(const auth::Identity& who, auth::Operation operation, auth::ResourceType type) const {
  if (allows_all(who)) return true;
  const auto table = acls();
  return table && authorizer_.allows_some(*table, who, operation, type);
}

bool NodeAuthority::allows_prefix(const auth::Identity& who, auth::Operation operation, std::string_view prefix) const {
  if (allows_all(who)) return true;
  const auto table = acls();
  return table && authorizer_.allows_prefix(*table, who, operation, prefix);
}

void NodeAuthority::refused(auth::Refusal refusal) {
  constexpr size_t kTextMax = 512;
  for (std::string* text : {&refusal.who.principal, &refusal.what}) text->resize(std::min(text->size(), kTextMax));
  ++(refusal.kind == auth::Refusal::Kind::login ? failed_logins_ : denials_);
  const std::lock_guard lock(mutex_);
  // Anybody can claim any name in a login.
  const auto holder = [](const auth::Refusal& r) -> std::string_view {
    return r.kind == auth::Refusal::Kind::login ? std::string_view() : r.who.principal;
  };
  const auto has_room = [&] {
    Shares of_host;
    for (const auth::Refusal& other : minute_) of_host.take(holder(other), other.who.host == refusal.who.host ? 1 : 0);
    return of_host.has_room(holder(refusal), kRefusalsPerMinute / 4) &&
           Shares::of(minute_, holder).has_room(holder(refusal), kRefusalsPerMinute);
  };
  if (std::ranges::count(minute_, refusal) > 0 || !has_room())
    ++left_out_;
  else
    minute_.push_back(std::move(refusal));
}

NodeAuthority::Refusals NodeAuthority::take_refusals(MonoTime now) {
  const std::lock_guard lock(mutex_);
  Refusals out{{minute_.begin() + static_cast<ptrdiff_t>(taken_), minute_.end()}};
  if (now >= minute_ends_) {
    minute_ends_ = now + std::chrono::minutes(1);
    minute_.clear();
    out.left_out = std::exchange(left_out_, 0);
  }
  taken_ = minute_.size();
  return out;
}

}  // namespace weir::broker
