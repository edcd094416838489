#pragma once
#include <functional>
#include <string>

#include "base/service/service.h"
#include "processor/host/select/select_host.h"
#include "processor/monitor/host/monitor.h"
#include "processor/monitor/promql/api.h"

namespace weir::processor::monitor {

/// Handles the queries that come over HTTP: PromQL on the query threads, and SQL where jobs run.
/// Also connects the dashboard to the results of jobs.
class QueryApi final : public service::Service {
 public:
  /// `selects` must outlive the monitor.
  QueryApi(Monitor& monitor, host::SelectHost& selects) : monitor_(monitor), selects_(selects) {}

  void add_routes(service::RouteTable& routes) override;
  void stop(std::function<void()> done) override { done(); }
  void set_series_sink(const std::shared_ptr<service::SeriesSink>& sink) override { monitor_.set_series_sink(sink); }
  /// The result is JSON; `warnings` is filled before. From any thread; `done` is called on any.
  void handle(const service::Request& request, promql::ApiRequest api,
              const std::shared_ptr<std::vector<std::string>>& warnings, std::function<void(Result<std::string>)> done);

 private:
  Monitor& monitor_;
  host::SelectHost& selects_;
};

}  // namespace weir::processor::monitor
