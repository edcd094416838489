#pragma once
#include <optional>
#include <string>

#include "base/service/owner.h"
#include "base/text/json_writer.h"
#include "processor/expr/dialect.h"

/// How the record of a job or savepoint holds its script, dialect and owner. In memory, a script always carries the
/// mark of its dialect (sql/stored_script.h), because checkpoints have the hash of that text.
namespace weir::processor::host {

/// A user's script with the mark of its dialect. No comment at its end can pass for a mark.
std::string marked_script(std::string script, Dialect dialect);

void write_script(JsonWriter& w, const std::string& marked, const std::optional<service::Owner>& owner);

/// What write_script() has written.
struct ScriptFields {
  std::string sql, owner;
  int64_t dialect = 0;  // 0: dialect and owner are comments in `sql`
  template <class V>
  void fields(V& v) const {
    v.field("sql", sql).field("dialect", dialect).field("owner", owner);
  }
  /// Errors: malformed, for an unknown dialect.
  Status read(std::string& marked, std::optional<service::Owner>& owned_by) const;
};

}  // namespace weir::processor::host
