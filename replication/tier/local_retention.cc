#include "replication/tier/local_retention.h"

#include <algorithm>

#include "base/util/check.h"
#include "replication/faults.h"

namespace weir::replication {
namespace {

constexpr uint64_t kFreedShare = 4;

uint64_t bytes_of(const LocalRetention::Segments& segments) {
  uint64_t bytes = 0;
  for (const log::SegmentInfo& segment : segments) bytes += segment.bytes;
  return bytes;
}

}  // namespace

bool LocalRetention::ends_newest(const Segments& segments) const {
  const log::SegmentInfo& newest = segments.back();
  if (newest.bytes > 0 && ms >= 0 && now - newest.created > ms) return true;
  if (newest.bytes < segment_bytes_min) return false;
  return (bytes >= 0 && std::cmp_greater_equal(newest.bytes, bytes)) ||
         (is_nearly_full && newest.bytes >= bytes_of(segments) / kFreedShare);
}

Offset LocalRetention::due_below(const Segments& segments) const {
  CHECK(!segments.empty(), "a log without a segment");
  const uint64_t all = bytes_of(segments);
  uint64_t left = all;
  size_t first = 0;
  for (; first + 1 < segments.size(); left -= segments[first++].bytes) {
    const log::SegmentInfo& segment = segments[first];
    const bool is_old = ms >= 0 && now - segment.last_append > ms;
    const bool is_extra = bytes >= 0 && std::cmp_greater_equal(left - segment.bytes, bytes);
    const bool makes_room = is_nearly_full && all - left <= all / kFreedShare;
    if (!(is_old || is_extra || makes_room) || (keeps_last && left == segment.bytes)) break;
  }
  return segments[first].base_offset;
}

Offset LocalRetention::deletable_below(const Segments& segments, Offset tier_end) const {
  const Offset limit = faults().tier_trimmed_early ? due_below(segments) : std::min(due_below(segments), tier_end);
  const auto behind = std::ranges::upper_bound(segments, limit, {}, &log::SegmentInfo::base_offset);
  return behind == segments.begin() ? segments.front().base_offset : std::prev(behind)->base_offset;
}

}  // namespace weir::replication
