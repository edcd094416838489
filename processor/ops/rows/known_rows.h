#pragma once
#include <string>
#include <unordered_map>
#include <vector>

#include "processor/keys/group_key.h"
#include "processor/keys/sort_key.h"
#include "processor/ops/change_builder.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/operator.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// A table of change events without a key: passes its changes on, but takes back only rows that it has given. A topic
/// may begin in the middle of a table's history, and the operators behind this one rely on knowing each row that goes.
/// Rows are compared by the columns that the job reads, except for METADATA. If only sinks follow, it keeps no rows.
class KnownRows : public Operator {
 public:
  KnownRows(const PlanNode& node, int64_t state_bytes_max);

  void prepare(int /*port*/, const RowBatch& /*rows*/, EvalContext& /*context*/) override {}
  void batch(int port, const RowBatch& rows) override;
  void flush(EvalContext& context) override;
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override { return {0, refused_rows_, std::ssize(rows_), bytes_}; }

 private:
  struct Change {
    std::string values;
    int64_t lane = 0;
    bool taken_back = false, unseen = false;
  };
  static int64_t cost(std::string_view key, std::string_view values) {
    return std::ssize(key) + std::ssize(values) + 100;
  }

  const LatestNode::Memory memory_;
  int64_t bytes_max_;
  KeptColumns kept_;
  std::vector<size_t> compared_;  // columns
  SortKeyEncoder key_encoder_;
  GroupKeyCodec codec_;
  std::unordered_map<std::string, std::vector<std::string>> rows_;  // by those columns; iterated only for checkpoints
  std::vector<Change> changes_;                                     // since the last flush()
  int64_t bytes_ = 0, refused_rows_ = 0;
  ChangeBuilder out_;
  std::vector<uint8_t> scratch_;
};

}  // namespace weir::processor
