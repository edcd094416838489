#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "base/util/types.h"
#include "base/wire/record_batch.h"

namespace weir::processor::host {

inline constexpr const char* kJobsTopic = "__weir_jobs";

/// Records [from, end) of an input partition that a job skips.
struct SkippedRecords {
  std::string topic;
  PartitionId partition = 0;
  Offset from = 0, end = 0;
  bool operator==(const SkippedRecords&) const = default;
};

/// A job as its user defined it: the value of the key "job/NAME" in `__weir_jobs`. A record without a value drops the
/// job whose id is in its header kDroppedJobHeader.
///
/// A write may be retried until long after newer ones. What an older write says does not count: a dropped or replaced
/// job's id is never valid again, and a change of the same job is older if its attempt or else its revision is lower.
struct JobDefinition {
  std::string id, name, sql;
  bool paused = false;
  WallMillis created_ms = 0;
  int64_t attempt = 0;   // grows each time a failed job is resumed; older statuses no longer count
  int64_t revision = 0;  // grows with every change
  std::vector<SkippedRecords> skip;
  bool ignore_errors = false;   // skips every record that would fail the job
  bool skip_lost = false;       // continues after records that no longer exist
  int64_t state_bytes_max = 0;  // replaces the script's 'weir.job.state.bytes.max'; 0: it does not

  std::string to_json() const;
  /// Errors: malformed.
  static Result<JobDefinition> parse(std::string_view json);
  /// Whether this is an older state of the same job than `other`.
  bool older_than(const JobDefinition& other) const;
};

inline constexpr const char* kDroppedJobHeader = "weir.job.id";
/// The id of the job that a record of the key "job/NAME" without a value drops; empty: any job of that name.
std::string dropped_job(const wire::RecordView& record);

/// How a job has ended, or not, according to its status (job_status.h).
struct JobOutcome {
  std::string id, state, error;
  int64_t attempt = 0;
  std::optional<SkippedRecords> broken;  // the record that ended it, and the end of what cannot be read
  bool gone = false;                     // that record no longer exists
  bool state_lost = false;               // the job cannot continue
  bool state_full = false;               // its state needs more memory
  /// Finished or failed, and not resumed since.
  bool ends(const JobDefinition& job) const {
    return id == job.id && attempt >= job.attempt && (state == "finished" || state == "failed");
  }
};
/// Empty if `status` is not a valid status.
JobOutcome read_outcome(std::string_view status);

/// How a failed job gets past the record that ended it.
struct ResumeOptions {
  int64_t skip = 0;                   // number of records, beginning with the one that ended it
  std::optional<Offset> continue_at;  // in the partition of that record
  bool ignore_errors = false, skip_lost = false;
  int64_t state_bytes_max = 0;
  bool any() const { return skip > 0 || continue_at || ignore_errors || skip_lost || state_bytes_max > 0; }
};
/// The definition with which a job pauses.
JobDefinition paused(JobDefinition job);
/// The definition with which a paused or failed job runs again. Errors: invalid_argument with a sentence for the user.
Result<JobDefinition> resumed(JobDefinition job, const JobOutcome& outcome, const ResumeOptions& options);

/// What the user can do after a failure, as a sentence with the commands; empty if the job has not failed.
std::string way_forward(const JobDefinition& job, const JobOutcome& outcome);

}  // namespace weir::processor::host
