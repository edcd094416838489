#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "processor/ops/batch_builder.h"
#include "processor/ops/operator.h"
#include "processor/ops/row_keys.h"
#include "processor/ops/rows/pattern_matcher.h"
#include "processor/ops/window_rows.h"

namespace weir::processor {

/// MATCH_RECOGNIZE. The watermark brings the rows into the order of their times, in which a PatternMatcher sees them.
/// A partition has a state only while one of its runs is open.
class MatchRows : public Operator {
 public:
  MatchRows(const PlanNode& node, int64_t state_bytes_max);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override;
  void watermark(int64_t w, EvalContext& context) override;
  void rewind() override { progress_.fired = kNoWatermark; }
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override;

 private:
  using Partitions = std::map<std::string, PatternMatcher::Partition, std::less<>>;

  /// Lets a partition take a row of this time or, without one, see that the time has come.
  void visit(std::string_view key, int64_t time, const WindowRows::Row* row, EvalContext& context);
  void enter(const Partitions::value_type& partition);
  void give(const std::vector<Vector>& terms);
  void send();

  std::vector<bool> needed_;
  Evaluator time_;
  RowKeys partition_, order_;
  std::vector<Evaluator> values_;
  PatternMatcher matcher_;
  WindowRows::Budget budget_;
  WindowRows rows_;  // ahead of the watermark, by time
  Partitions partitions_;
  std::set<std::pair<int64_t, std::string_view>> deadlines_;  // PatternMatcher::due() and the key
  BatchBuilder out_;
  Arena texts_;  // Holds the texts of `out_`.
  EventTimeProgress progress_;

  // These belong to the current batch.
  const Vector* times_ = nullptr;
  std::vector<const Vector*> columns_;
  // While visit() runs.
  std::string_view key_;
  int64_t now_ = 0;
  EvalContext* context_ = nullptr;
};

}  // namespace weir::processor
