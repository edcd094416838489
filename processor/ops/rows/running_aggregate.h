#pragma once
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "processor/ops/change_builder.h"
#include "processor/ops/group_states.h"
#include "processor/ops/grouped_input.h"
#include "processor/ops/operator.h"
#include "processor/ops/result_rows.h"

namespace weir::processor {

/// GROUP BY without a window: each group has one row, which is given again when it has changed. How often depends on
/// how the records arrive, so the rows only suit a table with a primary key, where the last one counts.
///
/// If rows can be taken back, or somebody needs to know the row that a changed one replaces, the results that a group
/// had at the last flush() are kept until the next one. A group that has lost its last row is freed.
class RunningAggregate : public Operator {
 public:
  RunningAggregate(const PlanNode& node, int64_t state_bytes_max, DiskState* disk = nullptr);
  /// False if the operator has to know whether a group is new, which a disk does not tell.
  static bool can_use_disk(const PlanNode& node);
  ~RunningAggregate() override { groups_.drop(table_); }
  /// Gives changes in the order of their records instead of their keys, for a table in which the last of them counts.
  void keep_order() { keeps_order_ = true; }

  void prepare(int /*port*/, const RowBatch& rows, EvalContext& context) override { input_.take(rows, context); }
  void batch(int port, const RowBatch& rows) override;
  void flush(EvalContext& context) override;
  void hold_changes() override { holds_ = !ages_ && !over_changes_; }
  void stop_holding_changes() override;
  void write_back() override { groups_.write_back(table_); }
  bool can_expire() const override { return true; }
  void expire() override;
  Aggregates* aggregates() override { return &groups_.aggregates(); }
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override { return {0, refused_rows_, groups_.groups(), groups_.bytes()}; }

 private:
  /// The results as bytes; none if the group has no row.
  using Results = std::optional<std::string_view>;

  uint64_t* group_of(size_t row);
  bool is_empty(const uint64_t* state) const;
  void free_emptied();
  void remember(uint64_t* state, bool is_new);
  Results results_of(const uint64_t* state);
  void flush_changes(EvalContext& context);
  void give(const uint64_t* state, std::string_view results, bool taken_back, EvalContext& context);

  bool takes_back_, over_changes_, keeps_order_ = false;
  bool holds_ = false;  // no group has been given, and changes are not followed
  GroupedInput input_;
  GroupStates groups_;
  ResultRows results_;
  GroupTable table_;
  bool gives_all_ = false;          // with the next flush(), because their changes were held
  std::vector<uint64_t*> changed_;  // since the last flush(); may repeat
  int64_t refused_rows_ = 0;
  std::vector<uint64_t*> states_;  // one for each row of a batch

  // Only if changes are followed.
  std::unordered_map<uint64_t*, Results> before_;   // at the last flush(), of groups that changed since
  std::unordered_map<uint64_t*, size_t> arrivals_;  // with keep_order(): the number of the row that changed them last
  size_t arrived_ = 0;
  Arena before_bytes_;
  std::vector<size_t> leaving_;  // the rows of the batch that are taken out of their groups
  size_t emptied_ = 0;           // groups, since free_emptied()
  GroupKeyCodec result_codec_;
  std::vector<Vector> result_;  // of one row
  std::vector<uint8_t> scratch_;
  ChangeBuilder out_;
};

}  // namespace weir::processor
