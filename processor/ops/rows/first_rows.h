#pragma once
#include <map>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "processor/keys/group_key.h"
#include "processor/ops/change_builder.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/operator.h"
#include "processor/ops/row_keys.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// The first rows of each partition: LIMIT, and ROW_NUMBER() = 1 by time. As a row is never taken back, the first one
/// by event time comes when the watermark has passed it.
class FirstRows : public Operator {
 public:
  FirstRows(const PlanNode& node, int64_t state_bytes_max);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  void flush(EvalContext& context) override;
  int64_t due() const override { return waiting_.empty() ? kEndOfInput : waiting_.begin()->first.first + 1; }
  void watermark(int64_t w, EvalContext& context) override;
  bool can_expire() const override { return true; }
  void expire() override;
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override {
    return {progress_.late_rows, progress_.refused_rows, static_cast<int64_t>(keys_.size()), bytes_};
  }

 private:
  /// A row that the watermark has not passed.
  struct Waiting {
    int64_t lane;
    std::string values;
  };
  /// By key: how many rows were there, or the time of the one that waits.
  struct Seen {
    int64_t rows = 0, time = 0;
  };
  static int64_t cost(const std::string& key) { return static_cast<int64_t>(key.size()) + 80; }
  Seen* seen(const std::string& key);
  void take_by_time(size_t i, const RowBatch& rows, const std::vector<const Vector*>& columns);
  void give(const std::string& key, const std::string& values, EvalContext& context);

  const FirstRowsNode node_;
  int64_t bytes_max_;
  RowKeys partition_;
  std::optional<Evaluator> time_;
  const Vector* times_ = nullptr;  // of the current batch
  KeptColumns kept_;
  GroupKeyCodec codec_;
  std::unordered_map<std::string, Seen> keys_;                  // never iterated but for checkpoints
  std::map<std::pair<int64_t, std::string>, Waiting> waiting_;  // by time and key
  std::vector<std::pair<std::string, std::string>> ready_;      // since the last flush(): keys and values
  EventTimeProgress progress_;
  int64_t bytes_ = 0;
  ChangeBuilder out_;
  std::vector<uint8_t> scratch_;
};

}  // namespace weir::processor
