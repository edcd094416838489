#pragma once
#include <algorithm>

#include "processor/ops/operator.h"

namespace weir::processor {

/// Adds the job's clock to rows. What releases rows by this clock gets watermarks from it; JobRunner makes the time
/// durable before it lets it pass a moment at which rows come.
class Clock : public Operator {
 public:
  Clock() : time_(kTimestampLtz3) { set(0); }

  int64_t now() const { return now_; }
  void set(int64_t now) {
    now_ = now;
    std::fill(time_.ints.begin(), time_.ints.end(), now);
  }

  void prepare(int /*port*/, const RowBatch& rows, EvalContext& context) override {
    out_ = rows;
    out_.columns.at.push_back(&time_);
    out_.watermark_before = nullptr;  // no row is late
    prepare_next(out_, context);
  }
  void batch(int /*port*/, const RowBatch& /*rows*/) override { batch_next(out_); }
  void checkpoint(StateWriter& out) const override { out.i64(now_); }
  bool restore(StateReader& in) override {
    set(in.i64());
    return in.ok();
  }

 private:
  int64_t now_ = 0;
  Vector time_;
  RowBatch out_;
};

}  // namespace weir::processor
