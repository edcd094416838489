#pragma once
#include <optional>
#include <string>

#include "processor/expr/dialect.h"
#include "processor/host/routes/job_messages.h"
#include "processor/host/table/handover_messages.h"
#include "processor/host/table/job_definition.h"
#include "tools/admin/client/route_call.h"

namespace weir::cli {

using processor::host::HandoverReply;
using processor::host::HandoverRequest;
using processor::host::JobDetails;
using processor::host::JobListing;
using processor::host::JobStatus;
using service::JobState;

/// The script as nodes compile it, but for its passwords.
std::string stored_text(const processor::host::ShownScript& script);

/// The jobs of a cluster, through the API of its nodes (docs/reference/http.md). Errors: those of client::call_route().
class JobClient {
 public:
  explicit JobClient(client::Client& client) : client_(client) {}

  /// All jobs and savepoints, or those of these names.
  Result<JobListing> list(bool with_scripts, const std::string& job = "", const std::string& savepoint = "");
  /// Errors: not_found, with the names of the jobs that exist.
  Result<JobDetails> find(const std::string& name, bool with_script = false);
  /// The same job a moment later. Errors: it was dropped or replaced.
  Result<JobDetails> poll(const JobDetails& job);

  /// Returns when a node has compiled and stored the job.
  Result<JobDetails> submit(processor::host::NewJob job, processor::Dialect dialect = processor::kNewestDialect);
  /// What replace() would do.
  Result<processor::host::ReplacementPreview> preview_replacement(const processor::host::NewJob& job);
  /// Gives the job of that name the script, unless it has been changed since its `revision`.
  Result<JobDetails> replace(const processor::host::NewJob& job, int64_t revision);
  /// Pauses the job or, with `resume`, resumes it. Returns it as it is then.
  Result<JobDetails> change(const JobDetails& job, const std::optional<processor::host::ResumeOptions>& resume);
  /// Returns the job when its move has begun.
  Result<JobDetails> move(const JobDetails& job, const processor::host::MoveOptions& options);
  /// With `force`, also if rows in its unpublished files are lost.
  Status drop(const JobDetails& job, bool force = false, int timeout_s = 30);
  /// `step` is "plan", "hold", "renew", "commit" or "abort".
  Result<HandoverReply> handover(const JobDetails& job, const std::string& step, const HandoverRequest& request);
  /// HOST:PORT,… of all brokers.
  Result<std::string> bootstrap();
  /// Requests the savepoint, and waits up to `timeout_s` for it. Returns its time.
  Result<WallMillis> take_savepoint(const JobDetails& job, const std::string& name, int timeout_s);
  Status drop_savepoint(const std::string& name);

 private:
  Result<std::string> call(const client::RouteCall& call);
  void pause();

  client::Client& client_;
  int pause_ms_ = 5;  // between polls; it grows
};

}  // namespace weir::cli
