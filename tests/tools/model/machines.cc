#include "tests/tools/model/machines.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/wire/messages/add_raft_voter.h"
#include "base/wire/messages/remove_raft_voter.h"
#include "base/wire/messages/update_features.h"
#include "tools/admin/manage/errors.h"

namespace weir::model {

std::vector<Step> Machines::steps() {
  const uint64_t with_three = site_.nodes() == 3 ? 1 : 0;
  return {{2 * with_three, [this] { return lose(any()); }},
          {2 * with_three, [this] { return lose_two(); }},
          {2 * with_three, [this] { return roll_one_back(); }},
          {has_recorded_voters_ ? 0 : 2 * with_three, [this] { return record_voters(); }},
          {1, [this] { return change_addresses(); }}};
}

void Machines::configure() {
  const auto host = [this](int machine) { return sim::SimCluster::host(machine, site_.name()[0]); };
  std::vector<std::string> voters;
  voters.reserve(static_cast<size_t>(site_.nodes()));
  for (int i = 0; i < site_.nodes(); ++i)
    voters.push_back(
        fmt::format("{}{}:{}", has_recorded_voters_ ? "" : fmt::format("{}@", i + 1), host(i), controller_port_));
  const std::string list = fmt::to_string(fmt::join(voters, ","));
  for (int i = 0; i < site_.nodes(); ++i) {
    cluster_.configure(i, "controller.quorum.voters", has_recorded_voters_ ? "" : list);
    cluster_.configure(i, "controller.quorum.bootstrap.servers", has_recorded_voters_ ? list : "");
    cluster_.configure(
        i, "listeners",
        fmt::format("PLAINTEXT://{0}:{1},CONTROLLER://{0}:{2}", host(i), sim::SimCluster::kPort, controller_port_));
  }
}

Status Machines::await_in_sync() {
  const auto is_in_sync = [this] {
    const replication::ImagePtr image = quorum(0).image();
    for (int i = 1; i < site_.nodes(); ++i)
      if (quorum(i).image()->offset != image->offset) return false;
    return std::ranges::all_of(image->topics, [](const auto& topic) {
      return std::ranges::all_of(topic.second->partitions, [](const replication::PartitionImage& partition) {
        return partition.leader != kNoBroker && partition.isr.size() == partition.replicas.size();
      });
    });
  };
  for (client::Patience patience(120'000, 100); !is_in_sync();)
    if (!patience.pause()) return manage::failed("the replicas do not get in sync");
  return {};
}

Status Machines::start() {
  TRY(site_.start());
  return await_in_sync();
}

template <class Response, class Request>
Status Machines::change_quorum(const Request& request, int16_t version) {
  for (client::Patience patience(60'000);;) {
    const auto response = site_.client().call_any<Request, Response>(request, version);
    const ErrorCode code = response ? static_cast<ErrorCode>(response->error_code) : response.code();
    // An earlier attempt may have succeeded without saying so.
    if (code == ErrorCode::none || code == ErrorCode::voter_not_found || code == ErrorCode::duplicate_voter) return {};
    if (!patience.pause()) return manage::failed(fmt::format("the voters cannot be changed: {}", error_name(code)));
  }
}

Status Machines::lose(int machine) {
  TRY(await_in_sync());
  scene_.note(fmt::format("machine {} is lost, and replaced", machine + 1));
  const Uuid lost_directory = quorum(machine).identity().directory_id;
  cluster_.replace_disk(machine);
  ++scene_.crashes;
  scene_.idle();
  TRY(start());
  if (!has_recorded_voters_) return {};
  scene_.note("its successor becomes a voter in its place");
  TRY(change_quorum<wire::RemoveRaftVoterResponse>(
      wire::RemoveRaftVoterRequest{
          .cluster_id = std::nullopt, .voter_id = machine + 1, .voter_directory_id = lost_directory},
      0));
  wire::AddRaftVoterRequest add;
  add.cluster_id.reset();
  add.voter_id = machine + 1;
  add.voter_directory_id = quorum(machine).identity().directory_id;
  add.listeners.push_back({"CONTROLLER", sim::SimCluster::host(machine, site_.name()[0]), controller_port_});
  return change_quorum<wire::AddRaftVoterResponse>(add, 1);
}

Status Machines::lose_two() {
  TRY(await_in_sync());
  const int survivor = any();
  scene_.note(fmt::format("all machines but {} are lost, and replaced", survivor + 1));
  broker::InitialVoters voters;
  if (has_recorded_voters_) voters = quorum(survivor).voters().all();
  for (const int step : {1, 2}) cluster_.replace_disk((survivor + step) % 3, voters);
  ++scene_.crashes;
  scene_.idle();
  cluster_.admit((survivor + 1) % 3);
  return start();
}

Status Machines::roll_one_back() {
  TRY(await_in_sync());
  const int machine = any();
  sim::SimFs::Snapshot snapshot = cluster_.machine(machine).fs().take_snapshot();
  TRY(scene_.any_application().produce());
  TRY(await_in_sync());
  scene_.note(fmt::format("the disk of machine {} is set back to a snapshot", machine + 1));
  cluster_.power_off(machine);
  cluster_.machine(machine).fs().roll_back(std::move(snapshot));
  ++scene_.crashes;
  // A node that is back before its session ends counts as in sync (docs/operate/operations.md, "Losses").
  scene_.sleep(5s);
  return start();
}

Status Machines::record_voters() {
  TRY(await_in_sync());
  scene_.note("$ weir quorum upgrade");
  wire::UpdateFeaturesRequest request;
  request.feature_updates.emplace_back().feature = "kraft.version";
  request.feature_updates[0].max_version_level = 1;
  TRY(change_quorum<wire::UpdateFeaturesResponse>(request, 2));
  has_recorded_voters_ = true;
  configure();
  return await_in_sync();
}

Status Machines::change_addresses() {
  scene_.note("the controllers get new addresses");
  site_.kill_all();
  ++scene_.crashes;
  ++controller_port_;
  configure();
  return start();
}

void Machines::take_snapshots() {
  for (int i = 0; i < site_.nodes(); ++i) snapshots_[i] = cluster_.machine(i).fs().take_snapshot();
}

Status Machines::roll_all_back() {
  scene_.note("all disks are set back to their snapshots");
  for (auto& [machine, snapshot] : std::exchange(snapshots_, {})) {
    cluster_.power_off(machine);
    cluster_.machine(machine).fs().roll_back(std::move(snapshot));
  }
  return start();
}

void Machines::lose_all() {
  for (int i = 0; i < site_.nodes(); ++i) cluster_.replace_disk(i);
  has_recorded_voters_ = false;
  configure();
}

}  // namespace weir::model
