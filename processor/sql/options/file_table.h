#pragma once
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/expr/dialect.h"
#include "processor/plan/plan.h"
#include "processor/sql/syntax/ast.h"

/// Binds tables with 'connector' = 'filesystem'.
namespace weir::processor {

/// Gives today's names to the options of Flink's old form, 'connector.type' = 'filesystem'.
void rename_old_file_options(std::vector<ast::Option>& options);
/// Whether the option belongs to a format, so that bind_file_format() checks it.
bool is_file_format_option(std::string_view key);
Result<Format> bind_file_format(const std::vector<ast::Option>& options, Dialect dialect);
/// Applies PARTITIONED BY to a table that has its options and columns.
Status bind_partition_columns(const std::vector<ast::Name>& names, Table& table);

/// Why the table cannot be declared, or cannot be read; otherwise "".
std::string file_columns_refusal(const Table& table);
std::string file_read_refusal(const Table& table);
/// Makes the table describe the records of files/file_rows.h.
void plan_file_records(Table& table);
void warn_of_uncommitted_partitions(CompiledJob& job);

}  // namespace weir::processor
