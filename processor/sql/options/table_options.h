#pragma once
#include <optional>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/doc_row.h"
#include "processor/expr/dialect.h"
#include "processor/sql/syntax/ast.h"
#include "processor/table/refused_rows.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Topics for records that a job cannot use.
inline constexpr const char* kUnreadableTopic = kErrorTopic;
inline constexpr const char* kLateTopic = "scan.watermark.late-records.topic";
inline constexpr const char* kMaxWait = "scan.watermark.max-wait";
inline constexpr const char* kLateMaxAge = "scan.watermark.late-records.max-age";
inline constexpr const char* kHoldBacklog = "scan.watermark.hold-backlog";
/// It belongs to a format, so it may begin with `key.` or `value.`.
inline constexpr std::string_view kLogFormat = "log";
inline constexpr const char* kJsonRepair = "json.repair";
/// The age at which records are read.
inline constexpr const char* kScanDelay = "scan.delay";

/// Applies the options of WITH (…) to the table. Every option takes effect or is rejected: an unknown one with the
/// nearest known name, one of Flink's that is not supported with the reason.
Status apply_table_options(const ast::Name& name, const std::vector<ast::Option>& options, Table& table,
                           Dialect dialect);
/// Checks what the formats demand of the columns: that the key's exist, and that each has a type that the format knows.
Status check_formats(const ast::Name& name, const Table& table, Dialect dialect);
/// The supported options for docs/use/sql.md, those of the formats last.
std::vector<DocRow> table_option_docs();
/// Flink's durations: "10 s", "500ms", "1 min", "2 h", plain milliseconds; nullopt for anything else.
std::optional<int64_t> parse_duration_ms(std::string_view text);
/// "64 mb", "1 gb", plain bytes.
std::optional<int64_t> parse_memory_bytes(std::string_view text);

}  // namespace weir::processor
