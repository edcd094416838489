#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "base/service/service.h"
#include "processor/host/select_host.h"
#include "processor/monitor/host/monitor.h"
#include "processor/monitor/promql/api.h"

namespace weir::processor::monitor {

/// Handles the queries that come over HTTP: PromQL on the monitor thread, next to the series, and SQL where jobs run.
class QueryApi final : public service::Service {
 public:
  /// More are refused until one is done. A page of Grafana asks for its panels at once.
  static constexpr int kWaitingMax = 100;
  /// `selects` must outlive the monitor.
  QueryApi(Monitor& monitor, host::SelectHost& selects) : monitor_(monitor), selects_(selects) {}

  void add_routes(service::RouteTable& routes) override;
  void start() override { ready_ = true; }
  void stop(std::function<void()> done) override { done(); }
  /// The result is JSON. From any thread; `done` is called on any.
  void handle(promql::ApiRequest api, std::function<void(Result<std::string>)> done);

 private:
  Monitor& monitor_;
  host::SelectHost& selects_;
  std::atomic<bool> ready_{false};
  std::shared_ptr<std::atomic<int>> waiting_ = std::make_shared<std::atomic<int>>(0);
};

}  // namespace weir::processor::monitor
