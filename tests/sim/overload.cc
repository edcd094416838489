#include "tests/sim/overload.h"

#include <algorithm>
#include <list>

#include <fmt/format.h>

#include "base/service/node_memory.h"
#include "base/text/diag.h"
#include "tests/sim/flood_run.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/store_nemesis.h"

namespace weir::sim {
namespace {

enum class OverloadFault : uint8_t { slow_replica, kill, power, pause, slower_disks };
constexpr const char* kOverloadFaults[] = {"a slow replica", "a kill", "a power cut", "a pause", "slower disks"};

/// The sizes of one run. They are small, so that little has to be simulated.
struct OverloadShape {
  explicit OverloadShape(uint64_t seed) : fault(static_cast<OverloadFault>(seed % std::size(kOverloadFaults))) {
    SplitMix64 random(~seed);
    const auto pick = [&]<class T>(std::initializer_list<T> values) {
      return values.begin()[random.below(values.size())];
    };
    disk = {pick({3'000'000ul, 6'000'000ul}), pick({300ul, 3000ul})};
    partitions = pick({3, 12, 24});
    producers = pick({6, 12, 20});
    times_what_fits = pick({2, 5, 10, 10});
    record_bytes = pick({8'000ul, 16'000ul, 100'000ul});
    batches = std::clamp<size_t>(pick({50'000ul, 200'000ul}) / record_bytes, 1, static_cast<size_t>(partitions / 3));
    cache_bytes = pick({4ul << 20, 16ul << 20});
    // Producers that do not wait for the replicas, or for anything, stand for those with acks=1 and acks=0.
    acks = fault != OverloadFault::slow_replica && random.chance(1, 4) ? 1 : -1;
    impatient = fault != OverloadFault::slow_replica && random.chance(1, 4);
    memory_bytes = pick({64l << 20, 1l << 30});
  }
  uint64_t request_bytes() const { return record_bytes * batches; }

  OverloadFault fault;
  Bottleneck::Rate disk;
  int partitions, producers, times_what_fits;
  size_t record_bytes, batches;
  uint64_t cache_bytes;
  int64_t memory_bytes;
  int16_t acks;
  bool impatient;
};

ClusterOptions overload_cluster(const SimulationOptions& options, SimWorld& world, SimStore& store) {
  const OverloadShape shape(options.seed);
  ClusterOptions o;
  o.tail_cache_bytes = shape.cache_bytes;
  o.journal_bytes = 8 << 20;
  o.config["weir.memory.bytes"] = std::to_string(shape.memory_bytes);
  o.config["weir.scrub.bytes.per.second"] = "0";
  o.config["weir.request.memory.bytes"] = world.random().chance(1, 2) ? "2097152" : "67108864";
  o.config["socket.request.max.bytes"] = "2097152";
  // Otherwise the slow replica may leave, and the flood rightly takes most of the fast disks.
  if (shape.fault == OverloadFault::slow_replica) o.config["min.insync.replicas"] = "3";
  const int threads = world.random().chance(1, 4) ? 2 : 0;
  o.config["num.network.threads"] = std::to_string(options.network_threads >= 0 ? options.network_threads : threads);
  if (!options.tier) return o;
  draw_tiering(store, options.seed, 32'000, o);
  // These disks cannot create and remove the files of each partition every second.
  o.config["log.local.retention.ms"] = "-1";
  o.config["log.local.retention.bytes"] = std::to_string(8'000'000 / shape.partitions);
  return o;
}

class Overload : FloodRun {
 public:
  Overload(const SimulationOptions& options, SimWorld& world, SimStore& store)
      : FloodRun(world, overload_cluster(options, world, store), OverloadShape(options.seed).acks),
        options_(options),
        shape_(options.seed) {}
  SimulationReport run();

 private:
  void prepare();
  void add_producers(const std::string& topic, int count, int times_what_fits);
  /// Runs the world, and returns the bytes per second by which the topic's finished records have grown.
  uint64_t goodput_for(Duration time, const std::string& topic = "flood");
  void overload();
  void fault();
  void slow_replica();
  void forget_figures();
  void check_goodput(const char* when, uint64_t rate, uint64_t percent);
  void check_memory(int machine);
  void check_quiet_clients();
  void check_shares();

  static constexpr int kInFlight = 3, kLast = 2;
  const SimulationOptions& options_;
  const OverloadShape shape_;
  FloodClient quiet_{world_, ledger_, "quiet", 3}, group_{world_, ledger_, "group", 3};
  FloodClient reader_{world_, ledger_, "reader", 3};
  std::optional<StoreNemesis> store_nemesis_;
  uint64_t sustained_ = 0;  // by two producers
  bool bounds_waiting_ = true;
};

void Overload::prepare() {
  await_ready("the start");
  const BulkClient::Topic old{"old", 1, 16'000};
  admin_.spread({.name = "flood", .partitions = shape_.partitions, .is_tiered = options_.tier}, {1, 2, 3});
  admin_.spread({.name = "apart", .partitions = shape_.partitions, .is_tiered = options_.tier}, {1, 2});
  admin_.spread({"quiet", 3}, {1, 2, 3});
  admin_.create(old, {1});
  await_ready("the creation of topics");
  admin_.write(old, 100);
  quiet_.write({.topic = "quiet", .every = 150ms});
  group_.commit("quiet");
  await("the first commit",
        [&](std::string& why) { return admin_.settled(why) && group_.take_figures(world_.now()).bytes > 0; });
  for (int i = 0; i < cluster_.size(); ++i) cluster_.machine(i).fs().device.rate = shape_.disk;
}

/// What fits is at most the rate of a disk, because each node writes everything.
void Overload::add_producers(const std::string& topic, int count, int times_what_fits) {
  const uint64_t offered = shape_.disk.bytes_per_second * static_cast<uint64_t>(times_what_fits);
  const uint64_t in_flight = shape_.request_bytes() * static_cast<uint64_t>(count * 3 * kInFlight);
  for (int i = 0; i < count; ++i) {
    producers_.emplace_back(world_, ledger_, fmt::format("flood{}", producers_.size()), 3)
        .write({.topic = topic,
                .record_bytes = shape_.record_bytes,
                .batches = shape_.batches,
                .in_flight = kInFlight,
                .every = Bottleneck::Rate{offered}.time_for(in_flight, 0),
                .acks = shape_.acks,
                .timeout_ms = shape_.impatient ? 0 : 30'000});
  }
}

uint64_t Overload::goodput_for(Duration time, const std::string& topic) {
  const uint64_t before = finished_records(topic);
  for (const MonoTime end = world_.now() + time; world_.now() < end && !world_.failed();) {
    world_.run_for(100ms);
    cluster_.reap();
    for (int i = 0; i < cluster_.size(); ++i) check_memory(i);
  }
  return (std::max(finished_records(topic), before) - before) * shape_.record_bytes * 1000 /
         static_cast<uint64_t>(time / 1ms);
}

void Overload::check_goodput(const char* when, uint64_t rate, uint64_t percent) {
  WEIR_INFO("sim: {} bytes a second {}, and {} with two producers", rate, when, sustained_);
  if (rate * 100 < sustained_ * percent)
    world_.fail(fmt::format("goodput: {} bytes a second {}, but {} with two producers", rate, when, sustained_));
}

/// A leader has accepted no more than its disk writes in about a second. And all records in memory fit into the cache,
/// once for those that the journal has and once for those that wait for it. Requests keep to their part of the node's
/// memory, and everything together to its one figure.
void Overload::check_memory(int machine) {
  if (!cluster_.up(machine)) return;
  broker::Services& node = cluster_.node(machine)->services();
  uint64_t waiting = 0;
  for (replication::Partition* partition : node.replicas.all()) {
    if (!partition->leads() || partition->tp().topic != "flood") continue;
    waiting += static_cast<uint64_t>(partition->log_end_offset() - finished_end(*partition)) * shape_.record_bytes;
  }
  const uint64_t slack = 4 * shape_.request_bytes() + (1 << 20);
  if (bounds_waiting_ && waiting > shape_.disk.bytes_per_second / 2 + slack)
    world_.fail(fmt::format("memory: node {} has accepted {} bytes that it has not finished", machine + 1, waiting));
  if (const uint64_t cached = node.logs.tail_cache_used(); cached > 9 * shape_.cache_bytes / 4 + 2 * slack)
    world_.fail(fmt::format("memory: node {} holds {} bytes of records, with a cache of {}", machine + 1, cached,
                            shape_.cache_bytes));
  const PartBytes used = cluster_.node(machine)->memory_used();
  if (const auto requests = static_cast<uint64_t>(used[MemoryPart::requests]);
      requests > node.memory->limit(MemoryPart::requests) + slack)
    world_.fail(fmt::format("memory: node {} holds {} bytes of requests, of {} allowed", machine + 1, requests,
                            node.memory->limit(MemoryPart::requests)));
  if (used.sum() > node.memory->budget().usable())
    world_.fail(fmt::format("memory: node {} holds {} bytes, of {} usable", machine + 1, used.sum(),
                            node.memory->budget().usable()));
}

void Overload::forget_figures() {
  for (FloodClient* client : {&quiet_, &group_, &reader_}) client->take_figures(world_.now());
  for (FloodClient& producer : producers_) producer.take_figures(world_.now());
}

/// A quiet write waits for two disks in a row, on each of which a few large operations may be ahead.
void Overload::check_quiet_clients() {
  const Duration allowed = 400ms + shape_.disk.time_for(12 * shape_.record_bytes, 0);
  for (FloodClient* client : {&quiet_, &group_}) {
    const FloodClient::Figures figures = client->take_figures(world_.now());
    WEIR_INFO("sim: the longest wait of the client {} was {} ms", client->name(), figures.longest / 1ms);
    if (figures.failed > 0 || figures.longest > allowed)
      world_.fail(fmt::format("order: {} requests of the client {} failed, and one took {} ms", figures.failed,
                              client->name(), figures.longest / 1ms));
  }
}

void Overload::check_shares() {
  uint64_t least = UINT64_MAX, all = 0;
  for (FloodClient& producer : producers_) {
    const uint64_t requests = producer.take_figures(world_.now()).requests;
    least = std::min(least, requests);
    all += requests;
  }
  // At any time, each of the three nodes may owe a producer its turn.
  if (2 * (least + 3) * producers_.size() < all)
    world_.fail(fmt::format("order: one of {} producers got {} of {} turns", producers_.size(), least, all));
}

void Overload::overload() {
  const int64_t epochs = upheaval();
  add_producers("flood", 2, 10);
  goodput_for(4s);
  sustained_ = goodput_for(5s);
  // Each byte is written twice, and some blocks more often.
  if (sustained_ < shape_.disk.bytes_per_second / 5)
    world_.fail(fmt::format("goodput: two producers get only {} bytes a second", sustained_));
  for (FloodClient& producer : producers_) producer.finish();
  std::list<FloodClient> finished = std::exchange(producers_, {});
  add_producers("flood", shape_.producers, shape_.times_what_fits);
  goodput_for(1s);
  forget_figures();
  for (int i = 0; i < 2; ++i) check_goodput("in overload", goodput_for(5s), 75);
  check_shares();
  producers_.splice(producers_.end(), finished);
  reader_.reread("old");
  goodput_for(3s);
  if (const uint64_t read = reader_.take_figures(world_.now()).bytes; read < 3 * shape_.disk.bytes_per_second / 50)
    world_.fail(fmt::format("order: a reader of old records got only {} bytes in 3 s", read));
  reader_.finish();
  check_quiet_clients();
  if (upheaval() != epochs) world_.fail("order: load alone has caused an election, or changed a leader or an ISR");
}

/// Partitions that do not wait for the slow node get what the others leave of the two fast disks.
void Overload::slow_replica() {
  cluster_.machine(kLast).fs().device.rate.bytes_per_second /= 10;
  add_producers("apart", 2, 10);
  goodput_for(3s);
  check_goodput("apart from a slow replica", goodput_for(5s, "apart"), 40);
  producers_.back().finish();
  std::prev(producers_.end(), 2)->finish();
  cluster_.machine(kLast).fs().device.rate = shape_.disk;
}

void Overload::fault() {
  const auto victim = static_cast<int>(world_.random().below(3));
  bounds_waiting_ = false;  // a new leader may take over more, and a slower disk writes less in a second
  switch (shape_.fault) {
    case OverloadFault::slow_replica:
      return slow_replica();
    case OverloadFault::kill:
    case OverloadFault::power:
      shape_.fault == OverloadFault::kill ? cluster_.kill(victim) : cluster_.power_off(victim);
      goodput_for(4s);
      check_goodput("without a node", goodput_for(3s), 50);
      cluster_.start(victim);
      return;
    case OverloadFault::pause:
      cluster_.machine(victim).pause();
      goodput_for(4s);
      cluster_.machine(victim).resume();
      return;
    case OverloadFault::slower_disks: {
      const int64_t epochs = upheaval();
      for (int i = 0; i < cluster_.size(); ++i) cluster_.machine(i).fs().device.rate.bytes_per_second /= 3;
      goodput_for(3s);
      check_goodput("on disks of a third of the rate", goodput_for(6s), 15);
      if (upheaval() != epochs) world_.fail("order: busy disks were taken for failed ones");
      for (int i = 0; i < cluster_.size(); ++i) cluster_.machine(i).fs().device.rate = shape_.disk;
    }
  }
}

SimulationReport Overload::run() {
  WEIR_INFO("sim: {}", describe_overload(options_.seed));
  cluster_.start_all();
  prepare();
  if (options_.tier) store_nemesis_.emplace(cluster_, /*fills_disks=*/false).start();
  if (!world_.failed()) overload();
  if (!world_.failed()) fault();
  if (!world_.failed()) goodput_for(3s);
  // A node that catches up takes a share of the disks.
  if (!world_.failed()) check_goodput("after the fault", goodput_for(4s), 40);
  for (FloodClient* client : {&quiet_, &group_}) client->finish();
  for (FloodClient& producer : producers_) producer.finish();
  for (int i = 0; i < cluster_.size(); ++i) cluster_.machine(i).fs().device.rate = {};
  if (store_nemesis_) store_nemesis_->heal();
  await("the quiet client", [this](std::string& why) { return quiet_.settled(why); });
  end_flood();
  SimulationReport report = report_of(world_, cluster_.store());
  if (!report.ok) report.failure += " (" + describe_overload(options_.seed) + ")";
  if (store_nemesis_) report.faults = store_nemesis_->counts();
  report.acknowledged = finished_records("flood");
  return report;
}

}  // namespace

std::string describe_overload(uint64_t seed) {
  const OverloadShape s(seed);
  return fmt::format(
      "{} producers with acks={}{} offer {} times what fits, then {}: {} partitions, requests of {} batches of {} "
      "bytes; disks of {} MB/s and {} operations, a cache of {} MiB",
      s.producers, s.acks, s.impatient ? " and no timeout" : "", s.times_what_fits,
      kOverloadFaults[static_cast<size_t>(s.fault)], s.partitions, s.batches, s.record_bytes,
      s.disk.bytes_per_second / 1'000'000, s.disk.operations_per_second, s.cache_bytes >> 20);
}

SimulationReport simulate_overload(const SimulationOptions& options, SimWorld& world) {
  SimStore store(world, /*is_folder=*/options.seed / 2 % 2 == 0);
  return Overload(options, world, store).run();
}

}  // namespace weir::sim
