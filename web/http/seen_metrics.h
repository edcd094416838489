#pragma once
#include <string>
#include <string_view>

#include "base/views/sight.h"

namespace weir::web {

/// The samples of a node's /metrics that a user may see. `jobs` and `diagnosis` are what that user sees of them. A
/// sample that names no topic, group or job is about the node, and needs Describe on the cluster.
std::string seen_metrics(std::string_view text, service::Sight sight, const service::JobsView& jobs,
                         const service::DiagnosisView& diagnosis);

}  // namespace weir::web
