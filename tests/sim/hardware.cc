#include "tests/sim/hardware.h"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "tests/sim/flood_run.h"
#include "tests/sim/hardware_shape.h"
#include "tests/sim/sim_net.h"

namespace weir::sim {
namespace {

ClusterOptions hardware_cluster(const SimulationOptions& options) {
  ClusterOptions o;
  o.journal_bytes = 32 << 20;
  o.tail_cache_bytes = 256 << 20;  // a quarter of a second of the fastest disk has to fit into an eighth of it
  o.config["weir.memory.bytes"] = std::to_string(int64_t{2} << 30);
  o.config["weir.scrub.bytes.per.second"] = "0";
  o.config["auto.leader.rebalance.enable"] = "false";
  o.config["num.network.threads"] = std::to_string(std::max(options.network_threads, 0));
  return o;
}

class HardwareRun : FloodRun {
 public:
  HardwareRun(const SimulationOptions& options, SimWorld& world)
      : FloodRun(world, hardware_cluster(options), HardwareShape(options.seed).acks), shape_(options.seed) {}
  SimulationReport run();

 private:
  using Load = HardwareShape::Load;
  static constexpr Duration kRecoveryTime = 15s, kMeasuredFor = 6s;
  static constexpr uint64_t kSteadyRate = 4'000'000, kRateBesideBacklog = 1'000'000;
  static constexpr int kNodes = 3;

  void install(const Hardware& hardware);
  void change();
  void add_producers();
  /// Runs the world, and fails it if the quorum, a leader or an ISR changes.
  void run_calmly(Duration time);
  /// Runs the world, and logs for `-v` what the nodes know and what their disks do.
  void run_logged(Duration time);
  void carry_load();
  void check_goodput(const std::array<uint64_t, kNodes>& rates);
  void copy_backlog();
  /// Runs the world until `is_done`, and demands that the bytes do not take much longer than the hardware needs.
  void check_no_idle_waiting(const char* what, uint64_t bytes, uint64_t rate, const std::function<bool()>& is_done);

