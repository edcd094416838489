#pragma once
#include "base/wire/messages/elect_leaders.h"
#include "replication/controller/controller_state.h"
#include "replication/controller/log_comparison.h"

namespace weir::replication {

/// Elects preferred leaders (type 0), or the available replica with the longest log where there is no leader (type 1,
/// KIP-460; the other replicas set aside what it lacks).
Result<ControllerDecision<wire::ElectLeadersResponse>> decide(const ControllerContext& c,
                                                              const wire::ElectLeadersRequest& r,
                                                              const LogComparison& logs = {});

}  // namespace weir::replication
