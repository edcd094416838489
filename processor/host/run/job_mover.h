#pragma once
#include <map>
#include <string>
#include <vector>

#include "processor/host/homes/job_homes.h"
#include "processor/host/run/job_scheduler.h"

namespace weir::processor::host {

/// Carries the state of moving jobs out of and into the homes that this node serves (README.md). Each step may be
/// repeated, also by the home's next leader. Lives on the event loop.
class JobMover {
 public:
  JobMover(const JobStore::Shared& shared, JobHomes& homes, const JobScheduler& scheduler)
      : shared_(shared), homes_(homes), scheduler_(scheduler) {}

  /// Called when the table has changed, when a job has stopped for its move, and every second.
  void look();
  void end_home(HomeId home);

 private:
  /// What one home does for one move.
  struct Task {
    std::string job_id;
    JobPlacement placement;
    JobStore* store = nullptr;
    MonoTime due{};                 // The next attempt is due then; it is max() while one is under way.
    std::optional<JobMove> result;  // it is repeated until the move has ended
    Lifetime lifetime;
  };
  Task* due_task(const std::string& job_id, const JobPlacement& placement, HomeId home);
  void leave(Task& task);
  void arrive(Task& task, const JobMove& left);
  void copy_parts(Task& task, std::vector<uint64_t> parts, const std::function<void()>& then);
  void tell(Task& task);
  void retry(Task& task) const { task.due = shared_.node.runtime.now(); }

  const JobStore::Shared shared_;
  JobHomes& homes_;
  const JobScheduler& scheduler_;
  std::map<std::pair<HomeId, std::string>, Task> tasks_;
};

}  // namespace weir::processor::host
