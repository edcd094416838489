#pragma once
#include <deque>
#include <optional>
#include <string>

#include "processor/host/job_status.h"

namespace weir::processor::host {

/// Why a job gives rows or not: one cause, as a sentence and as the values for a translation (docs/jobs.md).
struct JobFlow {
  std::string kind;
  bool warns = false;
  std::string message{};
  std::string subject{};  // a partition, the input topics, or what the job waits for
  JobStatus::Number count{}, of{};
  JobStatus::Number time_ms{};  // an event time
  JobStatus::Number span_ms{};
  template <class V>
  void fields(V& v) const {
    v.field("kind", kind).field("warns", warns).field("message", message).field("subject", subject);
    v.field("count", count).field("of", of).field("time_ms", time_ms).field("span_ms", span_ms);
  }
};

/// Follows the statuses of one job, which only have totals, to tell what has happened to its latest records. No I/O.
class FlowWatch {
 public:
  void look(const JobStatus& status, WallMillis now);
  /// None unless the job is running or starting. Precondition: look() has seen the status.
  std::optional<JobFlow> flow(const JobStatus& status, WallMillis now) const;

 private:
  struct Totals {
    WallMillis at = 0;
    int64_t in = 0, out = 0, late = 0, skipped = 0, refused = 0;
  };
  std::optional<JobFlow> backlog(const JobStatus& status, WallMillis now) const;
  std::optional<JobFlow> losses(const JobStatus& status, WallMillis now) const;
  std::optional<JobFlow> idle_partition(const JobStatus& status, WallMillis now) const;

  std::deque<Totals> reads_;  // after each change of the input in the seconds before the last one, and before those
  JobStatus::Number watermark_ms_, due_ms_;
  int64_t rows_out_ = 0, positions_ = 0;
  WallMillis wrote_ms_ = 0, moved_ms_ = 0, watermark_moved_ms_ = 0;  // when each of the three has last changed
  std::optional<WallMillis> lagging_since_ms_;
  bool closed_without_rows_ = false;  // a window, since the last row
};

}  // namespace weir::processor::host
