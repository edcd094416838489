#pragma once
#include <memory>
#include <vector>

#include "base/text/time_zone.h"
#include "processor/ops/operator.h"
#include "processor/plan/plan.h"

/// Windows over a TIMESTAMP_LTZ follow the clock of the session's time zone: a day begins at midnight there. The
/// operators of windows know nothing of that. OperatorGraph gives them local event times and watermarks, and puts the
/// operators below around them.
namespace weir::processor {

/// By node: the clock that its windows follow. Null if the node has none, or if they are in UTC.
std::vector<const TimeZone*> window_clocks(const CompiledJob& job);
/// The node with the event time of its windows, if it reads one, as a TIMESTAMP.
PlanNode with_local_time(PlanNode node);

/// In front of an operator of windows: puts the watermarks of rows on the clock.
class ToClock : public Operator {
 public:
  explicit ToClock(const TimeZone& clock) : clock_(clock), watermark_before_(kBatchRows) {}
  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int /*port*/, const RowBatch& /*rows*/) override { batch_next(out_); }

 private:
  const TimeZone& clock_;
  std::vector<int64_t> watermark_before_;
  RowBatch out_;
};

/// Behind an operator of windows: makes window_time a TIMESTAMP_LTZ again, and the ends of windows instants.
class FromClock : public Operator {
 public:
  FromClock(const TimeZone& clock, const PlanNode& node);
  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int /*port*/, const RowBatch& /*rows*/) override { batch_next(out_); }

 private:
  const TimeZone& clock_;
  int window_time_column_ = -1;  // if the node makes one that is needed
  Vector window_time_;
  std::vector<int64_t> time_ms_;
  RowBatch out_;
};

}  // namespace weir::processor
