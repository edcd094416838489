#include "tools/cli/sql/sql_tables.h"

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/printable_json.h"
#include "processor/host/table/job_definition.h"
#include "processor/sql/syntax/script_limits.h"
#include "tools/admin/client/route_call.h"
#include "tools/cli/sql/rows/result_table.h"
#include "tools/cli/sql/sql_report.h"
#include "tools/cli/table.h"

namespace weir::cli {

Result<ClusterTables> ask_for_tables(client::Client& client, const std::string& script,
                                     const std::vector<processor::host::RecordPlace>& also_sampled) {
  JsonWriter request;
  request.begin_object().field("sql", script);
  if (!also_sampled.empty()) request.field("also_sampled", also_sampled);
  const std::string body = request.end_object().take();
  TRY_ASSIGN(const std::string reply,
             client::call_route(client, processor::host::kJobsTopic, {"POST", "/v1/sql/tables", "", body}));
  return JsonFields::parse<ClusterTables>(reply);
}

namespace {

Result<ClusterTables> connect_for_tables(const ClusterOptions& cluster, const std::string& script) {
  TRY_ASSIGN(client::Client client, connect(cluster));
  return ask_for_tables(client, script);
}

}  // namespace

Result<ClusterTables> tables_for(const ClusterOptions& cluster, const std::string& script) {
  if (!processor::check_script(script) || !processor::lacks_tables(script)) return ClusterTables{script};
  auto found = connect_for_tables(cluster, script);
  const bool do_without = found.code() == ErrorCode::unsupported_version || processor::table_names(script).writes;
  return !found && do_without ? ClusterTables{script} : found;
}

Result<ClusterTables> all_tables(const ClusterOptions& cluster) { return connect_for_tables(cluster, "SHOW TABLES"); }

std::string compile_report(const Error& error, const ClusterTables& tables, std::string_view script,
                           std::string_view file) {
  const std::string report = sql_report(error, script, file);
  if (!tables.writes || tables.problem.empty() || tables.tables.empty()) return report;
  return report + "\nPut this before the statement:\n\n" + tables.declarations();
}

Status print_inquiry(const ClusterOptions& cluster, const processor::Inquiry& inquiry,
                     const processor::SqlSession& own) {
  using Kind = processor::Inquiry::Kind;
  const auto tables = inquiry.kind == Kind::tables ? all_tables(cluster)
                                                   : tables_for(cluster, own.script_for(inquiry.query()).text);
  if (!tables && (inquiry.kind != Kind::tables || own.names().empty())) return tables.error();
  const auto listing = (tables ? *tables : ClusterTables()).answer(inquiry, own);
  if (!listing) return usage(listing.error().detail);
  if (cluster.json) {
    for (size_t r = 0; r < listing->rows.size(); ++r) fmt::print("{}\n", printable_json(listing->row_json(r)));
  } else if (inquiry.kind == Kind::declaration) {
    fmt::print("{}\n", printable(listing->rows[0][0], "\n\t"));
  } else {
    Table out({ascii_upper(listing->titles[0]), ascii_upper(listing->titles[1])});
    for (const std::vector<std::string>& row : listing->rows) out.add(row);
    out.print();
  }
  return tables ? Status() : tables.error();
}

}  // namespace weir::cli
