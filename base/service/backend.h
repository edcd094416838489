#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/service/views.h"
#include "base/util/result.h"
#include "base/util/types.h"

/// The interface through which main provides what the dashboard shows (views.h), and carries out its commands. No JSON
/// here.
namespace weir::web {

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
  /// About `count` rows, which the web thread gets by calling `parse`. If rows are dropped, it may not be called.
  using Parse = std::function<std::vector<SeriesRow>()>;
  virtual void unparsed_rows(size_t count, Parse parse) = 0;
  virtual void drop(std::string job) = 0;  // removes the series of a job that no longer exists
};

enum class CommandKind : uint8_t { run_sql, drop_job, pause_job, resume_job, create_topic, delete_topic, elect_leader };

/// A write request (POST or DELETE) that has passed the Origin, Host and token rules.
struct Command {
  CommandKind kind = CommandKind::run_sql;
  std::string name;                         // job or topic
  std::string sql;                          // run_sql
  std::map<std::string, std::string> vars;  // run_sql: ${K} → V
  int32_t partitions = -1;                  // create_topic; -1: the default
  int32_t replication_factor = -1;
  PartitionId partition = -1;                  // elect_leader
  std::map<std::string, std::string> configs;  // create_topic
  std::string principal;                       // who sent it, for the audit line
  int64_t skip_records = 0;                    // resume_job: how many records to skip, from the broken one on
  bool ignore_errors = false;                  // resume_job: skips every record that fails the job
  bool skip_lost = false;                      // resume_job: continues after records that no longer exist
};

/// A request for `/api/v1/PATH` of the HTTP API of Prometheus, or for /v1/query. It only reads.
struct PromRequest {
  std::string path;                                             // "label/job/values", "/v1/query"
  std::vector<std::pair<std::string, std::string>> parameters;  // decoded; a name may occur several times
};

/// Metrics that another program sends: the body of POST /v1/metrics or /api/v1/write.
struct MetricPush {
  enum class Format : uint8_t {
    json,  // our records, or OpenTelemetry's JSON
    otlp,  // OpenTelemetry's protobuf
    remote_write,
    remote_write_2,
  } format = Format::json;
  std::string encoding;  // Content-Encoding: "gzip", "snappy", …; empty: none
  std::string body;
};

/// A request that belongs to the alerts (web/alert_routes.h).
struct AlertCall {
  std::string method, path;  // the path is decoded and has no query
  std::string name;          // of a rule file: `?file=NAME`
  std::string body;
};
struct JsonReply {
  int status = 200;
  std::string json;
};

/// A request for the events of an entity: a key of a topic (web/event_routes.h).
struct EventCall {
  bool write = false;
  bool snapshot = false;  // stores one, or reads the newest one and the events since
  std::string topic, key;
  std::optional<int64_t> after, limit;  // for reading
  std::string body;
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

  /// The server sets its sink at start and nullptr at stop, on the thread that calls those; using an old copy later
  /// does no harm. The backend first pushes the tables and the recent rows it has, then each row as soon as it is
  /// committed to the output topic.
  virtual void set_series_sink(std::shared_ptr<SeriesSink> sink) = 0;

  /// Whether this node supports such commands. The routes of those that it does not support return 404.
  virtual bool takes(CommandKind) const { return false; }
  /// The result is one sentence or a JSON document for the caller.
  virtual void command(Command command, std::function<void(Result<std::string>)> done) {
    (void)command;
    done(Error(ErrorCode::unsupported, "web", "this node takes no commands over HTTP"));
  }

  /// The result is the JSON of `data`. The error's code decides its type (web/prom/prom_api.cc).
  virtual void prometheus(PromRequest request, std::function<void(Result<std::string>)> done) {
    (void)request;
    done(Error(ErrorCode::resource_not_found, "web", "this node keeps no metrics"));
  }

  /// The result is the number of samples, once they are written.
  virtual void push_metrics(MetricPush push, std::function<void(Result<size_t>)> done) {
    (void)push;
    done(Error(ErrorCode::unsupported, "web", "this node takes no metrics"));
  }

  virtual void alerts(AlertCall call, std::function<void(JsonReply)> done) {
    (void)call;
    done({501, R"({"error":{"code":"unsupported","message":"this node has no alerts"}})"});
  }

  virtual void events(EventCall call, std::function<void(JsonReply)> done) {
    (void)call;
    done({501, R"({"error":{"code":"unsupported","message":"this node keeps no events"}})"});
  }
};

}  // namespace weir::web
