#pragma once
#include <memory>
#include <stop_token>

#include "processor/sinks/file_access.h"
#include "processor/table/database_reader.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Files as the table of a lookup join. The first look_up() reads them into at most `bytes_max` of memory, by its
/// columns. The rows are those of file_rows.h.
std::unique_ptr<DatabaseReader> make_file_lookup(const Table& table, const FileAccess& access, size_t bytes_max,
                                                 const std::stop_token& stop);

}  // namespace weir::processor
