#pragma once
#include "processor/keys/group_table.h"
#include "processor/ops/joins/join_side.h"
#include "processor/ops/window_rows.h"

namespace weir::processor {

/// Joins two inputs on their windows and keys when the window closes. The rows are ordered by key, then as each input
/// gave them. As in SQL, a null in a key equals nothing.
class WindowJoin : public Operator {
 public:
  WindowJoin(const PlanNode& node, int64_t state_bytes_max);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override { sides_[port].prepare(rows, context); }
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override { return std::min(rows_[0].due(), rows_[1].due()); }
  void watermark(int64_t w, EvalContext& context) override;
  void rewind() override { progress_.fired = kNoWatermark; }
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  int64_t fired() const override { return progress_.fired; }
  OperatorStats stats() const override {
    return {progress_.late_rows, progress_.refused_rows, budget_.rows, budget_.bytes};
  }

 private:
  void join(WindowRows::Window w, EvalContext& context);
  void give(const WindowRows::Row* left, const WindowRows::Row* right, int64_t window_end, EvalContext& context) {
    const uint64_t key = GroupTable::hash_of((left ? left : right)->key);
    if (out_.add(key, left ? &left->values : nullptr, right ? &right->values : nullptr, window_end))
      emit(out_.take(), context);
  }

  bool gives_pairs_, semi_;
  WindowColumns window_[2];
  WindowRows::Budget budget_;
  JoinSide sides_[2];
  WindowRows rows_[2];  // the order "n" has those that match nothing: a null in a key equals nothing
  JoinOutput out_;
  EventTimeProgress progress_;
};

}  // namespace weir::processor
