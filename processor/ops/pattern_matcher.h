#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "processor/expr/evaluator.h"
#include "processor/ops/aggregates.h"
#include "processor/ops/group_key.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// Follows the pattern of a MATCH_RECOGNIZE through the rows of its partitions, one row at a time.
///
/// Every row may begin a run, and a run forks wherever several steps could take the next row. A run that has reached
/// the end of the pattern is given when no earlier one is open; AFTER MATCH SKIP then ends those that begin too early.
class PatternMatcher {
 public:
  /// Consecutive rows of a partition that the pattern takes so far.
  struct Run {
    int64_t first = 0, time = 0;  // the number and the time of its first row
    std::vector<int64_t> taken;   // by step, up to the one that took the last row: how many
  };
  struct Partition {
    int64_t first = 0;             // the number of rows[0]
    std::deque<std::string> rows;  // MatchNode::values, from the beginning of the earliest run
    std::vector<Run> open, found;  // heaps, with the earliest first
    int64_t row_bytes = 0;
  };
  /// Takes the terms of a match, which are row 0 of the vectors.
  using Give = std::function<void(const std::vector<Vector>&)>;

  PatternMatcher(const PlanNode& node, Give give);

  void take(Partition& partition, std::string_view values, int64_t time, EvalContext& context);
  /// Ends the runs that WITHIN allows no row of this time.
  void expire(Partition& partition, int64_t time, EvalContext& context);
  /// When expire() has something to do; kEndOfInput: never.
  int64_t due(const Partition& partition) const;
  int64_t bytes(const Partition& partition) const;
  const GroupKeyCodec& codec() const { return codec_; }

  static void save(const Partition& partition, StateWriter& out);
  bool load(Partition& partition, StateReader& in) const;

 private:
  /// The rows that terms are about: those of a run and, in a condition, the new one as a row of the step `candidate`.
  struct View {
    const Partition& partition;
    const Run& run;
    std::optional<size_t> candidate;
  };
  struct Condition {
    std::optional<Evaluator> evaluator;
    std::vector<int> terms;
  };
  struct Aggregate {
    std::unique_ptr<Aggregates> kernel;
    std::optional<Evaluator> argument;
  };

  void fork(Partition& partition, const Run& run, std::vector<Run>& open, EvalContext& context);
  bool meets(const View& view, EvalContext& context);
  void settle(Partition& partition, EvalContext& context);
  int64_t next_start(const Run& match, EvalContext& context) const;
  void compute(size_t term, const View& view, EvalContext& context);
  void aggregate(size_t term, std::deque<std::string>::const_iterator row, size_t rows, EvalContext& context);
  /// The number of the first row that a step has taken, and how many it has.
  static std::pair<int64_t, int64_t> taken_by(int step, const Run& run);

  MatchNode node_;
  std::vector<bool> needed_;  // by term
  Give give_;
  GroupKeyCodec codec_;
  size_t last_required_ = 0;           // the steps behind this one may stay without rows
  std::vector<Condition> conditions_;  // by step
  std::vector<Aggregate> aggregates_;  // by term
  std::vector<Vector> values_, terms_;
  Columns value_columns_, term_columns_;
  Arena texts_;  // that terms_ point to
  int64_t now_ = 0;
};

/// Strings are copied into `texts`.
void copy_value(const Vector& from, size_t row, Vector& to, size_t to_row, Arena& texts);

}  // namespace weir::processor
