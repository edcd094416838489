#pragma once
#include <string>

#include "base/config/config.h"
#include "broker/setup/listen_plan.h"

namespace weir::main {

/// The metadata and the journal hold the keys of SCRAM users.
void warn_if_others_read(const std::string& log_dir, const broker::ListenPlan& plan);
/// Covers the settings file, key stores, the JAAS file, and files that are the value of a secret setting.
void warn_if_others_read_secrets(const config::BrokerConfig& config);

}  // namespace weir::main
