#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/util/types.h"

/// What a job's host measures while the job runs (processor/host/run/job_progress.h). These are facts without a
/// verdict; broker/diagnosis/health/job_problems.cc judges them.
namespace weir::service {

/// Something that keeps happening as records arrive. It does not grow by waiting, so a quiet input proves nothing.
struct JobStretch {
  WallMillis since_ms = 0, last_ms = 0;
  int64_t times = 0;  // the reports in which it has happened

  int64_t span_ms() const { return last_ms - since_ms; }
  template <class V>
  void fields(V& v) const {
    v.field("since_ms", since_ms).field("last_ms", last_ms).field("times", times);
  }
};

/// The last whole span of time in which a job always had records to read or rows to write.
struct JobLoad {
  int64_t span_ms = 0;
  int64_t busy_ms = 0, lookup_ms = 0;  // for how long it has computed, and has waited for lookups
  int64_t read = 0, lag = 0;           // the records that it has read, and those that wait at the end
  std::string output;                  // the table for which most rows wait
  int64_t written = 0, unwritten = 0;  // the rows that this table has taken, and the fewest that have waited lately
  int64_t growth = 0;                  // The waiting records and rows together have grown by this many.

  template <class V>
  void fields(V& v) const {
    v.field("span_ms", span_ms).field("busy_ms", busy_ms).field("lookup_ms", lookup_ms).field("read", read);
    v.field("lag", lag).field("output", output).field("written", written).field("unwritten", unwritten);
    v.field("growth", growth);
  }
};

/// The partition that keeps a step from giving the rows that it holds.
struct JobHold {
  int64_t step = 0;  // in the plan
  std::string topic;
  int64_t partition = 0;
  std::optional<int64_t> watermark_ms;  // the partition's
  WallMillis since_ms = 0;              // The partition has had this watermark since then, as far as the run knows.
  int64_t lag = 0;                      // its unread records
  bool in_transaction = false;          // an open transaction keeps its next records from the job
  bool gets_records = false;            // but their times do not move its watermark far enough
  std::optional<int64_t> others_ms;     // the highest watermark of the step's other partitions
  int64_t due_ms = 0;                   // the watermark at which the step next gives rows
  JobStretch overdue;                   // records arrive, and the others have passed that watermark

  template <class V>
  void fields(V& v) const {
    v.field("step", step).field("topic", topic).field("partition", partition).field("watermark_ms", watermark_ms);
    v.field("since_ms", since_ms).field("lag", lag).field("in_transaction", in_transaction);
    v.field("gets_records", gets_records).field("others_ms", others_ms).field("due_ms", due_ms);
    v.field("overdue", overdue);
  }
};

struct JobProgressView {
  JobStretch silent;           // records arrive, and no row is written
  int64_t silent_records = 0;  // since the last row
  bool empty_windows = false;  // a window has closed since the last row

  JobStretch standing;         // records arrive, and no partition of the held step moves its event time much
  std::string standing_topic;  // that of the hold
  int64_t standing_at_ms = 0;  // the highest watermark of these partitions
  int64_t last_stand_ms = 0;   // the span of the stretch before this one

  std::optional<JobHold> hold;  // belongs to the step that is most overdue, or else due first

  JobStretch late_versions;  // a temporal join gets versions of a time that it has passed
  int64_t late_version_count = 0;
  std::string late_versions_topic;

  JobStretch emptied;                         // a column that used to have values is NULL
  std::string emptied_column, emptied_topic;  // a nested column has no name

  std::optional<JobLoad> load;
  std::optional<WallMillis> checkpoint_stalled_since_ms;
  bool keeps_late = false;  // late records go to a topic

  /// The latest times at which it went back to its checkpoint, and at which a sink came back after failing.
  std::vector<WallMillis> restarts_ms, sink_outages_ms;
  std::string restart_reason;  // it is as secret as the job's error
  std::string failed_sink;     // the table

  template <class V>
  void fields(V& v) const {
    v.field("silent", silent).field("silent_records", silent_records).field("empty_windows", empty_windows);
    v.field("standing", standing).field("standing_topic", standing_topic).field("standing_at_ms", standing_at_ms);
    v.field("last_stand_ms", last_stand_ms).field("emptied", emptied).field("emptied_column", emptied_column);
    v.field("emptied_topic", emptied_topic).field("load", load);
    v.field("checkpoint_stalled_since_ms", checkpoint_stalled_since_ms).field("keeps_late", keeps_late);
    v.field("restarts_ms", restarts_ms).field("sink_outages_ms", sink_outages_ms);
    v.field("restart_reason", restart_reason).field("failed_sink", failed_sink).field("hold", hold);
    v.field("late_versions", late_versions).field("late_version_count", late_version_count);
    v.field("late_versions_topic", late_versions_topic);
  }
};

}  // namespace weir::service
