#include <CLI/CLI.hpp>
#include <algorithm>

#include <fmt/format.h>

#include "base/io/backends/make_runtime.h"
#include "base/wire/messages/describe_quorum.h"
#include "broker/log_dir.h"
#include "broker/main/serve.h"
#include "tools/cli/admin.h"
#include "tools/cli/commands.h"
#include "tools/cli/session.h"
#include "tools/cli/table.h"
#include "web/json_writer.h"

/// `weir quorum`: shows the leader of the metadata log and how far the others are. `weir quorum admit` lets a voter
/// with an emptied log directory vote.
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
      return failed("the answer names no quorum", ErrorCode::malformed);
    const Partition& p = response.topics[0].partitions[0];
    TRY(client::answered(p.error_code, "quorum", p.error_message));
    return p;
  });
}

Status run(const ClusterOptions& options) {
  TRY_ASSIGN(client::Client client, connect(options));
  TRY_ASSIGN(Partition p, ask(client));
  int64_t now = wall_now_ms(), leader_end = p.high_watermark;
  for (const auto& v : p.current_voters) {
    if (v.replica_id == p.leader_id) leader_end = v.log_end_offset;
  }
  auto each = [&](auto&& use) {
    for (const auto& v : p.current_voters) use(v, v.replica_id == p.leader_id ? "leader" : "voter");
    for (const auto& o : p.observers) use(o, "observer");
  };
  if (options.json) {
    web::JsonWriter w;
    w.begin_object()
        .field("leader", p.leader_id)
        .field("epoch", p.leader_epoch)
        .field("high_watermark", p.high_watermark)
        .key("replicas")
        .begin_array();
    each([&](const auto& r, const char* role) {
      w.begin_object().field("node", r.replica_id).field("role", role).field("log_end_offset", r.log_end_offset);
      w.field("lag",
              r.log_end_offset < 0 ? std::optional<int64_t>() : std::max<int64_t>(0, leader_end - r.log_end_offset));
      w.field("last_caught_up_ms", r.last_caught_up_timestamp).end_object();
    });
    fmt::print("{}\n", w.end_array().end_object().text());
    return {};
  }
  fmt::print("Node {} leads epoch {}; {} records are committed.\n", p.leader_id, p.leader_epoch,
             grouped(p.high_watermark));
  Table table({">NODE", "ROLE", ">LOG END", ">LAG", ">CAUGHT UP"});
  each([&](const auto& r, const char* role) {
    std::string ago = r.last_caught_up_timestamp < 0
                          ? "-"
                          : fmt::format("{} ms ago", std::max<int64_t>(0, now - r.last_caught_up_timestamp));
    bool known = r.log_end_offset >= 0;
    table.add({std::to_string(r.replica_id), role, known ? std::to_string(r.log_end_offset) : "-",
               known ? std::to_string(std::max<int64_t>(0, leader_end - r.log_end_offset)) : "-", ago});
  });
  table.print();
  return {};
}

/// Makes the stopped node with the given server.properties vote at its next start.
Status admit(const std::string& file) {
  TRY_ASSIGN(auto config, main::load_config(file, {}));
  const std::string dir = broker::log_dir_of(config);
  std::string why;
  TRY_ASSIGN(auto runtime, io::make_runtime(io::IoChoice::posix, why));
  TRY_ASSIGN(auto meta, broker::read_meta_properties(runtime->disk(), dir));
  TRY(runtime->disk().write_file_atomic(broker::admission_file(dir), {}));
  fmt::print(
      "Node {} votes at its next start, whatever metadata it lacks. Records that only lost directories held are gone "
      "from then on.\n",
      meta.node_id);
  return {};
}

}  // namespace

void add_quorum(CLI::App& app, int& exit_code) {
  auto* cmd = app.add_subcommand("quorum", "The controllers: leader, epoch, lag");
  auto options = std::make_shared<ClusterOptions>();
  add_cluster_options(*cmd, *options);
  set_action(*cmd, exit_code, [options, cmd] { return cmd->get_subcommands().empty() ? run(*options) : Status{}; });
  auto* sub = cmd->add_subcommand(
      "admit", "Let a stopped controller with a new, empty log directory vote before it has caught up with a leader");
  auto file = std::make_shared<std::string>();
  sub->add_option("-c,--config", *file, "The node's server.properties")->required();
  set_action(*sub, exit_code, [file] { return admit(*file); });
}

}  // namespace weir::cli
