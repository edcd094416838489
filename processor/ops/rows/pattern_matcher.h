#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "processor/expr/evaluator.h"
#include "processor/keys/group_key.h"
#include "processor/ops/frame.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// Follows the pattern of a MATCH_RECOGNIZE through the rows of its partitions, one row at a time.
///
/// Every row may begin a run, and a run forks wherever several steps could take the next row. A run that has reached
/// the end of the pattern is given when no earlier one is open; AFTER MATCH SKIP then ends those that begin too early.
///
/// Runs that have been in the same step for a while meet the same conditions, if these look only at the last rows. Such
/// runs form a crowd. As long as a crowd just stays in its step, only one of its runs is offered the next row.
class PatternMatcher {
 public:
  /// An aggregate over the rows [first, first + rows), to which later rows can be added.
  struct Sum {
    int64_t first, rows;
    OwnedState state;
  };
  /// Consecutive rows of a partition that the pattern takes so far.
  struct Run {
    int64_t first = 0, time = 0;                       // the number and the time of its first row
    std::vector<int64_t> taken;                        // by step, up to the one that took the last row: how many
    mutable std::vector<std::shared_ptr<Sum>> sums{};  // by term: a cache for conditions, shared with the run's forks
  };
  /// Must not outlive the matcher.
  struct Partition {
    int64_t first = 0;             // the number of rows[0]
    std::deque<std::string> rows;  // MatchNode::values, from the beginning of the earliest run
    std::vector<Run> open;         // outside of crowds; the earliest first, and forks in the order of their steps
    std::vector<std::vector<Run>> crowds;  // by step: heaps of open runs, whose last count in `taken` lags behind
    std::vector<Run> found;                // a heap, with the earliest first
    int64_t row_bytes = 0;

    int64_t end() const { return first + std::ssize(rows); }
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
    bool reversible = false;  // its state is plain words, and the order of the rows makes no difference
    int64_t tails_end = -1;
    std::vector<uint64_t> tails;  // during settle(): the states of the last 0, 1, 2 … rows before `tails_end`
  };

  int64_t rows_to_crowd(size_t step) const;
  void offer_to_crowds(Partition& partition, EvalContext& context);
  void offer(const Partition& partition, const Run& run, EvalContext& context);
  void extend(Partition& partition, Run run, size_t step) const;
  bool meets(const View& view, EvalContext& context);
  void settle(Partition& partition, EvalContext& context);
  int64_t next_start(const Run& match, EvalContext& context) const;
  void compute(size_t term, const View& view, EvalContext& context);
  void aggregate(size_t term, const View& view, int64_t first, int64_t rows, EvalContext& context);
  const uint64_t* tail(Aggregate& aggregate, const Partition& partition, int64_t first, int64_t rows,
                       EvalContext& context);
  void add_rows(Aggregate& aggregate, uint64_t* state, const Partition& partition, int64_t first, int64_t rows,
                EvalContext& context);
  /// The number of the first row that a step has taken, and how many it has.
  static std::pair<int64_t, int64_t> taken_by(int step, const Run& run);

  MatchNode node_;
  std::vector<bool> needed_;  // by term
  Give give_;
  GroupKeyCodec codec_;
  size_t last_required_ = 0;           // the steps behind this one may stay without rows
  std::vector<Condition> conditions_;  // by step
  std::vector<Aggregate> aggregates_;  // by term
  std::vector<int64_t> crowd_rows_;    // by step: a run that has so many rows in it joins its crowd
  std::vector<size_t> takers_;         // the result of offer()
  std::vector<Vector> values_, terms_;
  Columns value_columns_, term_columns_;
  Arena texts_;  // that terms_ point to
  int64_t now_ = 0;
};

}  // namespace weir::processor
