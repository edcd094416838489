#include "broker/security/rights/quota_connections.h"

#include <algorithm>

namespace weir::broker {

void ConnectionQuotas::add_listener(const std::string& name, ListenerUse use, ConnectionCaps caps) {
  listeners_.emplace(name, Scope{.caps = caps, .created = QuotaRate(windows_), .use = use});
}

void ConnectionQuotas::set_rates(std::map<std::string, double> rates) {
  rates_ = std::move(rates);
  if (rates_.empty()) created_.clear();
}

ConnectionQuotas::Verdict ConnectionQuotas::admit(const std::string& listener, const std::string& address,
                                                  MonoTime now) {
  Scope& own = listeners_.at(listener);
  if (const char* setting = full(own, address)) return {setting};
  if (own.busy_until - now > kWaitMax) return {"max.connection.creation.rate"};
  if (own.use != ListenerUse::controllers) {
    if (const Duration delay = address_delay(address, now); delay > Duration{0})
      return {auth::kConnectionCreationRate, delay};
    ++open_[address];
  }
  const MonoTime turn = std::max(now, own.busy_until);
  Duration delay{0};
  for (Scope* scope : {&own, &node_}) {
    if (scope == &node_ && own.use != ListenerUse::clients) continue;
    ++scope->open;
    if (scope->caps.rate == ConnectionCaps::kUnlimited) continue;
    delay = std::max(delay, delay_of(scope->created, scope->caps.rate, turn));
    scope->created.add(1, turn);
  }
  own.busy_until = turn + delay;
  return {nullptr, own.busy_until - now};
}

void ConnectionQuotas::release(const std::string& listener, const std::string& address) {
  Scope& own = listeners_.at(listener);
  --own.open;
  if (own.use == ListenerUse::clients) --node_.open;
  if (own.use != ListenerUse::controllers && --open_.at(address) == 0) open_.erase(address);
}

std::vector<ConnectionQuotas::Use> ConnectionQuotas::use() const {
  std::vector<Use> out{{"connections", "max.connections", node_.open, node_.caps.open}};
  for (const auto& [name, own] : listeners_)
    out.push_back({"connections of the listener " + name, "the listener's max.connections", own.open, own.caps.open});
  int32_t most = 0;
  for (const auto& [address, open] : open_)
    if (!overrides_.contains(address)) most = std::max(most, open);
  out.push_back({"connections from one address", "max.connections.per.ip", most, per_address_});
  std::erase_if(out, [](const Use& u) { return u.limit == 0 || u.limit == ConnectionCaps::kUnlimited; });
  return out;
}

const char* ConnectionQuotas::full(const Scope& listener, const std::string& address) const {
  if (listener.open >= listener.caps.open) return "max.connections of the listener";
  if (listener.use == ListenerUse::clients && node_.open >= node_.caps.open) return "max.connections";
  if (listener.use == ListenerUse::controllers) return nullptr;
  const auto counted = open_.find(address), own = overrides_.find(address);
  const int32_t open = counted == open_.end() ? 0 : counted->second;
  if (own != overrides_.end()) return open >= own->second ? "max.connections.per.ip.overrides" : nullptr;
  return open >= per_address_ ? "max.connections.per.ip" : nullptr;
}

/// A refused connection does not count.
Duration ConnectionQuotas::address_delay(const std::string& address, MonoTime now) {
  auto limit = rates_.find(address);
  const bool named = limit != rates_.end();
  if (!named) limit = rates_.find("");
  if (limit == rates_.end()) return {};
  if (now >= next_expiry_) {
    next_expiry_ = now + windows_.all();
    std::erase_if(created_, [&](const auto& entry) { return entry.second.idle(now); });
  }
  const bool has_own = named || created_.size() < kAddressesMax || created_.contains(address);
  QuotaRate& rate = created_.try_emplace(has_own ? address : "", windows_).first->second;
  // With a single window, Kafka's measure leaves no room even for the first connection.
  const Duration delay = rate.idle(now) ? Duration{0} : delay_of(rate, limit->second, now);
  if (delay == Duration{0}) rate.add(1, now);
  return delay;
}

Duration ConnectionQuotas::delay_of(const QuotaRate& rate, double limit, MonoTime now) const {
  return std::min(quota_delay(rate.room(limit, now) - 1, limit), windows_.length);
}

}  // namespace weir::broker
