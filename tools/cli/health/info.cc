#include <algorithm>

#include <fmt/ranges.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_writer.h"
#include "base/wire/messages/describe_cluster.h"
#include "tools/admin/client/versions.h"
#include "tools/cli/commands.h"
#include "tools/cli/health/diagnosis_report.h"
#include "tools/cli/health/node_storage.h"
#include "tools/cli/health/voter_report.h"
#include "tools/cli/session.h"
#include "tools/cli/table.h"

/// `weir info`: the cluster at a glance.
namespace weir::cli {
namespace {

std::string state_text(const NodeStorage& storage, BrokerId node) {
  const auto problem = storage.problems.find(node);
  if (problem == storage.problems.end()) return "unknown";
  std::vector<std::string> parts;
  if (std::ranges::count(storage.in_safe_mode, node) > 0) parts.emplace_back("safe mode");
  if (problem->second) parts.push_back("cannot write: " + *problem->second);
  if (const int64_t damaged = storage.damaged_on(node)) parts.push_back(count_text(damaged, "damaged replica"));
  return parts.empty() ? "ok" : fmt::format("{}", fmt::join(parts, ", "));
}

/// "a-0, a-1, b-0 and 7 more".
std::string first_few(std::vector<std::string> names) {
  constexpr size_t kShown = 3;
  const size_t more = names.size() - std::min(names.size(), kShown);
  names.resize(names.size() - more);
  return fmt::format("{}{}", fmt::join(names, ", "), more > 0 ? fmt::format(" and {} more", more) : "");
}

/// What can be said about a cluster whose nodes give no diagnosis.
void print_faults(const NodeStorage& storage, int64_t under, const std::vector<std::string>& leaderless) {
  if (const auto& silent = storage.silent; !silent.empty())
    fmt::print("Node{} {} do{} not respond\n", silent.size() == 1 ? "" : "s", fmt::join(silent, ", "),
               silent.size() == 1 ? "es" : "");
  for (const BrokerId node : storage.in_safe_mode)
    fmt::print("Node {} is in safe mode, so its share of jobs, rules and scrapes is not running\n", node);
  if (under > 0) fmt::print("{} {} under-replicated\n", count_text(under, "partition"), under == 1 ? "is" : "are");
  if (!leaderless.empty())
    fmt::print("{} {} no leader ({}). Start the nodes of the replicas; if they are lost, see `weir elect --help`\n",
               count_text(std::ssize(leaderless), "partition"), leaderless.size() == 1 ? "has" : "have",
               first_few(leaderless));
  std::vector<std::string> damaged;
  for (const auto& [tp, nodes] : storage.damaged) damaged.push_back(tp.to_string());
  if (!damaged.empty())
    fmt::print("{} {} damaged records ({}). If that is not repaired soon, the node's log says what to do\n",
               count_text(std::ssize(damaged), "partition"), damaged.size() == 1 ? "has" : "have", first_few(damaged));
}

Status run_info(const ClusterOptions& options) {
  TRY_ASSIGN(client::Client client, connect(options));
  TRY_ASSIGN(const VoterProblems voters, ask_for_voter_problems(client, Needs::ready_node));
  TRY_ASSIGN(auto metadata, client.metadata(std::nullopt));
  // A node that is cut off from the controllers shows the cluster as it last was.
  auto cluster = client.call_any<wire::DescribeClusterRequest, wire::DescribeClusterResponse>({});
  const bool current = !cluster || cluster->error_code != 0 || cluster->controller_id >= 0;
  std::map<BrokerId, std::pair<int64_t, int64_t>> load;  // leaders, replicas
  int64_t partitions = 0, under = 0, internal = 0;
  std::vector<std::string> leaderless;
  for (const auto& t : metadata.topics) {
    internal += t.name && is_unlisted_topic(*t.name);
    for (const auto& p : t.partitions) {
      ++partitions;
      under += p.isr_nodes.size() < p.replica_nodes.size();
      if (p.leader_id < 0) leaderless.push_back(TopicPartition{t.name.value_or(""), p.partition_index}.to_string());
      if (p.leader_id >= 0) ++load[p.leader_id].first;
      for (int32_t id : p.replica_nodes) ++load[id].second;
    }
  }
  std::sort(metadata.brokers.begin(), metadata.brokers.end(),
            [](const auto& a, const auto& b) { return a.node_id < b.node_id; });
  const auto finalized = client::cluster_level(client);
  const std::optional<int32_t> level = finalized ? *finalized : std::nullopt;
  const NodeStorage storage = ask_for_storage(client.options());
  const Result<Diagnosis> diagnosis = ask_for_diagnosis(client);
  std::vector<Diagnosis::Problem> down;
  VoterProblems unlisted_voters = voters;
  for (const Diagnosis::Problem& p : diagnosis ? diagnosis->problems : std::vector<Diagnosis::Problem>()) {
    under -= std::min(under, p.values.copying);
    if (p.kind == "node_down") down.push_back(p);
    if (p.kind == "voter_cannot_vote")
      std::erase_if(unlisted_voters, [&](const auto& voter) { return std::to_string(voter.id) == p.subject; });
  }
  auto topics = static_cast<int64_t>(metadata.topics.size());
  if (options.json) {
    JsonWriter w;
    w.begin_object()
        .field("cluster_id", metadata.cluster_id)
        .field("weir_version", level)
        .field("topics", topics)
        .field("internal_topics", internal)
        .field("partitions", partitions);
    w.field("under_replicated", under)
        .field("leaderless", uint64_t{leaderless.size()})
        .field("has_controller", current);
    diagnosis ? w.key("health").raw(diagnosis->json) : w.key("health").null();
    w.key("voter_problems").begin_array();
    for (const auto& voter : voters)
      w.begin_object().field("node", voter.id).field("kind", voter.kind).field("message", voter.text).end_object();
    w.end_array();
    w.key("brokers").begin_array();
    for (const auto& b : metadata.brokers) {
      w.begin_object().field("node", b.node_id).field("host", b.host).field("port", b.port).field("rack", b.rack);
      w.field("leaders", load[b.node_id].first).field("replicas", load[b.node_id].second);
      const bool known = storage.problems.contains(b.node_id);
      w.field("responds", !std::ranges::count(storage.silent, b.node_id));
      w.field("safe_mode", std::ranges::count(storage.in_safe_mode, b.node_id) > 0);
      w.field("storage_problem", known ? storage.problems.at(b.node_id) : std::nullopt);
      w.field("damaged_replicas", known ? std::optional(storage.damaged_on(b.node_id)) : std::nullopt).end_object();
    }
    fmt::print("{}\n", w.end_array().end_object().text());
    return {};
  }
  fmt::print("Cluster {}: {} up, {} ({} internal), {}{}{}\n", metadata.cluster_id.value_or("without id"),
             count_text(std::ssize(metadata.brokers) - std::ssize(storage.silent), "node"), count_text(topics, "topic"),
             internal, count_text(partitions, "partition"), level ? fmt::format(", weir.version {}", *level) : "",
             problem_lines(unlisted_voters));
  if (!current) fmt::print("The node that reports this has lost the controller, so all of it may be out of date\n");
  if (!diagnosis) print_faults(storage, under, leaderless);
  const std::string problems = diagnosis && !diagnosis->problems.empty() ? problems_text(*diagnosis) : "";
  const bool has_only_notes = diagnosis && diagnosis->status == "ok";  // Notes must not move the table.
  if (!problems.empty() && !has_only_notes) fmt::print("\n{}\n", problems);
  Table table({">NODE", "ADDRESS", "RACK", ">LEADERS", ">REPLICAS", "STORAGE"});
  for (const auto& b : metadata.brokers) {
    table.add({std::to_string(b.node_id), fmt::format("{}:{}", b.host, b.port), b.rack.value_or("-"),
               std::to_string(load[b.node_id].first), std::to_string(load[b.node_id].second),
               state_text(storage, b.node_id)});
  }
  for (const Diagnosis::Problem& node : down) {
    const BrokerId id = static_cast<BrokerId>(std::strtol(node.subject.c_str(), nullptr, 10));
    if (std::ranges::any_of(metadata.brokers, [id](const auto& b) { return b.node_id == id; })) continue;
    table.add({node.subject, node.values.address, "-", "0", std::to_string(load[id].second), "down"});
  }
  table.print();
  if (!problems.empty() && has_only_notes) fmt::print("\n{}", problems);
  return {};
}

}  // namespace

void add_info(Command& app) {
  auto* cmd = app.add_subcommand("info", "Summarize the cluster's nodes, topics and problems");
  auto options = std::make_shared<ClusterOptions>();
  add_cluster_options(*cmd, *options);
  set_action(*cmd, [options] { return run_info(*options); });
}

}  // namespace weir::cli
