#pragma once
#include <algorithm>
#include <cstdint>

#include "base/views/views.h"

/// The one measure of what a job leaves out: the share of its recent records that were late or unreadable. The
/// diagnosis, the ledger of losses and the gauge `weir_job_left_out_ratio` all use it.
namespace weir::service {

/// Fewer records than this count as none.
inline constexpr int64_t kLeftOutRecordsMin = 5;
/// A larger share is a warning.
inline constexpr double kLeftOutRatioMax = 0.01;
/// The share at the last loss holds for so long.
inline constexpr int64_t kLeftOutLastsMs = 180'000;

inline double left_out_ratio(int64_t left_out, int64_t records) {
  return left_out < kLeftOutRecordsMin
             ? 0
             : static_cast<double>(left_out) / static_cast<double>(std::max(left_out, records));
}

inline double left_out_ratio(const JobTrendsView& t, WallMillis now) {
  const std::optional<WallMillis> last_ms = std::max(t.late_last_ms, t.skipped_last_ms);
  if (!last_ms || now - *last_ms > kLeftOutLastsMs) return 0;
  return left_out_ratio(t.late_rows + t.skipped_rows, std::max(t.late_of_rows, t.skipped_of_rows));
}

}  // namespace weir::service
