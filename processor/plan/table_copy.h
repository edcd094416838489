#pragma once
#include <functional>
#include <map>
#include <optional>

#include "base/util/buffer.h"
#include "base/util/result.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// The rows that a table of a database, or of files, had at one moment, as the records of one partition.
struct TableCopy {
  std::map<Offset, Buffer> batches;  // compressed; by their end offsets
  Offset end = 0;
  std::string listing{};  // instead of batches: what it takes to read files again (files/file_source.h)
};

/// Gives the result once there is one, and must not be called after that. Errors: those of a DatabaseReader, after the
/// table's name. Destroying it ends the work.
using PendingCopy = std::function<std::optional<Result<TableCopy>>()>;
/// Gives the batch that begins at `from`, which is below the end, or nothing while that is being read. Errors: the
/// same.
using FileFeed = std::function<std::optional<Result<Buffer>>(Offset from)>;

struct TableCopier {
  /// Begins to copy a table. `held_bytes` are those of the job's other copies.
  std::function<PendingCopy(const InputPlan& input, size_t held_bytes)> copy;
  std::function<FileFeed(const Table& table, const TableCopy& copy)> read_files{};
};

}  // namespace weir::processor
