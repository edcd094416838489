#pragma once
#include <memory>
#include <stop_token>

#include "base/text/time_zone.h"
#include "processor/sinks/file_access.h"
#include "processor/table/database_reader.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Copies its arguments, and does no I/O yet. `zone` is that of the job's TIMESTAMP values; null: UTC. Once `stop` is
/// requested, the reader's calls end soon.
std::unique_ptr<DatabaseReader> make_database_reader(const Table& table, const FileAccess& access,
                                                     std::shared_ptr<const TimeZone> zone, std::stop_token stop);

}  // namespace weir::processor