  const HardwareShape shape_;
  Hardware hardware_;
};

void HardwareRun::install(const Hardware& hardware) {
  hardware_ = hardware;
  for (int i = 0; i < kNodes; ++i) {
    const Hardware::Part& part = hardware.disks[static_cast<size_t>(i)];
    Bottleneck& disk = cluster_.machine(i).fs().device;
    disk.rate.bytes_per_second = part.bytes_per_second;
    disk.latency = part.latency;
    disk.jitter_percent = shape_.jitter_percent;
    for (int other = 0; other < kNodes; ++other) {
      if (other == i) continue;
      Bottleneck& link = world_.network().link(cluster_.machine(i).index(), cluster_.machine(other).index());
      link.rate.bytes_per_second = hardware.link.bytes_per_second;
      link.latency = hardware.link.latency / 2;
    }
  }
}

void HardwareRun::change() {
  WEIR_INFO("sim: {}", shape_.change);
  install(shape_.after);
  run_calmly(1s);
  if (shape_.is_brief) install(shape_.before);
}

/// Each connection has enough requests in flight for a second of its share.
void HardwareRun::add_producers() {
  constexpr int kProducers = 2;
  const uint64_t most = std::max(shape_.before.carries(1), shape_.after.carries(1));
  const uint64_t fixed = shape_.load == Load::steady ? kSteadyRate : kRateBesideBacklog;
  const uint64_t of_connection = (shape_.load == Load::flood ? 2 * most : fixed) / (kProducers * kNodes);
  const uint64_t in_flight = std::max<uint64_t>(of_connection / shape_.request_bytes() + 1, 2);
  const Bottleneck::Rate pace{shape_.load == Load::flood ? 0 : of_connection};
  for (int i = 0; i < kProducers; ++i) {
    producers_.emplace_back(world_, ledger_, fmt::format("flood{}", i), kNodes)
        .write({.topic = "flood",
                .record_bytes = shape_.batch_bytes,
                .batches = shape_.batches,
                .in_flight = static_cast<int>(in_flight),
                .every = pace.time_for(in_flight * shape_.request_bytes(), 0),
                .acks = shape_.acks});
  }
}

void HardwareRun::run_logged(Duration time) {
  for (const MonoTime end = world_.now() + time; world_.now() < end && !world_.failed();) {
    const Duration step = std::min<Duration>(end - world_.now(), 1s);
    std::array<uint64_t, kNodes> before{};
    for (int i = 0; i < kNodes; ++i) before[static_cast<size_t>(i)] = cluster_.machine(i).fs().device.carried_bytes();
    world_.run_for(step);
    std::string line;
    for (int i = 0; i < kNodes; ++i) {
      if (!cluster_.up(i)) continue;
      broker::Services& node = cluster_.node(i)->services();
      const uint64_t carried = cluster_.machine(i).fs().device.carried_bytes() - before[static_cast<size_t>(i)];
      const ResourceFigures disk = node.logs.disk_counts().figures;
      line += fmt::format(" | disk {} of {} kB/s, {} us; {} kB accepted", carried / static_cast<uint64_t>(step / 1ms),
                          disk.bytes_per_second / 1000, disk.latency / 1us,
                          node.produce_gate.counts().unfinished_bytes / 1000);
      for (const auto& [leader, link] : node.replicas.link_figures())
        line += fmt::format("; from {}: {} kB/s, {} us", leader, link.bytes_per_second / 1000, link.latency / 1us);
    }
    WEIR_INFO("sim:{}", line);
  }
}

void HardwareRun::run_calmly(Duration time) {
  const auto leader_epochs = [this] {
    broker::Services& node = cluster_.node(0)->services();
    int64_t epochs = node.quorum.view().epoch;
    for (const auto& partition : node.image().topic("flood")->partitions) epochs += partition.leader_epoch;
    return epochs;
  };
  const int64_t leaders = leader_epochs(), all = upheaval();
  run_logged(time);
  if (leader_epochs() != leaders) return world_.fail("calm: sound hardware has caused an election, or moved a leader");
  // Producers with acks=1 may outrun a replica that is much slower than its leader.
  if (shape_.acks == -1 && upheaval() != all) world_.fail("calm: sound hardware has changed an ISR");
}

void HardwareRun::carry_load() {
  add_producers();
  run_calmly(5s);
  change();
  run_calmly(kRecoveryTime - kMeasuredFor);
  std::array<uint64_t, kNodes> rates{};
  for (size_t i = 0; i < rates.size(); ++i) rates[i] = finished_records("flood", static_cast<BrokerId>(i + 1));
  run_calmly(kMeasuredFor);
  if (world_.failed()) return;
  for (size_t i = 0; i < rates.size(); ++i) {
    const uint64_t records = finished_records("flood", static_cast<BrokerId>(i + 1)) - rates[i];
    rates[i] = records * shape_.batch_bytes / static_cast<uint64_t>(kMeasuredFor / 1s);
  }
  check_goodput(rates);
}

void HardwareRun::check_goodput(const std::array<uint64_t, kNodes>& rates) {
  // A batch that is too small to be written through goes to the journal first.
  const uint64_t fits = hardware_.carries(shape_.batch_bytes < (64 << 10) ? 2 : 1);
  const uint64_t carried = shape_.load == Load::flood ? fits : std::min(fits, kSteadyRate);
  const uint64_t all = std::accumulate(rates.begin(), rates.end(), uint64_t{0});
  WEIR_INFO("sim: the leaders finish {} bytes a second, {} % of what the hardware carries", fmt::join(rates, ", "),
            100 * all / carried);
  if (10 * all < 8 * carried)
    return world_.fail(fmt::format("recovery: {} bytes a second, where the hardware carries {}", all, carried));
  // With acks=1, a leader whose disk is faster than the others may rightly take more.
  if (shape_.acks == -1 && 2 * kNodes * std::ranges::min(rates) < all)
    world_.fail(fmt::format("shares: the leaders finish {} bytes a second", fmt::join(rates, ", ")));
}

void HardwareRun::check_no_idle_waiting(const char* what, uint64_t bytes, uint64_t rate,
                                        const std::function<bool()>& is_done) {
  // The node has to start and to join, and three windows in a row have to grow by a factor of 30.
  const Duration latency = std::ranges::max(hardware_.disks, {}, &Hardware::Part::latency).latency;
  const Duration slack = 2s + 20 * (hardware_.link.latency + flow::kDisk.trips * latency);
  const Duration needed = Bottleneck::Rate{rate}.time_for(bytes, 0);
  const MonoTime began = world_.now();
  while (!world_.failed() && !is_done() && world_.now() - began <= 3 * needed + slack) run_logged(250ms);
  WEIR_INFO("sim: {} took {} ms, and the hardware needs {}", what, (world_.now() - began) / 1ms, needed / 1ms);
  if (!world_.failed() && !is_done())
    world_.fail(fmt::format("idle waiting: {} has not ended after {} ms, although its disks and links need {} ms", what,
                            (world_.now() - began) / 1ms, needed / 1ms));
}

/// Node 3 misses a second of what its hardware carries, and copies that from node 1 beside the producers.
void HardwareRun::copy_backlog() {
  constexpr int kLast = kNodes - 1;
  const BulkClient::Topic old{"old", shape_.partitions, 250'000};
  const uint64_t round_bytes = old.record_bytes * static_cast<uint64_t>(old.partitions);
  const uint64_t rounds = shape_.before.carries(1) / round_bytes;
  admin_.create(old, {1, 3, 2});
  await_ready("the creation of the old topic");
  cluster_.kill(kLast);
  admin_.write(old, static_cast<int>(rounds));
  await("the backlog", [this](std::string& why) { return admin_.settled(why); });
  add_producers();
  world_.run_for(2s);
  cluster_.start(kLast);
  install(shape_.after);
  const uint64_t rate = std::min(hardware_.carries(1), hardware_.link.bytes_per_second) - 2 * kRateBesideBacklog;
  check_no_idle_waiting("the copy of a backlog", rounds * round_bytes, rate, [&] {
    const auto& partitions = cluster_.node(0)->services().image().topic(old.name)->partitions;
    return std::ranges::all_of(partitions, [](const auto& partition) { return partition.in_sync(kNodes); });
  });
}

SimulationReport HardwareRun::run() {
  WEIR_INFO("sim: {}", shape_.describe());
  cluster_.start_all();
  await_ready("the start");
  admin_.spread({"flood", shape_.partitions}, {1, 2, 3});
  await_ready("the creation of the topic");
  install(shape_.before);
  if (!world_.failed()) shape_.load == Load::backlog ? copy_backlog() : carry_load();
  for (FloodClient& producer : producers_) producer.finish();
  install({});
  end_flood();
  SimulationReport report = report_of(world_);
  if (!report.ok) report.failure += " (" + shape_.describe() + ")";
  report.acknowledged = finished_records("flood");
  return report;
}

}  // namespace

std::string describe_hardware(uint64_t seed) { return HardwareShape(seed).describe(); }

/// A connection may fill its link and the link's queue, as TCP does.
SimProfile hardware_profile(uint64_t seed) {
  const HardwareShape shape(seed);
  const auto bytes_in = [](Duration time, uint64_t rate) {
    return rate * static_cast<uint64_t>(time / 1us) / 1'000'000;
  };
  const auto [slow, fast] = std::minmax(shape.before.link.bytes_per_second, shape.after.link.bytes_per_second);
  const Duration round_trip = std::max(shape.before.link.latency, shape.after.link.latency);
  SimProfile profile;
  profile.net_window = std::max(profile.net_window, bytes_in(shape.link_queue, slow) + bytes_in(round_trip / 2, fast));
  return profile;
}

SimulationReport simulate_hardware(const SimulationOptions& options, SimWorld& world) {
  return HardwareRun(options, world).run();
}

}  // namespace weir::sim
