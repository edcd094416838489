// The times of day that a log keeps: when its producers last wrote, and what a wrong clock has left in the future.
#include <algorithm>
#include <set>

#include "base/cluster/node_clock.h"
#include "log/le_fields.h"
#include "log/partition/partition_log_impl.h"

namespace weir::log {
namespace {

constexpr int64_t kIdleMsWorthTelling = 60'000;
constexpr int64_t kIdleForEver = INT64_MAX;  // the leader has forgotten the producer

}  // namespace

void PartitionLogImpl::limit_times(WallMillis now, bool settled) {
  if (retired_ || files_removed_) return;
  const WallMillis limit = now + NodeClock::kStepMs;
  bool changed = false;
  const auto set_back = [&](WallMillis& time) {
    if (time <= limit) return;
    time = now;
    changed = true;
  };
  for (const SegmentPtr& s : contents_.segments) {
    set_back(s->created);
    if (settled) set_back(s->last_append);
  }
  if (changed) host_.note_state_changed(*this);
  if (!settled) return;
  contents_.producers.limit_times(limit, now);
  if (contents_.compaction.limit_times(limit, now)) host_.store_history(*this, [](const Status&) {});
}

std::optional<WallMillis> PartitionLogImpl::next_producer_expiry() const {
  const auto since = contents_.producers.idle_since();
  if (!since || !configured_ || files_removed_) return std::nullopt;
  return *since + std::min(config_.producer_id_expiration_ms, INT64_MAX - std::max<WallMillis>(*since, 0));
}

std::vector<uint8_t> PartitionLogImpl::idle_producers_of(const BufferChain& batches) const {
  if (doubts_producers() || producers_suspect_) return {};  // an unknown producer may well be active
  std::set<ProducerId> ids;
  for (const Buffer& chunk : batches) {
    size_t at = 0;
    while (const auto batch = frame_batch(chunk, at)) {
      if (batch->has_producer()) ids.insert(batch->producer_id());
      at += batch->size();
    }
  }
  const WallMillis now = host_.runtime().sure_now();
  std::vector<uint8_t> out;
  for (const ProducerId id : ids) {
    const ProducerEntry* known = contents_.producers.find(id);
    const int64_t idle_ms = known != nullptr ? now - known->last_timestamp : kIdleForEver;
    if (idle_ms < kIdleMsWorthTelling) continue;
    put(out, id);
    put(out, idle_ms);
  }
  return out;
}

void PartitionLogImpl::note_idle_producers(ConstBytes idle) {
  if (idle.empty()) return;
  const WallMillis now = host_.runtime().wall_now();
  for (FieldReader fields{idle}; fields.left.size() >= sizeof(ProducerId) + sizeof(int64_t);) {
    const auto id = fields.take<ProducerId>();
    const int64_t idle_ms = std::max<int64_t>(fields.take<int64_t>(), 0);
    contents_.producers.set_last_time(id, now - std::min(idle_ms, now));
  }
}

}  // namespace weir::log
