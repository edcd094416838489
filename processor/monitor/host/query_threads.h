#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/io/runtime.h"
#include "base/service/node_memory.h"
#include "processor/monitor/host/kept_series.h"
#include "processor/monitor/promql/query.h"

namespace weir::processor::monitor {

/// Gives each query a thread of its own, a deadline, and a view of the series, which stay on the monitor thread. Any
/// thread may use it. In the simulator, which has one thread, a query takes a turn of the monitor's runtime and does
/// not wait for anything.
class QueryThreads {
 public:
  /// A page of Grafana asks for its panels at once.
  static constexpr size_t kQueriesMax = 100, kRunningMax = 20;
  /// A query may take some hundred MiB, so only few may go beyond kLargeBytes at the same time. Others wait there.
  static constexpr size_t kLargeBytes = 16 << 20, kLargeMax = 2;

  /// Passes the limits to each evaluation, and gives up at the first error. It must own all that it uses, and so must
  /// Done.
  using Work = std::function<Result<std::string>(const SeriesSource&, const promql::QueryLimits&)>;
  using Done = std::function<void(Result<std::string>)>;

  /// `loop`: the event loop. `series` belongs to the thread of `monitor`. `samples_max`: see promql::QueryLimits.
  /// Queries draw on `memory`, unless it is null.
  QueryThreads(io::Runtime& loop, io::Runtime& monitor, std::shared_ptr<KeptSeries> series,
               size_t samples_max = promql::QueryLimits().samples_max, service::NodeMemory* memory = nullptr);
  /// Stops the queries and waits for their threads.
  ~QueryThreads();

  /// Calls `done` once, on any thread. Errors besides those of `work`: request_timed_out; broker_not_available if the
  /// obstacle stays for some seconds; throttling_quota_exceeded; unknown_server_error after an exception.
  /// `filter`: see SeriesReader. Each `user` has a share of the limits.
  void run(Work work, Done done, Duration timeout, SeriesFilter filter = nullptr, const std::string& user = {});
  /// Queries that have not ended fail soon, and so do new ones.
  void stop();

  /// Why the series cannot be queried at present, as a sentence for users; empty: they can. From the monitor thread.
  using SetObstacle = std::function<void(std::string why)>;
  /// The function may outlive this.
  SetObstacle obstacle_setter() const;
  /// Errors: broker_not_available, with the obstacle.
  Status available() const;

 private:
  struct Shared;
  class Query;
  const std::shared_ptr<Shared> shared_;
};

}  // namespace weir::processor::monitor
