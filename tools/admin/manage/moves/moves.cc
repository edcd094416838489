#include "tools/admin/manage/moves/moves.h"

#include <algorithm>
#include <charconv>
#include <set>

#include <fmt/format.h>

#include "base/config/properties.h"
#include "base/text/ascii.h"
#include "base/text/json_writer.h"
#include "base/text/split.h"
#include "base/wire/messages/alter_partition_reassignments.h"
#include "base/wire/messages/describe_cluster.h"
#include "base/wire/messages/describe_log_dirs.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "base/wire/messages/list_partition_reassignments.h"
#include "base/wire/messages/unregister_broker.h"
#include "tools/admin/client/versions.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/admin/manage/settings.h"

namespace weir::manage::moves {
namespace {

constexpr const char* kDrainedSetting = "weir.drained.nodes";
constexpr const char* kThrottleSetting = "weir.move.bytes.per.second";
constexpr int kNodeAnswerMs = 2'000;

/// The two settings, as the node that the client talks to knows them.
struct MoveSettings {
  std::set<BrokerId> drained;
  std::optional<int64_t> throttle;
};

Result<MoveSettings> read_move_settings(client::Client& client) {
  TRY_ASSIGN(const auto all, client.retry([&] { return describe_settings(client, Resource::broker, ""); }));
  MoveSettings out;
  for (const Setting& setting : all) {
    for (const std::string& item : split_list(setting.value.value_or(""))) {
      int64_t number = 0;
      std::from_chars(item.data(), item.data() + item.size(), number);
      if (setting.name == kThrottleSetting) out.throttle = number;
      if (setting.name == kDrainedSetting) out.drained.insert(static_cast<BrokerId>(number));
    }
  }
  return out;
}

/// Nodes learn of a change a moment after the controller. Gives up silently: somebody else may have changed it again.
template <class Holds>
Status await_move_settings(client::Client& client, int limit_ms, Holds holds) {
  for (client::Patience patience(limit_ms, 100, client.options().stop);;) {
    TRY_ASSIGN(const MoveSettings now, read_move_settings(client));
    if (holds(now) || !patience.pause()) return {};
  }
}

/// Sends a request that can be repeated safely, until a controller has accepted it as a whole.
template <class Response, class Request>
Result<Response> request_move(client::Client& client, const Request& request, const char* what) {
  return client.retry([&]() -> Result<Response> {
    TRY_ASSIGN(Response response, (client.call_any<Request, Response>(request)));
    if constexpr (requires { response.error_code; }) {
      TRY(client::answered(response.error_code, what, response.error_message));
    } else {
      for (const auto& part : response.responses) TRY(client::answered(part.error_code, what, part.error_message));
    }
    return response;
  });
}

/// Operations of IncrementalAlterConfigs.
enum class Edit : int8_t { set = 0, remove = 1, append = 2, subtract = 3 };

Status edit_default(client::Client& client, const char* key, Edit edit, int64_t value) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back(
      {static_cast<int8_t>(Resource::broker), "", {{key, static_cast<int8_t>(edit), std::to_string(value)}}});
  TRY(request_move<wire::IncrementalAlterConfigsResponse>(client, request, key));
  return {};
}

Status mark_drained(client::Client& client, BrokerId node, bool drained) {
  TRY_ASSIGN(const MoveSettings before, read_move_settings(client));
  const Edit edit = drained ? Edit::append : before.drained == std::set{node} ? Edit::remove : Edit::subtract;
  TRY(edit_default(client, kDrainedSetting, edit, node));
  return await_move_settings(client, kNodeAnswerMs,
                             [&](const auto& now) { return now.drained.contains(node) == drained; });
}

using Reassignments = std::vector<std::pair<TopicPartition, std::optional<NodeIds>>>;

/// Returns the partitions that changed. Unless it `resizes`, no target may change a replication factor, so a stale plan
/// does no harm.
Result<std::set<TopicPartition>> reassign(client::Client& client, const Reassignments& targets, bool resizes = false) {
  std::set<TopicPartition> changed;
  if (targets.empty()) return changed;
  wire::AlterPartitionReassignmentsRequest request;
  request.allow_replication_factor_change = resizes;
  for (const auto& [id, replicas] : targets) {
    if (request.topics.empty() || request.topics.back().name != id.topic) request.topics.push_back({id.topic, {}});
    request.topics.back().partitions.push_back({id.partition, replicas});
  }
  TRY_ASSIGN(const auto response, request_move<wire::AlterPartitionReassignmentsResponse>(client, request, "moves"));
  for (const auto& topic : response.responses) {
    for (const auto& p : topic.partitions) {
      const TopicPartition id{topic.name, p.partition_index};
      const auto code = static_cast<ErrorCode>(p.error_code);
      if (code == ErrorCode::none)
        changed.insert(id);
      else if (code != ErrorCode::unknown_topic_or_partition && code != ErrorCode::no_reassignment_in_progress)
        return failed(
            fmt::format("{} was refused: {} The other partitions were changed; `weir balance --status` shows them",
                        id.to_string(), p.error_message.value_or("")),
            ErrorCode::policy_violation);
    }
  }
  return changed;
}

Result<std::vector<Partition>> read_partitions(client::Client& client) {
  TRY_ASSIGN(const auto moving, request_move<wire::ListPartitionReassignmentsResponse>(
                                    client, wire::ListPartitionReassignmentsRequest(), "moves"));
  TRY_ASSIGN(const auto metadata, client.metadata(std::nullopt));
  std::map<TopicPartition, Partition> all;
  for (const auto& topic : metadata.topics) {
    for (const auto& p : topic.partitions) {
      const TopicPartition id{topic.name.value_or(""), p.partition_index};
      all[id] = {id, p.replica_nodes, p.leader_id, p.isr_nodes};
    }
  }
  for (const auto& topic : moving.topics) {
    for (const auto& p : topic.partitions) {
      const auto known = all.find({topic.name, p.partition_index});
      if (known == all.end()) continue;
      known->second.replicas = except(p.replicas, p.removing_replicas);
      known->second.moves_from = except(p.replicas, p.adding_replicas);
    }
  }
  std::vector<Partition> out;
  out.reserve(all.size());
  for (auto& [id, partition] : all) out.push_back(std::move(partition));
  return out;
}

/// Precondition: the partitions are sorted.
void read_disks(client::Client& client, Layout& layout) {
  client::ClientOptions options = client.options();
  options.connection.connect_timeout_ms = options.connection.request_timeout_ms = kNodeAnswerMs;
  options.retry_ms = 0;
  options.addresses.insert(client.brokers().begin(), client.brokers().end());
  client::Client impatient(options);
  wire::DescribeLogDirsRequest request;
  request.topics.reset();
  std::set<std::string> unlisted;
  for (Node& node : layout.nodes) {
    if (!node.up) continue;
    const auto response = impatient.call_node<wire::DescribeLogDirsRequest, wire::DescribeLogDirsResponse>(node.id,
                                                                                                           request);
    node.up = response && !response->results.empty() && response->results[0].error_code == 0;
    if (!node.up) continue;
    for (const auto& dir : response->results) {
      if (dir.usable_bytes >= 0) node.free_bytes = node.free_bytes.value_or(0) + dir.usable_bytes;
      for (const auto& topic : dir.topics) {
        for (const auto& p : topic.partitions) {
          const TopicPartition id{topic.name, p.partition_index};
          const auto found = std::ranges::lower_bound(layout.partitions, id, {}, &Partition::id);
          if (found != layout.partitions.end() && found->id == id)
            found->bytes[node.id] = p.partition_size;
          else if (topic.name != "__cluster_metadata")
            unlisted.insert(topic.name);
        }
      }
    }
  }
  if (unlisted.empty()) return;
  // They were just created or deleted, or are hidden.
  const auto named = client.metadata(std::vector(unlisted.begin(), unlisted.end()));
  layout.partial = named && std::ranges::any_of(named->topics, [](const auto& topic) {
                     return auth::is_denial(static_cast<ErrorCode>(topic.error_code));
                   });
}

/// Kafka would ignore the throttle, and never finish the moves.
Status check_nodes_can_move(client::Client& client) {
  TRY_ASSIGN(const auto level, client::cluster_level(client));
  return level ? Status() : failed("this cluster is not Weir; use kafka-reassign-partitions", ErrorCode::unsupported);
}

Result<int64_t> number_setting(client::Client& client, Resource type, const std::string& name, std::string_view key) {
  TRY_ASSIGN(const auto all, client.retry([&] { return describe_settings(client, type, name); }));
  const std::string text = setting_value(all, key);
  int64_t number = 1;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

Error no_such_broker(BrokerId node) {
  return failed(fmt::format("there is no broker {}; `weir node ls` lists them", node), ErrorCode::not_found);
}

}  // namespace

Result<int64_t> parse_throttle(const std::string& text) {
  static const std::map<std::string, double, std::less<>> units = {
      {"", 1},     {"b", 1},    {"k", 0x1p10},   {"kib", 0x1p10}, {"kb", 1e3},    {"m", 0x1p20},
      {"mb", 1e6}, {"gb", 1e9}, {"mib", 0x1p20}, {"g", 0x1p30},   {"gib", 0x1p30}};
  const std::string lower = ascii_lower(text);
  if (lower == "off") return kNoThrottle;
  double count = 0;
  const char* end = lower.data() + lower.size() - (lower.ends_with("/s") ? 2 : 0);
  const auto parsed = std::from_chars(lower.data(), end, count, std::chars_format::fixed);
  const auto unit = units.find(trim_blanks(std::string_view(parsed.ptr, end)));
  const double rate = unit == units.end() ? 0 : count * unit->second;
  if (rate >= 1000 && rate <= 1e15) return static_cast<int64_t>(rate);
  return usage(fmt::format("`{}` is not a throttle; expected bytes per second from 1KB on, such as 50MiB, or `off`",
                           text.substr(0, 100)));
}

Result<Layout> read_layout(client::Client& client) {
  // The settings come first: once the throttle is gone, what is read afterwards has the elected leaders.
  TRY_ASSIGN(const MoveSettings settings, read_move_settings(client));
  Layout layout{.nodes = {}, .partitions = {}, .throttle = settings.throttle};
  auto partitions = read_partitions(client);
  if (partitions.code() == ErrorCode::unsupported_version)
    return failed("the cluster runs a release that cannot move replicas; upgrade it first", ErrorCode::unsupported);
  TRY_ASSIGN(layout.partitions, std::move(partitions));
  TRY_ASSIGN(const auto cluster, request_move<wire::DescribeClusterResponse>(
                                     client, wire::DescribeClusterRequest{.include_fenced_brokers = true}, "nodes"));
  std::map<BrokerId, Node> nodes;
  for (const auto& b : cluster.brokers)
    nodes[b.broker_id] = {b.broker_id, b.rack.value_or(""), !b.is_fenced, settings.drained.contains(b.broker_id)};
  for (const Partition& p : layout.partitions)  // a broker that was unregistered with its replicas counts as drained
    for (const NodeIds* ids : {&p.replicas, &p.moves_from})
      for (const BrokerId id : *ids) nodes.try_emplace(id, Node{id, "", false, true});
  for (auto& [id, node] : nodes) layout.nodes.push_back(std::move(node));
  read_disks(client, layout);
  return layout;
}

Result<Layout> read_layout(client::Client& client, const Goal& goal) {
  TRY_ASSIGN(Layout layout, read_layout(client));
  // The oldest node of a cluster that has grown may still run with its first settings.
  for (const Node& node : layout.nodes) {
    if (!node.up) continue;
    TRY_ASSIGN(const int64_t factor,
               number_setting(client, Resource::broker, std::to_string(node.id), "default.replication.factor"));
    layout.default_replicas = std::max(layout.default_replicas, factor);
  }
  for (const std::string& topic : goal.topics) {
    TRY(client.topic(topic));
    TRY_ASSIGN(layout.min_isr[topic], number_setting(client, Resource::topic, topic, "min.insync.replicas"));
  }
  return layout;
}

Result<Plan> start(client::Client& client, const Goal& goal, std::optional<int64_t> throttle) {
  TRY_ASSIGN(Layout layout, read_layout(client, goal));
  TRY_ASSIGN(Plan plan, plan_moves(layout, goal));
  TRY(check_nodes_can_move(client));
  if (goal.drain && !layout.node(*goal.drain)->drained) {
    TRY(mark_drained(client, *goal.drain, true));
    // Until then, new topics may have been placed on it.
    TRY_ASSIGN(layout, read_layout(client, goal));
    TRY_ASSIGN(plan, plan_moves(layout, goal));
  }
  if (plan.changes_nothing() && !(throttle && plan.under_way > 0)) return plan;
  Reassignments targets;
  for (const auto* list : {&plan.moves, &plan.reorders})
    for (const Move& move : *list) targets.emplace_back(move.id, move.to);
  const int64_t rate = throttle.value_or(layout.throttle.value_or(kDefaultThrottle));
  TRY(edit_default(client, kThrottleSetting, Edit::set, rate));
  TRY(reassign(client, targets, plan.resized() > 0));
  TRY(set_throttle(client, rate));  // in between, the controller may have seen no moves and lifted it
  return plan;
}

Status set_throttle(client::Client& client, int64_t throttle) {
  TRY(edit_default(client, kThrottleSetting, Edit::set, throttle));
  return await_move_settings(client, kNodeAnswerMs, [&](const auto& now) { return now.throttle == throttle; });
}

Result<Cancelled> cancel(client::Client& client, std::optional<BrokerId> node) {
  TRY_ASSIGN(const Layout layout, read_layout(client));
  TRY(layout.check_whole());
  if (node && !layout.node(*node)) return no_such_broker(*node);
  Reassignments cancellations, orders;
  std::set<BrokerId> spared;
  if (node) spared.insert(*node);
  bool others_move = false;
  for (const Partition& p : layout.partitions) {
    if (p.moves_from.empty()) continue;
    const NodeIds leaving = except(p.moves_from, p.replicas);
    if (node && std::ranges::count(leaving, *node) == 0) {
      others_move = true;
      continue;
    }
    if (!node) spared.insert(leaving.begin(), leaving.end());
    cancellations.emplace_back(p.id, std::nullopt);
    // A cancellation leaves the replicas in another order, which would give the partition another leader.
    NodeIds order = p.moves_from;
    std::ranges::stable_partition(order, [&](BrokerId id) { return id == p.leader; });
    if (order != p.moves_from) orders.emplace_back(p.id, std::move(order));
  }
  TRY_ASSIGN(const auto cancelled, reassign(client, cancellations));
  std::erase_if(orders, [&](const auto& order) { return !cancelled.contains(order.first); });
  (void)reassign(client, orders);  // any order is safe
  Cancelled out{static_cast<int64_t>(cancelled.size()), {}};
  for (const BrokerId id : spared) {
    if (!layout.node(id)->drained) continue;
    TRY(mark_drained(client, id, false));
    out.back_in_service.push_back(id);
  }
  if (!others_move) TRY(await_move_settings(client, 3 * kNodeAnswerMs, [](const auto& now) { return !now.throttle; }));
  return out;
}

Status check_empty(const Layout& layout, BrokerId node) {
  TRY(layout.check_whole());
  const auto held = std::ranges::count_if(layout.partitions, [&](const Partition& p) {
    return std::ranges::count(p.replicas, node) + std::ranges::count(p.moves_from, node) > 0;
  });
  if (held == 0) return {};
  return failed(
      fmt::format("node {0} still has {1}; `weir node drain {0}` moves them away", node, count_text(held, "replica")),
      ErrorCode::policy_violation);
}

Status unregister(client::Client& client, BrokerId node) {
  TRY_ASSIGN(const Layout layout, read_layout(client));
  if (!layout.node(node)) return no_such_broker(node);
  TRY(check_empty(layout, node));
  if (layout.node(node)->up) {
    return failed(
        fmt::format("node {0} is running; stop it first. In a local cluster, `weir cluster remove {0}` does both",
                    node),
        ErrorCode::policy_violation);
  }
  TRY(request_move<wire::UnregisterBrokerResponse>(client, wire::UnregisterBrokerRequest{node}, "node"));
  return await_move_settings(client, kNodeAnswerMs, [&](const auto& now) { return !now.drained.contains(node); });
}

std::string status_json(const Layout& layout) {
  JsonWriter w;
  w.begin_object().field("nodes", shares_of(layout)).field("moves", moves_under_way(layout));
  w.field("throttle", layout.throttle == kNoThrottle ? std::nullopt : layout.throttle);
  return w.end_object().take();
}

}  // namespace weir::manage::moves
