#pragma once
#include "processor/host/select/select_host.h"

namespace weir::processor::host {

/// The routes under /v1/sql, which help to write a script and run nothing.
void add_sql_routes(service::RouteTable& routes, SelectHost& host);

/// The reply to /v1/sql/explain. `topics` are those that exist and that the user may read.
service::Reply explain_script(const ClusterTables& tables, const std::set<std::string>& topics,
                              const ScriptTrial& trial = {}, const auth::Rights& rights = {});
/// All that keeps a script from compiling, with `first`, the error of ClusterTables::compile().
std::vector<Error> obstacles_of(const ClusterTables& tables, const Error& first);

}  // namespace weir::processor::host
