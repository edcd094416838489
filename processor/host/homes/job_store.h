#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/util/lifetime.h"
#include "processor/host/homes/foreign_parts.h"
#include "processor/host/homes/job_checkpoints.h"
#include "processor/host/homes/savepoint_keeper.h"
#include "processor/host/link/job_bridge.h"
#include "processor/host/table/exempt_jobs.h"
#include "processor/host/table/job_table.h"

namespace weir::processor::host {

/// What only the leader of a home keeps: checkpoints with their parts, the contents of savepoints, writers, and in
/// `__weir_jobs` the list of exempt jobs. Decides which of these records are still needed. Lives on the event loop.
class JobStore final : public CheckpointLog {
 public:
  /// What the homes of a node have in common.
  struct Shared {
    service::Node& node;
    service::StateLog& main_log;  // `__weir_jobs`
    const JobTable& table;
    ForeignParts& foreign;
  };
  JobStore(const Shared& shared, service::StateLog& log, HomeId home)
      : node_(shared.node),
        log_(log),
        table_(shared.table),
        foreign_(shared.foreign),
        home_(home),
        savepoints_(node_, shared.main_log, log, home, table_, checkpoints_) {}

  HomeId home() const { return home_; }
  SavepointKeeper& savepoints() { return savepoints_; }

  void next_writer(const std::string& job_id, std::function<void(Result<WriterId>)> done) override;
  void write_checkpoint(const std::string& job_id, Buffer bytes, std::function<void(Status)> done) override;
  std::optional<Buffer> last_checkpoint(const std::string& job_id) override { return checkpoints_.last(job_id); }
  Result<processor::StoredSavepoint> savepoint(const std::string& name, const auth::Rights& rights) override;
  void write_part(const std::string& job_id, uint64_t part, Buffer bytes, std::function<void(Status)> done) override;
  void list_journal(const std::string& job_id, std::function<void(Result<std::vector<uint64_t>>)> done) override;
  void read_part(const std::string& job_id, uint64_t part, std::function<void(Result<Buffer>)> done) override;

  /// Takes the record of the key "KIND/NAME", from the election on. Errors: malformed.
  Status replay(std::string_view kind, const std::string& name, const wire::RecordView& record);
  /// This node no longer leads.
  void clear();
  /// Deletes the records of jobs that were dropped or have left. `ids`: those that live here, or are moving in or out.
  void keep_only(const std::set<std::string_view>& ids);
  /// Called every second.
  void tick();
  /// Appends `records` and those of the store that still count.
  void write_state(std::vector<service::StateRecord> records, const std::function<void(Status)>& done);
  void on_shrunk() { checkpoints_.dropped_are_gone(); }

  bool has_state(const std::string& job_id) const { return writers_.contains(job_id) || checkpoints_.last(job_id); }
  /// The value of the job's record "writer/ID"; empty if it has none.
  std::string writer_text(const std::string& job_id) const;
  int64_t journal_parts(const std::string& job_id) const { return std::ssize(checkpoints_.journal(job_id)); }
  /// Among those of the checkpoint, and so many of the journal behind it.
  std::vector<uint64_t> missing_parts(const std::string& job_id, ConstBytes checkpoint,
                                      int64_t journal_parts = 0) const;
  /// Commits a record, and calls `done` when the store has it and all before it; never after clear().
  void settle(std::function<void(Status)> done);
  /// Writes the checkpoint and the writer of a job that moves here, either of which may be empty, and settles.
  void adopt(const std::string& job_id, const Buffer& checkpoint, const std::string& writer,
             std::function<void(Status)> done);

  /// Without this call, there is no list of exempt jobs.
  void list_exempt_jobs() { lists_exempt_ = true; }
  bool is_exempt(const JobDefinition& job) const {
    return home_ == kMainHome ? exempt_.contains(job) : table_.is_exempt(job);
  }

 private:
  void shrink_journals();
  void on_settled(const std::string& mark, const Status& status);
  std::optional<service::StateRecord> exempt_record();
  void copy_parts(std::vector<JobCheckpoints::PartName> parts, const std::function<void(Status)>& done);

  service::Node& node_;
  service::StateLog& log_;
  const JobTable& table_;
  ForeignParts& foreign_;
  const HomeId home_;
  JobCheckpoints checkpoints_;
  SavepointKeeper savepoints_;
  std::map<std::string, std::function<void(Status)>> settling_;  // by the name in the key "mark/NAME"
  std::set<std::string> forgetting_;                             // job ids whose deletion is in flight
  size_t state_bytes_ = 0;                                       // that the last write_state() wrote, without parts
  /// Counts the statuses and checkpoints that were written since then.
  size_t churn_bytes_ = 0;
  size_t journal_bytes_ = 0;                                // Counts the journals that were written since then.
  std::optional<std::vector<std::function<void()>>> held_;  // writes of parts that wait for shrink_journals()
  std::map<std::string, WriterId> writers_;                 // by job id; the newest one handed out
  ExemptJobs exempt_;
  bool lists_exempt_ = false;
  Offset exempt_log_start_ = 0;     // when the list was last checked
  MonoTime shrunk_{INT64_MIN / 2};  // when the log was last shrunk
  Lifetime term_;                   // Ends when this node stops leading.
};

}  // namespace weir::processor::host
