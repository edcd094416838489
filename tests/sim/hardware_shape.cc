#include "tests/sim/hardware_shape.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/util/rng.h"

namespace weir::sim {
namespace {

constexpr std::array<Duration, 6> kDiskLatencies = {50us, 300us, 1ms, 5ms, 20ms, 50ms};
constexpr std::array<Duration, 5> kRoundTrips = {100us, 1ms, 8ms, 30ms, 100ms};

/// Returns any value but `present`.
template <size_t N>
Duration other_than(Duration present, const std::array<Duration, N>& values, Random& random) {
  const Duration drawn = values[random.below(N - 1)];
  return drawn == present ? values.back() : drawn;
}

std::string describe_part(const Hardware::Part& part) {
  return fmt::format("{} MB/s and {} ms", static_cast<double>(part.bytes_per_second) / 1e6,
                     static_cast<double>(part.latency / 1us) / 1e3);
}

/// Lets one figure of one disk, of all disks or of the links jump, and says which.
std::string draw_change(Hardware& hardware, Random& random) {
  const bool of_links = random.chance(1, 3);
  Hardware::Part part = of_links ? hardware.link : hardware.disks[0];
  if (random.chance(1, 3))
    part.bytes_per_second = random.chance(1, 2) ? part.bytes_per_second / 3 : part.bytes_per_second * 2;
  else if (of_links)
    part.latency = other_than(part.latency, kRoundTrips, random);
  else
    part.latency = other_than(part.latency, kDiskLatencies, random);
  if (of_links) {
    hardware.link = part;
    return "links of " + describe_part(part);
  }
  if (random.chance(1, 3)) {
    hardware.disks.fill(part);
    return "disks of " + describe_part(part);
  }
  const size_t node = random.below(hardware.disks.size());
  hardware.disks[node] = part;
  return fmt::format("node {} has a disk of {}", node + 1, describe_part(part));
}

}  // namespace

uint64_t Hardware::carries(int writes_per_byte) const {
  uint64_t least = disks.size() * link.bytes_per_second;
  for (const Part& disk : disks)
    least = std::min(least, disk.bytes_per_second / static_cast<uint64_t>(writes_per_byte));
  return least;
}

HardwareShape::HardwareShape(uint64_t seed) {
  SplitMix64 random(~seed);
  const auto pick = [&]<class T>(std::initializer_list<T> values) {
    return values.begin()[random.below(values.size())];
  };
  load = pick({Load::flood, Load::flood, Load::flood, Load::steady, Load::backlog});
  const bool is_flood = load == Load::flood;
  const uint64_t disk_rate = is_flood ? pick({6'000'000UL, 12'000'000UL}) : pick({30'000'000UL, 120'000'000UL});
  before.disks.fill({disk_rate, kDiskLatencies[random.below(kDiskLatencies.size())]});
  const bool is_thin = is_flood && random.chance(1, 3);
  before.link = {is_thin ? 1'500'000 : disk_rate, kRoundTrips[random.below(kRoundTrips.size())]};
  after = before;
  change = draw_change(after, random);
  is_brief = random.chance(1, 4) && load != Load::backlog;
  jitter_percent = pick({0, 20, 90});
  link_queue = pick({Duration(50ms), Duration(1s), Duration(2s)});
  partitions = pick({6, 12, 24});
  batch_bytes = pick({16'000UL, 100'000UL, 100'000UL});
  batches = std::min(pick({1UL, 4UL}), static_cast<size_t>(partitions / 3));
  acks = is_flood && random.chance(1, 4) ? 1 : -1;
  if (is_flood && !is_thin && random.chance(1, 4)) {  // a full batch for each partition of the node
    batch_bytes = 1'000'000;
    batches = pick({8UL, 32UL, 32UL, 100UL});
    partitions = static_cast<int>(3 * batches);
  }
}

std::string HardwareShape::describe() const {
  constexpr std::array<const char*, 3> kLoads = {"a flood", "a steady load", "a backlog"};
  return fmt::format(
      "{} with acks={}: {} partitions, requests of {} batches of {} bytes; disks of {} with {} % jitter, links of {} "
      "that queue {} ms; then {} {}",
      kLoads[static_cast<size_t>(load)], acks, partitions, batches, batch_bytes, describe_part(before.disks[0]),
      jitter_percent, describe_part(before.link), link_queue / 1ms, change, is_brief ? "for a second" : "for good");
}

}  // namespace weir::sim
