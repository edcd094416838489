#pragma once
#include <map>

#include "processor/job/journal_writer.h"

namespace weir::processor {

/// The outputs of a job that take part in its checkpoints, in two phases: they make a snapshot's rows durable, and show
/// them once the checkpoint is. A host that can no longer store checkpoints therefore publishes nothing.
class OutputCommits {
 public:
  OutputCommits(RunContext& run, Sink& sink, JournalWriter& journal);
  bool empty() const { return outputs_.empty(); }
  bool has_files() const;

  /// Takes a piece of the note that a checkpoint, or a savepoint of `writer`, has for one of its outputs. False: this
  /// job does not write there.
  bool restore(size_t output, ConstBytes piece, const CompiledJob* writer);
  /// Sends barriers behind the rows so far. `done` is called when notes() are those of the barriers.
  void prepare(bool closes, bool last, const std::function<void()>& done);
  /// Tells the outputs that notes() are durable. `changed`: there are new ones to store.
  void publish(const std::function<void(bool changed)>& done);
  /// The key is the number of the output.
  const std::map<size_t, SinkNote>& notes() const { return notes_; }
  /// Whether a barrier could publish something, even if no record was read since the last one.
  bool is_due() const;

 private:
  struct Output {
    size_t index;
    std::optional<size_t> restored_from{};
    // As of the last barrier:
    int64_t rows = -1, watermark = INT64_MIN;
    PreparedOutput prepared{};
  };
  const OutputPlan& plan(const Output& output) const { return run_.job->outputs[output.index]; }
  int64_t watermark(const Output& output) const;
  void end_run(const Error& error);

  RunContext& run_;
  Sink& sink_;
  JournalWriter& journal_;
  std::vector<Output> outputs_;
  std::map<size_t, SinkNote> notes_;
  size_t awaited_ = 0;          // outputs
  WallMillis prepared_ms_ = 0;  // the time of the last barrier
};

}  // namespace weir::processor
