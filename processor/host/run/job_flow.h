#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/views/problems.h"
#include "processor/host/table/job_status.h"

namespace weir::processor::host {

/// Why a job gives rows or not: one cause, as a sentence and as the values for a translation (docs/use/jobs.md).
struct JobFlow {
  std::string kind;
  bool warns = false;
  std::string message{};
  std::string about{};  // a partition, the input topics, or what the job waits for
  JobStatus::Number count{}, of{};
  JobStatus::Number time_ms{};  // an event time
  JobStatus::Number span_ms{};
  template <class V>
  void fields(V& v) const {
    v.field("kind", kind).field("warns", warns).field("message", message).field("subject", about);
    v.field("count", count).field("of", of).field("time_ms", time_ms).field("span_ms", span_ms);
  }
};

/// Gives the problems that the diagnosis finds in a job's view, worst first.
using JobJudge = std::function<std::vector<service::ProblemView>(const service::JobView&, WallMillis now)>;

/// Says what the job does, or else what its worst problem is. Only `problems` can make it warn. There is no flow unless
/// the job is running or starting.
std::optional<JobFlow> flow_of(const service::JobView& job, const std::vector<service::ProblemView>& problems,
                               WallMillis now);

}  // namespace weir::processor::host
