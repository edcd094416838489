#pragma once
#include "processor/plan/plan.h"

namespace weir::processor {

/// Whether an expression over the columns of a node is the event time of its rows, or of their window.
bool is_event_time(const CompiledJob& job, int node, const Expr& e);

/// The zone on whose clock the job's event times and watermarks are, if they are TIMESTAMPs; null if they are instants.
const TimeZone* event_time_zone(const CompiledJob& job);

}  // namespace weir::processor
