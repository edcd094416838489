#pragma once
#include <vector>

#include "base/util/result.h"
#include "processor/doc_row.h"
#include "processor/plan/plan.h"
#include "processor/sql/syntax/ast.h"
#include "processor/table/no_effect.h"

namespace weir::processor {

/// Applies SET 'key' = 'value' to the job. `idle_timeout_ms` is the default of the job's sources.
Status apply_setting(const ast::Option& setting, CompiledJob& job, int64_t& idle_timeout_ms);
/// Whether the rows are the same with and without the setting, in Flink as here.
bool leaves_rows_alone(const ast::Option& setting);
/// Why the setting has no effect; null if it has one, or is unknown.
const NoEffect* idle_setting(const std::string& key);
/// Refuses settings that the finished plan cannot follow.
Status check_settings(const CompiledJob& job);
/// Whether the script sets the key to this value, in whatever case.
bool has_setting(const CompiledJob& job, const std::string& key, std::string_view value);
/// Whether the script asks for rows of windows that are still open.
bool wants_early_rows(const CompiledJob& job);
std::vector<DocRow> setting_docs();

inline constexpr const char* kMaterialize = "table.exec.sink.upsert-materialize";
inline constexpr const char* kAcceptChanges = "weir.state-recovery.accept-changes";
/// The savepoint from which the script starts; empty if it names none.
std::string savepoint_of(const CompiledJob& job);

}  // namespace weir::processor
