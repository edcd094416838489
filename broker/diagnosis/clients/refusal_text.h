#pragma once
#include <string>
#include <vector>

#include "broker/diagnosis/refusals/client_table.h"

namespace weir::broker {

/// The cause and the remedy, in sentences. `may_quote`: the reader may see whatever the client was told.
std::string explain_refusal(const ClientRefusal& refusal, bool may_quote);

/// One finding for each kind and subject whose refusals last.
std::vector<service::Finding> refusal_findings(const ClientTable& table, bool may_quote, MonoTime now,
                                               WallMillis now_ms);
void add_churn_findings(const Churn& churn, MonoTime now, WallMillis now_ms, std::vector<service::Finding>& out);

}  // namespace weir::broker
