#include "tests/sim/disasters.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <numeric>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <fmt/ranges.h>

#include "base/text/diag.h"
#include "broker/context/services.h"
#include "tests/sim/checkers.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/store_nemesis.h"
#include "tests/sim/workload/admin.h"
#include "tests/sim/workload/fetch_loop.h"
#include "tests/sim/workload/producer.h"
#include "tests/sim/workload/replayer.h"

namespace weir::sim {
namespace {

class Disasters {
 public:
  Disasters(SimWorld& world, bool is_tiered) : world_(world), is_tiered_(is_tiered) {
    admin_.tiers_topics = is_tiered;
    if (!is_tiered) return;
    // The survivors of a majority may lack the last changes.
    checkers_.tiers()->metadata_is_doubtful = true;
    store_nemesis_.emplace(cluster_, /*fills_disks=*/false);
    replayer_.emplace(world_, ledger_, "replayer", nodes_, std::vector<std::string>{kTopic});
  }
  ~Disasters() {
    admin_.shut();
    producer_.shut();
    consumer_.shut();
    if (replayer_) replayer_->shut();
  }
  Disasters(const Disasters&) = delete;
  Disasters& operator=(const Disasters&) = delete;

  SimulationReport run();

 private:
  using Machines = std::vector<int>;
  static constexpr const char* kTopic = "orders";
  static constexpr Duration kPatience = std::chrono::seconds(60);

  ClusterOptions cluster_options();
  Random& random() { return world_.random(); }
  void wait(Duration at_most) { world_.run_for(Duration(random().below(static_cast<uint64_t>(at_most.count())))); }
  /// Fails the run unless `done` becomes true, which may say what is missing.
  void await(const std::string& what, const std::function<bool(std::string&)>& done);
  void note(const std::string& event);
  void watch();
  replication::QuorumNode& quorum(int i) { return cluster_.node(i)->services().quorum; }
  Machines all_machines() const;
  Machines shuffled(Machines machines);

  // --- what the operator does
  /// Writes the file of machine i, in which `voters` are the controllers.
  void configure(int i, const Machines& voters);
  void configure_all();
  void new_disk(int i, broker::InitialVoters voters = {});
  void start_in_any_order(const Machines& machines);
  /// Repeats the request at machine i until it succeeds.
  template <class Response, class Request>
  void insist(const std::string& what, int i, const Request& request, int16_t version);
  void record_voters(int at);
  void remove_voter(int i, int at);
  void add_voter(int i, int at);
  /// Starts machines as a cluster of their own, sees that it does not last, and stops them.
  void start_apart(const Machines& machines);
  bool is_whole(int i, std::string& why);
  void recover();

  // --- what happens
  void lose_one();
  void lose_majority();
  void replace_dead_voter();
  void roll_back();
  void change_addresses();

