#include "processor/ops/windows/session_clock.h"

#include <algorithm>

namespace weir::processor {

namespace {

bool has_windows(const PlanNode& node) {
  if (const auto* aggregate = node.as<WindowAggregateNode>())
    return aggregate->window.kind != WindowKind::none && aggregate->window.kind != WindowKind::rows;
  return node.as<WindowAssignNode>() || node.as<WindowRankNode>() || node.as<WindowJoinNode>();
}

void make_local(ExprPtr& time) {
  if (time && time->type.kind == TypeKind::timestamp_ltz) time = make_call(Op::cast, kTimestamp3, {time});
}

/// Converts the times of rows. Most are equal to the one before.
template <class Convert>
void convert(Selection rows, const int64_t* from, int64_t* to, Convert one) {
  int64_t last = kNoWatermark, converted = kNoWatermark;
  rows.each([&](size_t i) {
    if (from[i] != last) last = from[i], converted = one(last);
    to[i] = converted;
  });
}

}  // namespace

std::vector<const TimeZone*> window_clocks(const CompiledJob& job) {
  std::vector<bool> zoned;  // by node: its event time is a TIMESTAMP_LTZ
  std::vector<const TimeZone*> out;
  for (const PlanNode& node : job.nodes) {
    const auto* scan = node.as<ScanNode>();
    const ExprPtr* time = scan ? &job.inputs[static_cast<size_t>(scan->input)].table.time : nullptr;
    zoned.push_back(time                   ? *time && (*time)->type.kind == TypeKind::timestamp_ltz
                    : node.as<ClockNode>() ? true
                                           : zoned[static_cast<size_t>(node.inputs[0])]);
    out.push_back(zoned.back() && has_windows(node) ? job.zone.get() : nullptr);
  }
  return out;
}

PlanNode with_local_time(PlanNode node) {
  if (auto* aggregate = std::get_if<WindowAggregateNode>(&node.step)) make_local(aggregate->time);
  if (auto* assign = std::get_if<WindowAssignNode>(&node.step)) make_local(assign->time);
  return node;
}

void ToClock::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  out_ = rows;
  if (rows.watermark_before) {
    convert(rows.rows, rows.watermark_before, watermark_before_.data(), [&](int64_t w) { return clock_.passed(w); });
    out_.watermark_before = watermark_before_.data();
  }
  prepare_next(out_, context);
}

FromClock::FromClock(const TimeZone& clock, const PlanNode& node) : clock_(clock), time_ms_(kBatchRows) {
  size_t column = node.as<WindowAssignNode>() ? node.types.size() - 1 : kWindowTimeColumn;
  if (!node.as<WindowAssignNode>() && !node.as<WindowAggregateNode>()) return;
  if (node.types[column].kind != TypeKind::timestamp_ltz || !node.needed[column]) return;
  window_time_column_ = static_cast<int>(column);
  window_time_.reset(node.types[column]);
}

void FromClock::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  out_ = rows;
  if (window_time_column_ >= 0) {
    auto column = static_cast<size_t>(window_time_column_);
    convert(rows.rows, rows.columns.at[column]->ints.data(), window_time_.ints.data(),
            [&](int64_t local) { return clock_.to_utc(local); });
    out_.columns.at[column] = &window_time_;
  }
  if (rows.time_ms) {
    // Where the clock skips an hour, all of it is the same instant, so that later windows do not end earlier.
    convert(rows.rows, rows.time_ms, time_ms_.data(),
            [&](int64_t end) { return std::min(clock_.to_utc(end), clock_.passes_at(end)); });
    out_.time_ms = time_ms_.data();
  }
  prepare_next(out_, context);
}

}  // namespace weir::processor
