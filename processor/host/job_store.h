#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/util/lifetime.h"
#include "processor/host/exempt_jobs.h"
#include "processor/host/job_bridge.h"
#include "processor/host/job_checkpoints.h"
#include "processor/host/job_table.h"

namespace weir::processor::host {

/// What only the leader of `__weir_jobs` keeps: checkpoints with their parts, the contents of savepoints, writers, and
/// the list of exempt jobs. Decides which of these records are still needed. Lives on the event loop.
class JobStore final : public CheckpointLog {
 public:
  JobStore(service::Node& node, service::StateLog& log, const JobTable& table)
      : node_(node), log_(log), table_(table) {}

  void next_writer(const std::string& job_id, std::function<void(Result<WriterId>)> done) override;
  void write_checkpoint(const std::string& job_id, Buffer bytes, std::function<void(Status)> done) override;
  std::optional<Buffer> last_checkpoint(const std::string& job_id) override { return checkpoints_.last(job_id); }
  Result<processor::StoredSavepoint> savepoint(const std::string& name, const auth::Rights& rights) override;
  void write_part(const std::string& job_id, uint64_t part, Buffer bytes, std::function<void(Status)> done) override;
  void read_part(const std::string& job_id, uint64_t part, std::function<void(Result<Buffer>)> done) override;

  /// Takes the record of the key "KIND/NAME", from the election on. Errors: malformed.
  Status replay(std::string_view kind, const std::string& name, const wire::RecordView& record);
  /// This node no longer leads.
  void clear();
  /// Deletes the records of a job that no longer exists.
  void forget(const std::string& job_id);
  /// Called when the log has been replayed: finishes what the last leader left undone.
  void take_over();
  /// Called every second.
  void tick();
  /// Answers the requests for savepoints. `checkpoint` asks a job for one, and returns false if the job will not run.
  void take_savepoints(const std::function<bool(const std::string& job)>& checkpoint);
  /// Appends `records` and those of the store that still count.
  void write_state(std::vector<service::StateRecord> records, const std::function<void(Status)>& done);
  void on_shrunk() { checkpoints_.dropped_are_gone(); }

  /// Without this call, there is no list of exempt jobs.
  void list_exempt_jobs() { lists_exempt_ = true; }
  bool is_exempt(const JobDefinition& job) const { return exempt_.contains(job); }

 private:
  void write_savepoints(const std::string& job_id, ConstBytes checkpoint);
  std::optional<service::StateRecord> exempt_record();
  void copy_parts(std::vector<JobCheckpoints::PartName> parts, const std::function<void(Status)>& done);

  service::Node& node_;
  service::StateLog& log_;
  const JobTable& table_;
  JobCheckpoints checkpoints_;
  std::map<std::string, WriterId> writers_;  // by job id; the newest one handed out
  ExemptJobs exempt_;
  bool lists_exempt_ = false;
  Offset exempt_log_start_ = 0;     // when the list was last checked
  MonoTime shrunk_{INT64_MIN / 2};  // when the log was last shrunk
  Lifetime term_;                   // of this node as the leader
};

}  // namespace weir::processor::host
