#include "tests/sim/flow.h"

#include <algorithm>
#include <initializer_list>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "tests/sim/checkers.h"
#include "tests/sim/flow_checkers.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/workload/bulk_client.h"

namespace weir::sim {
namespace {

constexpr const char* kLoadNames[] = {"burst", "backlog", "lagging session", "move", "metadata"};

uint64_t one_of(Random& random, std::initializer_list<uint64_t> values) {
  return values.begin()[random.below(values.size())];
}

/// The sizes of one run.
struct FlowShape {
  explicit FlowShape(SplitMix64 random)
      : record_bytes(one_of(random, {2'000, 16'000, 100'000, 250'000, 900'000})),
        partitions(static_cast<int>(std::min(one_of(random, {4, 12, 40}), kBytesMax / record_bytes))),
        batches(static_cast<int>(std::clamp<uint64_t>(kBytesMax / record_bytes / partitions, 1, 12))),
        link{one_of(random, {400'000, 2'500'000, 100'000'000, 100'000'000})},
        round_trip(static_cast<int64_t>(one_of(random, {0, 1, 30})) * 1ms) {
    const uint64_t shares = one_of(random, {1, 5, 25});  // 25 stands for a usual cloud volume
    disk = {shares * 5'000'000, std::max<uint64_t>(shares, 5) * 120};
  }

  static constexpr uint64_t kBytesMax = 24'000'000;
  uint64_t record_bytes;
  int partitions, batches;  // the latter in each partition
  Bottleneck::Rate disk, link;
  Duration round_trip;
};

class Flow {
 public:
  Flow(const SimulationOptions& options, SimWorld& world)
      : options_(options), world_(world), shape_(SplitMix64(~options.seed)), cluster_(world, cluster_options()) {}
  SimulationReport run();

 private:
  ClusterOptions cluster_options();
  void burst();
  void backlog();
  void lagging_session();
  void move();
  void metadata();

  /// Waits for the clients and the replicas, while nothing is limited.
  void prepare(const std::function<bool(std::string&)>& ready);
  void create(const std::vector<BrokerId>& replicas);
  void fill();
  void stop_last_node();
  void limit_hardware();
  /// The least time in which that many batches get from one node to another.
  Duration needed_for(int batches) const;
  void check_quiet_producer(FlowCheckers& flow);
  uint64_t bytes_of(int batches) const { return shape_.record_bytes * static_cast<uint64_t>(batches); }
  bool takes_snapshots() const { return options_.seed % 2 == 0; }
  int all_batches() const { return shape_.partitions * shape_.batches; }
  bool in_sync(const std::string& topic, size_t replicas, std::string& why);

  static constexpr int kLast = 2;  // the machine that lags
  const SimulationOptions& options_;
  SimWorld& world_;
  const FlowShape shape_;
  uint64_t cache_bytes_ = 0, response_bytes_ = 0;  // set by cluster_options()
  SimCluster cluster_;
  Ledger ledger_{world_};
  Checkers checkers_{world_, cluster_, ledger_};
  const BulkClient::Topic bulk_topic_{"bulk", shape_.partitions, shape_.record_bytes}, quiet_topic_{"quiet"};
  BulkClient bulk_{world_, ledger_, "bulk", 3}, quiet_{world_, ledger_, "quiet", 3};
};

ClusterOptions Flow::cluster_options() {
  ClusterOptions o;
  Random& random = world_.random();
  o.tail_cache_bytes = cache_bytes_ = std::max<uint64_t>(shape_.record_bytes * one_of(random, {2, 8, 64}), 16 << 10);
  o.journal_bytes = one_of(random, {4 << 20, 8 << 20});
  o.config["weir.segments.direct"] = random.chance(3, 4) ? "true" : "false";
  o.config["weir.scrub.bytes.per.second"] = "0";
  o.config["metadata.log.max.record.bytes.between.snapshots"] = takes_snapshots() ? "300000" : "20000000";
  const int threads = random.chance(1, 4) ? 2 : 0;
  o.config["num.network.threads"] = std::to_string(options_.network_threads >= 0 ? options_.network_threads : threads);
  if (random.chance(1, 2)) draw_small_limits(random, shape_.record_bytes, o);
  // A follower has half of the cache for what it has not written yet.
  response_bytes_ = cache_bytes_ / 2;
  for (const char* key : {"replica.fetch.response.max.bytes", "replica.fetch.max.bytes", "fetch.max.bytes"})
    if (o.config.contains(key)) response_bytes_ = std::min<uint64_t>(response_bytes_, std::stoull(o.config[key]));
  return o;
}

void Flow::prepare(const std::function<bool(std::string&)>& ready) {
  std::string why;
  const MonoTime end = world_.now() + 60s;
  while (!world_.failed() && !(bulk_.settled(why) && ready(why))) {
    if (world_.now() > end) return world_.fail("progress: the preparation does not end: " + why);
    world_.run_for(50ms);
    cluster_.reap();
  }
}

bool Flow::in_sync(const std::string& topic, size_t replicas, std::string& why) {
  const replication::TopicImage* image = cluster_.node(0)->services().image().topic(topic);
  why = fmt::format("not all partitions of {} have {} replicas in sync", topic, replicas);
  return image != nullptr && std::ranges::all_of(image->partitions, [&](const replication::PartitionImage& p) {
           return p.leader == 1 && p.isr.size() == replicas;
         });
}

void Flow::create(const std::vector<BrokerId>& replicas) {
  const auto converged = [this](std::string& why) { return checkers_.converged(why); };
  prepare(converged);
  bulk_.create(bulk_topic_, replicas);
  bulk_.create(quiet_topic_, {1, 2, 3});
  prepare(converged);
}

void Flow::fill() {
  bulk_.write(bulk_topic_, shape_.batches);
  prepare([](std::string&) { return true; });
  world_.run_for(6s);  // until the segments are written
}

void Flow::stop_last_node() {
  cluster_.stop(kLast);
  prepare([this](std::string& why) { return !cluster_.up(kLast) && in_sync(quiet_topic_.name, 2, why); });
}

/// Only the last node is behind the limited links.
void Flow::limit_hardware() {
  const uint32_t last = cluster_.machine(kLast).index();
  for (int i = 0; i < cluster_.size(); ++i) {
    cluster_.machine(i).fs().device.rate = shape_.disk;
    if (i == kLast) continue;
    const uint32_t other = cluster_.machine(i).index();
    for (const auto& [from, to] : {std::pair(other, last), std::pair(last, other)}) {
      world_.network().link(from, to).rate = shape_.link;
      world_.network().delay(from, to, shape_.round_trip / 2);
    }
  }
}

/// A node reads the bytes once and writes them twice. A response takes a round trip and a few operations of a disk.
Duration Flow::needed_for(int batches) const {
  const uint64_t bytes = bytes_of(batches);
  const uint64_t responses = bytes / std::max(response_bytes_, shape_.record_bytes) + 1;
  const uint64_t windows = bytes / world_.profile().net_window;
  const uint64_t operations = 4 * (responses + static_cast<uint64_t>(shape_.partitions));
  return std::max(shape_.disk.time_for(2 * bytes, operations), shape_.link.time_for(bytes, 0)) +
         static_cast<int64_t>(responses + windows) * (shape_.round_trip + 2ms);
}

/// Its records may wait for two batches of the bulk on each disk and link, and for a few seconds of other work.
void Flow::check_quiet_producer(FlowCheckers& flow) {
  quiet_.finish();
  flow.await(needed_for(2), [this](std::string& why) { return quiet_.settled(why); });
  const BulkClient::Figures& quiet = quiet_.figures();
  if (quiet.failed_writes > 0 || quiet.longest_write > needed_for(2) + 3s)
    world_.fail(fmt::format("progress: {} writes of a quiet producer failed, and one took {} ms", quiet.failed_writes,
                            quiet.longest_write / 1ms));
}

/// One request brings more than a response to a follower takes.
void Flow::burst() {
  create({1, 2, 3});
  limit_hardware();
  // What a disk or a link cannot carry in time is overload, for which replicas may leave the ISR.
  BulkClient::Topic part = bulk_topic_;
  while (part.partitions > 1 && needed_for(part.partitions) > 5s) --part.partitions;
  FlowCheckers flow(cluster_, cluster_.machine(kLast));
  flow.watch_isrs();
  bulk_.write(part, 1);
  flow.await(needed_for(part.partitions), [this](std::string& why) { return bulk_.settled(why); });
  flow.check_waste(2 * bytes_of(part.partitions));
}

/// A node returns to the batches that it has missed.
void Flow::backlog() {
  create({1, 2, 3});
  stop_last_node();
  fill();
  limit_hardware();
  if (world_.random().chance(1, 3)) cluster_.machine(kLast).fs().device.rate.bytes_per_second /= 2;
  FlowCheckers flow(cluster_, cluster_.machine(kLast));
  flow.watch_isrs();
  // Each of four responses may exceed its room by a batch.
  flow.watch_memory({kLast, bulk_topic_.name, shape_.record_bytes, cache_bytes_ / 2 + bytes_of(4)});
  cluster_.start(kLast);
  quiet_.trickle(quiet_topic_);
  flow.await(needed_for(all_batches()), [this](std::string& why) { return in_sync(bulk_topic_.name, 3, why); });
  check_quiet_producer(flow);
  flow.check_waste(bytes_of(all_batches()));
}

/// A consumer reads a backlog in one session, while a producer writes a little to each of its partitions.
void Flow::lagging_session() {
  create({1});
  fill();
  limit_hardware();
  Random& random = world_.random();
  const auto max_bytes = static_cast<int32_t>(shape_.record_bytes * one_of(random, {1, 5, 11}) / 2);
  const auto partition_max_bytes = static_cast<int32_t>(shape_.record_bytes * one_of(random, {1, 3, 50}) / 2);
  FlowCheckers flow(cluster_, bulk_.machine());
  quiet_.trickle({bulk_topic_.name, bulk_topic_.partitions, 10});
  bulk_.read(bulk_topic_, {random.chance(1, 3) ? max_bytes : 1, max_bytes, partition_max_bytes, shape_.batches});
  const uint64_t bytes = bytes_of(all_batches());
  const Duration needed = shape_.disk.time_for(bytes, 4 * static_cast<uint64_t>(all_batches())) + all_batches() * 1ms;
  flow.await(needed, [this](std::string& why) { return bulk_.settled(why); });
  flow.check_fairness(bulk_.figures().most_overtakings);
  flow.check_waste(bulk_.figures().read_bytes);
  quiet_.finish();
}

/// Partitions get a replica on another node, beside a producer of another topic.
void Flow::move() {
  create({1});
  fill();
  limit_hardware();
  FlowCheckers flow(cluster_, cluster_.machine(kLast));
  flow.watch_isrs();
  quiet_.trickle(quiet_topic_);
  bulk_.move(bulk_topic_, {1, 3});
  flow.await(needed_for(all_batches()), [this](std::string& why) { return in_sync(bulk_topic_.name, 2, why); });
  check_quiet_producer(flow);
  flow.check_waste(bytes_of(all_batches()));
}

/// A node returns to the metadata that it has missed, as a log or as a snapshot.
void Flow::metadata() {
  constexpr uint64_t kBytes = 1'200'000;
  create({1});
  stop_last_node();
  bulk_.grow_metadata(kBytes, takes_snapshots() ? 100'000 : kBytes);  // a batch must fit into a segment
  prepare([](std::string&) { return true; });
  limit_hardware();
  FlowCheckers flow(cluster_, cluster_.machine(kLast));
  cluster_.start(kLast);
  const Duration needed = std::max(shape_.link.time_for(kBytes, 0), shape_.disk.time_for(2 * kBytes, 0));
  flow.await(needed + 10 * shape_.round_trip, [this](std::string& why) { return in_sync(quiet_topic_.name, 3, why); });
}

SimulationReport Flow::run() {
  static constexpr void (Flow::*kLoads[])() = {&Flow::burst, &Flow::backlog, &Flow::lagging_session, &Flow::move,
                                               &Flow::metadata};
  static_assert(std::size(kLoads) == std::size(kLoadNames));
  const auto load = kLoads[options_.seed % std::size(kLoads)];
  const std::string what = fmt::format("{}; responses of {} bytes", describe_flow(options_.seed), response_bytes_);
  WEIR_INFO("sim: {}", what);
  cluster_.start_all();
  (this->*load)();
  prepare([this](std::string& why) { return quiet_.settled(why) && checkers_.converged(why); });
  if (bulk_.figures().failed_writes > 0) world_.fail("progress: a write has failed without a fault");
  if (!world_.failed()) checkers_.check();
  if (!world_.failed()) checkers_.compare_logs();
  SimulationReport report = report_of(world_);
  if (!report.ok) report.failure += " (" + what + ")";
  report.acknowledged = bulk_.figures().acknowledged + quiet_.figures().acknowledged;
  return report;
}

}  // namespace

void draw_small_limits(Random& random, uint64_t unit_bytes, ClusterOptions& options) {
  for (const char* key : {"replica.fetch.response.max.bytes", "replica.fetch.max.bytes", "fetch.max.bytes"}) {
    const uint64_t bytes = std::max<uint64_t>(unit_bytes * one_of(random, {1, 3, 9}) / 2, 1024);
    if (random.chance(1, 2)) options.config[key] = std::to_string(bytes);
  }
  if (random.chance(1, 3)) options.answer_memory_bytes = 4 * unit_bytes;
}

/// TCP keeps the queue of a thin link at a fraction of a second. Behind a longer one, heartbeats would be late.
SimProfile flow_profile(uint64_t seed) {
  SimProfile profile;
  profile.net_window = std::min<size_t>(FlowShape(SplitMix64(~seed)).link.bytes_per_second / 4, profile.net_window);
  return profile;
}

std::string describe_flow(uint64_t seed) {
  const FlowShape shape{SplitMix64(~seed)};
  return fmt::format("{}: {} partitions of {} batches of {} bytes; disks of {} MB/s, links of {} kB/s and {} ms",
                     kLoadNames[seed % std::size(kLoadNames)], shape.partitions, shape.batches, shape.record_bytes,
                     shape.disk.bytes_per_second / 1'000'000, shape.link.bytes_per_second / 1000,
                     shape.round_trip / 1ms);
}

SimulationReport simulate_flow(const SimulationOptions& options, SimWorld& world) { return Flow(options, world).run(); }

}  // namespace weir::sim
