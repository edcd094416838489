#include "log/upkeep/early_expiry.h"

#include <span>

namespace weir::log {

std::optional<ExpiredOnArrival> find_expired_on_arrival(const PartitionLogImpl& log) {
  constexpr int64_t kUsualDelayMsMax = 120'000;  // a producer's default delivery.timeout.ms
  const LogConfig& config = log.config();
  const LogContents& contents = log.contents();
  if (!log.configured() || !config.cleanup_delete || config.retention_ms < 0) return std::nullopt;
  std::optional<ExpiredOnArrival> out;
  for (const SegmentPtr& s : std::span(contents.segments).subspan(contents.segment_of(contents.start))) {
    if (s->size == 0 || s->max_timestamp < 0) break;
    if (s->last_append - s->max_timestamp <= config.retention_ms) break;
    if (s->last_append - s->max_timestamp - config.retention_ms <= kUsualDelayMsMax) break;
    out = {contents.start, s->end, s->max_timestamp};
  }
  return out;
}

}  // namespace weir::log
