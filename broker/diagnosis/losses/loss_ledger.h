#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/service/loop_routes.h"
#include "base/service/service.h"
#include "broker/context/delayed_tasks.h"
#include "broker/diagnosis/losses/broker_losses.h"
#include "broker/diagnosis/losses/loss_store.h"
#include "broker/diagnosis/losses/stalled_upkeep.h"
#include "broker/diagnosis/losses/unread_watch.h"

namespace weir::broker {

/// Collects the losses of the broker and of all services, and shows each as a finding until somebody acknowledges it.
/// Lives on the event loop.
class LossLedger final : public service::Service {
 public:
  /// `services` may grow until start(). Unless `stored`, the losses end with the process.
  LossLedger(LocalNode& node, const service::ServiceList& services, bool stored);

  void add_routes(service::RouteTable& routes) override;
  void start() override;
  void stop(std::function<void()> done) override;
  void add_findings(service::Findings& findings) override;
  void add_metrics(metrics::Exposition& out) override;
  void check_invariants() const override { book_.check_invariants(); }
  /// Call it every few seconds on a node that coordinates groups, with the times of their lag.
  void look_at(const std::shared_ptr<const service::GroupsView>& groups);

  // Mutes are kept in the book, too (broker/diagnosis/mutes).
  service::LoopRoutes& loop_routes() { return routes_; }
  const LossBook& book() const { return book_; }
  /// Calls `then` when the book has all that is committed, or else responds with an error.
  void when_current(const service::Respond& respond, const std::function<void()>& then);
  /// Responds with `json` when the account is committed, and the running nodes show it.
  void commit(const LossAccount& account, std::string json, const service::Respond& respond);
  /// Takes the account at once, and writes it later.
  void merge(const LossAccount& account) { book_.merge(account, false, node_.runtime.wall_now()); }

 private:
  void tick();
  void collect(bool of_services);
  /// Acknowledges the losses of groups and jobs that no longer exist.
  void close_orphans();
  std::vector<service::Finding> open_losses() const;

  Status acknowledge(const service::Request& request, const service::Respond& respond);
  void commit_acknowledgement(const LossBook::Key& key, const service::Respond& respond);
  /// Has every running node catch up with the log, and merges their copies of the account.
  void exchange(const LossBook::Key& key, const std::function<void()>& done);
  Status send_account(const service::Request& request, const service::Respond& respond);
  Status send_removed(const service::Request& request, const service::Respond& respond) {
    respond(unread_.removed(request));
    return {};
  }

  LocalNode& node_;
  const service::ServiceList& services_;
  LossBook book_;
  LossStore store_;
  BrokerLosses broker_{node_.services()};
  UnreadWatch unread_{node_, book_};
  StalledUpkeep upkeep_{node_.services()};
  std::vector<service::Finding> stalled_;
  std::vector<service::Finding> open_at_start_;  // shown until the log is loaded
  std::map<std::string, MonoTime> job_missing_since_;
  DelayedTasks delayed_{node_.runtime};
  io::Timer timer_{[this] { tick(); }};
  uint64_t ticks_ = 0;
  bool running_ = false;
  service::LoopRoutes routes_;
  Lifetime lifetime_;
};

}  // namespace weir::broker
