#pragma once
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "processor/ops/joins/join_side.h"
#include "processor/ops/joins/timed_rows.h"
#include "processor/ops/late_marks.h"

namespace weir::processor {

/// Joins rows with equal keys whose event times are close. The watermark brings the rows of both inputs into the order
/// of their times, and each is joined with those before it. So a pair comes when the watermark reaches the later row,
/// and a row without a match when none can follow.
///
/// As in Flink, a row at or behind the watermark is joined with the rows that are still kept, and is kept itself while
/// a partner can come. It counts one millisecond after the watermark before it, so rows are kept that much longer.
class IntervalJoin : public Operator {
 public:
  IntervalJoin(const PlanNode& node, int64_t state_bytes_max);

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override;
  void watermark(int64_t w, EvalContext& context) override;
  /// Gives the pairs of the rows that the watermark has not reached, which it then leaves out. Only for an inner join.
  void pair_ahead(EvalContext& context);
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override {
    return {progress_.late_rows, progress_.refused_rows, budget_.rows, budget_.bytes};
  }

 private:
  using Row = TimedRows::Row;
  struct Side {
    Side(const PlanNode& node, int port, WindowRows::Budget& budget);
    JoinSide input;
    int64_t wait_ms;   // a row can still match rows that count this much later
    int64_t reach_ms;  // its partners are this much later at most
    Evaluator time;
    const Vector* times = nullptr;  // of the current batch
    EncodedKeys values{};           // the kept columns of the batch
    TimedRows rows;
    uint64_t taken = 0;  // the place of the first row that the other side does not see yet
    std::set<std::pair<int64_t, uint64_t>> late_ends{};  // of the late rows among the others: when they end, and their
                                                         // places
    std::map<std::tuple<uint64_t, int64_t, uint32_t>, Row> paired{};  // and not taken yet; by hash, time and arrival

    /// When no later row can match this one any more.
    int64_t end_of(const Row& row) const { return std::max(row.time, row.event_time() + wait_ms); }
    /// Notes the end of a late row, which comes before that of its place.
    void watch(uint64_t place);
    /// When the first of the rows that were taken ends; kEndOfInput if there is none.
    int64_t first_end() const;
    /// The same, but kEndOfInput if ends give no rows.
    int64_t next_end() const;
  };

  void take(int port, EvalContext& context);
  bool match(int port, const Row& row, const Row& partner) const;
  void give_pair(int port, const Row& row, const Row& partner, EvalContext& context);
  void join_with_paired(int port, const Row& row, EvalContext& context);
  void keep_paired(Side& side, const Row& row);
  void forget_paired(Side& side, const Row& row);
  void end_rows(int64_t w, EvalContext& context);
  void give(const Row* left, const Row* right, int64_t time, EvalContext& context);
  void send(EvalContext& context);

  int64_t lower_ms_, upper_ms_;
  bool takes_late_;
  WindowRows::Budget budget_;
  Side sides_[2];
  JoinOutput out_;
  LateMarks late_;
  EventTimeProgress progress_;
};

}  // namespace weir::processor
