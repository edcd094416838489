#include "base/cluster/resource_model.h"

#include <algorithm>
#include <utility>

#include "base/util/check.h"

namespace weir {
namespace {

template <class T>
void push_newest(std::array<T, 3>& values, T newest) {
  values = {newest, values[0], values[1]};
}

}  // namespace

void ResourceModel::progress(uint64_t delivered, uint64_t under_way, MonoTime now) {
  CHECK(now >= progress_at_, "time goes back");
  if (is_busy_) {
    interval_.busy += now - progress_at_;
  } else if (under_way > 0 && figures_.bytes_per_second > 0) {
    // Nobody has seen when the first bytes of a long transfer set out, so they count at the known rate.
    const Duration needed(delivered * 1'000'000'000 / figures_.bytes_per_second);
    interval_.busy += std::min(now - progress_at_, needed);
  }
  interval_.delivered += delivered;
  // An interval does not end in the middle of long work, which would count for the next one alone.
  if ((delivered > 0 || !is_busy_) && now - interval_.began >= interval_time()) end_interval(now);
  interval_.most_under_way = std::max(interval_.most_under_way, under_way);
  progress_at_ = now;
  is_busy_ = under_way > 0;
}

void ResourceModel::end_interval(MonoTime now) {
  const Interval last = std::exchange(interval_, {.began = now});
  const Duration elapsed = now - last.began;
  const std::chrono::duration<double> time = std::max(last.busy, elapsed / limits_.headroom);
  const ResourceFigures shown{
      .bytes_per_second = static_cast<uint64_t>(static_cast<double>(last.delivered) / time.count())};
  const bool was_busy = 2 * last.busy > elapsed;
  const bool has_paused = elapsed - last.busy > flow::kKeptFor;
  const bool was_full = last.most_under_way >= std::min(window_, shown.bytes_in(interval_time()) + flow::kWindowMin);
  if (has_paused) {
    rates_ = {};
    best_rate_ = 0;
  } else if (!was_full && (now - full_at_ < flow::kKeptFor || (!was_busy && is_saturated(now)))) {
    rates_[0] = std::max(rates_[0], shown.bytes_per_second);  // a short lull says nothing against the rate
  } else {
    push_newest(rates_, shown.bytes_per_second);
    if (was_full) full_at_ = now;
  }
  if (was_busy && !has_paused) saturated_until_ = now + flow::kKeptFor;
  figures_.bytes_per_second = std::ranges::max(rates_);
  best_rate_ = std::max(best_rate_, figures_.bytes_per_second);
  set_window();
}

void ResourceModel::set_window() {
  const bool has_shown_its_rate = interval_.began - full_at_ < flow::kKeptFor;
  const uint64_t bytes = figures_.bytes_in(interval_time());
  window_ = std::clamp(bytes, has_shown_its_rate ? flow::kWindowMin : limits_.first_bytes, limits_.most_bytes);
}

uint64_t ResourceModel::pipe_bytes() const {
  const double part = std::chrono::duration<double>(pipe_time()) / interval_time();
  return std::max(static_cast<uint64_t>(part * static_cast<double>(window_)), flow::kWindowMin);
}

void ResourceModel::measured(Duration took, MonoTime now) {
  took = std::clamp(took, Duration{0}, flow::kLatencyMax);
  if (measured_at_ == kNever) latencies_.fill(took);
  // One interval gives one measurement, its least: a busy processor only ever adds to them.
  if (now - measured_at_ < interval_time() && probed_at_ <= measured_at_) {
    latencies_[0] = std::min(latencies_[0], took);
  } else {
    push_newest(latencies_, took);
    measured_at_ = now;
  }
  std::array<Duration, 3> sorted = latencies_;
  std::ranges::sort(sorted);
  told(sorted[1]);
}

void ResourceModel::told(Duration latency) {
  figures_.latency = std::clamp(latency, Duration{0}, flow::kLatencyMax);
  set_window();
}

bool ResourceModel::needs_probe(MonoTime now) const {
  const Duration age = now - std::max(measured_at_, probed_at_);
  if (age >= std::max(flow::kKeptFor, flow::kQueuesPerProbe * interval_time())) return true;
  const Duration by_newest = limits_.trips * latencies_[0] + limits_.queue_time;
  const bool disagrees = by_newest > 2 * interval_time() || 2 * by_newest < interval_time();
  const bool is_in_doubt = disagrees || 2 * figures_.bytes_per_second < best_rate_;
  return is_in_doubt && age >= 2 * interval_time();
}

void ResourceModel::probe_began(MonoTime now) {
  probed_at_ = now;
  best_rate_ = figures_.bytes_per_second;
}

}  // namespace weir
