#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/service/state_log.h"
#include "processor/host/table/exempt_jobs.h"
#include "processor/host/table/job_definition.h"
#include "processor/host/table/job_handover.h"
#include "processor/host/table/job_savepoint.h"
#include "processor/host/table/kept_logins.h"

namespace weir::processor::host {

/// The records that make a definition, a status or a savepoint the current one.
service::StateRecord record_of(const JobDefinition& job);
service::StateRecord record_of(const JobStatus& status);
service::StateRecord record_of(const std::string& name, const JobSavepoint& savepoint);
service::StateRecord record_of(const std::string& job_id, const std::optional<JobPlacement>& placement);
service::StateRecord record_of(const std::string& job_id, const JobMove& move);
service::StateRecord record_of(const std::string& job_id, const JobHandover& handover);
/// The message that asks the leader to write that record.
service::StateRecord request_for(const std::string& job_id, const JobHandover& wanted);
/// The record that drops a job; any job of the name if `id` is empty.
service::StateRecord drop_record(const std::string& name, const std::string& id);

/// The two halves of a key "KIND/NAME"; both are empty for any other.
std::pair<std::string_view, std::string> split_job_key(const wire::RecordView& record);

/// Decides which definitions, statuses, savepoints, placements and moves in `__weir_jobs` count. Every node keeps one.
/// No I/O.
class JobTable {
 public:
  struct Job {
    JobDefinition definition;
    std::string shown_sql;  // as written, without passwords
    uint64_t script = 0;    // changes with the id and with the text
  };

  /// Each takes the record of a name. Errors: malformed; the record changes nothing. Neither does a definition that
  /// comes too late (job_definition.h).
  Status apply_definition(const std::string& name, const wire::RecordView& record);
  /// The node that `hosts` the job is ahead of its own records, so it only takes those about a culprit.
  Status apply_status(const std::string& name, const std::optional<ConstBytes>& value, bool hosts);
  Status apply_savepoint(const std::string& name, const wire::RecordView& record);
  Status apply_placement(const std::string& job_id, const std::optional<ConstBytes>& value);
  Status apply_move(const std::string& job_id, ConstBytes value);
  Status apply_handover(const std::string& job_id, const std::optional<ConstBytes>& value);
  void apply_exempt(ConstBytes value) { exempt_.replay(as_string(value)); }
  Status apply_logins(const std::string& salt, const std::optional<ConstBytes>& value) {
    return logins_.replay(salt, value);
  }
  void set_status(const JobStatus& status) { statuses_[status.name] = status; }
  void clear();

  /// The jobs that were dropped or replaced since the last call.
  std::vector<JobDefinition> take_ended() { return std::exchange(ended_, {}); }
  /// The current state of the names whose last record does not count. The leader writes it once more, because
  /// compaction keeps the last record of a key.
  std::vector<service::StateRecord> corrections() const;

  const std::map<std::string, Job>& jobs() const { return jobs_; }
  const Job* find(const std::string& name) const;
  /// The last status of the name, which the job may not own; empty if there is none.
  const JobStatus& status(const std::string& name) const;
  const std::map<std::string, JobSavepoint>& savepoints() const { return savepoints_; }
  const KeptLogins& logins() const { return logins_; }
  bool is_exempt(const JobDefinition& job) const { return exempt_.contains(job); }

  /// Those that have a record, by job id.
  const std::map<std::string, JobPlacement>& placements() const { return placements_; }
  /// Both are empty while a new job waits for its home.
  std::optional<JobPlacement> placement(const JobDefinition& job) const;
  std::optional<HomeId> holder(const JobDefinition& job) const;
  /// The message of this stage about the job's next or present move; null if there is none.
  const JobMove* move(const std::string& job_id, int32_t stage) const;

  /// The key is the job's id. Jobs that were dropped are included.
  const std::map<std::string, JobHandover>& handovers() const { return handovers_; }
  /// Empty if the job has had no attempt.
  const JobHandover& handover(const std::string& job_id) const;
  /// The id of the job whose attempts have this tag; empty if there is none.
  std::string_view tagged(std::string_view tag) const;
  bool has(const std::string& name, const std::string& id) const {
    return find(name) != nullptr && find(name)->definition.id == id;
  }
  /// Like status(), but it does not wait for the job's host to report a handover.
  JobStatus shown_status(const JobDefinition& job) const;
  void check_invariants() const;

 private:
  void define(const std::string& name, std::optional<JobDefinition> definition);

  std::map<std::string, Job> jobs_;
  std::map<std::string, JobStatus> statuses_;  // apart from jobs_: after compaction, one may precede its definition
  std::map<std::string, JobSavepoint> savepoints_;
  std::map<std::string, JobPlacement> placements_;
  std::map<std::string, std::map<int32_t, JobMove>> moves_;  // by job id and stage
  std::map<std::string, JobHandover> handovers_;
  std::map<std::string, std::string, std::less<>> tagged_;
  ExemptJobs exempt_;
  KeptLogins logins_;
  std::set<std::string> ended_ids_;              // These jobs were dropped or replaced.
  std::map<std::string, std::string> outdated_;  // names whose last record does not count, with the id in that record
  std::vector<JobDefinition> ended_;
  uint64_t scripts_ = 0;
};

}  // namespace weir::processor::host