  SimWorld& world_;
  const bool is_tiered_;
  SimStore store_{world_, /*is_folder=*/world_.seed() / 2 % 2 == 0};
  const int nodes_ = world_.seed() % 5 == 0 ? 5 : 3;
  bool recorded_ = world_.seed() % 2 == 0;  // the voters are in the log
  uint16_t controller_port_ = SimCluster::kControllerPort;
  SimCluster cluster_{world_, cluster_options()};
  Ledger ledger_{world_};
  Checkers checkers_{world_, cluster_, ledger_};
  Admin admin_{world_, ledger_, "admin", nodes_, {{kTopic, 3}}};
  Producer producer_{world_, ledger_, "producer", nodes_, {.topics = {kTopic}, .client = 1, .pace = 200ms}};
  Consumer consumer_{world_, ledger_, "consumer", nodes_, {kTopic}, false};
  std::optional<StoreNemesis> store_nemesis_;
  std::optional<Replayer> replayer_;
  std::map<int, SimFs::Snapshot> snapshots_;
  std::set<int> set_apart_;  // by a mistake, so they may lead for a moment, and give up
  std::map<std::string, int> events_;
  std::string story_;
};

ClusterOptions Disasters::cluster_options() {
  ClusterOptions options{.nodes = nodes_, .initial_controllers = recorded_ ? nodes_ : 0};
  options.config["default.replication.factor"] = std::to_string(nodes_);
  options.config["num.network.threads"] = "0";
  if (world_.seed() % 3 == 0) options.config["metadata.log.max.record.bytes.between.snapshots"] = "1500";
  if (is_tiered_) draw_tiering(store_, world_.seed(), 200, options);
  return options;
}

void Disasters::await(const std::string& what, const std::function<bool(std::string&)>& done) {
  std::string why;
  for (const MonoTime end = world_.now() + kPatience; !world_.failed() && !done(why); world_.run_for(50ms))
    if (world_.now() >= end) world_.fail(fmt::format("no way out:{} then {} does not happen. {}", story_, what, why));
}

void Disasters::note(const std::string& event) {
  WEIR_INFO("sim: {}", event);
  ++events_[event];
  story_ += " " + event + ";";
}

void Disasters::watch() {
  for (int i = 0; i < nodes_; ++i) {
    if (!cluster_.up(i) || set_apart_.contains(i)) continue;
    if (!cluster_.gave_up(i).empty())
      world_.fail(fmt::format("node {} gives up:{} {}", i + 1, story_, cluster_.gave_up(i)));
    if (quorum(i).is_leader() && !quorum(i).image()->topic(kTopic))
      world_.fail(fmt::format("node {} leads without the topics:{}", i + 1, story_));
  }
  world_.schedule_in(20ms, Trace::other, 0, [this] { watch(); });
}

Disasters::Machines Disasters::all_machines() const {
  Machines all(static_cast<size_t>(nodes_));
  std::iota(all.begin(), all.end(), 0);
  return all;
}

Disasters::Machines Disasters::shuffled(Machines machines) {
  for (size_t left = machines.size(); left > 1; --left) std::swap(machines[left - 1], machines[random().below(left)]);
  return machines;
}

void Disasters::configure(int i, const Machines& voters) {
  std::vector<std::string> addresses;
  for (const int v : voters)
    addresses.push_back(
        fmt::format("{}{}:{}", recorded_ ? "" : fmt::format("{}@", v + 1), SimCluster::host(v), controller_port_));
  const std::string list = fmt::format("{}", fmt::join(addresses, ","));
  cluster_.configure(i, "controller.quorum.voters", recorded_ ? "" : list);
  cluster_.configure(i, "controller.quorum.bootstrap.servers", recorded_ ? list : "");
  cluster_.configure(i, "listeners",
                     fmt::format("PLAINTEXT://{0}:{1},CONTROLLER://{0}:{2}", SimCluster::host(i), SimCluster::kPort,
                                 controller_port_));
}

void Disasters::configure_all() {
  for (const int i : all_machines()) configure(i, all_machines());
}

void Disasters::new_disk(int i, broker::InitialVoters voters) {
  cluster_.replace_disk(i, std::move(voters));
  snapshots_.erase(i);
}

void Disasters::start_in_any_order(const Machines& machines) {
  for (const int i : shuffled(machines)) {
    if (!cluster_.start(i))
      world_.fail(fmt::format("node {} does not start:{} {}", i + 1, story_, cluster_.start_error()));
    wait(random().chance(2, 3) ? 30ms : 8s);
  }
}

template <class Response, class Request>
void Disasters::insist(const std::string& what, int i, const Request& request, int16_t version) {
  await(what, [&](std::string& why) {
    const auto outcome = std::make_shared<std::optional<Result<Response>>>();
    cluster_.machine(i).shard(0).post([=, node = &quorum(i)] {
      node->call(request, version, 5s, [outcome](Result<Response> response) { outcome->emplace(std::move(response)); });
    });
    if (!world_.run_until([&] { return outcome->has_value(); }, 10s) || !**outcome) return false;
    const Response& response = (*outcome)->value();
    if constexpr (requires { response.error_message; }) why = response.error_message.value_or("");
    const auto code = static_cast<ErrorCode>(response.error_code);
    // An earlier attempt may have succeeded without saying so.
    return code == ErrorCode::none || code == ErrorCode::voter_not_found || code == ErrorCode::duplicate_voter;
  });
}

void Disasters::record_voters(int at) {
  wire::UpdateFeaturesRequest request;
  request.feature_updates.emplace_back().feature = "kraft.version";
  request.feature_updates[0].max_version_level = 1;
  insist<wire::UpdateFeaturesResponse>("`weir quorum upgrade`", at, request, 2);
  recorded_ = true;
  configure_all();
}

void Disasters::remove_voter(int i, int at) {
  const Uuid directory = quorum(at).voters().find(i + 1)->directory_id;
  wire::RemoveRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = i + 1;
  request.voter_directory_id = directory.is_zero() ? Uuid::from_random(1, 1) : directory;
  insist<wire::RemoveRaftVoterResponse>("`weir quorum remove`", at, request, 0);
}

void Disasters::add_voter(int i, int at) {
  wire::AddRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = i + 1;
  request.voter_directory_id = quorum(i).identity().directory_id;
  request.listeners.push_back({"CONTROLLER", SimCluster::host(i), controller_port_});
  insist<wire::AddRaftVoterResponse>("`weir quorum add`", at, request, 1);
}

void Disasters::start_apart(const Machines& machines) {
  set_apart_.insert(machines.begin(), machines.end());
  for (const int i : machines) configure(i, recorded_ ? all_machines() : machines);
  start_in_any_order(machines);
  world_.run_for(10s);
  for (const int i : machines) {
    if (cluster_.up(i) && quorum(i).is_leader() && !quorum(i).image()->topic(kTopic))
      world_.fail(fmt::format("node {} leads a second cluster:{}", i + 1, story_));
    cluster_.power_off(i);
  }
  set_apart_.clear();
  configure_all();
}

bool Disasters::is_whole(int i, std::string& why) {
  why = fmt::format("Node {} does not serve.", i + 1);
  if (!cluster_.up(i) || !cluster_.node(i)->ready()) return false;
  why = fmt::format("Node {} does not vote.", i + 1);
  const replication::QuorumStanding standing = quorum(i).standing();
  if (!standing.caught_up || standing.displaced || standing.missing_voter != kNoBroker ||
      std::ssize(quorum(i).voters().all()) != nodes_)
    return false;
  why = fmt::format("Node {} knows of a replica that is not in sync.", i + 1);
  const auto topic = quorum(i).image()->topic(kTopic);
  return topic &&
         std::ranges::all_of(topic->partitions, [](const auto& p) { return p.isr.size() == p.replicas.size(); });
}

void Disasters::recover() {
  // The nodes take a moment to notice what has happened.
  world_.run_for(3s);
  const uint64_t before = ledger_.records_acknowledged();
  await("the recovery", [&](std::string& why) {
    if (!std::ranges::all_of(all_machines(), [&](int i) { return is_whole(i, why); })) return false;
    why = "No record is acknowledged.";
    return ledger_.records_acknowledged() > before;
  });
  world_.run_for(2s);
  story_.clear();
}

void Disasters::lose_one() {
  const Machines machines = shuffled(all_machines());
  const int lost = machines[0];
  note("one machine is lost");
  new_disk(lost);
  wait(8s);
  if (random().chance(1, 3)) {
    note("its successor is set up as a cluster of its own");
    new_disk(lost, {{{lost + 1, Uuid::from_random(random().next(), 1), {SimCluster::host(lost), controller_port_}}}});
    start_apart({lost});
    new_disk(lost);
  }
  if (random().chance(1, 3)) {
    note("its successor is admitted needlessly");
    cluster_.admit(lost);
  }
  start_in_any_order({lost});
  if (!recorded_) return;
  remove_voter(lost, machines[1]);
  add_voter(lost, machines[1]);
}

void Disasters::lose_majority() {
  const Machines machines = shuffled(all_machines());
  const Machines survivors(machines.begin(), machines.begin() + nodes_ / 2);
  const Machines lost(machines.begin() + nodes_ / 2, machines.end());
  note("a majority is lost");
  broker::InitialVoters voters;
  if (recorded_) voters = quorum(survivors[0]).voters().all();
  for (const int i : lost) new_disk(i, voters);
  wait(8s);
  if (!recorded_ && random().chance(1, 3)) {
    note("the list of voters leaves the survivors out");
    start_apart(lost);
    for (const int i : lost) new_disk(i);
  }
  const bool survivors_last = random().chance(1, 2);
  if (survivors_last) {
    note("the survivors start last");
    for (const int i : survivors) cluster_.kill(i);
  }
  if (random().chance(1, 3)) {
    note("nobody is admitted at first");
    start_in_any_order(lost);
    wait(15s);
    for (const int i : lost) cluster_.kill(i);
  }
  const bool admits_all = random().chance(1, 3);
  if (admits_all) note("everybody is admitted");
  for (const int i : admits_all ? lost : Machines{lost[0]}) cluster_.admit(i);
  start_in_any_order(lost);
  if (!survivors_last) return;
  wait(15s);
  for (const int i : survivors) cluster_.start(i);
}

void Disasters::replace_dead_voter() {
  const Machines machines = shuffled(all_machines());
  const int dead = machines[0];
  note(recorded_ ? "a dead voter is removed" : "a dead static voter is removed");
  new_disk(dead);
  wait(8s);
  if (!recorded_) record_voters(machines[1]);
  remove_voter(dead, machines[1]);
  start_in_any_order({dead});
  add_voter(dead, machines[1]);
}

void Disasters::roll_back() {
  const int i = shuffled(all_machines())[0];
  if (!snapshots_.contains(i)) return;
  note("a disk is set back to a snapshot");
  cluster_.power_off(i);
  cluster_.machine(i).fs().roll_back(std::move(snapshots_.extract(i).mapped()));
  // A node that is back before its session ends counts as in sync (docs/operate/operations.md, "Losses").
  world_.run_for(5s);
  start_in_any_order({i});
}

void Disasters::change_addresses() {
  note(recorded_ ? "recorded voters get new addresses" : "static voters get new addresses");
  for (const int i : all_machines()) cluster_.kill(i);
  ++controller_port_;
  configure_all();
  start_in_any_order(all_machines());
}

SimulationReport Disasters::run() {
  constexpr std::array kDisasters{&Disasters::lose_one,      &Disasters::lose_majority,
                                  &Disasters::lose_majority, &Disasters::replace_dead_voter,
                                  &Disasters::roll_back,     &Disasters::change_addresses};
  configure_all();
  cluster_.start_all();
  admin_.start();
  admin_.finish();
  producer_.start();
  consumer_.start();
  recover();
  watch();
  if (is_tiered_) store_nemesis_->start();
  for (int round = 0; round < 3 && !world_.failed(); ++round) {
    for (const int i : all_machines())
      if (!snapshots_.contains(i)) snapshots_[i] = cluster_.machine(i).fs().take_snapshot();
    wait(3s);
    (this->*kDisasters[random().below(kDisasters.size())])();
    recover();
  }
  producer_.finish();
  if (is_tiered_) {
    store_nemesis_->heal();
    replayer_->finish();
    await("the replay", [&](std::string& why) { return replayer_->settled(why); });
  }
  await("the end", [&](std::string& why) { return ledger_.complete(why) && checkers_.converged(why); });
  if (!world_.failed()) checkers_.compare_logs();
  SimulationReport report = report_of(world_, &store_);
  report.acknowledged = ledger_.records_acknowledged();
  report.seen = ledger_.records_seen();
  report.retries = producer_.retries();
  report.faults = events_;
  return report;
}

}  // namespace

SimulationReport simulate_disasters(const SimulationOptions& options, SimWorld& world) {
  return Disasters(world, options.tier).run();
}

}  // namespace weir::sim
