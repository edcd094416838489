#include "tests/sim/flood_run.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::sim {

void FloodRun::await(const char* what, const std::function<bool(std::string&)>& done) {
  std::string why;
  const MonoTime end = world_.now() + 120s;
  while (!world_.failed() && !done(why)) {
    if (world_.now() > end) return world_.fail(fmt::format("progress: {} does not end: {}", what, why));
    world_.run_for(50ms);
    cluster_.reap();
  }
}

void FloodRun::await_ready(const char* what) {
  await(what, [this](std::string& why) { return admin_.settled(why) && checkers_.converged(why); });
}

Offset FloodRun::finished_end(replication::Partition& partition) const {
  return acks_ == 1 ? partition.log().durable_offset() : partition.high_watermark();
}

uint64_t FloodRun::finished_records(const std::string& topic, BrokerId leader) {
  std::map<PartitionId, Offset> ends;
  for (int i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.up(i) || (leader != kNoBroker && leader != i + 1)) continue;
    for (replication::Partition* partition : cluster_.node(i)->services().replicas.all()) {
      if (partition->tp().topic != topic || (leader != kNoBroker && !partition->leads())) continue;
      Offset& end = ends[partition->tp().partition];
      end = std::max(end, finished_end(*partition));
    }
  }
  uint64_t records = 0;
  for (const auto& [partition, end] : ends) records += static_cast<uint64_t>(end);
  return records;
}

int64_t FloodRun::upheaval() {
  broker::Services& node = cluster_.node(0)->services();
  int64_t epochs = node.quorum.view().epoch;
  for (const auto& [name, topic] : node.image().topics) {
    for (const replication::PartitionImage& partition : topic->partitions) epochs += partition.partition_epoch;
  }
  return epochs;
}

void FloodRun::end_flood() {
  for (FloodClient& producer : producers_) producer.finish();
  await("the load", [this](std::string& why) {
    const auto is_settled = [&](FloodClient& client) { return client.settled(why); };
    return std::ranges::all_of(producers_, is_settled) && checkers_.converged(why);
  });
  if (!world_.failed()) checkers_.check();
  if (!world_.failed() && acks_ == -1) check_nothing_lost();
  if (!world_.failed()) checkers_.compare_logs();
}

void FloodRun::check_nothing_lost() {
  for (const FloodClient& producer : producers_) {
    for (const auto& [tp, end] : producer.acknowledged()) {
      if (cluster_.node(0)->services().replicas.find(tp)->log_end_offset() < end)
        world_.fail(fmt::format("{} ends below the acknowledged offset {}", tp.to_string(), end));
    }
  }
}

}  // namespace weir::sim
