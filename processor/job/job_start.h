#pragma once
#include "processor/job/checkpoint_writer.h"

namespace weir::processor {

/// Decides where a job begins: at its last checkpoint, at a savepoint, or where its tables say. It then compares that
/// with the present inputs and outputs. Whatever it decides is durable before the first record is read.
class JobStart {
 public:
  JobStart(RunContext& run, CheckpointStore& store, InputReader& inputs, OutputWriter& outputs,
           CheckpointWriter& checkpoints)
      : run_(run), store_(store), inputs_(inputs), outputs_(outputs), checkpoints_(checkpoints) {}

  /// Ends in on_started(), on_checkpoint() or a failure.
  void start();
  bool state_lost() const { return state_lost_; }
  /// The savepoint names drafts in a folder that this job does not write to.
  bool leaves_drafts() const { return leaves_drafts_; }

 private:
  /// The last checkpoint or a savepoint, as it comes from the store.
  struct Stored {
    Buffer bytes;
    std::string job_id;                   // that wrote it
    std::optional<CompiledJob> writer{};  // For a savepoint, this is the job that wrote it.
    PartList list{};
    std::vector<Buffer> parts{};  // Holds the parts of the state that have been read so far.
    int64_t part_bytes = 0;
    size_t files = 0;       // that were restored
    size_t file_parts = 0;  // This many parts of the next file have been restored.
  };

  void read_checkpoint();
  void continue_replaced_script(Buffer checkpoint);
  void read_savepoint(const std::string& name);
  void begin_with(Stored stored);
  void read_parts();
  Status take_part(Buffer part);
  Status restore();
  void describe_inputs();
  void describe_input(size_t input);
  void finish();

  RunContext& run_;
  CheckpointStore& store_;
  InputReader& inputs_;
  OutputWriter& outputs_;
  CheckpointWriter& checkpoints_;
  std::unique_ptr<Stored> stored_;  // until it is restored
  bool restored_ = false, state_lost_ = false, leaves_drafts_ = false;
  size_t awaited_ = 0;  // inputs
};

}  // namespace weir::processor
