#pragma once
#include <string>
#include <vector>

#include "processor/ops/batch_builder.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/operator.h"
#include "processor/ops/row_keys.h"
#include "processor/ops/window_rows.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// Numbers the rows of each window and PARTITION BY key when the window closes: Top-N and deduplication. Rows that are
/// equal under ORDER BY keep the order of the logs, but of several newest ones Flink keeps the last.
class WindowRank : public Operator {
 public:
  WindowRank(const PlanNode& node, int64_t state_bytes_max);
  /// For a deduplication by event time: the last of equal rows comes first. Call before any row comes.
  void prefer_last() { prefer_last_ = true; }

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override { return rows_.due(); }
  void watermark(int64_t w, EvalContext& context) override;
  void rewind() override { progress_.fired = kNoWatermark; }
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  int64_t fired() const override { return progress_.fired; }
  OperatorStats stats() const override {
    return {progress_.late_rows, progress_.refused_rows, budget_.rows, budget_.bytes};
  }

 private:
  void trim(WindowRows::Window window);

  RankKind kind_;
  WindowColumns window_;
  int64_t limit_;
  RowKeys partition_, order_;
  KeptColumns kept_;
  bool number_needed_, prefer_last_ = false;
  WindowRows::Budget budget_;
  WindowRows rows_;
  BatchBuilder out_;
  EventTimeProgress progress_;
};

}  // namespace weir::processor
