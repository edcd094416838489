#include "tests/sim/sim_cluster.h"

#include <algorithm>
#include <utility>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "processor/host/job_host.h"
#include "tests/sim/loop_thread.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/store.h"

namespace weir::sim {

std::string SimCluster::id() const {
  return (options_.letter == 'n' ? 'c' : options_.letter) + std::string("2ltdWxhdGVkLWNsdXN0ZQ");
}

SimCluster::SimCluster(SimWorld& world, ClusterOptions options) : world_(world), options_(std::move(options)) {
  for (int i = 0; i < options_.nodes + options_.controllers; ++i) {
    Member m;
    m.machine = &world_.add_node(host(i, options_.letter));
    if (i < options_.initial_controllers) m.formatted.emplace();
    for (int v = 0; m.formatted && v < options_.initial_controllers; ++v)
      m.formatted->push_back(
          {v + 1, Uuid::from_random(1, static_cast<uint64_t>(v)), {host(v, options_.letter), kControllerPort}});
    members_.push_back(std::move(m));
  }
}

SimCluster::~SimCluster() {
  for (int i = 0; i < size(); ++i) {
    if (machine(i).running())
      kill(i);
    else
      bury(members_[static_cast<size_t>(i)]);
  }
}

void SimCluster::bury(Member& m) {
  m.companion.reset();
  m.services.clear();
  m.jobs.reset();
  m.node.reset();
  m.local.reset();
}

/// The configuration that `weir cluster up` writes (tools/cli/cluster/cluster.cc), with fewer offsets partitions.
config::BrokerConfig SimCluster::config_of(int i) const {
  const std::string rf = std::to_string(std::min(options_.nodes, 3));
  const bool dynamic = options_.initial_controllers > 0;
  std::string voters;
  for (int v = options_.controllers > 0 ? brokers() : 0; v < size(); ++v)
    voters += (voters.empty() ? "" : ",") + (dynamic ? "" : std::to_string(v + 1) + "@") + host(v, options_.letter) +
              ":" + std::to_string(kControllerPort);
  const std::string listener = "PLAINTEXT://" + host(i, options_.letter) + ":" + std::to_string(kPort);
  const std::string controller = "CONTROLLER://" + host(i, options_.letter) + ":" + std::to_string(kControllerPort);
  config::Values values{{"process.roles", "broker,controller"},
                        {"node.id", std::to_string(i + 1)},
                        {dynamic ? "controller.quorum.bootstrap.servers" : "controller.quorum.voters", voters},
                        {"listeners", listener + "," + controller},
                        {"advertised.listeners", listener},
                        {"log.dirs", kLogDir},
                        {"controller.listener.names", "CONTROLLER"},
                        {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"},
                        {"default.replication.factor", rf},
                        {"min.insync.replicas", options_.nodes > 1 ? "2" : "1"},
                        {"offsets.topic.replication.factor", rf},
                        {"offsets.topic.num.partitions", "3"},
                        {"transaction.state.log.num.partitions", "2"},
                        {"share.coordinator.state.topic.num.partitions", "1"},
                        {"group.initial.rebalance.delay.ms", "0"},
                        {"weir.free.bytes.floor", "0"},
                        {"weir.journal.bytes", "8388608"}};
  if (options_.controllers > 0) {
    values["process.roles"] = i < brokers() ? "broker" : "controller";
    values["listeners"] = i < brokers() ? listener : controller;
    if (i >= brokers()) values.erase("advertised.listeners");
  }
  if (options_.store) values["weir.remote.storage"] = SimStore::kPlace;
  for (const auto& [key, value] : options_.config) values[key] = value;
  if (const auto own = options_.machine_config.find(i); own != options_.machine_config.end())
    for (const auto& [key, value] : own->second) values[key] = value;
  // Workloads and checkers on other machines use Weir's own topics.
  if (!values.contains("authorizer.class.name")) values.try_emplace("super.users", auth::kAnonymous);
  std::vector<std::string> warnings;
  auto config = config::make_broker_config(values, warnings);
  CHECK(config.ok(), "the simulator's configuration", config.ok() ? "" : config.error().message());
  for (const auto& [key, value] : options_.small_limits) config->set[key] = value;
  if (options_.tail_cache_bytes) {
    config->weir_tail_cache_bytes = static_cast<int64_t>(options_.tail_cache_bytes);
    config->weir_tail_cache_unread_bytes = config->weir_tail_cache_bytes / 8;
  }
  if (options_.answer_memory_bytes)
    config->weir_answer_memory_bytes = static_cast<int64_t>(options_.answer_memory_bytes);
  return std::move(*config);
}

service::ServiceList SimCluster::services_of(const Member& m) {
  service::ServiceList all;
  if (m.jobs) all.push_back(m.jobs.get());
  for (const auto& more : m.services) all.push_back(more.get());
  return all;
}

Status SimCluster::open(Member& m, int i, SimRuntime& runtime, bool safe_mode) {
  broker::NodeOptions options;
  options.config = config_of(i);
  options.log_dir = kLogDir;
  options.journal_bytes = options_.journal_bytes;
  options.large_batch_bytes = options_.large_batch_bytes;
  options.shortage_every = options_.shortage_every;
  if (options_.crowded) options.logs_at_once = 3, options.descriptors_max = 16;
  options.quorum_fetch_bytes = options_.quorum_fetch_bytes;
  if (options_.store) options.store = options_.store->open(runtime);
  options.tier_limits = options_.tier_limits;
  for (int thread = 0; thread < options.config.num_network_threads; ++thread) {
    SimRuntime& network = m.machine->start_shard();
    network.pause_at_times();
    options.network_runtimes.push_back(&network);
  }
  for (const std::string& text : options.config.controller_quorum_voters) {
    TRY_ASSIGN(auto voter, broker::parse_voter(text));
    options.voters.push_back(voter);
  }
  options.dynamic_voters = options.voters.empty();
  if (options.dynamic_voters && m.formatted) options.voters = *m.formatted;
  options.is_local = options_.machine_config.empty();
  options.readmit_voter = std::exchange(m.admitted, false);
  m.gave_up.clear();
  options.on_foreign_metadata = [&m](const Error& why) { m.gave_up = why.detail; };
  auto meta = broker::read_meta_properties(runtime.disk(), kLogDir);
  if (!meta && meta.code() == ErrorCode::not_found) {
    Uuid directory = Uuid::from_random(runtime.random().next(), runtime.random().next());
    for (const replication::Voter& voter : m.formatted.value_or(std::vector<replication::Voter>()))
      if (voter.id == i + 1) directory = voter.directory_id;
    broker::MetaProperties fresh{id(), i + 1, directory};
    TRY(broker::format_log_dir(runtime.disk(), kLogDir, fresh, {}));
    meta = fresh;
  }
  if (!meta) return meta.error();
  if (options_.records_level) options.meta = *meta;
  options.cluster_id = meta->cluster_id;
  options.directory_id = meta->directory_id;
  TRY_ASSIGN(m.node, broker::Node::open(runtime, std::move(options)));
  m.node->services().logs.set_spare_limit(options_.spare_bytes);
  m.local = std::make_unique<broker::LocalNode>(m.node->services(), safe_mode);
  if (options_.jobs && i < brokers()) {
    // Leaders read all records for the jobs, however few there are at a time.
    m.jobs = std::make_unique<processor::host::JobHost>(
        *m.local, [&runtime] { return std::make_unique<LoopThread>(runtime); }, "", 0);
  }
  for (const auto& make : options_.services)
    if (i < brokers()) m.services.push_back(make(*m.local));
  for (service::Service* service : services_of(m)) service->add_routes(m.local->routes);
  return m.node->start([this, &m, i] {
    for (service::Service* service : services_of(m))
      if (!m.stopped) service->start();
    if (options_.companion) m.companion = options_.companion(i, *m.local);
  });
}

bool SimCluster::start(int i, bool safe_mode) {
  Member& m = members_[static_cast<size_t>(i)];
  CHECK(!m.node && !m.machine->running(), "the node runs already", i);
  SimRuntime& runtime = m.machine->start_shard();
  ++m.life;
  m.stopped.reset();
  world_.trace(0x73746172 ^ static_cast<uint64_t>(i));
  if (Status opened = open(m, i, runtime, safe_mode); !opened) {
    start_error_ = opened.error().message();
    WEIR_WARN("sim: node {} does not start: {}", i + 1, start_error_);
    m.machine->kill();
    bury(m);
    return false;
  }
  return true;
}

void SimCluster::check_services() {
  for (const Member& m : members_) {
    if (!m.node || !m.machine->running()) continue;
    for (const service::Service* service : services_of(m)) service->check_invariants();
  }
}

void SimCluster::start_all() {
  for (int i = 0; i < size(); ++i) {
    if (!up(i)) start(i);
  }
}

void SimCluster::kill(int i) {
  if (machine(i).running()) machine(i).kill();
  bury(members_[static_cast<size_t>(i)]);
}

void SimCluster::power_off(int i) {
  machine(i).power_off();
  bury(members_[static_cast<size_t>(i)]);
}

void SimCluster::replace_disk(int i, broker::InitialVoters voters) {
  power_off(i);
  machine(i).fs().wipe();
  members_[static_cast<size_t>(i)].formatted = std::move(voters);
}

void SimCluster::stop(int i) {
  Member& m = members_[static_cast<size_t>(i)];
  if (!m.node || m.stopped) return;
  m.stopped = std::make_shared<bool>(false);
  auto stop_node = [node = m.node.get(), stopped = m.stopped] { node->stop([stopped](Status) { *stopped = true; }); };
  m.machine->shard(0).post([all = services_of(m), stop_node] { service::stop_all(all, stop_node); });
}

void SimCluster::reap() {
  for (int i = 0; i < size(); ++i) {
    Member& m = members_[static_cast<size_t>(i)];
    if (m.node && m.stopped && *m.stopped) kill(i);
    if (m.node && !m.machine->running()) bury(m);
  }
}

}  // namespace weir::sim
