#include "processor/sql/stored_script.h"

namespace weir::processor {

namespace {

std::string dialect_mark(Dialect dialect) {
  return dialect == Dialect::v0_1 ? "" : "\n-- weir dialect " + std::to_string(static_cast<int>(dialect)) + "\n";
}

}  // namespace

std::string script_to_store(std::string_view script, Dialect dialect) {
  return std::string(script).append(dialect_mark(dialect));
}

Dialect marked_dialect(std::string_view stored) {
  for (const Dialect dialect : {Dialect::v0_2, Dialect::v0_3})
    if (stored.ends_with(dialect_mark(dialect))) return dialect;
  return Dialect::v0_1;
}

std::string_view script_as_written(std::string_view stored) {
  stored.remove_suffix(dialect_mark(marked_dialect(stored)).size());
  return stored;
}

Result<CompiledJob> compile_stored(std::string_view stored) { return compile_stored(stored, marked_dialect(stored)); }

}  // namespace weir::processor
