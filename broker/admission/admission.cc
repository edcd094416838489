#include "broker/admission/admission.h"

#include <algorithm>
#include <bit>

#include "base/util/check.h"

namespace weir::broker {

/// The fixed part lets the smaller of two leaders that share a disk grow, until their shares are equal.
size_t Admission::allowance(const State& lane) const {
  return std::min<size_t>(lane.model.window() + flow::kWindowMin, bytes_max_ / std::max<size_t>(busy_lanes_, 1));
}

/// With fewer requests, the leader's disk, the links and the followers' disks would wait for each other.
bool Admission::has_room(const State& lane) const {
  return lane.under_way < allowance(lane) || lane.requests - lane.light_requests < 3;
}

bool Admission::ask(Request& request, Sender& sender, MonoTime now) {
  State& lane = lanes_[request.lane];
  lane.virtual_time = std::max(lane.virtual_time, lane.requests == 0 && lane.line.empty() ? latest_finish_ : 0);
  const uint64_t start = std::max(lane.virtual_time, sender.lane == request.lane ? sender.finish : 0);
  request.finish = start + request.bytes;
  latest_finish_ = std::max(latest_finish_, request.finish);
  // A request takes at most a quarter of what is left of the share, so that smaller ones still find room. The share is
  // not cut when other lanes become busy, because those that hold it by then would leave none.
  request.light = request.bytes <= flow::kLightBytes && request.finish - lane.virtual_time <= flow::kOperationBytes &&
                  lane.light_bytes + 4 * request.bytes <=
                      std::max<size_t>(lane.model.window() / 8, flow::kOperationBytes);
  sender = {request.lane, request.finish};
  if (lane.line.empty() && has_room(lane)) {
    lane.virtual_time = start;
  } else if (!request.light) {
    // A sender has one request in the line. If its requests are small, it would get one for each large one that ends.
    const uint64_t next_finish = lane.line.empty() ? 0 : lane.line.begin()->second.finish;
    const bool is_first = request.finish < std::max(next_finish, lane.last_finish);
    if (!is_first || lane.under_way + request.bytes > 2 * allowance(lane)) {
      lane.line.emplace(std::pair(request.finish, request.id), request);
      lane.senders = lane.line.size();
      return false;
    }
  }
  begin(lane, request, now);
  return true;
}

void Admission::begin(State& lane, Request& request, MonoTime now) {
  lane.last_used = now;
  lane.last_finish = std::max(lane.last_finish, request.finish);
  busy_lanes_ += ++lane.requests == 1 ? 1 : 0;
  lane.light_requests += request.light ? 1 : 0;
  lane.light_bytes += request.light ? request.bytes : 0;
  lane.under_way += request.bytes;
  lane.model.progress(0, lane.under_way, now);
}

void Admission::resize(Request& request, size_t bytes, MonoTime now) {
  State& lane = lanes_.at(request.lane);
  lane.light_bytes += request.light ? bytes - request.bytes : 0;
  lane.under_way += bytes - request.bytes;
  request.bytes = bytes;
  lane.model.progress(0, lane.under_way, now);
}

std::optional<Admission::Request> Admission::next(MonoTime now) {
  for (auto& [key, lane] : lanes_) {
    if (lane.line.empty() || !has_room(lane)) continue;
    Request request = lane.line.extract(lane.line.begin()).mapped();
    lane.virtual_time += request.bytes / lane.senders;
    begin(lane, request, now);
    return request;
  }
  return std::nullopt;
}

void Admission::leave(const Request& request) {
  const size_t left = lanes_.at(request.lane).line.erase({request.finish, request.id});
  CHECK(left == 1, "only a request that waits leaves its line", request.id);
}

void Admission::finished(const Request& request, MonoTime now) {
  State& lane = lanes_.at(request.lane);
  CHECK(lane.requests > 0, "a request finishes once", request.id);
  Duration latency{0};
  for (Lane rest = request.lane; rest != 0; rest &= rest - 1)
    latency = std::max(latency, latencies_[static_cast<size_t>(std::countr_zero(rest))]);
  lane.model.told(latency);
  lane.under_way -= request.bytes;
  lane.model.progress(request.bytes, lane.under_way, now);
  lane.light_requests -= request.light ? 1 : 0;
  lane.light_bytes -= request.light ? request.bytes : 0;
  busy_lanes_ -= --lane.requests == 0 ? 1 : 0;
}

void Admission::tick(MonoTime now) {
  std::erase_if(lanes_, [&](const auto& entry) {
    const State& lane = entry.second;
    return lane.requests == 0 && lane.line.empty() && now - lane.last_used > flow::kKeptFor;
  });
}

size_t Admission::part_bytes(Lane lane) const {
  const auto found = lanes_.find(lane);
  return std::max<size_t>(found == lanes_.end() ? 0 : allowance(found->second) / 4, flow::kStepBytesMin);
}

size_t Admission::unfinished_bytes() const {
  size_t bytes = 0;
  for (const auto& [key, lane] : lanes_) bytes += lane.under_way;
  return bytes;
}

std::vector<Admission::Lane> Admission::full_lanes() const {
  std::vector<Lane> full;
  for (const auto& [key, lane] : lanes_) {
    if (!lane.line.empty()) full.push_back(key);
  }
  return full;
}

std::string Admission::check_invariants() const {
  size_t busy = 0;
  for (const auto& [key, lane] : lanes_) {
    busy += lane.requests > 0 ? 1 : 0;
    if (lane.light_requests > lane.requests || lane.light_bytes > lane.under_way)
      return "a lane has more that is light than it has at all";
    if (lane.requests == 0 && lane.under_way > 0) return "a lane has bytes without a request";
    for (const auto& [place, request] : lane.line) {
      if (request.lane != key || request.light) return "a request is in the wrong line";
    }
  }
  return busy == busy_lanes_ ? "" : "the count of busy lanes is wrong";
}

}  // namespace weir::broker
