#pragma once
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/util/codec.h"
#include "base/util/long_step.h"
#include "processor/expr/evaluator.h"
#include "processor/ops/unseen_row.h"

namespace weir::processor {

class Aggregates;
class KeyAges;

inline constexpr int64_t kNoWatermark = INT64_MIN;
inline constexpr int64_t kEndOfInput = INT64_MAX;

/// The lane of rows that were held back until the watermark released them. Other rows have the lane of the partition
/// that they were read from. Only the order of rows within a lane is fixed.
inline constexpr int64_t kReleasedLane = -1;

/// Up to kBatchRows rows of one lane on their way to the next operator. The memory belongs to the sender and is valid
/// until its next batch.
struct RowBatch {
  Columns columns;
  size_t size = 0;  // row numbers are below this
  Selection rows;   // the rows that count
  int64_t lane = kReleasedLane;
  const int64_t* watermark_before = nullptr;  // by row: the partition's watermark before it; null: no row is late
  const uint64_t* key_hash = nullptr;         // by row: chooses the output's partition; null: the lane does
  const int64_t* time_ms = nullptr;           // by row: the end of its window
  const uint8_t* taken_back = nullptr;        // by row: 1 if it takes back an equal row before it; null: none does
  const uint16_t* record = nullptr;           // by row: the row of the input's batch that it is a copy of; null: none
  std::vector<uint16_t>* late = nullptr;      // gets the rows that no open window takes
};

/// How far an operator has come in event time, and the rows that it did not take.
struct EventTimeProgress {
  int64_t fired = kNoWatermark;  // the last watermark: windows that end at or before fired + 1 have closed
  int64_t late_rows = 0, refused_rows = 0;

  /// The watermark that decides whether row `i` is late.
  int64_t watermark_of(const RowBatch& rows, size_t i) const {
    return rows.watermark_before ? std::max(rows.watermark_before[i], fired) : fired;
  }
  void save(StateWriter& out) const { out.i64(fired), out.i64(late_rows), out.i64(refused_rows); }
  void load(StateReader& in) { fired = in.i64(), late_rows = in.i64(), refused_rows = in.i64(); }
};

struct OperatorStats {
  int64_t late_rows = 0;
  int64_t refused_rows = 0;  // beyond the memory budget; the first one fails the job
  int64_t groups = 0, state_bytes = 0;
  int64_t late_versions = 0;  // of a temporal join; they count from a later time than their own
};

/// One step of a running job, on one thread and without a clock. Its rows, and their order within a lane, depend only
/// on the logs: neither the interleaving of partitions, nor batch boundaries, nor restarts may change them.
///
/// Rows arrive in two steps, so that a record that breaks the job does so before any operator has changed: first every
/// operator that the batch reaches evaluates its expressions in prepare(), then batch() takes the same rows.
class Operator {
 public:
  virtual ~Operator() = default;
  /// Sends the rows also to input `port` of `next`, which must outlive this operator.
  void connect(Operator& next, int port) { next_.push_back({&next, port}); }

  /// A failing row is reported in `context`; the state has not changed then, so the same rows can come again without
  /// it.
  virtual void prepare(int port, const RowBatch& rows, EvalContext& context) = 0;
  /// Takes the rows of the last prepare() on this port.
  virtual void batch(int port, const RowBatch& rows) = 0;

  /// Takes the deletion of a row that it was never given. Comes during flush() of an operator before it.
  virtual void unseen(int /*port*/, const UnseenRow& /*row*/, EvalContext& /*context*/) {}

  /// The smallest watermark at which rows will be released, if no more rows arrive.
  virtual int64_t due() const { return kEndOfInput; }
  /// The step from one window to the next, if the one that is due has taken rows of closed ones; else 0.
  virtual int64_t late_window_ms() const { return 0; }
  /// Sends the rows that the watermark `w` releases. It holds for all inputs, and never skips a due().
  virtual void watermark(int64_t /*w*/, EvalContext& /*context*/) {}

  /// Lets the watermark begin again, for the job's clock when it goes back. Precondition: nothing is due.
  virtual void rewind() {}

  /// True while rows that the last watermark has released are still to be sent, with resume(): a window may have more
  /// groups than fit into memory. Nothing else is called until then.
  virtual bool busy() const { return false; }
  /// Sends a batch of them.
  virtual void resume(EvalContext& /*context*/) {}

  /// Called when the records that have arrived so far were taken. Sends rows that wait for neither a time nor a window.
  virtual void flush(EvalContext& /*context*/) {}

  /// Only the final table matters, and no checkpoint will be taken. So flush() may keep the changes of the operator's
  /// table until stop_holding_changes(). Called before the first row.
  virtual void hold_changes() {}
  virtual void stop_holding_changes() {}

  /// Called before checkpoint(): brings the state on disk up to date, if there is one.
  virtual void write_back() {}
  /// Sends the present results of windows that are still open, if the plan asks for early rows.
  virtual void early(EvalContext& /*context*/) {}

  /// Whether 'table.exec.state.ttl' holds for its state, as it does for that of Flink's operator.
  virtual bool can_expire() const { return false; }
  /// From here on, the operator notes in `ages` when it writes a key.
  void age_by(KeyAges& ages) { ages_ = &ages; }
  /// Removes the keys that have expired, without giving or taking back rows. Called only after flush().
  virtual void expire() {}

  virtual void checkpoint(StateWriter& /*out*/) const {}
  /// Called when the checkpoint is durable.
  virtual void commit() {}
  /// Those of a GROUP BY that can continue with other ones (Aggregates::expect_stored()); otherwise null.
  virtual Aggregates* aggregates() { return nullptr; }
  /// Needs a fresh operator. False: the bytes are not a valid state of this operator.
  virtual bool restore(StateReader& in) { return in.ok(); }

  virtual OperatorStats stats() const { return {}; }
  /// If it holds rows until their window closes: EventTimeProgress::fired.
  virtual int64_t fired() const { return kNoWatermark; }
  /// The earliest start of an open session. Takes a pass over the state.
  virtual int64_t oldest_session() const { return kEndOfInput; }

 protected:
  void prepare_next(const RowBatch& rows, EvalContext& context) {
    stop_if_overdue();
    for (const Edge& e : next_) {
      context.watermark_before = rows.watermark_before;
      e.to->prepare(e.port, rows, context);
    }
  }
  void batch_next(const RowBatch& rows) {
    for (const Edge& e : next_) e.to->batch(e.port, rows);
  }
  /// Both steps at once, for rows that the watermark has released. After a failure the rows are dropped. Clears the
  /// context's arena, because one step may give any number of batches.
  void emit(const RowBatch& rows, EvalContext& context) {
    if (context.failed) return stop_if_overdue();
    prepare_next(rows, context);
    if (!context.failed) batch_next(rows);
    context.arena.clear();
  }
  /// For rows that are prepared a second time in batch(). Only a stamp, a lookup or a user's function can make them
  /// fail then, when it is too late to leave a row out.
  static void expect_no_failure(const EvalContext& context) {
    if (context.failed) throw std::runtime_error(context.failure);
  }
  void emit_unseen(const UnseenRow& row, EvalContext& context) {
    stop_if_overdue();
    for (const Edge& e : next_)
      if (!context.failed) e.to->unseen(e.port, row, context);
  }

  KeyAges* ages_ = nullptr;  // null: the state is kept for ever

 private:
  struct Edge {
    Operator* to;
    int port;
  };
  std::vector<Edge> next_;
};

}  // namespace weir::processor
