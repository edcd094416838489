#pragma once
#include "processor/job/input_reader.h"
#include "processor/job/output_writer.h"
#include "processor/state/checkpoint_parts.h"

namespace weir::processor {

/// Decides when a job's state is stored. A snapshot is taken at once, and written as a checkpoint when the sink has
/// acknowledged all rows before it. There is one at a time, and it ends when the outputs have published what it covers.
class CheckpointWriter {
 public:
  /// Parts get ids from `first_part` on.
  CheckpointWriter(RunContext& run, CheckpointStore& store, InputReader& inputs, OutputWriter& outputs,
                   uint64_t first_part)
      : run_(run), store_(store), inputs_(inputs), outputs_(outputs), next_part_(first_part) {}

  /// Gives the core, the inputs and the outputs the state of a checkpoint, or of a savepoint that `writer` has taken.
  Status restore(ConstBytes bytes, PartSource& parts, const CompiledJob* writer);
  /// Takes checkpoints for as long as the job runs.
  void take_regularly();
  /// Takes one now, if that is possible and there is a reason.
  void take();
  /// Takes one in any case. Precondition: not busy().
  void take_snapshot();
  void write_if_covered();
  void savepoint(std::function<void(Status)> done);
  /// Lets the next snapshot publish all rows. is_closing() until it has.
  void close_outputs() { closes_next_ = outputs_.commits().has_files(); }
  bool is_closing() const { return closes_next_ || (snapshot_ && snapshot_->closes); }
  /// Answers the savepoints that wait.
  void abandon(const Error& why);

  bool busy() const { return snapshot_.has_value(); }
  bool writing() const { return writing_; }
  bool savepoint_waits() const { return !next_savepoints_.empty(); }
  Duration last_duration() const { return last_duration_; }
  void add_to(JobInfo& info) const;

 private:
  struct Snapshot {
    Buffer bytes;  // behind the list of parts
    PartList parts;
    std::vector<NewParts::Part> missing;  // parts that the store does not have yet
    std::vector<int64_t> rows;            // OutputWriter::emitted()
    MonoTime taken;
    bool last = false;  // the job has finished
    int64_t bytes_written = 0;
    bool closes = false;
    bool prepared = false;  // the outputs' notes are ready to be written
  };
  void write_from(size_t part);
  void on_written(const Status& written);
  void on_notes();
  void on_published();

  RunContext& run_;
  CheckpointStore& store_;
  InputReader& inputs_;
  OutputWriter& outputs_;
  std::optional<Snapshot> snapshot_;
  bool writing_ = false, closes_next_ = false;
  MonoTime part_began_;
  PartList stored_parts_;  // The last durable checkpoint has these parts.
  uint64_t next_part_;
  std::vector<std::function<void(Status)>> savepoints_, next_savepoints_;  // wait for this snapshot; for the next
  WallMillis last_ms_ = 0;
  int64_t last_bytes_ = 0, count_ = 0;
  Duration last_duration_{};
  io::Timer timer_{[this] {
    take();
    take_regularly();
  }};
};

}  // namespace weir::processor
