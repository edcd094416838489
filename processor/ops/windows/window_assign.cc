#include "processor/ops/windows/window_assign.h"

namespace weir::processor {

WindowAssign::WindowAssign(const PlanNode& node)
    : CopyRows(node, node.types.size() - 3),
      slices_{node.as<WindowAssignNode>()->window},
      time_name_(node.as<WindowAssignNode>()->time_name),
      time_(node.as<WindowAssignNode>()->time) {}

void WindowAssign::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  times_ = &time_.eval(rows.columns, rows.rows, context);
  rows.rows.each([&](size_t i) {
    if (times_->null[i]) context.fail(i, "the event time `" + time_name_ + "` is null");
  });
  prepare_copies(rows, context);
}

void WindowAssign::spread(const RowBatch& rows, EvalContext& context) {
  rows.rows.each([&](size_t i) {
    int64_t slice = slices_.slice_of(times_->ints[i]);
    for (int64_t end = slice + slices_.window.slice_ms; end <= slices_.last_end(slice) && !context.failed;
         end += slices_.window.slice_ms) {
      added(0).ints[next()] = slices_.window_start(slice, end);
      added(1).ints[next()] = end;
      added(2).ints[next()] = end - 1;
      copy(i, end);
    }
  });
}

}  // namespace weir::processor
