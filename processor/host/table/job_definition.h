#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/cluster/own_topics.h"
#include "base/service/owner.h"
#include "base/util/result.h"
#include "base/util/types.h"
#include "base/wire/record_batch.h"
#include "processor/host/table/job_status.h"

namespace weir::processor::host {

using weir::kJobsTopic;

/// A job as its user defined it: the value of the key "job/NAME" in `__weir_jobs`. A record without a value drops the
/// job whose id is in its header kDroppedJobHeader.
///
/// A write may be retried until long after newer ones. What an older write says does not count: a dropped or replaced
/// job's id is never valid again, and a change of the same job is older if it has fewer replacements, or else a lower
/// attempt or revision. Of two replacements with one number, the first counts.
struct JobDefinition {
  std::string id, name, sql;
  bool paused = false;
  WallMillis created_ms = 0;
  int64_t attempt = 0;   // grows each time a failed job is resumed; older statuses no longer count
  int64_t revision = 0;  // grows with every change
  std::vector<SkippedRecords> skip;
  bool ignore_errors = false;             // skips every record that would fail the job
  bool skip_lost = false;                 // continues after records that no longer exist
  bool skip_lost_drafts = false;          // likewise for the drafts of part files
  int64_t state_bytes_max = 0;            // replaces the script's 'weir.job.state.bytes.max'; 0: it does not
  std::optional<service::Owner> owner{};  // none: the cluster
  bool spread = false;  // it waits for a home (job_placement.h); otherwise it has kMainHome until it is moved
  /// The script with its passwords, if `sql` has `***` for them. It is only ever compiled: savepoints, checkpoints and
  /// all that people see have `sql`.
  std::string secret_sql{};
  /// How often the script has been replaced, and the two forms of the one before. The job's checkpoint may be of that.
  int64_t replacements = 0;
  std::string replaced_sql{}, replaced_secret_sql{};

  const std::string& whole_sql() const { return secret_sql.empty() ? sql : secret_sql; }
  /// Moves the passwords out of `sql`.
  void keep_passwords_apart();

  std::string to_json() const;
  /// Errors: malformed.
  static Result<JobDefinition> parse(std::string_view json);
  /// Whether this is an older state of the same job than `other`.
  bool older_than(const JobDefinition& other) const;
  /// Whether the status is about this job, and was not written before it was resumed.
  bool owns(const JobStatus& status) const { return status.id == id && status.attempt >= attempt; }
  /// Finished or failed, and not resumed since.
  bool has_ended(const JobStatus& status) const { return owns(status) && status.is_final(); }
};

inline constexpr const char* kDroppedJobHeader = "weir.job.id";
/// The id of the job that a record of the key "job/NAME" without a value drops; empty: any job of that name.
std::string dropped_job(const wire::RecordView& record);

/// How a failed job gets past the record that ended it.
struct ResumeOptions {
  int64_t skip = 0;                   // number of records, beginning with the one that ended it
  std::optional<Offset> continue_at;  // in the partition of that record
  bool ignore_errors = false, skip_lost = false;
  int64_t state_bytes_max = 0;
  bool any() const { return skip > 0 || continue_at || ignore_errors || skip_lost || state_bytes_max > 0; }
  template <class V>
  void fields(V& v) const {
    v.field("skip", skip).field("offset", continue_at).field("ignore_errors", ignore_errors);
    v.field("skip_lost", skip_lost).field("state_bytes_max", state_bytes_max);
  }
};
/// The definition with which a job pauses.
JobDefinition paused(JobDefinition job);
/// The definition with which a job goes on with the script and the owner of `wanted`.
JobDefinition replaced(JobDefinition job, const JobDefinition& wanted);
/// The job as it was before its last replacement.
JobDefinition before_replacement(JobDefinition job);
/// The definition with which a paused or failed job runs again. Errors: invalid_argument with a sentence for the user.
Result<JobDefinition> resumed(JobDefinition job, const JobStatus& status, const ResumeOptions& options);

/// What the user can do after a failure, as a sentence with the commands; empty if the job has not failed.
std::string way_forward(const std::string& name, const JobStatus& status);

}  // namespace weir::processor::host
