#include "broker/security/rights/quota_budgets.h"

#include <algorithm>

namespace weir::broker {
namespace {

// A tag is "=NAME", or one of these. Among the budgets, "*" is shared by those who found no room for their own.
constexpr const char *kNoTag = "", *kDefaultTag = "*";
constexpr size_t kTagBytesMax = 256;  // client ids that begin with the same bytes share a default's budget
constexpr double kQuotaMax = 1e18;    // keeps an infinite quota out of the arithmetic

std::string name_tag(std::string_view name) { return std::string("=").append(name); }

std::string entity_tag(const auth::QuotaEntity& entity, const char* type) {
  const auto part = entity.find(type);
  return part == entity.end() ? kNoTag : part->second ? name_tag(*part->second) : kDefaultTag;
}

}  // namespace

const char* quota_key(auth::Quota quota) {
  return quota == auth::Quota::produce    ? auth::kProducerByteRate
         : quota == auth::Quota::fetch    ? auth::kConsumerByteRate
         : quota == auth::Quota::mutation ? auth::kControllerMutationRate
                                          : auth::kRequestPercentage;
}

void QuotaBudgets::set(const auth::QuotaTable& table) {
  rates_.clear();
  for (const auto& [entity, values] : table) {
    const auto value = values.find(quota_key(quota_));
    if (value == values.end()) continue;
    rates_[entity_tag(entity, auth::kUserEntity)][entity_tag(entity, auth::kClientEntity)] = std::min(value->second,
                                                                                                      kQuotaMax);
  }
  if (any()) return;
  budgets_.clear();
  size_ = 0;
}

/// Kafka's order: the user, the default user, no user; for each, the client id, the default one, none.
std::optional<QuotaBudgets::Level> QuotaBudgets::level_of(const std::string& user, const std::string& id) const {
  static const std::string kDefault = kDefaultTag, kNone = kNoTag;
  for (const std::string* user_tag : {&user, &kDefault, &kNone}) {
    const auto of_user = rates_.find(*user_tag);
    if (of_user == rates_.end()) continue;
    for (const std::string* id_tag : {&id, &kDefault, &kNone}) {
      if (const auto rate = of_user->second.find(*id_tag); rate != of_user->second.end())
        return Level{rate->second, user_tag != &kNone, id_tag != &kNone, user_tag != &kDefault && id_tag != &kDefault};
    }
  }
  return std::nullopt;
}

QuotaBudgets::Budget& QuotaBudgets::budget_of(std::string user, std::string id, const Level& level) {
  if (!level.by_user) user = kNoTag;
  if (!level.by_id) id = kNoTag;
  if (!level.named) {
    id.resize(std::min(id.size(), kTagBytesMax));
    if (level.by_user && size_ >= 2 * limits_.all && !budgets_.contains(user)) user = kDefaultTag;
  }
  auto& of_user = budgets_[user];
  const bool full = of_user.size() >= limits_.per_user || size_ >= limits_.all;
  if (full && level.by_id && !level.named && !of_user.contains(id)) id = kDefaultTag;
  const auto [budget, added] = of_user.try_emplace(id, Budget{QuotaRate(windows_)});
  if (added) ++size_;
  return budget->second;
}

Standing QuotaBudgets::charge(QuotaClient client, double amount, MonoTime now) {
  if (now >= next_expiry_) expire(now);
  std::string user = name_tag(client.user), id = name_tag(client.id);
  const std::optional<Level> level = level_of(user, id);
  if (!level) return {};
  Budget& budget = budget_of(std::move(user), std::move(id), *level);
  if (level->limit > budget.limit) budget.owed_until = {};
  budget.limit = level->limit;
  return quota_ == auth::Quota::mutation ? draw(budget, amount, now) : use(budget, amount, now);
}

/// KIP-599: a token bucket that holds the quota of all windows.
Standing QuotaBudgets::draw(Budget& budget, double amount, MonoTime now) const {
  const double refill = budget.limit * in_seconds(std::max(now, budget.seen) - budget.seen);
  budget.drawn = std::max(0.0, std::max(0.0, budget.drawn - refill) + amount);
  budget.seen = std::max(now, budget.seen);
  const double room = budget.limit * in_seconds(windows_.all()) - budget.drawn;
  const Duration delay = quota_delay(room, budget.limit);
  return {delay, room, delay};
}

Standing QuotaBudgets::use(Budget& budget, double amount, MonoTime now) const {
  if (amount > 0) budget.rate.add(amount, now);
  const double room = budget.rate.room(budget.limit, now);
  Duration delay = quota_delay(room, budget.limit);
  if (quota_ == auth::Quota::time)
    delay = std::min(delay, windows_.length);  // KIP-124: one slow request does not silence a client for long
  else if (amount > 0 && delay > windows_.all())
    budget.owed_until = std::max(budget.owed_until, now + delay);
  delay = std::max<Duration>(delay, std::chrono::floor<std::chrono::milliseconds>(budget.owed_until - now));
  if (delay == Duration{0}) return {delay, room};
  return {delay, room, std::max(budget.rate.within(budget.limit, now), budget.owed_until) - now};
}

void QuotaBudgets::expire(MonoTime now) {
  next_expiry_ = now + windows_.all();
  for (auto& [user, of_user] : budgets_) {
    size_ -= std::erase_if(of_user, [&](const auto& entry) {
      const Budget& b = entry.second;
      return b.rate.idle(now) && b.owed_until <= now && b.drawn <= b.limit * in_seconds(now - b.seen);
    });
  }
  std::erase_if(budgets_, [](const auto& entry) { return entry.second.empty(); });
}

}  // namespace weir::broker
