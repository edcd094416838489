#pragma once
#include "base/cluster/own_topics.h"
#include "base/service/saved_state.h"
#include "processor/host/saved_jobs.h"
#include "processor/monitor/alerting/routes/stored_alerts.h"

namespace weir::cli {

/// The services that a backup holds. Jobs come first, so that a restore starts them last.
inline service::SavedStates saved_states() {
  service::SavedStates states;
  states.push_back(processor::host::make_saved_jobs());
  states.push_back(processor::monitor::make_saved_alerts());
  for (const char* topic : {kPanelsTopic, kTargetsTopic})
    states.push_back(std::make_unique<service::SavedRecords>(topic));
  return states;
}

}  // namespace weir::cli
