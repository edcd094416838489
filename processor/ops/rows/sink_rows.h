#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "processor/formats/tables/table_writer.h"
#include "processor/ops/operator.h"
#include "processor/plan/plan.h"
#include "processor/sink.h"

namespace weir::processor {

class JournalTape;
class UndoNotes;

/// The rows of all outputs that have not been taken yet.
struct ReadyRows {
  std::vector<OutputRow> rows;
  std::vector<std::string> spare_values;  // of rows that were sent: reusing one is cheaper than to allocate
  /// If set, SinkRows::batch() calls it once kBatchRows rows are ready, and it may take them. A watermark can release
  /// far more rows than the processor's cache holds.
  std::function<void()> on_batch;
};

/// The end of a pipeline: encodes rows, numbers them and appends them to `ready`.
///
/// Rows that take others back delete by key. They wait for flush(), as the row that replaces them often follows at
/// once: only the last change of a key is written. If several rows of the query may have one key (`merges`), all rows
/// are kept, and the last one that is left is written. A table that logs changes gets each as a row.
///
/// Rows whose order depends on how records arrived have a lane of their own, and the hash of their contents as that of
/// their key (sink.h).
class SinkRows : public Operator {
 public:
  SinkRows(const SinkNode& node, const Table& table, int64_t state_bytes_max, ReadyRows& ready);
  ~SinkRows() override;

  /// For a job whose release did not enforce NOT NULL.
  void accept_nulls() { writer_.accept_nulls(); }
  /// While set, the order of the rows depends on how records arrive, whatever the plan says.
  void set_rows_come_at_once(bool on) { unordered_ = on || node_.unordered; }
  void prepare(int /*port*/, const RowBatch& rows, EvalContext& context) override {
    writer_.check(rows.columns.at, rows.rows, context);
  }
  void batch(int port, const RowBatch& rows) override;
  void unseen(int port, const UnseenRow& row, EvalContext& context) override;
  void flush(EvalContext& context) override;
  bool can_expire() const override { return node_.merges && !node_.keeps_equal; }
  void expire() override;
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override { return {0, refused_rows_, static_cast<int64_t>(kept_.size()), bytes_}; }

  /// From here on, notes what the table had for each key that is written. See UndoNotes, also for the next two.
  void note_undo(JournalTape& tape);
  bool load_undo();
  void undo();
  /// Numbers a row that does not come from an operator and appends it to `ready`.
  void put(OutputRow row);

  /// The sequence of the lane's last row.
  int64_t sequence(int64_t lane) const;
  /// The rows of all lanes.
  int64_t rows() const;
  /// Treats the lane's rows up to `sequence` as already written.
  void skip_to(int64_t lane, int64_t sequence);

 private:
  void encode(const RowBatch& rows, size_t i, OutputRow& row);
  void note_old_rows(const RowBatch& rows, const std::vector<OutputRow>& encoded);
  void merge(OutputRow& row);
  void log_merged(const RowBatch& rows, size_t i);
  void check_conflict(const std::string& key, EvalContext& context) const;
  void number_equal(OutputRow& row);

  const SinkNode node_;
  bool unordered_ = node_.unordered;
  int64_t bytes_max_;
  TableWriter writer_;
  ReadyRows& ready_;
  std::vector<size_t> key_columns_;       // of the PRIMARY KEY, if rows are found by it
  std::vector<Vector> nulls_;             // by column, for what is unknown of an unseen row
  size_t value_size_ = 0;                 // room for the next value: most are about as long as the last one
  std::map<int64_t, int64_t> sequences_;  // by lane
  std::vector<OutputRow> changes_;        // since the last flush()
  // The values of all rows by key, if several may have the same; never iterated but for checkpoints.
  std::unordered_map<std::string, std::vector<std::string>> kept_;
  int64_t bytes_ = 0, refused_rows_ = 0;
  std::unique_ptr<UndoNotes> undo_;  // may be null
};

}  // namespace weir::processor
