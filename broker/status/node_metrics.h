#pragma once
#include "base/metrics/exposition.h"
#include "base/service/backend.h"
#include "broker/node.h"

namespace weir::broker {

/// What /metrics of this node says (base/metrics/metrics.def). The views are those of the whole cluster; only what this
/// node answers for is taken from them. `started`: when the node was started.
metrics::Exposition node_metrics(broker::Node& node, const service::GroupsView& groups, const service::JobsView& jobs,
                                 MonoTime started);

void add_diagnosis(metrics::Exposition& out, const service::DiagnosisView& diagnosis);

}  // namespace weir::broker
