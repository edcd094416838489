#pragma once
#include "tools/admin/client/client.h"
#include "tools/cli/health/diagnosis_report.h"

namespace weir::cli {

/// Tries the address that each broker advertises on the client's listener, all at once, and adds the problem
/// `address_unreachable` for each that fails. Only a client can see that. Nodes that the diagnosis knows to be down or
/// silent are left out.
Result<Diagnosis> with_probed_addresses(client::Client& client, const Diagnosis& diagnosis);

}  // namespace weir::cli
