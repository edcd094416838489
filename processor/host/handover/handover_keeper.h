#pragma once
#include <map>
#include <string>

#include "base/service/node.h"
#include "processor/host/table/job_table.h"

namespace weir::processor::host {

/// Begins, commits and aborts handovers, and ends those whose lease runs out. Only the leader of `__weir_jobs` does
/// that, so an attempt has one outcome, whatever the clocks say. Lives on the event loop.
class HandoverKeeper {
 public:
  static constexpr Duration kLease = std::chrono::seconds(20);

  HandoverKeeper(io::Runtime& loop, service::StateLog& log, const JobTable& table)
      : loop_(loop), log_(log), table_(table) {}

  /// Takes a record "hold/ID". Errors: malformed.
  Status on_request(const std::string& job_id, ConstBytes value);
  /// Called every second.
  void tick();
  void on_resigned() {
    pending_.clear();
    renewed_.clear();
  }
  /// The newest decision, which the table may not have yet.
  const JobHandover& latest(const std::string& job_id) const;

 private:
  void decide(const std::string& job_id, JobHandover next);

  io::Runtime& loop_;
  service::StateLog& log_;
  const JobTable& table_;
  std::map<std::string, JobHandover> pending_;  // by job id: written again until the table has them
  std::map<std::string, MonoTime> renewed_;     // by job id; a new leader grants a whole lease
};

}  // namespace weir::processor::host
