#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "base/service/backend.h"
#include "processor/host/select_host.h"
#include "processor/monitor/host/monitor.h"

namespace weir::main {

/// Handles the queries that come over HTTP: PromQL on the monitor thread, next to the series, and SQL where jobs run.
class QueryApi {
 public:
  /// More are refused until one is done. A page of Grafana asks for its panels at once.
  static constexpr int kWaitingMax = 100;
  /// `selects` must outlive the monitor.
  QueryApi(Monitor& monitor, SelectHost& selects) : monitor_(monitor), selects_(selects) {}

  /// The result is JSON. From any thread; `done` is called on any.
  void handle(web::PromRequest request, std::function<void(Result<std::string>)> done);

 private:
  Monitor& monitor_;
  SelectHost& selects_;
  std::shared_ptr<std::atomic<int>> waiting_ = std::make_shared<std::atomic<int>>(0);
};

}  // namespace weir::main
