#pragma once
#include <functional>
#include <string>

#include "processor/host/routes/job_api.h"
#include "processor/host/run/job_scheduler.h"
#include "processor/host/table/handover_messages.h"

namespace weir::processor::host {

/// The routes /v1/jobs/NAME/handover/… (README.md). Any node serves them: it asks the leader of `__weir_jobs` for each
/// step, and the job's host for Flink's statements. Lives on the event loop.
class HandoverApi {
 public:
  struct Parts {
    service::Node& node;
    service::Partitions& partitions;
    const JobTable& table;
    JobScripts& scripts;
    JobScheduler& scheduler;
    JobApi& api;
  };
  explicit HandoverApi(const Parts& parts) : parts_(parts) {}

  void add_routes(service::RouteTable& routes);
  /// Called before JobApi::stop().
  void stop() { lifetime_.end(); }

 private:
  struct Call {
    service::Request request;
    service::Respond respond;
    HandoverRequest asked;
    JobDefinition job;

    void refuse(const Error& why) const { respond(service::error_reply(why)); }
    void reply(HandoverState state, HandoverReply document = {}) const;
  };
  /// None of them is called after an error, which goes to the Call.
  using Then = std::function<void()>;
  using Planned = std::function<void(HandoverReply)>;

  Result<Call> accept(const service::Request& request, const service::Respond& respond, bool needs_attempt) const;
  void plan(const Call& call);
  void hold(const Call& call);
  void renew(const Call& call);
  void commit(const Call& call);
  void abort(const Call& call);

  Status require_ready(const JobDefinition& job) const;
  /// The state of the call's attempt; empty if it is not the job's latest one.
  HandoverState state_of(const Call& call) const;
  void ask_leader(const Call& call, HandoverState state, const Then& then);
  void report(const Call& call);
  void statements(const Call& call, const Planned& then);
  void statements_at(const Call& call, const std::optional<JobPosition>& position, const Planned& then);

  const Parts parts_;
  Shares planning_;  // work for the compiler's thread
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
