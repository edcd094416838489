#pragma once
#include <array>
#include <atomic>
#include <memory>
#include <mutex>

#include "base/service/routes.h"
#include "broker/security/rights/quota_budgets.h"
#include "broker/security/throttles/connection_gate.h"

namespace weir::broker {

/// The quotas of a node's clients: those of the Kafka protocol (broker/api/metering.h) and those of the routes, which
/// draw on the same budgets. Any thread may use it, except where it says otherwise. Without a quota it takes no lock
/// and reads no clock.
class Throttles : public service::Meter {
 public:
  static constexpr std::array kQuotas{auth::Quota::time, auth::Quota::produce, auth::Quota::fetch,
                                      auth::Quota::mutation};
  /// For the metrics.
  struct Totals {
    uint64_t requests = 0;
    Duration delay{0};
  };

  Throttles(io::Runtime& runtime, const config::BrokerConfig& config, ClientTable& clients);

  /// On the event loop, with each image.
  void set_quotas(const std::shared_ptr<const auth::QuotaTable>& table);
  /// On the event loop.
  ConnectionGate& connections() { return connections_; }

  /// Whether some user or client id has a quota; has(): of this kind.
  bool any() const { return kinds_.load(std::memory_order_relaxed) != 0; }
  bool has(auth::Quota quota) const { return (kinds_.load(std::memory_order_relaxed) & bit_of(quota)) != 0; }
  /// See QuotaBudgets::charge.
  Standing charge(auth::Quota quota, QuotaClient client, double amount, MonoTime now);
  /// The time at this instant, not at the start of the turn.
  MonoTime read_clock() const;
  /// Charges the time since `began`, a value of read_clock(), as request time.
  Standing charge_time(QuotaClient client, MonoTime began);
  /// Counts a throttled request.
  void note(auth::Quota quota, Duration delay);
  Totals totals(auth::Quota quota) const;

  /// A route's request counts as that of its user with an empty client id.
  void meter(auth::Quota quota, service::Request request, service::Respond respond,
             service::Auditor::Proceed proceed) override;

 private:
  class Stream;
  static size_t index_of(auth::Quota quota) { return static_cast<size_t>(quota) - 1; }
  static unsigned bit_of(auth::Quota quota) { return 1U << static_cast<unsigned>(quota); }
  service::Respond charging_response(std::string user, service::Respond respond);

  io::Runtime& runtime_;
  const bool simulated_;
  std::shared_ptr<const auth::QuotaTable> table_;
  ConnectionGate connections_;
  DelayedTasks later_{runtime_};
  std::atomic<unsigned> kinds_{0};
  mutable std::mutex mutex_;  // for what follows
  std::vector<QuotaBudgets> budgets_;
  std::array<Totals, kQuotas.size()> totals_{};
};

}  // namespace weir::broker
