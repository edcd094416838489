#pragma once
#include <functional>
#include <map>
#include <string>

#include "base/service/node.h"
#include "processor/host/homes/job_checkpoints.h"
#include "processor/host/table/job_table.h"

namespace weir::processor::host {

/// Takes the savepoints of one home's jobs. Lives on the event loop.
///
/// A savepoint's parts stay in the home where it was taken. In `__weir_jobs`, its own record keeps them. Any other home
/// first commits a copy of that record, the pin, and then sends it to the leader of `__weir_jobs` as "taken/NAME".
class SavepointKeeper {
 public:
  /// A pin outlasts its savepoint by this time, because a write that names it may still be under way.
  static constexpr Duration kPinGrace = std::chrono::seconds(60);

  SavepointKeeper(service::Node& node, service::StateLog& main_log, service::StateLog& log, HomeId home,
                  const JobTable& table, const JobCheckpoints& checkpoints)
      : node_(node), main_log_(main_log), log_(log), home_(home), table_(table), checkpoints_(checkpoints) {}

  /// Answers the requests. `checkpoint` asks a job for one, and returns false if the job will not run.
  void answer(const std::function<bool(const std::string& job)>& checkpoint);
  /// Called right after a checkpoint was appended: the next one may not need its parts.
  void on_checkpoint(const std::string& job_id, ConstBytes checkpoint);
  /// Takes a record "taken/NAME", on the leader of `__weir_jobs`. Errors: malformed.
  Status accept(const std::string& name, ConstBytes value);
  /// Called every second: deletes the pins that nothing needs.
  void tick();
  void clear();

 private:
  const JobSavepoint* pin_for(const JobSavepoint& request) const;
  void refuse(const std::string& name, JobSavepoint request, const char* why);
  void publish(const std::string& name, const JobSavepoint& answer);

  service::Node& node_;
  service::StateLog &main_log_, &log_;
  const HomeId home_;
  const JobTable& table_;
  const JobCheckpoints& checkpoints_;
  std::set<Offset> pinning_, publishing_;         // requests, in this second
  std::map<std::string, MonoTime> unused_since_;  // by the name of the pin
};

}  // namespace weir::processor::host
