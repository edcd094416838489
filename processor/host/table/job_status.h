#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/service/partition_ends.h"
#include "base/util/result.h"
#include "base/util/types.h"
#include "base/views/states.h"
#include "base/views/views.h"

namespace weir {
class JsonFields;
class JsonWriter;
}  // namespace weir

namespace weir::processor::host {

using service::JobState;

/// Records [from, end) of an input partition that a job skips.
struct SkippedRecords {
  std::string topic;
  PartitionId partition = 0;
  Offset from = 0, end = 0;
  bool operator==(const SkippedRecords&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("topic", topic).field("partition", partition).field("from", from).field("end", end);
  }
};

/// The state of a job as a node reports it: the value of the key "status/NAME" in `__weir_jobs`.
struct JobStatus {
  using Number = std::optional<int64_t>;
  /// The record that ended a job, and the end of what cannot be read.
  struct Broken {
    SkippedRecords range;
    bool gone = false;  // that record no longer exists
    template <class V>
    void fields(V& v) const {
      range.fields(v);
      v.field("gone", gone);
    }
  };
  struct Input {
    std::string topic;
    PartitionId partition = 0;
    Number position, lag, read_ms, watermark_ms;
    bool idle = false;
    std::optional<BrokerId> node;          // that reads it
    Number end_offset{};                   // of a bounded input
    Number latest_first{}, latest_last{};  // see PartitionProgress
    Number left_out_at{};                  // the same; only if the recent losses of its job are about this partition
    /// Age at `now` of the newest record read; 0 without lag.
    Number lag_ms(WallMillis now) const;
    template <class V>
    void fields(V& v) const {
      v.field("topic", topic).field("partition", partition).field("position", position).field("lag", lag);
      v.field("read_ms", read_ms).field("watermark_ms", watermark_ms).field("idle", idle).field("node", node);
      v.field("end_offset", end_offset).field("latest_first", latest_first).field("latest_last", latest_last);
      v.field("left_out_at", left_out_at);
    }
  };
  struct Output {
    std::string table, topic;
    Number rows, acknowledged, refused;
    template <class V>
    void fields(V& v) const {
      v.field("table", table).field("topic", topic).field("rows", rows).field("acknowledged", acknowledged);
      v.field("refused", refused);
    }
  };
  /// A step of the plan that has state, or has dropped rows.
  struct Step {
    int64_t step = 0;  // its index
    int64_t late = 0, keys = 0, state_bytes = 0;
    Number due_ms;  // the watermark at which it next gives rows
    template <class V>
    void fields(V& v) const {
      v.field("step", step).field("late", late).field("keys", keys).field("state_bytes", state_bytes);
      v.field("due_ms", due_ms);
    }
  };

  std::string id;  // empty: there is no status
  JobState state = JobState::none;
  std::optional<std::string> error;
  std::optional<service::JobWait> wait;
  int64_t attempt = 0;
  std::optional<Broken> broken;
  bool state_lost = false;  // the job cannot continue
  bool state_full = false;  // its state needs more memory
  /// It has thrown, crashed or looped. Any node may write that, and no later status of the same attempt counts.
  bool culprit = false;
  int64_t replacements = 0;  // of the script that runs; see JobDefinition
  bool catching_up = false;
  bool awaits_first_records = false;  // see JobInfo
  std::string name;
  std::optional<BrokerId> node;
  Number since_ms, updated_ms, started_ms, rows_in, rows_out, late, skipped, refused, state_bytes, keys, workers,
      watermark_ms, checkpoints, last_checkpoint_ms, last_checkpoint_bytes, checkpoint_us, emit_p50_us, emit_p99_us;
  Number lookup_keys, lookup_cache_hits, lookup_misses, lookup_wait_ms;
  std::vector<Input> inputs;
  std::vector<Output> outputs;
  std::vector<Step> steps;
  std::vector<std::string> printed;  // the last rows of tables with 'connector' = 'print'
  std::vector<service::JobWarning> warnings;
  service::JobTrendsView trends;
  std::optional<service::JobFilesView> files{};
  std::string held{};  // the attempt of a handover for which it has stopped at a checkpoint
  service::JobProgressView progress{};

  /// Errors: malformed.
  static Result<JobStatus> parse(std::string_view json);
  std::string to_json() const;

  bool is_final() const {
    return state == JobState::finished || state == JobState::failed || state == JobState::handed_over;
  }
  bool waits_for(service::WaitKind kind) const { return wait && wait->kind == kind; }
  service::JobRemedy remedy() const;
  /// Corrects the lag where the runner cannot know it: the job does not run, or an open transaction hides records.
  void count_waiting(const service::PartitionEnds& ends);
  /// Of all inputs.
  Number lag() const;
  /// Of the input that is furthest behind.
  Number lag_ms(WallMillis now) const;
  /// How many rows outside systems have refused, by table.
  std::map<std::string, int64_t> refused_rows() const;

  template <class V>
  void fields(V& v) const {
    v.field("name", name).field("id", id).field("attempt", attempt).field("state", state).field("since_ms", since_ms);
    v.field("catching_up", catching_up).field("error", error).field("broken_record", broken);
    v.field("state_lost", state_lost).field("node", node);
    v.field("updated_ms", updated_ms).field("started_ms", started_ms).field("rows_in", rows_in);
    v.field("rows_out", rows_out).field("late", late).field("skipped", skipped).field("refused", refused);
    v.field("state_bytes", state_bytes).field("keys", keys).field("workers", workers);
    v.field("watermark_ms", watermark_ms).field("inputs", inputs).field("outputs", outputs).field("printed", printed);
    v.field("steps", steps).field("checkpoints", checkpoints).field("last_checkpoint_ms", last_checkpoint_ms);
    v.field("last_checkpoint_bytes", last_checkpoint_bytes).field("checkpoint_us", checkpoint_us);
    v.field("emit_p50_us", emit_p50_us).field("emit_p99_us", emit_p99_us).field("state_full", state_full);
    v.field("trends", trends).field("culprit", culprit).field("awaits_first_records", awaits_first_records);
    v.field("replacements", replacements)
        .field("lookup_keys", lookup_keys)
        .field("lookup_cache_hits", lookup_cache_hits);
    v.field("lookup_misses", lookup_misses).field("lookup_wait_ms", lookup_wait_ms);
    v.field("files", files).field("held", held).field("progress", progress);
    note_fields(v);
  }
  /// The wait and the warnings have two fields each: one with their kinds, and one with plain texts. A text that was
  /// stored without its kind gets the kind `unknown`.
  void note_fields(JsonWriter& out) const;
  void note_fields(JsonFields& in) const;
};

}  // namespace weir::processor::host
