#include "processor/host/table/script_fields.h"

#include "processor/sql/stored_script.h"

namespace weir::processor::host {

std::string marked_script(std::string script, Dialect dialect) {
  if (dialect != Dialect::v0_1) return script_to_store(script, dialect);
  // The first dialect has no mark that could hide the user's last line.
  if (marked_dialect(script) != dialect) script += '\n';
  return script;
}

void write_script(JsonWriter& w, const std::string& marked, const std::optional<service::Owner>& owner) {
  w.field("sql", script_as_written(marked)).field("dialect", static_cast<int64_t>(marked_dialect(marked)));
  w.field("owner", service::owner_field(owner));
}

Status ScriptFields::read(std::string& marked, std::optional<service::Owner>& owned_by) const {
  if (dialect < 0 || dialect > static_cast<int64_t>(kNewestDialect))
    return Error(ErrorCode::malformed, "script", "its dialect " + std::to_string(dialect) + " is unknown");
  marked = dialect == 0 ? sql : script_to_store(sql, static_cast<Dialect>(dialect));
  owned_by = dialect == 0 ? service::take_owner(marked, "--") : service::owner_of_field(owner);
  return {};
}

}  // namespace weir::processor::host
