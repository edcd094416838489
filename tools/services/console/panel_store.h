#pragma once
#include <memory>

#include "base/service/loop_routes.h"
#include "base/service/service.h"
#include "base/util/lifetime.h"
#include "tools/services/console/panels.h"

namespace weir::console {

/// The service for the wall's panels. Every node follows `__weir_panels` and appends to it; of two changes to one
/// panel, the later one counts. A request first waits until its node has caught up with the leader, and a write waits
/// for that again, so each sees all that were answered before it. Lives on the event loop.
class PanelStore final : public service::Service, private service::StateLog::Follower {
 public:
  using HasSecret = bool (*)(std::string_view sql);
  PanelStore(service::Node& node, HasSecret has_secret);
  ~PanelStore() override {
    PanelStore::stop([] {});
  }

  /// A query is tried through the table's `/v1/query` before it is pinned, with the rights of the user who pins it.
  /// For a viewer, it runs there with the rights that both have, and never as an action.
  void add_routes(service::RouteTable& routes) override;
  void start() override { log_->start(); }
  void stop(std::function<void()> done) override;

 private:
  using Done = service::StateLog::Done;
  using Handler = Status (PanelStore::*)(const service::Request&, const service::Respond&);

  /// Each responds, now or later, unless it returns an error.
  Status list(const service::Request& request, const service::Respond& respond);
  Status add(const service::Request& request, const service::Respond& respond);
  Status edit(const service::Request& request, const service::Respond& respond);
  Status move(const service::Request& request, const service::Respond& respond);
  Status remove(const service::Request& request, const service::Respond& respond);
  Status result(const service::Request& request, const service::Respond& respond);
  void run_query(const Panel& panel, const std::string& times, auth::Rights rights, const service::Respond& respond);
  Status handle(Handler handler, const service::Request& request, const service::Respond& respond);
  void try_query(const Panel& panel, const auth::Rights& rights, const service::Respond& respond,
                 std::function<Status()> then);
  void write(service::StateRecord record, const Panel& panel, const service::Respond& respond);

  void on_reset() override;
  Status replay(const wire::RecordView& record, bool again) override;
  void on_elected() override { on_reset(); }
  void write_state(Done done) override { log_->write(panels_.records(), std::move(done)); }

  service::Node& node_;
  const HasSecret has_secret_;
  const std::unique_ptr<service::StateLog> log_;
  const service::RouteTable* table_ = nullptr;
  Panels panels_;
  service::LoopRoutes routes_;
  Lifetime lifetime_;
};

}  // namespace weir::console
