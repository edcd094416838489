#include <map>

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/views/load.h"
#include "tools/admin/client/route_call.h"
#include "tools/admin/manage/moves/moves.h"
#include "tools/cli/commands.h"
#include "tools/cli/next_command.h"
#include "tools/cli/topics/balance.h"

/// `weir node`: what the brokers hold, and how one leaves the cluster.
namespace weir::cli {
namespace {

struct NodeLoad {
  BrokerId id = kNoBroker;
  std::optional<service::LoadView> load;
  template <class V>
  void fields(V& v) const {
    v.field("id", id).field("load", load);
  }
};

/// Empty for Kafka.
std::map<BrokerId, std::optional<service::LoadView>> ask_for_loads(client::Client& client) {
  std::vector<NodeLoad> nodes;
  if (const auto json = client::call_route(client, "", {"GET", "/v1/load"}))
    (void)JsonFields::parse(*json, JsonFields::Check::none, [&](JsonFields& v) { v.field("nodes", nodes); });
  std::map<BrokerId, std::optional<service::LoadView>> out;
  for (const NodeLoad& node : nodes) out[node.id] = node.load;
  return out;
}

std::string headroom_text(const std::optional<service::LoadView>& load) {
  if (!load) return "-";
  if (load->limit) return fmt::format("none: the limit is {}", name_of(*load->limit));
  const auto left = [](std::optional<double> used) {
    return used ? fmt::format("{:.0f} %", 100 * (1 - *used)) : "unknown";
  };
  return fmt::format("loop {}, memory {}, disk {}", left(load->loop_ratio), left(load->memory_ratio),
                     left(load->disk_ratio));
}

Status list_brokers(const MoveArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const moves::Layout layout, moves::read_layout(client));
  std::vector<moves::Share> shares = moves::shares_of(layout);
  if (args.node) {
    std::erase_if(shares, [&](const moves::Share& share) { return share.node.id != *args.node; });
    if (shares.empty()) return failed(fmt::format("there is no broker {}; `weir node ls` lists them", *args.node));
  }
  auto loads = ask_for_loads(client);
  if (args.cluster.json) {
    JsonWriter w;
    w.begin_array();
    for (const moves::Share& share : shares) {
      share.fields(w.begin_object());
      w.field("load", loads[share.node.id]).end_object();
    }
    fmt::print("{}\n", w.end_array().text());
    return {};
  }
  std::vector<std::string> headroom;
  headroom.reserve(shares.size());
  for (const moves::Share& share : shares) headroom.push_back(headroom_text(loads[share.node.id]));
  print_shares(shares, shares, headroom);
  return {};
}

Status remove_broker(const MoveArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY(moves::unregister(client, *args.node));
  if (args.cluster.json)
    fmt::print("{}\n", JsonWriter().begin_object().field("removed", *args.node).end_object().text());
  else
    fmt::print("{}\n",
               runnable(fmt::format("Node {0} is no longer a broker of the cluster. If it was also a controller, "
                                    "`weir quorum remove {0}` ends that.",
                                    *args.node)));
  return {};
}

}  // namespace

void add_node(Command& app) {
  auto* cmd = app.add_subcommand("node", "List the brokers; drain one, and remove it");
  const auto args = std::make_shared<MoveArgs>();
  const auto for_one = [&](const char* name, const char* help) {
    Command* sub = cmd->add_subcommand(name, help);
    sub->add_option("ID", &args->node, "Id of the node")->required()->non_negative();
    return sub;
  };
  const auto plain = [&](Command* sub, Status (*run)(const MoveArgs&)) {
    add_cluster_options(*sub, args->cluster);
    set_action(*sub, [args, run] { return run(*args); });
  };
  Command* ls = cmd->add_subcommand("ls", "List the brokers with their racks, replicas, leaders, sizes and headroom");
  ls->add_option("ID", &args->node, "Only the node with this id")->non_negative();
  plain(ls, list_brokers);
  Command* drain = for_one("drain", "Move all replicas off a node, and keep new ones away from it");
  drain->details(
      "Shows its plan and asks first. The node may be down. Afterwards, stop it and run `weir node remove ID`.");
  add_move_options(*drain, args);
  drain->option("--cancel")->help("Cancel the moves off this node, and put it back in service");
  plain(for_one("undrain", "Let a drained node get replicas again; cancels the moves off it"), cancel_moves);
  plain(for_one("remove", "Take a drained and stopped broker out of the cluster"), remove_broker);
}

}  // namespace weir::cli
