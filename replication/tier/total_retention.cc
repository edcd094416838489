#include "replication/tier/total_retention.h"

#include <algorithm>

#include "log/segment/retention.h"

namespace weir::replication {

TierIndex::Wanted TotalRetention::keeps() const {
  const log::LogConfig& config = c_.log().config();
  const bool by_time = config.cleanup_delete && config.retention_ms >= 0;
  const bool by_size = config.cleanup_delete && config.retention_bytes >= 0;
  const WallMillis oldest = by_time ? c_.env.runtime.sure_now() - config.retention_ms : INT64_MIN;
  const int64_t end_position = c_.tier->end_position + static_cast<int64_t>(c_.log().bytes_from(c_.tier->end));
  const int64_t position = by_size ? end_position - config.retention_bytes : INT64_MIN;
  return [oldest, position](const wire::TierEntry& entry) {
    return entry.kept_from_ms >= oldest && entry.end_position > position;
  };
}

Offset TotalRetention::start_of_log() const {
  const log::PartitionLog& log = c_.log();
  if (!log.config().cleanup_delete) return 0;
  std::vector<log::SegmentInfo> segments = log.segments();
  for (log::SegmentInfo& segment : segments)
    if (segment.max_timestamp < 0) segment.max_timestamp = segment.last_append;
  return log::retention_start(segments, log.log_start_offset(), c_.replica.high_watermark(), log.log_end_offset(),
                              c_.env.runtime.sure_now(), log.config());
}

void TotalRetention::want(Offset start, int64_t position) {
  start_ = std::max({start_, start, c_.tier->start});
  start_position_ = std::max(start_position_, position);
  c_.propose();
}

void TotalRetention::look() {
  const TierIndex::Wanted is_kept = keeps();
  if (is_searching_ || (!is_stale() && first_ && first_->last.end > start_ && is_kept(*first_))) return;
  is_searching_ = true;
  index_.find(c_.tier->start, is_kept, [this](const Result<TierIndex::Found>& found) {
    is_searching_ = false;
    if (!found) return;
    if (!found->in) return want(std::max(found->tier_end, start_of_log()), 0);
    first_ = found->entry();
    want(first_->from, first_->end_position - first_->last.bytes);
  });
}

}  // namespace weir::replication
