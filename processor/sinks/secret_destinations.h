#pragma once
#include "base/text/secret_policy.h"
#include "base/util/result.h"
#include "processor/table/outside_table.h"

namespace weir::processor {

/// For a table that sends a secret of the node. Errors: invalid_config, unless the policy allows each server and proxy
/// that the table names. An address that is not plain is never allowed, because its client might read it in another
/// way.
Status check_secret_destinations(const OutsideTable& table, const SecretPolicy& policy);

}  // namespace weir::processor
