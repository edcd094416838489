#include "tests/sim/simulation.h"

#include <malloc.h>

#include <cstdio>
#include <memory>
#include <vector>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/diag.h"
#include "broker/context/internal_topics.h"
#include "tests/sim/checkers.h"
#include "tests/sim/disasters.h"
#include "tests/sim/flow.h"
#include "tests/sim/hardware.h"
#include "tests/sim/mutations.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/overload.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/store_nemesis.h"
#include "tests/sim/workload/admin.h"
#include "tests/sim/workload/alert_load.h"
#include "tests/sim/workload/consumer_members.h"
#include "tests/sim/workload/event_load.h"
#include "tests/sim/workload/fetch_loop.h"
#include "tests/sim/workload/group_member.h"
#include "tests/sim/workload/job_load.h"
#include "tests/sim/workload/mirror_load.h"
#include "tests/sim/workload/mover.h"
#include "tests/sim/workload/producer.h"
#include "tests/sim/workload/replayer.h"
#include "tests/sim/workload/security_load.h"
#include "tests/sim/workload/share_members.h"
#include "tests/sim/workload/transactor.h"
#include "tests/sim/workload/trimmer.h"
#include "tests/sim/workload/voter_changer.h"

namespace weir::sim {
namespace {

SimWorld* g_world = nullptr;  // gives log lines their time; one run at a time

void log_line(diag::Level, std::string_view line) {
  std::fprintf(stderr, "%9.4f [%d] %.*s\n", g_world ? static_cast<double>(g_world->now().ns) / 1e9 : 0.0,
               SimRuntime::running_node, static_cast<int>(line.size()), line.data());
}

/// While it exists, log lines have the world's time.
struct TimedLog {
  explicit TimedLog(SimWorld& world) {
    g_world = &world;
    diag::set_sink(log_line);
  }
  ~TimedLog() {
    g_world = nullptr;
    diag::set_sink(nullptr);
  }
};

constexpr Duration kCheckEvery{20'000'000};
constexpr Duration kConvergeMax{120'000'000'000};

/// One run from start to end.
class Simulation {
 public:
  Simulation(const SimulationOptions& options, uint32_t faults)
      : options_(options),
        damages_files_(faults & (fault_bit("rot") | fault_bit("remove"))),
        world_(options.seed, profile_of(options.seed)),
        cluster_(world_, cluster_options()),
        ledger_(world_),
        checkers_(world_, cluster_, ledger_),
        nemesis_(world_, cluster_, faults) {
    limit_hardware();
    ledger_.disks_rot = damages_files_;
    if (options.mirror) mirror_.emplace(cluster_, ledger_, cluster_options(), faults);
    if (options.tier && faults != 0) store_nemesis_.emplace(cluster_, /*fills_disks=*/true);
  }

  ~Simulation() {
    for (auto& c : clients_) c->shut();
  }

  SimulationReport run();

 private:
  /// Disks and networks from fast to slow, chosen by the seed.
  static SimProfile profile_of(uint64_t seed) {
    SplitMix64 random(~seed);
    SimProfile profile;
    const Duration syncs[] = {150us, 150us, 1ms, 5ms, 20ms};
    profile.disk_sync = syncs[random.below(5)];
    if (random.chance(1, 4)) profile.net_remote = 1ms;
    return profile;
  }
  ClusterOptions cluster_options() {
    ClusterOptions o;
    o.nodes = options_.nodes;
    o.controllers = options_.controllers;
    const char* lags[] = {"2000", "10000", "10000"};
    o.config["replica.lag.time.max.ms"] = lags[world_.random().below(3)];
    const uint64_t caches[] = {0, 1 << 20, 16 << 10};
    o.tail_cache_bytes = caches[world_.random().below(3)];
    if (world_.random().chance(1, 2))
      o.small_limits["log.segment.bytes"] = std::to_string(60'000 + world_.random().below(200'000));
    if (world_.random().chance(1, 3)) o.small_limits["log.roll.ms"] = "2000";
    if (world_.random().chance(1, 3)) o.small_limits["log.index.interval.bytes"] = "64";
    const uint64_t rings[] = {256 << 10, 512 << 10, 1 << 20, 4 << 20};
    o.journal_bytes = rings[world_.random().below(4)];
    if (world_.random().chance(1, 3)) o.quorum_fetch_bytes = 1;  // batch by batch
    o.config["weir.segments.direct"] = options_.seed % 2 ? "true" : "false";
    const uint64_t spares[] = {0, 64 << 10, 0, 8 << 20};
    o.spare_bytes = spares[options_.seed / 2 % 4];
    // Which batches are checked in the pool and written through: none of the simulated ones, some, or all.
    const uint64_t large[] = {0, 300, 1000, 1, 0};
    o.large_batch_bytes = large[options_.seed % 5];
    // How often the logs begin and cease to gather their appends, if they do not go by their measurements.
    const Duration shortages[] = {0ms, 30ms, 400ms};
    o.shortage_every = shortages[options_.seed / 5 % 3];
    o.crowded = options_.seed % 7 < 3;
    const int threads[] = {0, 2, 0, 1, 0, 2, 0, 0, 2, 0, 2};
    o.config["num.network.threads"] = std::to_string(options_.network_threads >= 0 ? options_.network_threads
                                                                                   : threads[options_.seed % 11]);
    // Snapshots of the metadata after every few changes, or none.
    if (options_.seed % 8 > 0)
      o.config["metadata.log.max.record.bytes.between.snapshots"] = std::to_string(options_.seed % 8 * 500);
    o.config["weir.scrub.bytes.per.second"] = damages_files_ ? "1000000" : "0";
    o.config["weir.scrub.interval.ms"] = "3000";
    o.config["log.retention.check.interval.ms"] = "1000";
    o.config["log.segment.delete.delay.ms"] = options_.seed % 4 == 0 ? "3000" : "0";
    // A node with damage rightly gives up waiting at some time, but the checkers allow no loss.
    if (options_.faults.find("flip") != std::string::npos) o.config["weir.recovery.wait.ms"] = "90000";
    o.jobs = options_.job;
    if (options_.alerts)
      o.services.emplace_back([this](broker::LocalNode& node) { return make_alerting(node, receiver_); });
    if (options_.events)
      o.services.emplace_back([this](broker::LocalNode& node) { return events_.make_service(node.services()); });
    // Static voters that are upgraded, or two, which the others join.
    if (options_.voters && options_.seed % 3 > 0) o.initial_controllers = std::min(2, options_.nodes);
    for (const std::string kind : {"consumer", "share"}) {
      for (const std::string& prefix : {"group." + kind, "group." + kind + ".min"}) {
        o.config[prefix + ".heartbeat.interval.ms"] = "500";
        o.config[prefix + ".session.timeout.ms"] = "6000";
      }
    }
    o.config["group.share.record.lock.duration.ms"] = o.config["group.share.min.record.lock.duration.ms"] = "4000";
    o.config["group.share.delivery.count.limit"] = "10";
    if (options_.compaction) draw_compaction(o);
    if (SplitMix64 sizes(options_.seed); sizes.chance(1, 2)) draw_small_limits(sizes, 1000, o);
    if (options_.tier) draw_tiering(store_, options_.seed, 500, o);
    if (options_.security) {
      o.config["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
      o.config["super.users"] = auth::kAnonymous;
    }
    return o;
  }
  /// For a third of the seeds. The rates leave room for the load, but not for a backlog at once.
  void limit_hardware() {
    if (SplitMix64 random(options_.seed * 3); !random.chance(1, 3)) return;
    for (int i = 0; i < cluster_.size(); ++i) {
      cluster_.machine(i).fs().device.rate = {25'000'000, 3000};
      for (int peer = 0; peer < cluster_.size(); ++peer)
        world_.network().link(cluster_.machine(i).index(), cluster_.machine(peer).index()).rate = {1'000'000};
    }
  }
  /// For all compacted topics, those of the coordinators included.
  void draw_compaction(ClusterOptions& o) {
    auto one_of = [this](std::vector<const char*> values) { return values[world_.random().below(values.size())]; };
    o.config["log.cleaner.delete.retention.ms"] = one_of({"300", "1000", "3000"});
    o.config["log.cleaner.min.cleanable.ratio"] = one_of({"0.001", "0.001", "0.2"});
    o.config["log.cleaner.min.compaction.lag.ms"] = one_of({"0", "0", "1500"});
    if (world_.random().chance(1, 3)) o.config["log.cleaner.max.compaction.lag.ms"] = "4000";
    o.config["log.cleaner.dedupe.buffer.size"] = "1048576";
    table_segment_ms_ = one_of({"300", "1000", "2000"});
  }
  void make_clients();
  void make_coordinator_clients();
  void keep_checking();
  table::Rows expected_table() const;
  /// Runs until `pred` is true, checking it every 50 ms.
  bool until(Duration limit, const std::function<bool()>& pred);
  /// Whether damage has hit the last in-sync replica of a partition, which then rightly waits for an unclean election.
  bool waits_for_operator();

  const SimulationOptions options_;
  const bool damages_files_;           // files, which the nodes must notice
  const char* table_segment_ms_ = "";  // set by cluster_options()
  AlertReceiver receiver_;
  EventLoad events_;
  SimWorld world_;
  TimedLog log_{world_};
  SimStore store_{world_, /*is_folder=*/options_.seed / 2 % 2 == 0};
  SimCluster cluster_;
  Ledger ledger_;
  Checkers checkers_;
  Nemesis nemesis_;
  std::optional<StoreNemesis> store_nemesis_;
  std::optional<MirrorLoad> mirror_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<Producer*> producers_;
  Admin* admin_ = nullptr;
  Trimmer* trimmer_ = nullptr;
  std::vector<JobLoad*> jobs_;
  std::vector<ScriptedClient*> scripted_;
  std::vector<Transactor*> transactors_;
};

void Simulation::make_clients() {
  Random& r = world_.random();
  std::vector<Admin::Wanted> topics{{"t0", 3}, {"t1", 1}, {"t2", 1}};
  // The share group of `coordinators` expects all records of this topic.
  if (options_.seed % 3 == 2 && !options_.coordinators) {
    const Ledger::Retention retention{options_.seed % 5 < 2 ? 3000 : 20'000, 40'000};
    ledger_.set_retention({topics[1].name, 0}, retention);
    topics[1].configs = {{"retention.ms", std::to_string(retention.ms)},
                         {"retention.bytes", std::to_string(retention.bytes)},
                         {"segment.ms", "2000"}};
  }
  if (options_.job) {
    for (int i = 0; i < JobLoad::kJobs; ++i) {
      topics.push_back({JobLoad::input_of(i), JobLoad::kInputPartitions});
      topics.push_back({JobLoad::output_of(i), JobLoad::kOutputPartitions});
    }
    topics.push_back({kJobsTopic, 1});
    topics.push_back({kJobStateTopic, JobLoad::kHomes});
  }
  for (const char* topic : AlertLoad::kTopics)
    if (options_.alerts) topics.push_back({topic, 1});
  if (options_.events) topics.push_back({EventLoad::kTopic, 1, {{"retention.ms", "-1"}}});
  if (options_.coordinators || options_.compaction) topics.push_back({Transactor::kTopic, Transactor::kPartitions});
  if (options_.compaction)
    topics.push_back({table::kTopic, 1, {{"cleanup.policy", "compact"}, {"segment.ms", table_segment_ms_}}});
  auto admin = std::make_unique<Admin>(world_, ledger_, "admin", options_.nodes, std::move(topics));
  admin->tiers_topics = options_.tier;
  admin_ = admin.get();
  clients_.push_back(std::move(admin));
  for (uint32_t i = 0; i < 2; ++i) {
    Producer::Options o;
    o.topics = {"t0", "t1", "t2"};
    o.client = i + 1;
    o.topic_ids = r.chance(1, 2);
    o.pace = std::chrono::milliseconds(30 + r.below(80));
    auto p = std::make_unique<Producer>(world_, ledger_, fmt::format("p{}", i + 1), options_.nodes, o);
    producers_.push_back(p.get());
    clients_.push_back(std::move(p));
  }
  clients_.push_back(std::make_unique<Consumer>(world_, ledger_, "c1", options_.nodes,
                                                std::vector<std::string>{"t0", "t1", "t2"}, r.chance(1, 2)));
  static_cast<Consumer&>(*clients_.back()).start();
  for (int i = 0; i < 2; ++i) {
    clients_.push_back(std::make_unique<GroupMember>(world_, ledger_, fmt::format("g{}", i + 1), options_.nodes,
                                                     "group", std::vector<std::string>{"t0"}));
    static_cast<GroupMember&>(*clients_.back()).start();
  }
  auto trimmer = std::make_unique<Trimmer>(world_, ledger_, "trimmer", options_.nodes, "t2");
  trimmer_ = trimmer.get();
  clients_.push_back(std::move(trimmer));
  trimmer_->start();
  admin_->start();
  for (Producer* p : producers_) p->start();
  if (options_.coordinators || options_.compaction) make_coordinator_clients();
  if (options_.tier) {
    std::vector<std::string> replayed{"t0", "t1", "t2"};
    if (!transactors_.empty()) replayed.emplace_back(Transactor::kTopic);
    auto replayer = std::make_unique<Replayer>(world_, ledger_, "replayer", options_.nodes, std::move(replayed));
    scripted_.push_back(replayer.get());
    clients_.push_back(std::move(replayer));
  }
  if (options_.voters) {
    auto changer = std::make_unique<VoterChanger>(world_, ledger_, "voters", options_.nodes);
    scripted_.push_back(changer.get());
    clients_.push_back(std::move(changer));
  }
  if (options_.alerts) {
    auto alerts = std::make_unique<AlertLoad>(world_, ledger_, "alerts", options_.nodes, receiver_);
    scripted_.push_back(alerts.get());
    clients_.push_back(std::move(alerts));
  }
  if (options_.security) {
    auto security = std::make_unique<SecurityLoad>(world_, cluster_, ledger_, "security");
    scripted_.push_back(security.get());
    clients_.push_back(std::move(security));
  }
  for (int i = 0; options_.job && i < JobLoad::kJobs; ++i) {
    auto job = std::make_unique<JobLoad>(world_, cluster_, ledger_, i);
    jobs_.push_back(job.get());
    clients_.push_back(std::move(job));
    jobs_.back()->start();
  }
}

void Simulation::make_coordinator_clients() {
  auto add = [this](auto client) {
    auto* added = client.get();
    scripted_.push_back(added);
    clients_.push_back(std::move(client));
    return added;
  };
  for (uint8_t i = 1; i <= 2; ++i)
    transactors_.push_back(add(std::make_unique<Transactor>(world_, ledger_, fmt::format("txn{}", i), options_.nodes,
                                                            Transactor::Options{i, i == 2, options_.compaction})));
  if (!options_.coordinators) return;
  add(std::make_unique<ConsumerMembers>(world_, ledger_, "consumers", options_.nodes, "t0",
                                        ConsumerMembers::Protocol::consumer));
  add(std::make_unique<ConsumerMembers>(world_, ledger_, "threads", options_.nodes, "t0",
                                        ConsumerMembers::Protocol::streams));
  add(std::make_unique<ShareMembers>(world_, cluster_, ledger_, "sharers", TopicPartition{"t1", 0}));
  if (options_.nodes <= 3) return;
  std::vector<std::string> moved{"t0", "t1", "t2", Transactor::kTopic, kOffsetsTopic, kTransactionsTopic};
  if (options_.compaction) moved.emplace_back(table::kTopic);
  add(std::make_unique<Mover>(world_, ledger_, "mover", options_.nodes, moved));
}

table::Rows Simulation::expected_table() const {
  table::Rows rows;
  for (const Transactor* t : transactors_) table::apply_committed(t->id(), t->committed(), rows);
  return rows;
}

void Simulation::keep_checking() {
  cluster_.reap();
  checkers_.check();
  world_.schedule_in(kCheckEvery, Trace::other, 0, [this] { keep_checking(); });
}

bool Simulation::until(Duration limit, const std::function<bool()>& pred) {
  const MonoTime end = world_.now() + limit;
  while (!world_.failed() && world_.now() < end) {
    world_.run_for(50ms);
    if (pred()) return !world_.failed();
  }
  return false;
}

bool Simulation::waits_for_operator() {
  if (!damages_files_ || !cluster_.up(0)) return false;
  for (const auto& [name, topic] : cluster_.node(0)->services().quorum.image()->topics)
    for (size_t p = 0; p < topic->partitions.size(); ++p)
      if (topic->partitions[p].leader == kNoBroker && topic->partitions[p].isr.empty() &&
          nemesis_.has_damaged({name, static_cast<PartitionId>(p)}))
        return true;
  return false;
}

SimulationReport Simulation::run() {
  cluster_.start_all();
  keep_checking();
  make_clients();
  nemesis_.start();
  if (store_nemesis_) store_nemesis_->start();
  bool blocked = false;
  const Duration half{static_cast<int64_t>(options_.minutes * 30e9)};
  world_.run_for(half);
  if (!world_.failed() && options_.job && options_.seed % 3 == 0) jobs_.front()->recreate_input();
  if (!world_.failed()) world_.run_for(half);
  if (!world_.failed()) {
    WEIR_INFO("sim: {:.3f} s: everything heals", static_cast<double>(world_.now().ns) / 1e9);
    nemesis_.heal();
    if (store_nemesis_) store_nemesis_->heal();
    if (mirror_) mirror_->heal();
    admin_->finish();
    trimmer_->finish();
    for (Producer* p : producers_) p->finish();
    for (JobLoad* job : jobs_) job->finish();
    for (ScriptedClient* c : scripted_) c->finish();
    events_.finish();
    const Duration limit = kConvergeMax + (options_.alerts ? AlertLoad::kSettleMax : Duration(0));
    std::string why = "?";
    MonoTime report_at = world_.now() + 10s;
    if (!until(nemesis_.lingers() + limit,
               [&] {
                 if (world_.now() >= report_at) {
                   WEIR_INFO("sim: not converged yet: {}", why);
                   report_at = world_.now() + 10s;
                 }
                 return ledger_.complete(why) && ledger_.group_caught_up("group", "t0", why) && admin_->settled(why) &&
                        trimmer_->settled(why) && std::ranges::all_of(jobs_, &JobLoad::fed) && nemesis_.repaired(why) &&
                        std::ranges::all_of(scripted_, [&](ScriptedClient* c) { return c->settled(why); }) &&
                        checkers_.converged(why);
               }) &&
        !world_.failed()) {
      blocked = waits_for_operator();
      if (!blocked)
        world_.fail(fmt::format("not converged {} s after all faults ended: {}", limit.count() / 1'000'000'000, why));
    }
    for (JobLoad* job : jobs_)
      if (!world_.failed() && !blocked) job->check();
    if (!world_.failed() && !blocked && options_.events) events_.check(world_);
    if (!world_.failed() && !blocked && options_.compaction) checkers_.check_table(expected_table());
    if (!world_.failed() && !blocked) checkers_.compare_logs();
    if (!world_.failed() && !blocked && mirror_) mirror_->finish();
    if (!world_.failed() && ledger_.records_acknowledged() == 0)
      world_.fail("nothing was acknowledged in the whole run");
  }
  SimulationReport report = report_of(world_, &store_);
  report.blocked = blocked;
  report.acknowledged = ledger_.records_acknowledged();
  report.seen = ledger_.records_seen();
  report.commits = ledger_.commits();
  for (Producer* p : producers_) report.retries += p->retries();
  report.checks = checkers_.checks();
  for (const JobLoad* job : jobs_) {
    report.job_rows += job->rows();
    report.job_moves += job->moves();
    report.job_replacements += job->replacements();
  }
  for (Transactor* t : transactors_) report.transactions += static_cast<uint64_t>(t->committed());
  report.notifications = receiver_.ids.size();
  report.entity_events = events_.acknowledged();
  report.faults = nemesis_.counts();
  if (store_nemesis_) report.faults.insert(store_nemesis_->counts().begin(), store_nemesis_->counts().end());
  if (mirror_) {
    report.mirrored = mirror_->compared();
    for (const auto& [kind, n] : mirror_->faults()) report.faults[kind] += n;
  }
  return report;
}

}  // namespace

SimulationReport report_of(const SimWorld& world, const SimStore* store) {
  SimulationReport report;
  report.objects = store ? store->written().size() : 0;
  report.store_reads = store ? store->requests(SimStore::Call::get) : 0;
  report.ok = !world.failed();
  report.failure = world.failure();
  report.trace_hash = world.trace_hash();
  report.events = world.events();
  report.virtual_seconds = static_cast<double>(world.now().ns) / 1e9;
  return report;
}

std::string SimulationReport::summary() const {
  std::string f;
  for (const auto& [kind, n] : faults) f += fmt::format("{}{} {}", f.empty() ? "" : ", ", n, kind);
  std::string more = transactions > 0 ? fmt::format(", {} transactions", transactions) : "";
  if (job_rows > 0)
    more += fmt::format(", {} rows, {} moves and {} replacements of a job", job_rows, job_moves, job_replacements);
  if (notifications > 0) more += fmt::format(", {} notifications", notifications);
  if (entity_events > 0) more += fmt::format(", {} events of an entity", entity_events);
  if (mirrored > 0) more += fmt::format(", {} records equal in the mirror", mirrored);
  if (objects > 0) more += fmt::format(", {} objects, {} reads of the store", objects, store_reads);
  if (blocked) more += ", a partition waits for an unclean election";
  return fmt::format(
      "trace {:016x}, {:.1f} virtual s, {} events, {} checks, {} records acknowledged, {} seen, {} retries, {} "
      "commits{}; faults: {}",
      trace_hash, virtual_seconds, events, checks, acknowledged, seen, retries, commits, more, f.empty() ? "none" : f);
}

Result<SimulationReport> simulate(SimulationOptions options) {
  options.compaction |= options.mirror;
  // Each fault frees and allocates whole disks: keep their pages instead of returning them to the kernel every time.
  ::mallopt(M_MMAP_THRESHOLD, 256 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 512 << 20);
  ::mallopt(M_TOP_PAD, 4 << 20);
  TRY_ASSIGN(uint32_t faults, parse_faults(options.faults));
  if (options.nodes < 1 || options.nodes > 9) return Error(ErrorCode::invalid_argument, "nodes", "between 1 and 9");
  if (options.controllers < 0 || options.controllers > 5)
    return Error(ErrorCode::invalid_argument, "controllers", "between 0 and 5");
  if (options.controllers > 0 && options.voters)
    return Error(ErrorCode::invalid_argument, "controllers", "--voters needs nodes with both roles; leave one out");
  if (options.compaction && options.faults == "all") faults |= fault_bit("away");
  TRY(set_mutation(options.mutation));
  if (!options.flow && !options.overload && !options.hardware && !options.disasters)
    return Simulation(options, faults).run();
  SimProfile profile;
  if (options.flow) profile = flow_profile(options.seed);
  if (options.hardware) profile = hardware_profile(options.seed);
  SimWorld world(options.seed, profile);
  const TimedLog log(world);
  if (options.hardware) return simulate_hardware(options, world);
  if (options.disasters) return simulate_disasters(options, world);
  return options.flow ? simulate_flow(options, world) : simulate_overload(options, world);
}

std::string replay_command(const SimulationOptions& o) {
  std::string text = fmt::format("weir sim --seed {}", o.seed);
  if (o.nodes != 3) text += fmt::format(" --nodes {}", o.nodes);
  if (o.controllers > 0) text += fmt::format(" --controllers {}", o.controllers);
  if (o.minutes != 1) text += fmt::format(" --minutes {}", o.minutes);
  if (o.faults != "all") text += " --faults " + o.faults;
  if (o.job) text += " --job";
  if (o.alerts) text += " --alerts";
  if (o.events) text += " --events";
  if (o.security) text += " --security";
  if (o.coordinators) text += " --coordinators";
  if (o.compaction) text += " --compaction";
  if (o.mirror) text += " --mirror";
  if (o.voters) text += " --voters";
  if (o.flow) text += " --flow";
  if (o.overload) text += " --overload";
  if (o.hardware) text += " --hardware";
  if (o.disasters) text += " --disasters";
  if (o.tier) text += " --tier";
  if (o.network_threads >= 0) text += fmt::format(" --network-threads {}", o.network_threads);
  if (!o.mutation.empty()) text += " --mutate " + o.mutation;
  return text;
}

}  // namespace weir::sim
