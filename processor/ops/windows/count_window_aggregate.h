#pragma once
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "processor/ops/frame.h"
#include "processor/ops/grouped_input.h"
#include "processor/ops/operator.h"
#include "processor/ops/result_rows.h"

namespace weir::processor {

/// GROUP BY over windows that have a number of rows (TUMBLE_ROWS, HOP_ROWS), separately for each PARTITION BY key. The
/// rows come in the order of their event times, with their numbers within the key. Each pane holds `slide` rows; a
/// window is a run of panes, and is sent at the time of its last row.
class CountWindowAggregate : public Operator {
 public:
  CountWindowAggregate(const WindowAggregateNode& node, int64_t state_bytes_max);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override { return closed_.empty() ? kEndOfInput : closed_.front().end - 1; }
  void watermark(int64_t w, EvalContext& context) override;
  Aggregates* aggregates() override { return &aggregates_; }
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override { return {0, refused_rows_, groups_, state_bytes()}; }

 private:
  using Groups = std::map<std::string, OwnedState, std::less<>>;
  /// Some rows, from the time of the first to behind that of the last.
  struct Window {
    int64_t start = 0, end = 0;
    Groups groups;
  };
  struct Partition {
    std::deque<Window> panes;  // the last one may have fewer rows
    size_t ended = 0;          // panes at the front that have been the last of a window
  };
  using Partitions = std::map<std::string, Partition, std::less<>>;

  /// Null if the memory budget is exhausted.
  uint64_t* find_or_add(Groups& groups, std::string_view key);
  void add_to(Window& window, const Window& pane);
  void close(Partitions::iterator partition);
  void forget(const Groups& groups);
  int64_t group_cost(std::string_view key) const;
  int64_t state_bytes() const { return groups_bytes_ + aggregates_.external_bytes(); }

  int64_t slide_;
  size_t panes_;  // of a window
  int64_t state_bytes_max_;
  Aggregates aggregates_;
  GroupedInput input_;
  Evaluator number_;
  ResultRows results_;
  Partitions partitions_;
  std::deque<Window> closed_;  // since the last watermark
  int64_t refused_rows_ = 0, groups_ = 0, groups_bytes_ = 0;
  std::vector<uint64_t*> states_;    // one for each row of a batch
  const Vector* numbers_ = nullptr;  // of the current batch
};

}  // namespace weir::processor
