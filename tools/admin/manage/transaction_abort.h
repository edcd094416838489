#pragma once
#include "tools/admin/manage/transactions.h"

namespace weir::manage {

/// Why a transaction in this state cannot be aborted, if so.
Status check_abortable(const Transaction& txn);

/// Aborts the transaction that the user has seen, if it is still open, and returns when readers can pass it. An ongoing
/// one is aborted as a whole by its coordinator, which fences its producer. Only a hanging one gets its markers from
/// here. Errors: not_found if it has ended; policy_violation if it is being committed.
Status abort_transaction(client::Client& client, const Transaction& seen);

}  // namespace weir::manage
