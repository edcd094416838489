#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/service/owner.h"
#include "base/util/result.h"
#include "base/util/types.h"
#include "processor/host/table/job_placement.h"

namespace weir::processor::host {

/// A named state of a job from which other jobs can start: the value of the key "savepoint/NAME" in `__weir_jobs`.
/// Written as a request first, which the job's host then answers.
struct JobSavepoint {
  std::string job, job_id;
  std::string sql;         // the job's script
  std::string checkpoint;  // bytes; empty: not taken yet
  std::string error;       // why it cannot be taken, or replaced
  WallMillis taken_ms = 0;
  std::string next_job{}, next_job_id{};  // whose state is to replace this one, which stays until then
  std::optional<service::Owner> owner{};  // that of the job
  HomeId home = kMainHome;                // that has its parts
  Offset request = kNoOffset;  // of the record that it answers, on its way from that home (savepoint_keeper.h)
  Offset offset = kNoOffset;   // of its own record; not stored

  /// What has yet to be taken.
  std::optional<JobSavepoint> wanted() const {
    if (!next_job_id.empty()) return JobSavepoint{.job = next_job, .job_id = next_job_id};
    return checkpoint.empty() && error.empty() ? std::optional(*this) : std::nullopt;
  }
  std::string to_json() const;
  /// Errors: malformed.
  static Result<JobSavepoint> parse(std::string_view json);
};

}  // namespace weir::processor::host
