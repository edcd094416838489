#pragma once
#include "processor/formats/rows/typed_row.h"
#include "processor/ops/copy_rows.h"
#include "processor/ops/given_values.h"
#include "processor/ops/joins/lookup_table.h"

namespace weir::processor {

/// Gives each row once for each of its matches in a database.
class LookupJoin final : public CopyRows {
 public:
  /// The node and `stats` must outlive it.
  LookupJoin(const PlanNode& node, const Surroundings& around, LookupStats& stats, JournalTape* tape,
             int64_t state_bytes_max);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  void unseen(int port, const UnseenRow& row, EvalContext& context) override;
  void flush(EvalContext& /*context*/) override { table_.end_round(); }
  bool can_expire() const override { return given_.keeps(); }
  void expire() override { given_.expire(*ages_); }
  void checkpoint(StateWriter& out) const override { given_.save(out); }
  bool restore(StateReader& in) override { return given_.load(in); }
  OperatorStats stats() const override { return given_.stats(); }

 private:
  void spread(const RowBatch& rows, EvalContext& context) override;
  void give(const RowBatch& rows, size_t row, bool found);

  const LookupNode& step_;
  std::vector<Evaluator> key_values_;
  const TypedRowWriter key_writer_;
  std::optional<Evaluator> condition_;
  LookupTable table_;
  GivenValues given_;
  std::vector<std::string> keys_;  // by row; empty if a part is NULL
  std::vector<Vector> match_;      // the needed values of one match, at the index of its row
  const size_t width_;             // The rows that it gives have this many columns.
};

}  // namespace weir::processor
