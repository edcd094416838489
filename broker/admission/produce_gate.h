#pragma once
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "base/util/time_spent.h"
#include "broker/admission/admission.h"

namespace weir::broker {

/// What the gate has seen since the start, and what it holds now.
struct AdmissionCounts {
  uint64_t delayed = 0;    // requests that had to wait for their turn
  uint64_t timed_out = 0;  // in the line, or afterwards
  Duration held_back{0};   // the time during which a request waited
  size_t unfinished_bytes = 0;
  size_t waiting = 0;  // requests
};

/// Lets produce requests begin when Admission says so. Lives on the event loop.
class ProduceGate {
 public:
  /// A request's bytes count until its pass is destroyed.
  class Pass {
   public:
    Pass(ProduceGate& gate, const Admission::Request& request)
        : gate_(&gate), gate_exists_(gate.lifetime_.watch()), request_(request) {}
    Pass(Pass&& other) noexcept
        : gate_(std::exchange(other.gate_, nullptr)),
          gate_exists_(std::move(other.gate_exists_)),
          request_(other.request_) {}
    ~Pass() {
      if (gate_ != nullptr && gate_exists_) gate_->finished(request_);
    }
    void resize(size_t bytes);

   private:
    ProduceGate* gate_;
    Lifetime::Watch gate_exists_;
    Admission::Request request_;
  };
  /// A request that has not got its pass at once.
  struct Waiter {
    Admission::Sender* sender = nullptr;  // it lives as long as the callbacks
    MonoTime deadline;
    std::function<Admission::Lane()> lane;        // by the present metadata
    std::function<void(std::optional<Pass>)> go;  // without a pass, the deadline has passed
  };

  explicit ProduceGate(io::Runtime& runtime) : runtime_(runtime) {}
  ~ProduceGate() { lifetime_.end(); }
  void set_bytes_max(size_t bytes) { admission_.set_bytes_max(bytes); }

  /// The lane of requests that wait for this node. That of several nodes is the bitwise or of theirs.
  Admission::Lane lane_of(BrokerId node);
  /// See Admission::set_latency() and part_bytes().
  void set_latency(BrokerId node, Duration latency);
  size_t part_bytes(Admission::Lane lane) const { return admission_.part_bytes(lane); }
  /// Returns the pass, or else calls `waiter`, and its `go` later.
  std::optional<Pass> enter(Admission::Lane lane, size_t bytes, Admission::Sender& sender,
                            const std::function<Waiter()>& waiter);
  void note_timeout() { ++timed_out_; }
  /// Replicas in sync have changed, so waiting requests may belong in other lanes.
  void change_lanes();
  /// Call it every second.
  void tick();

  AdmissionCounts counts() const;
  /// The nodes whose writes the waiting requests wait for.
  std::vector<BrokerId> awaited_nodes() const;

 private:
  struct Waiting {
    Admission::Request request;
    Waiter waiter;
  };
  void finished(const Admission::Request& request);
  void admit_soon();
  void end_wait(uint64_t id, std::optional<Pass> pass);
  std::vector<uint64_t> waiting_ids() const;

  io::Runtime& runtime_;
  Admission admission_;
  std::vector<BrokerId> nodes_;  // by their bits in a lane
  std::map<uint64_t, Waiting> waiting_;
  uint64_t requests_ = 0, delayed_ = 0, timed_out_ = 0;
  TimeSpent held_back_;
  bool admission_planned_ = false;
  Lifetime lifetime_;
};

}  // namespace weir::broker
