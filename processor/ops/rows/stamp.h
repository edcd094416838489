#pragma once
#include <array>

#include "processor/functions/stamped.h"
#include "processor/ops/given_values.h"
#include "processor/ops/surroundings.h"

namespace weir::processor {

/// Adds the time, a seed and a number to each row.
class Stamp final : public Operator {
 public:
  Stamp(const PlanNode& node, std::function<WallMillis()> clock, uint64_t seed, JournalTape* tape,
        int64_t state_bytes_max);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  void unseen(int port, const UnseenRow& row, EvalContext& context) override;
  bool can_expire() const override { return given_.keeps(); }
  void expire() override { given_.expire(*ages_); }
  void checkpoint(StateWriter& out) const override { given_.save(out); }
  bool restore(StateReader& in) override { return given_.load(in); }
  OperatorStats stats() const override { return given_.stats(); }

 private:
  struct Value {
    int64_t time = 0, seed = 0;
  };
  const std::function<WallMillis()> clock_;
  const bool numbered_;
  Value value_;  // New rows get this value.
  uint64_t own_number_ = 0;
  uint64_t& next_number_;             // that of the tape, if there is one
  std::optional<size_t> failed_row_;  // The last prepare() failed at this row.
  std::vector<size_t> gaps_;          // a number is skipped before each of these rows
  GivenValues given_;
  std::array<Vector, kStampColumns> columns_;
  RowBatch out_;
};

}  // namespace weir::processor
