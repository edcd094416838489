#pragma once
#include <string>

#include "processor/host/select/rows/cluster_tables.h"
#include "tools/cli/session.h"

/// How `weir sql` gets the tables that a script does not declare: those of the cluster's jobs, and topics.
namespace weir::cli {

using processor::host::ClusterTables;

/// Asks a node only if the script lacks tables. Errors: those of connect() and of the request, unless the script is a
/// job's: that has to declare its tables anyway.
Result<ClusterTables> tables_for(const ClusterOptions& cluster, const std::string& script);
/// Asks a node for the tables of a script, with a sample that includes these records.
Result<ClusterTables> ask_for_tables(client::Client& client, const std::string& script,
                                     const std::vector<processor::host::RecordPlace>& also_sampled = {});
/// Every table of the cluster, by name only.
Result<ClusterTables> all_tables(const ClusterOptions& cluster);

/// An error of ClusterTables::compile() as sql_report() shows it, and the declarations that a job lacks.
std::string compile_report(const Error& error, const ClusterTables& tables, std::string_view script,
                           std::string_view file);

/// Prints the answer. `own` has the tables that the user has declared.
Status print_inquiry(const ClusterOptions& cluster, const processor::Inquiry& inquiry,
                     const processor::SqlSession& own);

}  // namespace weir::cli
