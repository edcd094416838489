#include "tests/sim/flow_checkers.h"

#include <fmt/format.h>

#include "tests/sim/sim_net.h"

namespace weir::sim {
namespace {

constexpr int kTimesNeeded = 3;
constexpr Duration kProgressSlack = 3s;              // for the start of a node, and changes of the ISR
constexpr uint64_t kChatterBytesPerSecond = 10'000;  // heartbeats, metadata and the headers of responses
constexpr uint64_t kRoundingBytes = 8192;            // a direct read begins and ends with a whole block

}  // namespace

FlowCheckers::FlowCheckers(SimCluster& cluster, SimNode& receiver)
    : cluster_(cluster),
      world_(cluster.world()),
      receiver_(receiver),
      began_(world_.now()),
      read_before_(read_bytes()),
      sent_before_(sent_bytes()) {}

uint64_t FlowCheckers::read_bytes() const {
  const SimFs& fs = cluster_.machine(0).fs();
  return fs.bytes_read - fs.reads * kRoundingBytes;  // only differences count, so it may wrap around
}

uint64_t FlowCheckers::sent_bytes() const {
  return world_.network().link(cluster_.machine(0).index(), receiver_.index()).carried_bytes();
}

void FlowCheckers::await(Duration needed, const std::function<bool(std::string& why)>& done) {
  const MonoTime end = world_.now() + kTimesNeeded * needed + kProgressSlack;
  std::string why;
  while (!world_.failed() && !done(why)) {
    if (world_.now() > end)
      return world_.fail(fmt::format("progress: the bytes need {} ms, but after {} ms {}", needed / 1ms,
                                     (world_.now() - began_) / 1ms, why));
    world_.run_for(20ms);
    if (watches_isrs_) check_isrs();
    if (unwritten_.bytes_max > 0) check_memory();
  }
}

void FlowCheckers::check_waste(uint64_t delivered_bytes) {
  const auto allowed = static_cast<int64_t>(2 * delivered_bytes);
  const auto read = static_cast<int64_t>(read_bytes() - read_before_);
  const int64_t chatter = kChatterBytesPerSecond * (1 + (world_.now() - began_) / 1s);
  const int64_t sent = static_cast<int64_t>(sent_bytes() - sent_before_) - chatter;
  if (read > allowed || sent > allowed)
    world_.fail(fmt::format("waste: {} bytes were read and {} sent, to deliver {}", read, sent, delivered_bytes));
}

void FlowCheckers::check_fairness(int64_t overtakings) {
  // A partition whose read takes longer than its fetch is in the next response, which may be in the next round.
  if (overtakings > 2)
    world_.fail(fmt::format("fairness: a partition was served {} times while another one waited", overtakings));
}

void FlowCheckers::check_isrs() {
  for (const auto& [name, topic] : cluster_.node(0)->services().image().topics) {
    for (size_t p = 0; p < topic->partitions.size(); ++p) {
      const TopicPartition tp{name, static_cast<PartitionId>(p)};
      const size_t size = topic->partitions[p].isr.size();
      if (std::exchange(isr_sizes_[tp], size) > size)
        world_.fail(fmt::format("progress: the ISR of {} has shrunk without a fault", tp.to_string()));
    }
  }
}

void FlowCheckers::check_memory() {
  uint64_t bytes = 0;
  for (replication::Partition* partition : cluster_.node(unwritten_.machine)->services().replicas.all()) {
    if (partition->tp().topic != unwritten_.topic) continue;
    const Offset records = partition->log_end_offset() - partition->log().durable_offset();
    bytes += static_cast<uint64_t>(records) * unwritten_.record_bytes;
  }
  if (bytes > unwritten_.bytes_max)
    world_.fail(fmt::format("memory: {} bytes wait for the disk of node {}, which may hold {}", bytes,
                            unwritten_.machine + 1, unwritten_.bytes_max));
}

}  // namespace weir::sim
