#pragma once
#include <vector>

#include "processor/ops/operator.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// The part that operators share which give each row any number of times, with more columns in each copy.
/// What follows decides which rows are late: those of which it takes no copy.
class CopyRows : public Operator {
 public:
  void batch(int port, const RowBatch& rows) override;

 protected:
  /// The first `inputs` columns of the node are those of its input.
  CopyRows(const PlanNode& node, size_t inputs);

  /// Calls copy() for each row that the batch becomes. It runs once for prepare() and once for batch().
  virtual void spread(const RowBatch& rows, EvalContext& context) = 0;
  /// To be called at the end of prepare().
  void prepare_copies(const RowBatch& rows, EvalContext& context) { run(rows, context, false); }
  /// Gives the copies of an unseen row.
  void copy_unseen(const UnseenRow& row, EvalContext& context);

  /// Ends a copy of row `row`, whose added columns were set at index next().
  void copy(size_t row, int64_t time_ms);
  size_t next() const { return size_; }
  /// Column `column` behind those of the input.
  Vector& added(size_t column) { return added_[column]; }
  void set_added(size_t column, const Vector& from, size_t row);

 private:
  void run(const RowBatch& rows, EvalContext& context, bool for_good);
  void send();
  void settle_late();

  size_t inputs_;
  std::vector<size_t> kept_;  // the input's columns that the output needs
  std::vector<Vector> columns_, added_;
  std::vector<int64_t> watermark_before_, time_ms_;
  std::vector<uint64_t> key_hash_;
  std::vector<uint16_t> source_;  // by row: the row that it is a copy of
  std::vector<uint16_t> record_;
  std::vector<uint8_t> taken_back_;
  size_t size_ = 0;
  EvalContext again_;

  // While spread() runs.
  const RowBatch* in_ = nullptr;
  const UnseenRow* unseen_ = nullptr;  // instead of `in_`
  EvalContext* context_ = nullptr;
  bool for_good_ = false;
  bool tells_late_ = false;
  std::vector<uint16_t> late_;  // copies
  std::vector<int32_t> open_;   // by row, if tells_late_: its copies that are not late; kNoCopy: it has none
  static constexpr int32_t kNoCopy = -1;
};

}  // namespace weir::processor
