#pragma once
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/util/types.h"

namespace weir::processor::monitor {

/// The jobs that have written to one topic, one after the other. A job replaces the rows of all earlier ones from its
/// own first window on, whatever their keys are. So each window counts once, and those that it has not computed again
/// stay. The rows may come in any order, as they do from several partitions. Pure.
///
/// Records with wrong times give stray windows, long before the others. These replace only their own time. A window is
/// taken for a stray until the job's windows reach the last ones of the earlier jobs without a long gap, or are too
/// many for that.
struct JobSuccession {
  static constexpr size_t kJobsMax = 64;  // The oldest are forgotten.
  static constexpr int64_t kStrayWindowsMax = 30;
  /// Any number of windows may be strays if they lie this far back, as those of a host whose clock was never set do.
  static constexpr int64_t kAncientMs = int64_t{365} * 86'400'000;

  /// The windows that end in (after_ms, until_ms].
  struct Span {
    WallMillis after_ms = 0, until_ms = 0;
    bool has(WallMillis end_ms) const { return end_ms > after_ms && end_ms <= until_ms; }
    bool operator==(const Span&) const = default;
  };
  struct Job {
    uint64_t id = 0;  // a hash
    WallMillis began_ms = 0;
    WallMillis after_ms = INT64_MAX;  // Its windows end after this time, except for strays.
    // The rest is not stored.
    std::vector<Span> strays{};
    int64_t stray_windows = 0;
    WallMillis last_end_ms = INT64_MIN;
    bool operator==(const Job&) const = default;
  };
  struct Row {
    std::string_view job_id;
    WallMillis written_ms = 0, previous_end_ms = 0, end_ms = 0;
    int64_t gap_ms = 0;  // A longer time without windows is a long gap.
    bool may_stray = true;
  };
  struct Verdict {
    bool counts = true;
    bool is_stray = false;         // It counts among earlier rows, of which later ones may stay.
    std::vector<Span> replaced{};  // The rows so far of these windows no longer count.
  };

  /// Names the job that writes to the topic now. It comes last, whatever the clocks say.
  void set_current(std::string_view job_id, WallMillis created_ms);
  /// Precondition: set_current() has been called.
  Verdict admit(const Row& row);

  std::vector<Job> jobs;  // the oldest first
};

}  // namespace weir::processor::monitor
