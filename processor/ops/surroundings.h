#pragma once
#include <functional>
#include <memory>

#include "base/util/clock.h"
#include "processor/table/database_reader.h"
#include "processor/table/table.h"

namespace weir::processor {

/// What stamps and lookups read besides their rows.
struct Surroundings {
  /// The readers must wait out the errors that may pass (host/lookup_databases.h).
  using Databases = std::function<std::unique_ptr<DatabaseReader>(const Table&)>;
  std::function<WallMillis()> clock = wall_clock_ms;
  uint64_t seed = 0;  // 0: one from the system
  Databases databases{};
};

/// The limit for the cache of a lookup join, and for the matches of one batch.
inline constexpr int64_t kLookupBytesMax = 128 << 20;
inline Error too_many_matches(int64_t bytes_max) {
  return {ErrorCode::limit_reached, "job",
          "the matches of one batch of rows take more than " + std::to_string(bytes_max) +
              " bytes; add columns to the key, or declare fewer columns"};
}

/// What the lookups of a job have done on this host.
struct LookupStats {
  int64_t keys = 0, cache_hits = 0, misses = 0, wait_ms = 0;
  int64_t broken_records = 0;  // Counts the records in files that could not be read.
};

}  // namespace weir::processor
