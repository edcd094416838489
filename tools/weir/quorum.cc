#include <algorithm>

#include <fmt/format.h>

#include "base/io/backends/make_runtime.h"
#include "base/text/json_writer.h"
#include "base/util/clock.h"
#include "base/wire/messages/add_raft_voter.h"
#include "base/wire/messages/describe_quorum.h"
#include "base/wire/messages/remove_raft_voter.h"
#include "base/wire/messages/update_features.h"
#include "broker/setup/listen_plan.h"
#include "broker/setup/log_dir.h"
#include "log/log_set.h"
#include "tools/admin/manage/settings.h"
#include "tools/cli/health/voter_report.h"
#include "tools/cli/preview.h"
#include "tools/cli/session.h"
#include "tools/cli/table.h"
#include "tools/weir/program.h"
#include "tools/weir/serve.h"

/// `weir quorum`: shows the leader of the metadata log and how far the others are. Its subcommands change the
/// voters (KIP-853), and let one that lost metadata vote.
namespace weir::cli {
namespace {

using Partition = wire::DescribeQuorumResponse::PartitionData;

Result<Partition> ask(client::Client& client) {
  return client.retry([&]() -> Result<Partition> {
    wire::DescribeQuorumRequest request;
    auto& topic = request.topics.emplace_back();
    topic.topic_name = "__cluster_metadata";
    topic.partitions.emplace_back();
    TRY_ASSIGN(auto response, (client.call_any<wire::DescribeQuorumRequest, wire::DescribeQuorumResponse>(request)));
    TRY(client::answered(response.error_code, "quorum", response.error_message));
    if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1)
      return failed("the response names no quorum", ErrorCode::malformed);
    const Partition& p = response.topics[0].partitions[0];
    TRY(client::answered(p.error_code, "quorum", p.error_message));
    return p;
  });
}

Result<broker::MetaProperties> read_meta(const config::BrokerConfig& config) {
  std::string why;
  TRY_ASSIGN(auto runtime, io::make_runtime(io::IoChoice::posix, why));
  auto meta = broker::read_meta_properties(runtime->disk(), broker::log_dir_of(config));
  if (meta.code() != ErrorCode::not_found) return meta;
  return failed(
      broker::log_dir_of(config) + " is not formatted; run this on the node's machine, once the node has started",
      ErrorCode::not_found);
}

Status run(const ClusterOptions& options) {
  TRY_ASSIGN(client::Client client, connect(options));
  TRY_ASSIGN(const VoterProblems problems, ask_for_voter_problems(client, Needs::quorum_leader));
  TRY_ASSIGN(Partition p, ask(client));
  const auto problem_of = [&](BrokerId node, std::string_view role) -> const VoterProblems::value_type* {
    const auto found = std::ranges::find(problems, node, &VoterProblems::value_type::id);
    return role == "observer" || found == problems.end() ? nullptr : &*found;
  };
  int64_t now = wall_clock_ms(), leader_end = p.high_watermark;
  for (const auto& v : p.current_voters) {
    if (v.replica_id == p.leader_id) leader_end = v.log_end_offset;
  }
  auto each = [&](auto&& use) {
    for (const auto& v : p.current_voters) use(v, v.replica_id == p.leader_id ? "leader" : "voter");
    for (const auto& o : p.observers) use(o, "observer");
  };
  if (options.json) {
    JsonWriter w;
    w.begin_object()
        .field("leader", p.leader_id)
        .field("epoch", p.leader_epoch)
        .field("high_watermark", p.high_watermark)
        .key("replicas")
        .begin_array();
    each([&](const auto& r, const char* role) {
      w.begin_object().field("node", r.replica_id).field("role", role);
      w.field("directory_id", r.replica_directory_id.to_string()).field("log_end_offset", r.log_end_offset);
      w.field("lag",
              r.log_end_offset < 0 ? std::optional<int64_t>() : std::max<int64_t>(0, leader_end - r.log_end_offset));
      const auto* problem = problem_of(r.replica_id, role);
      w.field("last_caught_up_ms", r.last_caught_up_timestamp);
      w.field("can_vote", !problem && std::string_view(role) != "observer");
      w.field("problem", problem ? std::optional(problem->kind) : std::nullopt);
      w.field("message", problem ? std::optional(problem->text) : std::nullopt).end_object();
    });
    fmt::print("{}\n", w.end_array().end_object().text());
    return {};
  }
  fmt::print("Node {} leads epoch {}; {} records are committed.{}\n", p.leader_id, p.leader_epoch,
             grouped(p.high_watermark), problem_lines(problems));
  Table table({">NODE", "ROLE", ">LOG END", ">LAG", ">CAUGHT UP"});
  each([&](const auto& r, const char* role) {
    std::string ago = r.last_caught_up_timestamp < 0
                          ? "-"
                          : fmt::format("{} ms ago", std::max<int64_t>(0, now - r.last_caught_up_timestamp));
    bool known = r.log_end_offset >= 0;
    table.add({std::to_string(r.replica_id),
               problem_of(r.replica_id, role) ? fmt::format("{} (cannot vote)", role) : role,
               known ? std::to_string(r.log_end_offset) : "-",
               known ? std::to_string(std::max<int64_t>(0, leader_end - r.log_end_offset)) : "-", ago});
  });
  table.print();
  return {};
}

/// Sends a change of the voters, and repeats it for a while if the leader says that it is too early. Then prints
/// `done`, or the quorum as JSON.
template <class Response, class Request>
Status change_voters(const ClusterOptions& options, Request request, const std::string& done) {
  constexpr int kPatienceMs = 5'000;
  TRY_ASSIGN(client::Client client, connect(options));
  if constexpr (requires { request.timeout_ms; }) request.timeout_ms = client.options().connection.request_timeout_ms;
  for (client::Patience patience(client.options().time_for(kPatienceMs));;) {
    TRY_ASSIGN(const Response response, (client.call_any<Request, Response>(request)));
    const auto code = static_cast<ErrorCode>(response.error_code);
    if (code == ErrorCode::none) break;
    if (auth::is_denial(code)) return client::answered(response.error_code, "quorum");
    if (code != ErrorCode::request_timed_out || !patience.pause())
      return failed(response.error_message.value_or(std::string(error_phrase(code))), ErrorCode::invalid_request);
  }
  if (options.json) return run(options);
  fmt::print("{}\n", done);
  return {};
}

Status add_controller(const ClusterOptions& options, const std::string& file) {
  TRY_ASSIGN(const auto config, main::load_config(file, {}));
  TRY_ASSIGN(const broker::ListenPlan plan, broker::plan_listeners(config));
  const auto listener = broker::advertise_controller(plan, "127.0.0.1");
  if (!listener || std::ranges::count(config.process_roles, "controller") == 0)
    return failed(file + " does not configure a controller: see process.roles and controller.listener.names",
                  ErrorCode::invalid_argument);
  TRY_ASSIGN(const broker::MetaProperties meta, read_meta(config));
  wire::AddRaftVoterRequest request;
  request.cluster_id = meta.cluster_id;
  request.voter_id = meta.node_id;
  request.voter_directory_id = meta.directory_id;
  request.listeners.push_back({config.controller_listener_names[0], listener->endpoint.host, listener->endpoint.port});
  return change_voters<wire::AddRaftVoterResponse>(
      options, request, fmt::format("Node {} at {} is a voter now.", meta.node_id, listener->endpoint.to_string()));
}

Status remove_controller(const ClusterOptions& options, BrokerId node) {
  TRY_ASSIGN(client::Client client, connect(options));
  TRY_ASSIGN(const Partition quorum, ask(client));
  wire::RemoveRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = node;
  request.voter_directory_id = Uuid::from_random(1, 1);  // any will do for a voter that has none
  for (const auto& v : quorum.current_voters)
    if (v.replica_id == node && !v.replica_directory_id.is_zero()) request.voter_directory_id = v.replica_directory_id;
  return change_voters<wire::RemoveRaftVoterResponse>(options, request,
                                                      fmt::format("Node {} is no longer a voter.", node));
}

Status upgrade_quorum(const ClusterOptions& options, bool yes) {
  TRY(confirm_if_typed("record the voters in the metadata log, which cannot be undone and installs no release", yes));
  wire::UpdateFeaturesRequest request;
  auto& update = request.feature_updates.emplace_back();
  update.feature = "kraft.version";
  update.max_version_level = 1;
  return change_voters<wire::UpdateFeaturesResponse>(
      options, request, "kraft.version is 1: the metadata log records the voters, and they can be added and removed.");
}

/// Makes the stopped node with the given server.properties vote at its next start.
Status admit(const std::string& file, bool yes) {
  TRY_ASSIGN(auto config, main::load_config(file, {}));
  const std::string dir = broker::log_dir_of(config);
  std::string why;
  TRY_ASSIGN(auto runtime, io::make_runtime(io::IoChoice::posix, why));
  TRY_ASSIGN(const broker::MetaProperties meta, read_meta(config));
  if (std::ranges::count(config.process_roles, "controller") == 0)
    return failed(file + " does not configure a controller: see process.roles", ErrorCode::invalid_argument);
  const auto lock = runtime->disk().lock(dir + "/" + log::kLockName);
  if (lock.code() == ErrorCode::busy_address)
    return failed(fmt::format("node {} is running; stop it first", meta.node_id), ErrorCode::invalid_request);
  if (!lock) return lock.error();
  TRY(confirm(fmt::format("let node {} vote without the metadata that it lost; topics that no running controller "
                          "knows are lost for good, with their records",
                          meta.node_id),
              yes));
  TRY(runtime->disk().write_file_atomic(broker::admission_file(dir), {}));
  fmt::print(
      "Node {} will vote at its next start, even though it lacks metadata. Start the controllers that still have it, "
      "too. Admit more controllers if a majority still cannot vote.\n",
      meta.node_id);
  return {};
}

}  // namespace

