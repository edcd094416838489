#pragma once
#include <optional>

#include "processor/monitor/alert/evaluation.h"
#include "processor/monitor/alerting/desk/metric_catalog.h"
#include "processor/monitor/promql/ast.h"

namespace weir::processor::monitor {

/// Why the expression finds nothing, whatever the values are: a selector that it needs has no current series, or the
/// sides of an operation have no series in common. Selectors within absent() or after `unless` do not count, nor does
/// one side of `or`, nor do the nodes' own metrics, of which many exist only while something is wrong. A job's metric
/// is not missing before its first window. `reach_ms`: how far back the expression reads.
std::optional<alert::MissingData> find_missing_data(const promql::Expr& expr, const SeriesSource& source,
                                                    const MetricCatalog& catalog, int64_t time_ms, int64_t reach_ms);

}  // namespace weir::processor::monitor
