#pragma once
#include <map>
#include <string>

#include "base/service/node.h"
#include "base/util/lifetime.h"
#include "processor/host/table/job_table.h"

namespace weir::processor::host {

/// Sends the statuses of this node's jobs to `__weir_jobs`, many in a batch. Nothing fences these writes, so a status
/// of an earlier host may follow. Therefore a status is sent again until it is the last one in the log. Lives on the
/// event loop.
class StatusWriter {
 public:
  StatusWriter(io::Runtime& loop, service::StateLog& log, JobTable& table) : loop_(loop), log_(log), table_(table) {}

  /// From now on, the table has this node's own status of the job.
  void claim(const std::string& name) { entries_.try_emplace(name); }
  /// Ends claim(): from now on, the table has the job's status from the log.
  void release(const std::string& name);
  /// The table has a new status of a job that is claimed.
  void send(const std::string& name);
  /// Takes a record "status/NAME". Returns whether it is the one that was sent last.
  bool on_replayed(const std::string& name, const std::optional<ConstBytes>& value);
  /// Called every second.
  void tick();

 private:
  struct Entry {
    std::string sent, logged;
    bool due = false;
    int ticks_apart = 0;
  };
  void flush();

  io::Runtime& loop_;
  service::StateLog& log_;
  JobTable& table_;
  std::map<std::string, Entry> entries_;  // by the job's name
  size_t in_flight_ = 0;
  io::Timer timer_{[this] { flush(); }};
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
