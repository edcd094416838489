#pragma once
#include "tools/services/mirror/state/api.h"

namespace weir::cli {

/// Has the cluster run a task of a mirror, and shows its progress. The task is submitted again after a failover or an
/// error that may pass. SIGINT and SIGTERM cancel it.
Result<mirror::TaskSummary> run_mirror_task(client::Client& client, const std::string& name, const std::string& action,
                                            mirror::Order order);
/// Errors also: unsupported if the cluster's release has no mirrors.
Result<std::string> call_mirrors(client::Client& client, const char* method, const std::string& path,
                                 const std::string& body = "");

}  // namespace weir::cli
