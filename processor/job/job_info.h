#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/util/types.h"
#include "base/views/job_notes.h"
#include "base/views/states.h"
#include "processor/job/core/job_core.h"

namespace weir::processor {

using service::JobState;

struct JobInputInfo {
  std::string table, topic;
  int64_t event_time_watermark_ms = INT64_MIN;
  struct Partition {
    PartitionProgress progress;
    Offset high_watermark = 0;
    int64_t lag = 0;                  // records, to the high watermark or the end offset
    WallMillis read_timestamp = -1;   // newest of the records that were read; -1: none yet
    BrokerId scanned_by = kNoBroker;  // the node that reads the records for the job; none: the job's own
    bool in_transaction = false;      // its next records are in the log, and cannot be read yet
  };
  std::vector<Partition> partitions;
};

struct JobOutputInfo {
  std::string table, topic;
  int64_t rows = 0;  // emitted
  int64_t acknowledged = 0;
  int64_t refused = 0;         // by a system outside the cluster, since the job began on this host
  bool keeps_refused = false;  // they go to a topic
  std::optional<FileFigures> files{};
};

/// The record that made a job fail, or the first of the missing records that the job needs.
struct BrokenRecord {
  std::string topic;
  PartitionId partition = 0;
  Offset offset = 0, end_offset = 0;  // [offset, end_offset) cannot be read
  bool gone = false;                  // deleted by retention or DeleteRecords, or with the whole topic
};

/// A snapshot of a job's status for `weir job ls|show` and the dashboard.
struct JobInfo {
  std::string id, name, sql;
  JobState state = JobState::created;
  WallMillis since_ms = 0;   // in this state
  bool catching_up = false;  // running, and not yet at the end of its inputs
  std::string failure;       // for JobState::failed: "topic/partition/offset: why"
  std::optional<BrokenRecord> broken_record;
  bool state_lost = false;  // a part of the checkpoint is missing: the job cannot continue
  bool state_full = false;  // it has failed because its state needs more memory
  std::vector<service::JobWarning> warnings;
  std::optional<service::JobWait> wait;
  std::vector<JobInputInfo> inputs;
  std::vector<JobOutputInfo> outputs;
  std::vector<std::string> printed;  // the last rows of tables with 'connector' = 'print'
  JobStats stats;
  std::vector<StepStats> steps;  // by node of the plan
  std::optional<StepHold> hold;  // of the step that is most overdue, or else due first
  PartitionOrigin holder{};      // the partition of `hold`
  JobInputInfo::Partition holder_figures{};
  std::string late_versions_topic;    // of the first step that has any
  bool awaits_first_records = false;  // this run has not read any yet, although there are some
  int workers = 1;                    // that share its records
  int64_t busy_ms = 0;                // for which this run has worked on records
  WallMillis started_ms = 0;
  WallMillis last_checkpoint_ms = 0;  // 0: none yet
  int64_t last_checkpoint_bytes = 0;
  Duration last_checkpoint_duration{};
  int64_t checkpoints = 0;
  Duration checkpoint_stalled{};  // for how long the store has taken nothing of the one that is being written
  int64_t records_gone = 0;       // deleted unread, and passed over by this run
  bool keeps_late = false;        // late records go to a topic
  int64_t state_bytes_max = 0;    // of a step; 0: state goes to disk
  std::string emptied_column;     // the name of `stats.emptied`; empty if it is a nested field
  /// Time from the arrival of the record that closes a window to the acknowledgement of its rows, over the last
  /// seconds; -1: no rows.
  int64_t emit_p50_us = -1, emit_p99_us = -1;
};

}  // namespace weir::processor
