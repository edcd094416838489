#pragma once
#include "base/service/loop_routes.h"
#include "tools/services/mirror/copier_feed.h"
#include "tools/services/mirror/watch.h"

namespace weir::mirror {

/// The service for mirrors, and its routes. Every node copies the partitions that it leads. The leader of
/// `__weir_mirrors` does the rest, and the other nodes pass requests on to it. Lives on the event loop.
class MirrorService final : public service::Service {
 public:
  MirrorService(service::Node& node, Host host);
  /// Waits up to a second for the threads.
  ~MirrorService() override;

  /// Whether the mirror is known not to exist. Only one node knows that, unless there has never been any.
  bool lacks(const std::string& mirror) const;

  void add_routes(service::RouteTable& routes) override;
  void start() override;
  void stop(std::function<void()> done) override;
  void add_metrics(metrics::Exposition& out) override;
  void add_findings(service::Findings& out) override;
  void add_losses(std::vector<service::Loss>& out) override;
  void check_invariants() const override;

 private:
  /// Each responds, now or later, unless it returns an error.
  using Handler = Status (MirrorService::*)(const service::Request&, const service::Respond&);
  Status show(const service::Request& request, const service::Respond& respond);
  Status submit(const service::Request& request, const service::Respond& respond);
  Status poll(const service::Request& request, const service::Respond& respond);
  Status report(const service::Request& request, const service::Respond& respond);
  Status record(const service::Request& request, const service::Respond& respond);
  Status note_backup(const service::Request& request, const service::Respond& respond);
  /// The error with which a node that does not lead has the request passed on, if there can be a leader.
  Error leave_to_leader(const service::Request& request, bool creates_log = false);
  void ask_nodes(std::function<void(std::vector<std::string>)> done);
  void on_changed();

  service::Node& node_;
  const Host host_;
  StateStore store_;
  std::optional<CopierFeed> feed_;  // while the service runs
  std::optional<Desk> desk_;        // these two while this node leads
  std::optional<Watch> watch_;
  std::vector<std::shared_ptr<Work>> ending_;
  service::LoopRoutes routes_{node_, service::error_reply(mirrors_unavailable())};
  io::Timer feed_timer_{[this] { feed_->feed(); }};
  Lifetime lifetime_;
};

}  // namespace weir::mirror
