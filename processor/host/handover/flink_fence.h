#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/io/runtime.h"
#include "base/views/problems.h"
#include "processor/host/table/job_table.h"

namespace weir::processor::host {

/// Keeps a Flink job from writing unless its handover is committed. A command that fails cannot always stop the job
/// that it has submitted, which would then write each row a second time. Lives on the event loop.
class FlinkFence {
 public:
  /// Calls back once, with true if the table has all that was committed at the call.
  using CatchUp = std::function<void(const std::function<void(bool)>&)>;
  FlinkFence(io::Runtime& loop, const JobTable& table, CatchUp catch_up)
      : loop_(loop), table_(table), catch_up_(std::move(catch_up)) {}

  /// Precondition: the id begins with kFlinkClientPrefix.
  bool may_write(std::string_view client_id);
  /// Names the jobs whose failed attempts keep trying.
  void add_findings(service::Findings& out) const;

 private:
  struct Refusals {
    WallMillis first_ms = 0, last_ms = 0;
    int64_t count = 0;
    std::string attempt{};
  };
  bool is_foreign(const std::string& tag);

  io::Runtime& loop_;
  const JobTable& table_;
  const CatchUp catch_up_;
  std::set<std::string> foreign_, in_doubt_;  // tags that the table lacks
  std::map<std::string, Refusals> refusals_;  // by job id
};

}  // namespace weir::processor::host
