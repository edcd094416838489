#include "broker/net/request_memory.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/util/check.h"
#include "broker/net/connection.h"

namespace weir::broker {
namespace {

/// In the line, a request counts as having come that much later for each byte. So short ones go first, and none
/// starves.
constexpr Duration kLaterPerByte = 30us;

}  // namespace

bool RequestMemory::ask(Arrival& arrival, const Need& need, MonoTime now) {
  if (arrival.line_ != nullptr) return false;
  if (arrival.memory_ == nullptr) {
    arrival.memory_ = this;
    arrival.among_all_ = arrivals_.insert(arrivals_.end(), &arrival);
    arrival.lane_ = need.lane;
    arrival.received_at_mark_ = 0;
    arrival.slow_ticks_ = 0;
  }
  CHECK(arrival.memory_ == this, "a request is counted in one place");
  if (need.received >= arrival.received_at_mark_ + kProgressBytes) {
    arrival.received_at_mark_ = need.received;
    arrival.slow_ticks_ = 0;
  }
  arrival.wanted_bytes_ = need.after_receive;
  arrival.frame_bytes_ = need.frame;
  if (need.after_receive <= arrival.bytes_) return true;
  if (need.frame <= kShortBytesMax || favoured_ == &arrival) {
    count(arrival, need.after_receive);
    return true;
  }
  Share& share = shares_[arrival.bytes_ == 0 ? arrival.lane_ : 0];
  if (waiting_ == 0 && has_share(share) && grant(arrival)) return true;
  const MonoTime place = now + kLaterPerByte * static_cast<int64_t>(need.frame - need.received);
  arrival.line_ = &share.line;
  arrival.in_line_ = share.line.emplace(place, &arrival);
  ++waiting_;
  serve_lines();
  return false;
}

bool RequestMemory::has_share(const Share& share) const {
  return share.bytes == 0 || share.bytes + bytes.used() < bytes.limit();
}

bool RequestMemory::grant(Arrival& arrival) {
  size_t granted = arrival.wanted_bytes_;
  if (bytes.nearly_full()) {
    // Complete requests give their memory back by themselves.
    const bool may_be_stuck = favoured_ == nullptr && bytes.used() - unfinished_ < bytes.limit() / 4;
    if (bytes.used() + arrival.frame_bytes_ - arrival.bytes_ <= bytes.limit())
      granted = arrival.frame_bytes_;
    else if (may_be_stuck)
      favoured_ = &arrival;
    else
      return false;
  }
  count(arrival, granted);
  return true;
}

void RequestMemory::count(Arrival& arrival, size_t total) {
  CHECK(total >= arrival.bytes_, "an incomplete request only grows", total, arrival.bytes_);
  const size_t more = total - std::exchange(arrival.bytes_, total);
  unfinished_ += more;
  if (arrival.lane_ != 0) shares_[arrival.lane_].bytes += more;
  bytes.take(more);
}

void RequestMemory::take(Lane lane, size_t request_bytes) {
  if (lane != 0) shares_[lane].bytes += request_bytes;
  bytes.take(request_bytes);
}

void RequestMemory::give(Lane lane, size_t request_bytes) {
  if (lane != 0 && request_bytes > 0) {
    size_t& share = shares_.at(lane).bytes;
    CHECK(request_bytes <= share, "a lane gives back more than it has taken", request_bytes, share);
    share -= request_bytes;
  }
  bytes.give(request_bytes);
  serve_lines();
}

void RequestMemory::set_limit(size_t limit) {
  bytes.set_limit(limit);
  serve_lines();
}

void RequestMemory::serve_lines() {
  while (waiting_ > 0) {
    Arrival* first = nullptr;
    for (const auto& [lane, share] : shares_) {
      if (share.line.empty() || !has_share(share)) continue;
      if (first == nullptr || share.line.begin()->first < first->in_line_->first) first = share.line.begin()->second;
    }
    if (first == nullptr || !grant(*first)) return;
    leave_line(*first);
    first->connection_.continue_soon();
  }
}

void RequestMemory::leave_line(Arrival& arrival) {
  std::exchange(arrival.line_, nullptr)->erase(arrival.in_line_);
  --waiting_;
}

void RequestMemory::release(Arrival& arrival) {
  RequestMemory* memory = std::exchange(arrival.memory_, nullptr);
  if (memory == nullptr) return;
  if (arrival.line_ != nullptr) memory->leave_line(arrival);
  if (memory->favoured_ == &arrival) memory->favoured_ = nullptr;
  memory->arrivals_.erase(arrival.among_all_);
  CHECK(memory->unfinished_ >= arrival.bytes_, "more request memory given back than taken", arrival.bytes_);
  memory->unfinished_ -= arrival.bytes_;
  memory->give(arrival.lane_, std::exchange(arrival.bytes_, 0));
}

void RequestMemory::tick() {
  std::erase_if(shares_, [](const auto& share) { return share.second.bytes == 0 && share.second.line.empty(); });
  serve_lines();
  std::vector<Arrival*> lagging;
  size_t lagging_bytes = 0;
  for (Arrival* arrival : arrivals_) {
    // A receive that waits for many bytes at once shows its progress only then.
    const size_t awaited = arrival->connection_.awaited_bytes();
    const int patience = std::max(kProgressTicks, static_cast<int>(awaited / kProgressBytes));
    if (awaited == 0 || ++arrival->slow_ticks_ <= patience) continue;
    lagging.push_back(arrival);
    lagging_bytes += arrival->bytes_;
  }
  // On a crowded link, TCP leaves a few connections silent for many seconds. They keep nobody from advancing.
  std::vector<std::pair<ConnectionPtr, size_t>> slow;
  for (Arrival* arrival : lagging) {
    if (lagging_bytes >= bytes.limit() / 2 || arrival == favoured_ || arrival->slow_ticks_ > kHarmlessTicks)
      slow.emplace_back(arrival->connection_.shared_from_this(), arrival->bytes_);
  }
  for (const auto& [connection, held] : slow) {
    if (waiting_ == 0) return;
    connection->refuse(RefusalCause::memory_limit,
                       fmt::format("its incomplete request holds {} bytes and hardly advances, while others wait for "
                                   "the {} bytes of all requests ({})",
                                   held, bytes.limit(), limit_name_));
  }
}

}  // namespace weir::broker
