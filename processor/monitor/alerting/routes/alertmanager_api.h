#pragma once
#include <optional>

#include "processor/monitor/alerting/routes/alert_api.h"

namespace weir::processor::alert {

/// The parts of Alertmanager's API v2 that amtool, Grafana and Karma use. Nothing if there is no such route.
std::optional<ApiReply> answer_as_alertmanager(const ApiCall& call, const Notifier& notifier, int64_t now);

}  // namespace weir::processor::alert
