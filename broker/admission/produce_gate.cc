#include "broker/admission/produce_gate.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace weir::broker {
namespace {

/// Beyond 64 nodes, several share a bit, and so their lanes.
Admission::Lane lane_bit(size_t index) { return Admission::Lane{1} << index % 64; }

}  // namespace

Admission::Lane ProduceGate::lane_of(BrokerId node) {
  const auto index = static_cast<size_t>(std::ranges::find(nodes_, node) - nodes_.begin());
  if (index == nodes_.size()) nodes_.push_back(node);
  return lane_bit(index);
}

void ProduceGate::set_latency(BrokerId node, Duration latency) {
  admission_.set_latency(static_cast<size_t>(std::countr_zero(lane_of(node))), latency);
}

void ProduceGate::Pass::resize(size_t bytes) {
  if (!gate_exists_ || bytes == request_.bytes) return;
  gate_->admission_.resize(request_, bytes, gate_->runtime_.now());
  gate_->admit_soon();
}

std::optional<ProduceGate::Pass> ProduceGate::enter(Admission::Lane lane, size_t bytes, Admission::Sender& sender,
                                                    const std::function<Waiter()>& waiter) {
  Admission::Request request{.id = ++requests_, .lane = lane, .bytes = bytes};
  if (admission_.ask(request, sender, runtime_.now())) return Pass(*this, request);
  ++delayed_;
  waiting_.emplace(request.id, Waiting{request, waiter()});
  held_back_.note(true, runtime_.now());
  return std::nullopt;
}

void ProduceGate::finished(const Admission::Request& request) {
  admission_.finished(request, runtime_.now());
  admit_soon();
}

void ProduceGate::admit_soon() {
  if (waiting_.empty() || std::exchange(admission_planned_, true)) return;
  runtime_.defer(lifetime_.guard([this] {
    admission_planned_ = false;
    while (const auto request = admission_.next(runtime_.now())) end_wait(request->id, Pass(*this, *request));
  }));
}

void ProduceGate::end_wait(uint64_t id, std::optional<Pass> pass) {
  const auto ended = waiting_.extract(id);
  CHECK(!ended.empty(), "a wait ends once", id);
  held_back_.note(!waiting_.empty(), runtime_.now());
  ended.mapped().waiter.go(std::move(pass));
}

std::vector<uint64_t> ProduceGate::waiting_ids() const {
  std::vector<uint64_t> ids;
  ids.reserve(waiting_.size());
  for (const auto& [id, waiting] : waiting_) ids.push_back(id);
  return ids;
}

void ProduceGate::change_lanes() {
  if (waiting_.empty()) return;
  runtime_.defer(lifetime_.guard([this] {
    for (const uint64_t id : waiting_ids()) {
      auto& [request, waiter] = waiting_.at(id);
      const Admission::Lane lane = waiter.lane();
      if (lane == request.lane) continue;
      admission_.leave(request);
      request.lane = lane;
      if (admission_.ask(request, *waiter.sender, runtime_.now())) end_wait(id, Pass(*this, request));
    }
  }));
}

void ProduceGate::tick() {
  for (const uint64_t id : waiting_ids()) {
    const auto& [request, waiter] = waiting_.at(id);
    if (runtime_.now() < waiter.deadline) continue;
    admission_.leave(request);
    waiter.sender->finish -= request.bytes;  // it has got nothing
    end_wait(id, std::nullopt);
  }
  admission_.tick(runtime_.now());
  change_lanes();
  admit_soon();  // the limit may have risen
  const std::string broken = admission_.check_invariants();
  CHECK(broken.empty(), "the account of produce requests is wrong", broken);
}

AdmissionCounts ProduceGate::counts() const {
  return {delayed_, timed_out_, held_back_.total(runtime_.now()), admission_.unfinished_bytes(), waiting_.size()};
}

std::vector<BrokerId> ProduceGate::awaited_nodes() const {
  Admission::Lane all = 0;
  for (const Admission::Lane lane : admission_.full_lanes()) all |= lane;
  std::vector<BrokerId> awaited;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if ((all & lane_bit(i)) != 0) awaited.push_back(nodes_[i]);
  }
  return awaited;
}

}  // namespace weir::broker
