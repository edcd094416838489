#pragma once
#include <cstdint>
#include <vector>

#include "processor/ops/batch_builder.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/operator.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// Stands between a UNION ALL that reads one input several times and an operator to which the order of a lane matters.
/// Each branch sends its rows of a whole batch at once. This operator holds them until the batch ends, and passes them
/// on record by record, as they would have come if each record were a batch. It has no state between batches.
class RecordOrder : public Operator {
 public:
  /// `node` is the step whose rows it takes.
  explicit RecordOrder(const PlanNode& node);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  void unseen(int /*port*/, const UnseenRow& row, EvalContext& context) override { emit_unseen(row, context); }
  /// Sends the rows that all branches have made of the input's batch `records`, and adds to its late records.
  void release(const RowBatch& records);

 private:
  struct Row {
    size_t place;  // in `pages_`
    int64_t watermark_before;
    uint16_t record;
    uint8_t taken_back;
    bool is_copy;  // A record is late only if all its copies are; see CopyRows.
    bool is_late = false;
  };
  void send(size_t from, size_t end, const RowBatch& records);
  void report_late(std::vector<uint16_t>& late) const;

  KeptColumns kept_;
  std::vector<Row> rows_;
  std::vector<std::vector<Vector>> pages_;  // the kept columns, for kBatchRows rows each
  Arena texts_;
  BatchBuilder out_;
  std::vector<int64_t> watermark_before_;
  std::vector<uint8_t> taken_back_;
  std::vector<uint16_t> late_;
  EvalContext again_;
};

}  // namespace weir::processor
