#include "tools/cli/topics/topic_report.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/wire/messages/describe_configs.h"
#include "base/wire/messages/list_partition_reassignments.h"
#include "tools/admin/manage/topic_usage.h"
#include "tools/admin/manage/transactions.h"
#include "tools/cli/next_command.h"
#include "tools/cli/preview.h"
#include "tools/cli/table.h"
#include "tools/cli/tier_report.h"

namespace weir::cli {
namespace {

using PartitionMetadata = wire::MetadataResponse::MetadataResponsePartition;
using Conditions = std::map<TopicPartition, PartitionCondition>;

bool lists_node(const std::vector<BrokerId>& nodes, BrokerId node) { return std::ranges::count(nodes, node) > 0; }

std::vector<BrokerId> nodes_without(std::vector<BrokerId> nodes, const std::vector<BrokerId>& others) {
  std::erase_if(nodes, [&](BrokerId node) { return lists_node(others, node); });
  return nodes;
}

std::map<std::string, size_t> min_isr_of(client::Client& client, const std::vector<std::string>& topics) {
  wire::DescribeConfigsRequest request;
  for (const std::string& name : topics)
    request.resources.push_back({static_cast<int8_t>(Resource::topic), name, {{"min.insync.replicas"}}});
  std::map<std::string, size_t> out;
  if (const auto response = client.call_any<wire::DescribeConfigsRequest, wire::DescribeConfigsResponse>(request)) {
    for (const auto& result : response->results)
      for (const auto& config : result.configs)
        out[result.resource_name] = std::strtoul(config.value.value_or("").c_str(), nullptr, 10);
  }
  return out;
}

Conditions conditions_of(client::Client& client, const std::vector<client::TopicMetadata>& topics,
                         const NodeStorage& nodes) {
  std::vector<std::string> incomplete;
  for (const auto& t : topics) {
    if (std::ranges::any_of(t.partitions, [](const auto& p) { return p.isr_nodes.size() < p.replica_nodes.size(); }))
      incomplete.push_back(*t.name);
  }
  Conditions out;
  std::map<std::string, size_t> min_isr;
  if (!incomplete.empty()) min_isr = min_isr_of(client, incomplete);
  // Only the controller knows the moves, and while nodes are silent there may be none.
  if (!incomplete.empty() && nodes.silent.empty()) {
    using Response = wire::ListPartitionReassignmentsResponse;
    if (const auto moves = client.call_any<wire::ListPartitionReassignmentsRequest, Response>(
            {client.options().time_for(2'000), std::nullopt})) {
      for (const auto& t : moves->topics)
        for (const auto& p : t.partitions)
          out[{t.name, p.partition_index}] = {.adding = p.adding_replicas, .removing = p.removing_replicas};
    }
  }
  for (const auto& t : topics) {
    for (const PartitionMetadata& p : t.partitions) {
      PartitionCondition& condition = out[{*t.name, p.partition_index}];
      condition = condition_of(p, min_isr[*t.name], nodes, condition);
    }
  }
  return out;
}

NodeStorage ask_nodes_and_warn(const client::Client& client) {
  NodeStorage nodes = ask_for_storage(client.options());
  for (const BrokerId node : nodes.silent)
    fmt::print(stderr, "weir: node {} does not respond, so writes that need it wait\n", node);
  return nodes;
}

struct TopicLine {
  std::string name, id;
  bool internal = false;
  int64_t partitions = 0, replication_factor = 0;
  int64_t under_replicated = 0, leaderless = 0, damaged = 0, refusing_writes = 0, moving = 0;

  std::string state() const {
    std::vector<std::string> said;
    if (leaderless > 0) said.push_back(fmt::format("{} without a leader", leaderless));
    if (damaged > 0) said.push_back(fmt::format("{} damaged", damaged));
    if (said.empty() && under_replicated > 0) said.push_back(fmt::format("{} under-replicated", under_replicated));
    if (refusing_writes > 0)
      said.push_back(fmt::format("{} take{} no acks=all writes", refusing_writes, refusing_writes == 1 ? "s" : ""));
    if (moving > 0) said.push_back(fmt::format("{} moving", moving));
    return said.empty() ? "ok" : fmt::format("{}", fmt::join(said, ", "));
  }
  void fields(JsonWriter& w) const {
    w.field("name", name).field("id", id).field("internal", internal).field("partitions", partitions);
    w.field("replication_factor", replication_factor).field("under_replicated", under_replicated);
    w.field("leaderless", leaderless).field("damaged", damaged).field("refusing_writes", refusing_writes);
    w.field("moving", moving);
  }
};

struct PartitionLine {
  PartitionMetadata metadata;
  PartitionCondition condition;
  std::vector<BrokerId> damaged_on;
  std::optional<Offset> start, last_stable, end;
  bool in_transaction = false;
  std::optional<TopicTiers::Partition> tiered{};

  std::vector<BrokerId> from() const { return nodes_without(metadata.replica_nodes, condition.adding); }
  std::vector<BrokerId> to() const { return nodes_without(metadata.replica_nodes, condition.removing); }
  std::string state() const {
    if (condition.leaderless) return "no leader";
    std::vector<std::string> said;
    if (!damaged_on.empty())
      said.push_back(fmt::format("damaged on {}", fmt::join(damaged_on, ",")));
    else if (condition.under_replicated)
      said.emplace_back("under-replicated");
    if (condition.refuses_writes) said.emplace_back("no acks=all writes");
    if (condition.moves())
      said.push_back(fmt::format("moving from {} to {}", fmt::join(from(), ","), fmt::join(to(), ",")));
    if (in_transaction) said.emplace_back("open transaction");
    return said.empty() ? "ok" : fmt::format("{}", fmt::join(said, ", "));
  }
  void fields(JsonWriter& w) const {
    w.field("partition", metadata.partition_index).field("leader", metadata.leader_id);
    w.field("leader_epoch", metadata.leader_epoch).field("replicas", metadata.replica_nodes);
    w.field("isr", metadata.isr_nodes).field("damaged_on", damaged_on).field("start", start).field("end", end);
    w.field("last_stable", last_stable).field("state", state());
    w.field("moving_to", condition.moves() ? std::optional(to()) : std::nullopt);
    if (tiered) w.field("size_bytes", tiered->size_bytes).field("tier", tiered->tier);
  }
};

struct TopicDescription {
  std::string name, id;
  std::vector<Setting> settings;
  std::vector<PartitionLine> partitions;
  TopicUsage usage;
  std::vector<Transaction> transactions;
  TopicTiers tiers;

  void fields(JsonWriter& w) const {
    w.field("name", name).field("id", id).key("configs").begin_object();
    for (const Setting& s : settings) w.field(s.name, s.value);
    w.end_object().field("partitions", partitions).field("transactions", transactions);
    usage.fields(w);
  }
};

Result<TopicDescription> description_of(Survey& survey, TopicUsages& usages, const std::string& name,
                                        NodeStorage& nodes) {
  TRY_ASSIGN(const client::TopicMetadata* found, survey.client().topic(name));
  client::TopicMetadata topic = *found;
  std::ranges::sort(topic.partitions, {}, &PartitionMetadata::partition_index);
  TopicDescription out;
  out.name = name;
  out.id = topic.topic_id.to_string();
  if (auto settings = describe_settings(survey.client(), Resource::topic, name))
    out.settings = std::move(*settings);
  else if (auth::is_denial(settings.code()))
    survey.note_gap(fmt::format("the settings of {} are left out: they need DescribeConfigs on it", name));
  else
    return settings.error();
  if (out.settings.empty() || setting_value(out.settings, "remote.storage.enable") != "false")
    out.tiers = tiers_of(survey, name);
  std::erase_if(out.settings, [](const Setting& s) { return s.is_default; });
  Survey::Partitions all, held;
  for (const PartitionMetadata& p : topic.partitions) all.insert({name, p.partition_index});
  // The ends come first, so that only a transaction keeps a last stable offset below them.
  TRY_ASSIGN(out.usage, usages.of(name));
  const Offsets stable = survey.offsets(all, Survey::Position::last_stable);
  if (std::ranges::any_of(stable, [&](const auto& s) { return s.second < offset_in(out.usage.ends, s.first); })) {
    TRY_ASSIGN(out.transactions, list_transactions(survey, name));
  }
  for (const Transaction& txn : out.transactions)
    for (const TransactionPartition& part : txn.partitions)
      if (part.first_offset) held.insert(part.tp);
  Conditions conditions = conditions_of(survey.client(), {topic}, nodes);
  for (const PartitionMetadata& p : topic.partitions) {
    const TopicPartition tp{name, p.partition_index};
    const auto end = offset_in(out.usage.ends, tp);
    out.partitions.push_back({p, conditions[tp], nodes.damaged[tp], offset_in(out.usage.starts, tp),
                              std::min(offset_in(stable, tp), end), end, held.contains(tp)});
    if (const auto* tiered = out.tiers.find(tp.partition)) out.partitions.back().tiered = *tiered;
  }
  return out;
}

void print_description(const TopicDescription& topic) {
  fmt::print("{}  id {}, {} partition{}\n", topic.name, topic.id, topic.partitions.size(),
             topic.partitions.size() == 1 ? "" : "s");
  for (const Setting& s : topic.settings) fmt::print("  {} = {}\n", s.name, printable(setting_text(s.name, s.value)));
  Table table({">PARTITION", ">LEADER", ">EPOCH", "REPLICAS", "IN SYNC", ">START", ">END", ">LAST STABLE", "STATE"});
  for (const PartitionLine& line : topic.partitions) {
    const PartitionMetadata& p = line.metadata;
    table.add({std::to_string(p.partition_index), p.leader_id < 0 ? "-" : std::to_string(p.leader_id),
               std::to_string(p.leader_epoch), fmt::format("{}", fmt::join(p.replica_nodes, ",")),
               fmt::format("{}", fmt::join(p.isr_nodes, ",")), number_cell(line.start), number_cell(line.end),
               number_cell(line.last_stable), line.state()});
  }
  table.print();
  print_tiers(topic.name, topic.tiers, topic.usage.starts);
  if (std::ranges::any_of(topic.partitions, [](const PartitionLine& line) { return line.condition.moves(); }))
    fmt::print("\n{}\n", runnable("`weir balance --status` shows the progress of the move."));
  for (const Transaction& txn : topic.transactions) {
    const std::string since = txn.started_ms ? " since " + format_time(*txn.started_ms) + " UTC" : "";
    fmt::print("\n{}\n", printable(runnable(fmt::format(
                             "Readers with read_committed wait at the last stable offset for {} ({}{}). `{}` ends it.",
                             txn.title(), txn.state, since, txn.abort_command()))));
  }
  Table users({"USED BY", "NAME", "STATE", "LAG"});
  for (const auto& reader : topic.usage.groups) users.add({"group", reader.group, reader.state, reader.lag.text()});
  for (const auto& job : topic.usage.jobs) {
    users.add({job.reads ? "job" : "job (writes)", job.job, job.state, job.lag ? grouped(*job.lag) : "-"});
  }
  if (!users.empty()) fmt::print("\n{}", users.text());
}

}  // namespace

PartitionCondition condition_of(const PartitionMetadata& partition, size_t min_isr, const NodeStorage& nodes,
                                PartitionCondition move) {
  PartitionCondition out = std::move(move);
  const std::vector<BrokerId> expected = nodes_without(partition.replica_nodes, out.adding);
  const std::vector<BrokerId> in_sync = nodes_without(partition.isr_nodes, nodes.silent);
  const auto problem = nodes.problems.find(partition.leader_id);
  out.leaderless = partition.leader_id < 0;
  out.under_replicated = !nodes_without(expected, partition.isr_nodes).empty();
  // A write also waits for a silent member of the ISR, which only a controller with a majority can remove.
  out.refuses_writes = out.leaderless || in_sync.size() < partition.isr_nodes.size() ||
                       in_sync.size() < std::min(min_isr, partition.replica_nodes.size()) ||
                       (problem != nodes.problems.end() && problem->second);
  return out;
}

Status list_topics(const ClusterOptions& cluster, bool with_internal) {
  TRY_ASSIGN(client::Client client, connect(cluster));
  TRY_ASSIGN(auto metadata, client.metadata(std::nullopt));
  auto topics = std::move(metadata.topics);
  std::erase_if(topics, [&](const auto& t) { return !t.name || (!with_internal && is_unlisted_topic(*t.name)); });
  std::ranges::sort(topics, {}, &client::TopicMetadata::name);
  const NodeStorage nodes = ask_nodes_and_warn(client);
  Conditions conditions = conditions_of(client, topics, nodes);
  std::vector<TopicLine> lines;
  for (const auto& t : topics) {
    TopicLine line{*t.name, t.topic_id.to_string(), t.is_internal, std::ssize(t.partitions)};
    line.damaged = nodes.damaged_of(line.name);
    for (const PartitionMetadata& p : t.partitions) {
      const PartitionCondition& condition = conditions[{line.name, p.partition_index}];
      if (line.replication_factor == 0)
        line.replication_factor = std::ssize(p.replica_nodes) - std::ssize(condition.removing);
      line.under_replicated += int{condition.under_replicated};
      line.leaderless += int{condition.leaderless};
      line.refusing_writes += int{condition.refuses_writes};
      line.moving += int{condition.moves()};
    }
    lines.push_back(std::move(line));
  }
  if (cluster.json) return print_json(lines);
  Table table({"NAME", ">PARTITIONS", ">REPLICAS", "STATE"});
  for (const TopicLine& line : lines)
    table.add({line.name, std::to_string(line.partitions), std::to_string(line.replication_factor), line.state()});
  if (!table.empty()) {
    table.print();
  } else {
    fmt::print("{}{}.\n", runnable("There are no topics; `weir topic create NAME` creates one"),
               with_internal ? "" : ", --all shows internal ones");
  }
  return {};
}

Status describe_topics(const ClusterOptions& cluster, const std::vector<std::string>& names) {
  TRY_ASSIGN(client::Client client, connect(cluster));
  NodeStorage nodes = ask_nodes_and_warn(client);
  Survey survey(client);
  TopicUsages usages(survey, names);
  std::vector<TopicDescription> topics;
  for (const std::string& name : names) {
    TRY_ASSIGN(TopicDescription topic, description_of(survey, usages, name, nodes));
    if (!cluster.json && !topics.empty()) fmt::print("\n");
    if (!cluster.json) print_description(topic);
    topics.push_back(std::move(topic));
  }
  print_gaps(survey);
  return cluster.json ? print_json(topics) : Status();
}

}  // namespace weir::cli
