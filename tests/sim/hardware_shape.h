#pragma once
#include <array>
#include <string>

#include "base/util/types.h"

namespace weir::sim {

/// The disks of three nodes, and the links between them.
struct Hardware {
  struct Part {
    uint64_t bytes_per_second = 0;
    Duration latency{0};  // for a link, the round trip
  };
  std::array<Part, 3> disks;
  Part link;  // each direction of each pair

  /// The records that it takes in a second, if each node leads a third of them. Each disk has to write them all.
  uint64_t carries(int writes_per_byte) const;
};

/// What the seed draws for a run of hardware.cc. The rates are low, so that little has to be simulated.
struct HardwareShape {
  explicit HardwareShape(uint64_t seed);
  std::string describe() const;
  uint64_t request_bytes() const { return batch_bytes * batches; }

  enum class Load : uint8_t {
    flood,   // more than fits
    steady,  // a fixed rate that fits before and after the change
    backlog  // a low rate, beside a node that returns
  };
  Load load;
  Hardware before, after;
  std::string change;
  bool is_brief;  // `before` returns after a second
  int jitter_percent;
  Duration link_queue;  // what a link holds before TCP slows down
  int partitions;
  size_t batch_bytes, batches;
  int16_t acks;
};

}  // namespace weir::sim
