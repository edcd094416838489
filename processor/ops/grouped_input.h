#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processor/keys/group_key.h"
#include "processor/ops/aggregates.h"
#include "processor/ops/operator.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// Prepares the rows of a batch for a GROUP BY over windows: evaluates event times, grouping keys and the arguments of
/// the aggregates.
class GroupedInput {
 public:
  explicit GroupedInput(const WindowAggregateNode& node);

  /// Evaluates a batch, to which the functions below refer.
  void take(const RowBatch& rows, EvalContext& context);
  int64_t time(size_t row) const { return time_->ints[row]; }
  /// The keys of GROUP BY and of the window's PARTITION BY, as bytes, and their GroupTable::hash_of(). A key is
  /// valid until one of another row is read.
  std::string_view key(size_t row) { return keys_.encoded.of(row); }
  uint64_t hash(size_t row) const { return keys_.hashes[row]; }
  std::string_view partition_key(size_t row) { return parts().encoded.of(row); }
  uint64_t partition_hash(size_t row) { return parts().hashes[row]; }
  bool is_taken_back(size_t row) const { return taken_back_ && taken_back_[row]; }
  /// COUNT_LATE() counts this row.
  void mark_late(size_t row) { late_->ints[row] = 1; }
  /// Adds each row to its state, or takes it back; rows with a null state are skipped.
  void update(Aggregates& aggregates, uint64_t* const* states) const;

  const GroupKeyCodec& keys() const { return keys_.codec; }
  const GroupKeyCodec& partition_keys() const { return parts_.codec; }

 private:
  struct KeyColumns {
    explicit KeyColumns(const std::vector<ExprPtr>& exprs);
    void eval(const RowBatch& rows, EvalContext& context);
    GroupKeyCodec codec;
    std::vector<Evaluator> exprs;
    std::vector<const Vector*> columns;
    EncodedKeys encoded;
    std::vector<uint64_t> hashes;
  };
  struct Argument {
    std::optional<Evaluator> expr, filter;
    std::optional<size_t> twin;  // an earlier aggregate with the same argument and filter, which evaluates them
    bool counts_late = false;
    const Vector* values = nullptr;
    const Vector* passes = nullptr;
  };

  void add(Aggregates& aggregates, uint64_t* const* states) const;
  KeyColumns& parts() { return parts_are_keys_ ? keys_ : parts_; }

  std::string time_name_;
  std::optional<Evaluator> time_expr_;  // none for WindowKind::given
  KeyColumns keys_, parts_;
  bool parts_are_keys_;
  std::vector<Argument> arguments_;

  // The current batch.
  size_t size_ = 0;
  const Vector* time_ = nullptr;
  const uint8_t* taken_back_ = nullptr;
  std::optional<Vector> late_;  // if the windows take late rows
};

}  // namespace weir::processor
