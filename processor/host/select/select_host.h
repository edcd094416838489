#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/util/lifetime.h"
#include "processor/host/job_host.h"
#include "processor/host/link/registries.h"
#include "processor/host/select/select_run.h"
#include "processor/host/select/topic_sampler.h"

namespace weir::processor::host {

/// Runs the SELECTs that come over HTTP, on a thread of their own that the first one starts. Each is a subject named
/// "query", and knows only the topics that its user may read and the jobs that the user may see. Lives on the shard's
/// thread.
class SelectHost final : public service::Service {
 public:
  /// More are refused until one is done, except for other users' shares.
  static constexpr int kAtOnceMax = 2;
  /// The same with requests that run no query.
  static constexpr size_t kOpenMax = 32;
  SelectHost(service::Node& node, JobHost& jobs, processor::JobThreads::Make make_thread);
  ~SelectHost() override {
    SelectHost::stop([] {});
  }

  void add_routes(service::RouteTable& routes) override;
  /// Runs a SELECT, which may use the cluster's tables, or answers an Inquiry. `since_ms`, the result and errors: see
  /// select_run.h; also throttling_quota_exceeded, and a retriable one in safe mode. What the SELECT uses outside the
  /// cluster has to be the allowed `action`; otherwise it is the detail of the error action_required. From any thread;
  /// `done` is called on the shard's.
  void run(auth::Rights rights, std::string action, std::string sql, WallMillis since_ms, SelectRun::Done done);
  /// See select_names(). From any thread; `done` is called on the shard's.
  void names(auth::Rights rights, std::function<void(Result<std::string>)> done);
  /// Runs other work that reads topics as a query. `start` is called on the queries' thread, and returns what has to
  /// live there until it has called its `done`. From any thread.
  using Start = std::function<std::shared_ptr<void>(const BridgeEnds& ends, const SelectRun::Done& done)>;
  void read(auth::Rights rights, Start start, SelectRun::Done done);
  /// Ends the queries; their `done` gets an error.
  void stop(std::function<void()> done) override;

  struct Found {
    ClusterTables tables;
    std::set<std::string> topics;  // all that exist and that the user may read
    ScriptTrial trial;
    auth::Rights rights;
    Registries registries;
    // These two belong to the last assumed table.
    std::vector<SampledBatches> batches;
    TopicSample sample;
  };
  /// Finds the tables that a script lacks, among the topics and, `with_jobs`, the jobs' tables. Responds with what
  /// `reply` returns, which is called on the thread of the queries. See UnfitRecord for `also_sampled`. From any
  /// thread.
  void look_at(auth::Rights rights, std::string sql, bool with_jobs, const service::Respond& respond,
               std::function<service::Reply(const Found&)> reply, std::vector<RecordPlace> also_sampled = {});

 private:
  struct Query;
  using QueryPtr = std::shared_ptr<Query>;
  /// Called on the thread. Sets Query::run, or calls `finish`.
  using Work = std::function<void(const QueryPtr& query, const SelectRun::Done& finish)>;
  /// Work that runs a SELECT, and starts it again if its sample was too narrow.
  Work selection(const std::string& action, const std::string& sql, WallMillis since_ms);
  /// Work that sets Query::found, and then continues with `then`.
  Work with_tables(std::string sql, bool with_jobs, Work then);
  /// Samples the assumed tables one after the other, from the `next` on.
  void sample(const QueryPtr& query, size_t next, const std::function<void()>& then);
  void submit(auth::Rights rights, bool counts, SelectRun::Done done, Work work);
  void begin(const auth::Rights& rights, bool counts, SelectRun::Done done, Work work);
  BridgeEnds ends_of(const QueryPtr& query);
  void finish(const QueryPtr& query, Result<std::string> result);

  service::Node& node_;
  JobHost& jobs_;
  const processor::JobThreads::Make make_thread_;
  const std::unique_ptr<service::Partitions> partitions_;
  std::vector<QueryPtr> open_;
  std::vector<std::function<void()>> failed_;  // FaultScope::Fail's `done`, held back until the responses have left
  io::Timer failed_timer_;
  std::unique_ptr<processor::JobThread> thread_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
