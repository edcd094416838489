#pragma once
#include <string>

#include "base/service/backend.h"
#include "broker/node.h"
#include "processor/monitor/host/alert_figures.h"
#include "processor/monitor/series/series_store.h"

namespace weir::main {

/// What /metrics of this node says (base/metrics/metrics.def). The views are those of the whole cluster; only what this
/// node answers for is taken from them. `started`: when the node was started.
std::string node_metrics(broker::Node& node, const web::GroupsView& groups, const web::JobsView& jobs,
                         const processor::SeriesUsage& series, const AlertFigures& alerts, MonoTime started);

}  // namespace weir::main
