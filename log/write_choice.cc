#include "log/write_choice.h"

#include <algorithm>
#include <utility>

namespace weir::log {
namespace {

constexpr int kWritesInARow = 4;         // the records, the file system's journal and its commit, and the synced entry
constexpr Duration kSlowDiskFrom = 1ms;  // below it, busy cores change the measured time more than the disk does
constexpr int kBaseRisesOver = 128;      // operations, because the few writes of a quiet node are often slow ones
constexpr Duration kLateAfter = 4ms;
constexpr Duration kByteTime{10};                // on a disk whose rate is not known, because it has room
constexpr uint64_t kGatheredBytesMin = 8 << 10;  // a write repeats the last block of its file, and pads its own
constexpr double kRatesKept = 0.995;             // after each interval, because a volume can use up its credits
constexpr double kProbing = 0.85;                // only more operations can show that the disk has more
constexpr uint64_t kSpareBytesMax = 512 << 10;

}  // namespace

void WriteChoice::measured(const Operation& operation, Duration base) {
  base_ = base_ == Duration{0} ? base : std::min(base, base_ + (base - base_) / kBaseRisesOver);
  const MonoTime late_from = std::max(late_until_, operation.began + kWritesInARow * base + kLateAfter);
  if (operation.ended > late_from) {
    interval_.late += operation.ended - late_from;
    late_until_ = operation.ended;
  }
  interval_.bytes += operation.bytes;
  interval_.producers_bytes += operation.for_producers ? operation.bytes : 0;
  const uint64_t operations = (operation.bytes + kOperationBytesMax - 1) / kOperationBytesMax;
  interval_.operations += operations;
  const uint64_t spare = operation.bytes - std::min(operation.bytes, operations * operation_bytes());
  spare_bytes_ = std::min(spare_bytes_ + spare, kSpareBytesMax);
  if (operation.ended - interval_.began >= kInterval) end_interval(operation.ended);
}

void WriteChoice::end_interval(MonoTime now) {
  const Interval last = std::exchange(interval_, {.began = now});
  const double seconds = std::chrono::duration<double>(now - last.began).count();
  const double byte_rate = static_cast<double>(last.bytes) / seconds;
  // Producers that take a small part of the disk would wait longer, and save little.
  const bool is_saturated = 2 * last.late > now - last.began && 2 * last.producers_bytes > last.bytes;
  if (is_saturated) {
    const double kept = in_shortage(now) ? kRatesKept : 0;
    byte_rate_ = std::max(byte_rate, kept * byte_rate_);
    operation_rate_ = std::max(static_cast<double>(last.operations) / seconds, kept * operation_rate_);
  }
  // One such interval may be a stall.
  if (std::exchange(was_saturated_, is_saturated) && is_saturated) saturated_at_ = now;
  if (4 * byte_rate >= byte_rate_) busy_at_ = now;
}

bool WriteChoice::in_shortage(MonoTime now) const {
  if (fixed_.shortage_every > Duration{0}) return (now - MonoTime{0}) / fixed_.shortage_every % 2 == 1;
  return now - saturated_at_ < kShortageLasts && now - busy_at_ < kShortageOutlastsLoad;
}

WriteChoice::Way WriteChoice::way(ServiceClass service, uint64_t waiting_bytes, MonoTime now) const {
  const bool is_awaited = service < ServiceClass::catching_up;
  const bool is_short = in_shortage(now);
  // The time of the further writes in a row, in bytes.
  const bool latency_counts = is_awaited && !is_short && base_ >= kSlowDiskFrom;
  const auto quicker_from = static_cast<uint64_t>(latency_counts ? (kWritesInARow - 1) * base_ / kByteTime : 0);
  const uint64_t least = fixed_.through_bytes_min > 0 ? fixed_.through_bytes_min
                                                      : std::max(kThroughBytesMin, quicker_from);
  const bool is_large = waiting_bytes >= least;
  const bool may_wait = is_awaited && (service > ServiceClass::light || is_large);
  if (is_short && may_wait && waiting_bytes < kOperationBytesMax) return Way::gathered;
  return is_large ? Way::through : Way::journal;
}

uint64_t WriteChoice::operation_bytes() const {
  if (operation_rate_ == 0) return kThroughBytesMin;
  return std::min(kThroughBytesMin, static_cast<uint64_t>(kProbing * byte_rate_ / operation_rate_));
}

bool WriteChoice::grant_write(uint64_t bytes) {
  if (fixed_.through_bytes_min > 0) return bytes >= fixed_.through_bytes_min;
  const uint64_t lacking = operation_bytes() - std::min(bytes, operation_bytes());
  if (bytes < kGatheredBytesMin || lacking > spare_bytes_) return false;
  spare_bytes_ -= lacking;
  return true;
}

}  // namespace weir::log
