#pragma once
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/util/types.h"

namespace weir::processor::monitor {

/// The jobs that have written to one topic, one after the other. A job replaces the rows of all earlier ones from its
/// own first window on, whatever their keys are. So each window counts once, and those that it has not computed again
/// stay. The rows may come in any order, as they do from several partitions. Pure.
struct JobSuccession {
  static constexpr size_t kJobsMax = 64;  // The oldest are forgotten.

  struct Job {
    uint64_t id = 0;  // a hash
    WallMillis began_ms = 0;
    WallMillis after_ms = INT64_MAX;  // Its windows end after this time.
    bool operator==(const Job&) const = default;
  };
  struct Row {
    std::string_view job_id;
    WallMillis written_ms = 0, previous_end_ms = 0, end_ms = 0;
  };
  struct Verdict {
    bool counts = true;
    /// The rows so far whose windows end in (after_ms, until_ms] no longer count.
    WallMillis after_ms = 0, until_ms = 0;
    bool replaces() const { return after_ms < until_ms; }
  };

  /// Names the job that writes to the topic now. It comes last, whatever the clocks say.
  void set_current(std::string_view job_id, WallMillis created_ms);
  /// Precondition: set_current() has been called.
  Verdict admit(const Row& row);

  std::vector<Job> jobs;  // the oldest first
};

}  // namespace weir::processor::monitor
