#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "base/util/types.h"
#include "base/views/problems.h"
#include "base/views/views.h"

/// The interface through which a node provides what the dashboard shows (views.h). No JSON here.
namespace weir::service {

/// The columns of a job's result table, sent once before its rows (and again after a change).
struct SeriesTable {
  std::string job;
  std::string table;                 // INSERT INTO …
  std::string topic;                 // the output topic
  std::vector<std::string> keys;     // names of the key columns, e.g. {"service"}
  std::vector<std::string> metrics;  // names of the numeric columns, e.g. {"requests", "p95_ms"}
};

/// One result row. A row with the same job, table, keys and window replaces an earlier one, so pushing it twice does no
/// harm.
struct SeriesRow {
  std::string job;
  std::string table;
  std::vector<std::string> keys;  // values, in the order of SeriesTable::keys
  WallMillis window_start_ms = 0;
  WallMillis window_end_ms = 0;
  std::vector<std::optional<double>> metrics;  // values, in the order of SeriesTable::metrics
  /// Integers that a double would round (beyond 2^53), as JSON text: index in `metrics` → digits.
  std::vector<std::pair<uint32_t, std::string>> exact = {};
};

/// Receives result rows from the backend. Calls may come from any thread; they never block and never fail. The rows go
/// to the web thread's inbox, which is bounded: if it overflows, the queued rows are dropped and the page is told that
/// there is a gap.
class SeriesSink {
 public:
  virtual ~SeriesSink() = default;
  virtual void table(SeriesTable table) = 0;
  virtual void rows(std::vector<SeriesRow> rows) = 0;
  virtual void drop(std::string job) = 0;  // removes the series of a job that no longer exists
};

template <class View>
using ViewCallback = std::function<void(Result<std::shared_ptr<const View>>)>;

/// What the web server needs from the node. Every function but set_series_sink is called on the web thread and must
/// return at once. Each callback is called exactly once, on any thread, even after stop() (the server then ignores it).
/// At most one poll of each kind is in flight, at most ten start per second, and none while nobody watches. A GET fails
/// if its poll takes longer than five seconds.
class Backend {
 public:
  virtual ~Backend() = default;

  virtual bool ready() = 0;                                         // GET /readyz
  virtual void metrics(std::function<void(std::string)> done) = 0;  // GET /metrics: Prometheus text exposition format
                                                                    // 0.0.4
  virtual void poll_cluster(ViewCallback<ClusterView> done) = 0;
  virtual void poll_groups(ViewCallback<GroupsView> done) = 0;
  virtual void poll_jobs(ViewCallback<JobsView> done) = 0;
  virtual void poll_health(ViewCallback<DiagnosisView> done) = 0;
  /// GET /readyz?rolling: why no other node should be stopped; empty if this node is ready. Called for each request.
  virtual void rolling_obstacle(const std::function<void(std::string)>& done) { done(ready() ? "" : "starting"); }

  /// The server sets its sink at start and nullptr at stop, on the thread that calls those; using an old copy later
  /// does no harm. The backend first pushes the tables and the recent rows it has, then each row as soon as it is
  /// committed to the output topic.
  virtual void set_series_sink(std::shared_ptr<SeriesSink> sink) = 0;
};

}  // namespace weir::service
