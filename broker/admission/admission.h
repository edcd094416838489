#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster/resource_model.h"

namespace weir::broker {

/// Decides when a produce request, or a part of a large one, may begin, so that the node accepts only what it can
/// finish soon. Pure.
///
/// - Requests that wait for the same nodes share a **lane**. So a slow or failed replica holds up only its own lanes.
/// - A lane has an allowance of bytes: the window of its model. It always takes three requests.
/// - Beyond that, senders take turns by their bytes. One that sends little therefore goes first.
/// - Small requests of such senders also have a least share of the allowance, and do not wait while it has room.
class Admission {
 public:
  using Lane = uint64_t;
  /// How much a connection has sent, in the virtual time of its latest lane.
  struct Sender {
    Lane lane = 0;
    uint64_t finish = 0;
  };
  struct Request {
    uint64_t id = 0;
    Lane lane = 0;
    size_t bytes = 0;

    // Admission sets these.
    uint64_t finish = 0;  // its place in the line
    bool light = false;
  };

  /// The lanes that are in use share this limit equally.
  void set_bytes_max(size_t bytes) { bytes_max_ = bytes; }

  /// How long the node with that bit in a lane takes for a record that waits for nothing. A lane never drains, so only
  /// the nodes can tell.
  void set_latency(size_t bit, Duration latency) { latencies_.at(bit) = latency; }

  /// True if the request may begin now. Otherwise it waits for next().
  bool ask(Request& request, Sender& sender, MonoTime now);
  /// A request that has waited, and may begin now.
  std::optional<Request> next(MonoTime now);
  /// Takes a request out of its line.
  void leave(const Request& request);
  /// A request that has begun turns out to write that many bytes.
  void resize(Request& request, size_t bytes, MonoTime now);
  /// A request that had begun no longer waits for anything.
  void finished(const Request& request, MonoTime now);
  /// Forgets the lanes that have been idle for long.
  void tick(MonoTime now);

  /// A larger request takes its turns in parts.
  size_t part_bytes(Lane lane) const;
  size_t unfinished_bytes() const;
  /// The lanes in which requests wait.
  std::vector<Lane> full_lanes() const;
  /// Empty if all invariants hold, otherwise what is broken.
  std::string check_invariants() const;

 private:
  struct State {
    ResourceModel model{flow::kLane};
    std::map<std::pair<uint64_t, uint64_t>, Request> line;  // by their finish and id
    uint64_t virtual_time = 0;                              // the bytes that a sender who always waits has got
    uint64_t last_finish = 0;                               // the highest among the requests that have begun
    size_t senders = 1;  // in the line when it last grew; those that have begun since will soon be back
    size_t under_way = 0, requests = 0, light_requests = 0, light_bytes = 0;
    MonoTime last_used{0};
  };
  size_t allowance(const State& lane) const;
  bool has_room(const State& lane) const;
  void begin(State& lane, Request& request, MonoTime now);

  std::map<Lane, State> lanes_;
  std::array<Duration, 64> latencies_{};
  uint64_t latest_finish_ = 0;  // an idle lane begins there, so that no sender owes it anything
  size_t busy_lanes_ = 0;
  size_t bytes_max_ = 32 << 20;
};

}  // namespace weir::broker