void add_quorum(Command& app) {
  auto* cmd = app.add_subcommand("quorum", "Show the controllers' leader, epoch and lag; add or remove a controller");
  auto options = std::make_shared<ClusterOptions>();
  add_cluster_options(*cmd, *options);
  set_action(*cmd, [options] { return run(*options); });
  auto file = std::make_shared<std::string>();
  auto* sub = cmd->add_subcommand("add", "Make a running controller a voter");
  sub->add_option("-c,--config", file.get(), "That node's server.properties")->required();
  add_cluster_options(*sub, *options);
  set_action(*sub, [options, file] { return add_controller(*options, *file); });
  sub = cmd->add_subcommand("remove", "Remove a voter; if it is running, it stays as an observer");
  auto node = std::make_shared<BrokerId>();
  sub->add_option("NODE", node.get(), "The voter's node id")->required()->non_negative();
  add_cluster_options(*sub, *options);
  set_action(*sub, [options, node] { return remove_controller(*options, *node); });
  sub = cmd->add_subcommand("upgrade", "Turn static voters into ones that can be added and removed; cannot be undone");
  add_cluster_options(*sub, *options);
  sub->details("This does not upgrade Weir to another release; docs/operate/upgrade.md says how to do that.");
  auto yes = std::make_shared<bool>();
  sub->add_flag("-y,--yes", yes.get(), "Do not ask for confirmation");
  set_action(*sub, [options, yes] { return upgrade_quorum(*options, *yes); });
  sub = cmd->add_subcommand(
      "admit", "Let a stopped controller vote despite lost metadata. Use only if no controller has that metadata");
  sub->add_option("-c,--config", file.get(), "The node's server.properties")->required();
  sub->add_flag("-y,--yes", yes.get(), "Do not ask for confirmation");
  set_action(*sub, [file, yes] { return admit(*file, *yes); });
}

}  // namespace weir::cli
