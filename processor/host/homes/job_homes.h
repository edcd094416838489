#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "base/views/problems.h"
#include "processor/host/homes/job_store.h"

namespace weir::processor::host {

/// The homes that this node leads, each with its log and its store. Lives on the event loop.
///
/// A new leader serves a home only when the table has all that `__weir_jobs` had committed at the election. So it knows
/// whatever its predecessor has acted on: that a job was dropped, has left, or has crashed a node.
class JobHomes {
 public:
  struct Events {
    std::function<void(HomeId)> served;
    std::function<void()> pinned;  // a savepoint
    std::function<void(HomeId)> lost;
  };
  JobHomes(const JobStore::Shared& shared, service::Partitions& partitions, Events events);
  ~JobHomes();

  /// Called when the metadata has changed.
  void open();
  void close();
  /// The table is empty, and is replayed again.
  void on_table_reset();
  /// Called every second. Stops serving while the table falls behind, because jobs may have been dropped meanwhile.
  void tick();

  JobStore& main() { return main_; }
  /// Null unless this node serves the home.
  JobStore* find(HomeId id);
  void each(const std::function<void(JobStore&)>& visit);
  /// Names the jobs whose home this node has led for long without serving it.
  void add_findings(service::Findings& out) const;

 private:
  class Home;
  void catch_up();

  const JobStore::Shared shared_;
  service::Partitions& partitions_;
  const Events events_;
  JobStore main_;
  std::vector<std::unique_ptr<Home>> homes_;
  BrokerId main_leader_ = kNoBroker;
  Offset main_end_ = INT64_MAX;  // that the table is to reach next
  MonoTime current_at_;          // when it last did
};

}  // namespace weir::processor::host
