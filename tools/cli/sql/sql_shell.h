#pragma once
#include <atomic>
#include <functional>
#include <string>

#include "tools/cli/sql/sql_tables.h"

namespace weir::cli {

/// `weir sql` on a terminal: reads statements with line editing, history and completion until Ctrl-D.
///
/// `run` gets a correct script that ends with a query. `stop` is set when the user presses Ctrl-C meanwhile.
using RunScript = std::function<Status(const ClusterTables& script, const std::atomic<bool>& stop)>;
Status run_sql_shell(const ClusterOptions& cluster, const RunScript& run);

}  // namespace weir::cli
