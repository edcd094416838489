#pragma once
#include <string>

#include "processor/monitor/promql/ast.h"

namespace weir::processor::monitor {

/// An operation pairs the series of its sides by their labels, so `errors / requests` is empty if only one side has a
/// label `code`. Returns a clause that says so, judged by the series of the given time; empty if they may pair up, or
/// if that cannot be told without evaluating the sides.
std::string label_mismatch(const promql::Operation& operation, const SeriesSource& source, const SampleTimes& times);

}  // namespace weir::processor::monitor
