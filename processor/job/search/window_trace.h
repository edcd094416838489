#pragma once
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/job/search/column_cause.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// How the time, the key and the numbers of an output's rows come from one input. Points into the job.
struct WindowTrace {
  int input = 0;
  std::vector<CalcNode> to_window{};  // from the input's columns to those that `time` and `groups` read
  ExprPtr time{};
  const WindowAggregateNode* groups = nullptr;  // null if the steps cannot be retraced; only `time` is set then
  std::vector<CalcNode> to_key{};               // from there to the output's columns
  std::vector<bool> known{};                    // by column of the output: whether `to_key` gives it
  std::vector<ColumnTerms> terms{};             // by column of the output
  std::vector<std::string> caveats{};
};

/// Errors: unsupported if the windows are not in event time, or the input is not one topic.
Result<WindowTrace> trace_window(const CompiledJob& job, const OutputPlan& output);

}  // namespace weir::processor
