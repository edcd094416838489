#pragma once
#include "broker/security/rights/authorizer.h"
#include "broker/setup/listen_plan.h"

namespace weir::broker {

LoginFacts login_facts(const config::BrokerConfig& config, const ListenPlan& plan);

}  // namespace weir::broker
