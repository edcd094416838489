#pragma once
#include <map>
#include <optional>
#include <string>
#include <unordered_map>

#include "processor/keys/group_key.h"
#include "processor/keys/sort_key.h"
#include "processor/ops/change_builder.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/operator.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// A table whose records replace each other: keeps the last row of each key. A row that takes one back names it by its
/// key alone. Changes are given once for all records that arrive together. For a plain copy, it keeps rows only
/// until then, and every deletion is that of an unseen row.
class LatestRows : public Operator {
 public:
  LatestRows(const PlanNode& node, int64_t state_bytes_max);

  /// Fails a row with an unavailable value (unavailable_values.h), unless the old row is known.
  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  void flush(EvalContext& context) override;
  bool can_expire() const override { return true; }
  void expire() override;
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override { return {0, refused_rows_, static_cast<int64_t>(rows_.size()), bytes_}; }

 private:
  /// What has happened to a key since the last flush().
  struct Change {
    std::optional<std::string> before;  // the row that was kept
    std::optional<std::string> unseen;  // if there was none: what the first deletion tells of its row
    bool began_with_deletion = false;
    bool tells_only_key = false;  // `unseen` has the values of the new row
  };
  static int64_t cost(const std::string& key, std::string_view values) {
    return static_cast<int64_t>(key.size() + values.size()) + 100;
  }
  void give(const std::string& key, const std::string& values, bool taken_back, EvalContext& context);
  void give_unseen(const std::string& key, const std::string& values, UnseenRow::Kind kind, EvalContext& context,
                   bool only_key = false);
  std::vector<const Vector*> key_of(const RowBatch& rows) const;
  bool lacks_values(const std::vector<const Vector*>& values, size_t row) const;
  /// The encoded row `next` with the values of `old` in place of its unavailable ones.
  std::string_view completed(const std::string& next, const std::string& old);
  void flush_unseen(EvalContext& context);

  std::vector<int> key_, metadata_;
  const LatestNode::Memory memory_;
  bool takes_back_;
  int64_t bytes_max_;
  SortKeyEncoder key_encoder_;
  KeptColumns kept_;
  GroupKeyCodec codec_;
  std::unordered_map<std::string, std::string> rows_;  // by key; never iterated but for checkpoints
  std::map<std::string, Change> changed_;
  int64_t bytes_ = 0, refused_rows_ = 0;
  ChangeBuilder out_;
  std::vector<uint8_t> scratch_;
};

}  // namespace weir::processor
