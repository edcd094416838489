#include "log/upkeep/blocked_retention.h"

#include <algorithm>
#include <span>

#include "base/cluster/node_clock.h"

namespace weir::log {

std::optional<BlockedRetention> find_blocked_retention(const PartitionLogImpl& log, const io::Runtime& runtime) {
  constexpr int64_t kAheadMsMin = 60'000;
  constexpr int64_t kUsualAheadMsMax = 3'600'000;  // what topics accept by default
  const LogConfig& config = log.config();
  const LogContents& contents = log.contents();
  if (!log.configured() || !config.cleanup_delete || config.retention_ms < 0) return std::nullopt;
  const auto segments = std::span(contents.segments).subspan(contents.segment_of(contents.start));
  const WallMillis now = runtime.wall_now(), timestamp = segments.front()->max_timestamp;
  if (timestamp < now + kAheadMsMin || runtime.clock().has_just_jumped()) return std::nullopt;

  const WallMillis sure_now = runtime.sure_now();
  const auto is_old = [&](WallMillis time) { return sure_now - time > config.retention_ms; };
  Offset due_below = contents.start;
  bool holds_expired = false;
  for (const SegmentPtr& s : segments) {
    const bool expired = is_old(s->max_timestamp);
    if (s->size == 0 || s->end > contents.high_watermark || !is_old(s->last_append)) break;
    if (!expired && s->max_timestamp <= now) break;
    holds_expired = holds_expired || expired;
    due_below = s->end;
  }
  const bool far_ahead = timestamp - now > std::max(kUsualAheadMsMax, config.retention_ms);
  if (due_below <= contents.start || !(holds_expired || far_ahead)) return std::nullopt;
  return BlockedRetention{timestamp, due_below};
}

}  // namespace weir::log
