#pragma once
#include <cstddef>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/auth/quota.h"
#include "broker/security/rights/quota_rate.h"

namespace weir::broker {

/// The name of a quota in AlterClientQuotas. Precondition: it is not `none`.
const char* quota_key(auth::Quota quota);

struct QuotaClient {
  std::string_view user, id;
};

/// Where a client stands with one quota.
struct Standing {
  Duration delay{0};                                      // the throttle time; 0 within the quota
  double room = std::numeric_limits<double>::infinity();  // what it may still use
  Duration wait{0};  // A client with a delay is within the quota after so long without use.
};

/// Clients choose their ids, so the budgets that default quotas give rise to are limited.
struct BudgetLimits {
  size_t per_user = 5000;  // further client ids of the user share one budget
  size_t all = 50'000;     // the same for all users; beyond twice as many, further users share one, too
};

/// One kind of quota on one node: which limit applies to a client, with whom it shares its budget, and what it has
/// used (KIP-13, KIP-55). Amounts are bytes, partitions, or percent of a second of request time. A budget is only
/// forgotten when nothing of it is in use.
class QuotaBudgets {
 public:
  QuotaBudgets(auth::Quota quota, QuotaWindows windows, BudgetLimits limits = {})
      : quota_(quota), windows_(windows), limits_(limits) {}

  /// Takes effect with the next charge. What was used still counts.
  void set(const auth::QuotaTable& table);
  /// An amount of 0 only asks. A negative one returns mutations that did not take place.
  Standing charge(QuotaClient client, double amount, MonoTime now);

  bool any() const { return !rates_.empty(); }
  size_t size() const { return size_; }

 private:
  /// The outer key is a tag for the user, and the inner key is one for the client id; see quota_budgets.cc.
  template <class T>
  using ByTags = std::map<std::string, std::map<std::string, T>>;
  struct Level {
    double limit = 0;
    bool by_user = false, by_id = false;  // what tells its budgets apart
    bool named = false;                   // no default is involved, so it has one budget
  };
  struct Budget {
    QuotaRate rate;
    double limit = 0;
    // The end of a delay that outlasts the windows, so that a client gains nothing by ignoring it.
    MonoTime owed_until{};
    double drawn = 0;  // mutations: what the token bucket lacks at `seen`
    MonoTime seen{};
  };

  std::optional<Level> level_of(const std::string& user, const std::string& id) const;
  Budget& budget_of(std::string user, std::string id, const Level& level);
  Standing draw(Budget& budget, double amount, MonoTime now) const;
  Standing use(Budget& budget, double amount, MonoTime now) const;
  void expire(MonoTime now);

  auth::Quota quota_;
  QuotaWindows windows_;
  BudgetLimits limits_;
  ByTags<double> rates_;
  ByTags<Budget> budgets_;
  size_t size_ = 0;
  MonoTime next_expiry_;
};

}  // namespace weir::broker
