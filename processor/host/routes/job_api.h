#pragma once
#include <functional>
#include <list>
#include <set>
#include <string>

#include "base/service/loop_routes.h"
#include "base/util/lifetime.h"
#include "base/util/shares.h"
#include "base/views/sight.h"
#include "processor/expr/dialect.h"
#include "processor/host/homes/job_placer.h"
#include "processor/host/routes/job_messages.h"
#include "processor/host/table/job_scripts.h"

namespace weir::processor::host {

/// The routes for jobs and savepoints (docs/reference/http.md). Any node serves them: it first replays what the
/// leader of `__weir_jobs` has committed, and then appends its record. Lives on the event loop.
class JobApi {
 public:
  JobApi(service::Node& node, service::StateLog& log, const JobTable& table, JobScripts& scripts,
         const JobPlacer& placer);

  /// Set before the node starts. Without it, no flow warns.
  JobJudge judge;

  void add_routes(service::RouteTable& routes);
  void start() { serving_ = true; }
  /// Open and later requests get 503.
  void stop();
  /// Continues the requests that wait. Called when the table has changed, and every second.
  void look();

  // These also serve the routes of handover_api.h.
  using Request = service::Request;
  using Respond = service::Respond;
  /// `serve` is called on the event loop, when the table has caught up.
  service::Route route(std::string method, std::string path,
                       const std::function<void(const Request&, const Respond&)>& serve);
  Result<JobDefinition> find(const std::string& name, const Request& request) const;
  void write(service::StateRecord record, const Respond& respond, const std::function<void()>& then);
  void catch_up(const Respond& respond, const std::function<void()>& then);
  void wait(std::function<bool()> ready, Duration limit, std::function<void(bool)> then);

 private:
  struct Wait {
    std::function<bool()> ready;
    MonoTime until;
    std::function<void(bool ready)> then;
  };
  /// A job between its request and its record.
  struct Submission {
    std::string id, sender;
    std::vector<Respond> responses;  // more than one if the request was repeated
  };

  void list(const Request& request, const Respond& respond);
  void submit(const Request& request, const Respond& respond);
  void pause(const Request& request, const Respond& respond);
  void resume(const Request& request, const Respond& respond);
  void move(const Request& request, const Respond& respond);
  void drop(const Request& request, const Respond& respond);
  void take_savepoint(const Request& request, const Respond& respond);
  void drop_savepoint(const Request& request, const Respond& respond);

  void compile(const JobDefinition& submitted, std::optional<Dialect> wanted, const Request& request,
               const Respond& finish);
  Result<std::string> with_passwords(const JobDefinition& job, const CompiledJob& plan,
                                     const auth::Rights& rights) const;
  void keep_logins(const JobDefinition* job, const Respond& respond, const std::function<void()>& then);
  std::string random_id();
  Status admit(JobDefinition& job, const CompiledScript& script, const auth::Rights& rights) const;
  void store(const JobDefinition& job, const std::string& savepoint, const Request& request, const Respond& respond);
  // These three are in job_replacement.cc.
  /// Null if a script of this name starts a new job.
  const JobDefinition* job_to_replace(const std::string& name) const;
  void replace(const JobDefinition& wanted, const ScriptPtr& script, const Request& request, const Respond& respond);
  void store_replacement(const JobDefinition& job, const Request& request, const Respond& respond);
  void await_start(const JobDefinition& job, const Request& request, const Respond& respond);
  void publish_files(const JobDefinition& job, bool waits, const Respond& respond, const std::function<void()>& then);
  void await_move(const JobDefinition& job, const JobMove& move, const Request& request, const Respond& respond);
  Result<JobDefinition> find_free(const Request& request) const;
  JobDetails details(const JobTable::Job& job, bool with_script, service::Sight& sight) const;
  void change(const Request& request, service::StateRecord record, const std::string& said, const Respond& respond);

  service::Node& node_;
  service::StateLog& log_;
  const JobTable& table_;
  JobScripts& scripts_;
  const JobPlacer& placer_;
  bool serving_ = false;
  std::list<Wait> waits_;
  Shares open_;  // requests without a response
  std::list<Submission> submissions_;
  std::set<std::string> storing_;  // names
  size_t catching_up_ = 0;
  service::LoopRoutes routes_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
