#include <map>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config/dead_letter_keys.h"
#include "base/text/json_fields.h"
#include "base/text/printable.h"
#include "base/text/time_text.h"
#include "base/text/url_text.h"
#include "base/views/views.h"
#include "base/wire/messages/weir_call.h"
#include "tools/admin/manage/group_reset.h"
#include "tools/cli/commands.h"
#include "tools/cli/preview.h"
#include "tools/cli/table.h"

/// `weir group`: groups of all types, and their offsets.
namespace weir::cli {
namespace {

struct GroupArgs {
  ClusterOptions cluster;
  Consent consent;
  ResetRequest reset;
  std::string name;
  std::vector<std::string> names;
  bool to_earliest = false, to_latest = false;
};

Status run_group_list(const GroupArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  Survey survey(client);
  TRY_ASSIGN(const auto groups, list_groups(survey));
  print_gaps(survey);
  JsonWriter w;
  w.begin_array();
  Table table({"GROUP", "STATE", "PROTOCOL", "TYPE", ">COORDINATOR", "LAG"});
  const auto cell = [](const std::string& text) { return text.empty() ? "-" : text; };
  for (const Group& g : groups) {
    w.begin_object().field("group", g.name).field("state", g.state).field("protocol", g.protocol_type);
    g.lag().fields(w.field("type", g.type).field("coordinator", g.coordinator).field("topics", g.topics()));
    w.end_object();
    table.add(
        {g.name, cell(g.state), cell(g.protocol_type), cell(g.type), std::to_string(g.coordinator), g.lag().text()});
  }
  if (args.cluster.json)
    fmt::print("{}\n", w.end_array().text());
  else if (table.empty())
    fmt::print("{}\n", survey.gaps().empty() ? "There are no groups." : "The other nodes have no groups.");
  else
    table.print();
  return {};
}

/// Empty if there is none, or the user may not see the group's settings.
std::string dead_letter_topic_of(client::Client& client, const Group& group) {
  if (!group.is_share()) return "";
  const auto settings = describe_settings(client, Resource::group, group.name);
  return settings ? setting_value(*settings, config::kLetterTopicKey) : "";
}

void write_group(JsonWriter& w, const Group& group, const std::string& letter_topic = "",
                 const std::optional<service::GroupView>& seen = std::nullopt) {
  w.begin_object().field("group", group.name).field("state", group.state).field("protocol_type", group.protocol_type);
  std::vector<GroupPartition> own = group.partitions;
  std::erase_if(own, [](const GroupPartition& p) { return !p.committed && !p.client_id; });
  w.field("protocol", group.protocol).field("members", group.members).field("offsets", own);
  group.lag().fields(w);
  if (!letter_topic.empty()) w.field("dead_letter_topic", letter_topic);
  if (seen) {
    w.field("read_rate", seen->read_rate).field("write_rate", seen->write_rate).field("trend", seen->trend);
    w.field("rebalances", seen->rebalances).field("rebalance_ms", seen->rebalance_ms);
    w.field("rebalance_reason", seen->rebalance_reason).field("departure", seen->departure);
  }
  w.end_object();
}

/// What its coordinator has seen of a group: rates, fetches and rebalances. None if the node does not tell.
std::optional<service::GroupView> group_progress(client::Client& client, const std::string& name) {
  const auto node = client.coordinator(name);
  if (!node || !(*node)->has_api(wire::WeirCallRequest::kApiKey)) return std::nullopt;
  const auto response = (*node)->call<wire::WeirCallRequest, wire::WeirCallResponse>(
      {"GET", "/v1/progress", "group=" + url_encoded(name), "", {}});
  if (!response) return std::nullopt;
  std::vector<service::GroupView> groups;
  const Status parsed = JsonFields::parse(std::string(response->body.begin(), response->body.end()),
                                          JsonFields::Check::none, [&](JsonFields& v) { v.field("groups", groups); });
  if (!parsed || groups.empty()) return std::nullopt;
  return std::move(groups[0]);
}

void print_group_progress(const service::GroupView& seen) {
  const auto when = [](WallMillis ms, const std::string& reason) {
    return rfc3339(ms / 1000 * 1000) + (reason.empty() ? "" : ", " + printable(reason));
  };
  if (seen.read_rate && seen.write_rate)
    fmt::print("Records a second: {:.1f} read, {:.1f} written; the lag is {}\n", *seen.read_rate, *seen.write_rate,
               printable(seen.trend));
  if (seen.committed_ms) fmt::print("Last commit: {}\n", when(*seen.committed_ms, ""));
  if (seen.rebalance_ms)
    fmt::print("Rebalances: {}, the last at {}\n", grouped(seen.rebalances),
               when(*seen.rebalance_ms, seen.rebalance_reason));
  if (seen.departure && seen.departure->time_ms != seen.rebalance_ms && seen.rebalances > 0)
    fmt::print("Last departure: {}\n", when(seen.departure->time_ms, seen.departure->reason));
}

Status run_group_describe(const GroupArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  Survey survey(client);
  TRY_ASSIGN(const Group group, describe_group(survey, args.name));
  const std::string letter_topic = dead_letter_topic_of(client, group);
  print_unfit_letter_topic(client, letter_topic);
  print_gaps(survey);
  const std::optional<service::GroupView> seen = group_progress(client, args.name);
  if (args.cluster.json) {
    JsonWriter w;
    write_group(w, group, letter_topic, seen);
    fmt::print("{}\n", w.text());
    return {};
  }
  fmt::print("{}  {}, {}{}\n", printable(args.name), group.state, count_text(std::ssize(group.members), "member"),
             group.protocol.empty() ? "" : ", assigned by " + printable(group.protocol));
  if (!letter_topic.empty()) fmt::print("Dead-letter topic: {}\n", printable(letter_topic));
  if (!group.members.empty()) {
    Table members({"MEMBER", "CLIENT", "HOST"});
    for (const GroupMember& m : group.members) members.add({m.member_id, m.client_id, m.host});
    fmt::print("{}\n", members.text());
  }
  std::map<TopicPartition, std::optional<Offset>> fetched;
  if (seen)
    for (const service::GroupOffsetView& o : seen->offsets) fetched[{o.topic, o.partition}] = o.fetched;
  Table table(
      {"TOPIC", ">PARTITION", group.is_share() ? ">START OFFSET" : ">COMMITTED", ">END", ">LAG", "CLIENT", ">FETCHED"});
  for (const GroupPartition& p : group.partitions) {
    table.add({p.tp.topic, std::to_string(p.tp.partition), number_cell(p.committed), number_cell(p.end),
               p.uncommitted > 0 ? fmt::format("up to {}", *p.uncommitted) : number_cell(p.lag),
               p.client_id.value_or("-"), number_cell(fetched[p.tp])});
  }
  if (table.empty())
    fmt::print("The group has committed no offsets.\n");
  else
    fmt::print("{}\nTotal lag: {}\n", table.text(), group.lag().text());
  if (seen) print_group_progress(*seen);  // Scripts count the lines above, so these come last.
  return {};
}

Status preview_group_deletion(const GroupArgs& args, client::Client& client) {
  Survey survey(client);
  std::vector<std::string> parts;
  JsonWriter w;
  w.begin_array();
  const auto groups = describe_groups(survey, {args.names.begin(), args.names.end()});
  for (const std::string& name : args.names) {
    const Result<Group>& group = groups.at(name);
    if (!group && (args.consent.dry_run || group.code() == ErrorCode::group_id_not_found)) return group.error();
    std::string part = "group " + name;
    if (group && !group->partitions.empty())
      part += fmt::format(" with its offsets in {} (lag {})", fmt::join(group->topics(), ", "), group->lag().text());
    if (group && !group->members.empty())
      part += fmt::format(", but it has {}, which must stop first", count_text(std::ssize(group->members), "member"));
    parts.push_back(std::move(part));
    if (group) write_group(w, *group);
  }
  const std::string what = fmt::format("delete {}", fmt::join(parts, ", and "));
  if (!args.consent.dry_run) return confirm(what, false);
  fmt::print("{}\n", args.cluster.json ? w.end_array().text() : printable("This would " + what + "."));
  return {};
}

Status run_group_delete(const GroupArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  if (args.consent.dry_run || !args.consent.yes) TRY(preview_group_deletion(args, client));
  if (args.consent.dry_run) return {};
  for (const std::string& name : args.names) {
    TRY(delete_group(client, name));
    if (args.cluster.json)
      fmt::print("{{\"deleted\":1}}\n");
    else
      fmt::print("Group {} is deleted.\n", printable(name));
  }
  return {};
}

void print_reset(const ResetPlan& plan, const GroupArgs& args) {
  JsonWriter w;
  w.begin_array();
  Table table({"TOPIC", ">PARTITION", ">FROM", ">TO", ">LAG THEN"});
  for (const OffsetMove& move : plan.offsets) {
    move.fields(w.begin_object());
    w.field("dry_run", args.consent.dry_run).end_object();
    table.add({move.topic, std::to_string(move.partition), number_cell(move.from), std::to_string(move.to),
               std::to_string(move.lag)});
  }
  fmt::print("{}", args.cluster.json ? w.end_array().text() + "\n" : table.text());
  std::fflush(stdout);
}

Status run_group_seek(const GroupArgs& args) {
  ResetRequest request = args.reset;
  std::erase(request.topics, "");
  if (args.to_earliest || args.to_latest) request.to = args.to_earliest ? "earliest" : "latest";
  if (request.targets() != 1 || (args.to_earliest && args.to_latest))
    return usage("give one of --to-earliest, --to-latest, --to-offset N, --shift-by N, --to-time T");
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  const auto refusal = [](const ResetPlan& plan) { return failed(still_consuming(plan).detail, ErrorCode::cancelled); };
  if (!args.consent.dry_run) {
    // Members are the first thing to tell, whatever else is wrong.
    if (const auto group = find_group(client, args.name); group && !group->members.empty())
      return refusal({args.name, static_cast<int32_t>(group->members.size()), {}});
  }
  TRY_ASSIGN(const ResetPlan plan, plan_reset(client, args.name, request));
  print_reset(plan, args);
  if (args.consent.dry_run && plan.members > 0) report_status(refusal(plan));
  if (args.consent.dry_run || plan.offsets.empty()) return {};
  TRY(confirm(fmt::format("move group {} on {}", args.name, count_text(std::ssize(plan.offsets), "partition")),
              args.consent.yes));
  return apply_reset(client, plan);
}

}  // namespace

void add_group(Command& app) {
  auto* cmd = app.add_subcommand("group",
                                 "List, describe and delete consumer and share groups, and reset their offsets");
  auto args = std::make_shared<GroupArgs>();
  auto add = [&](const char* name, const char* help, Status (*run)(const GroupArgs&)) {
    auto* sub = cmd->add_subcommand(name, help);
    add_cluster_options(*sub, args->cluster);
    set_action(*sub, [args, run] { return run(*args); });
    return sub;
  };
  add("ls", "List the groups with their lag", run_group_list);
  auto* d = add("describe", "Show a group's members, committed offsets and lag", run_group_describe);
  d->add_option("GROUP", &args->name, "Name of the group")->required();
  auto* r = add("delete", "Delete groups that have no members", run_group_delete);
  r->add_option("GROUP", &args->names, "One or more groups")->required();
  add_consent_options(*r, args->consent);
  auto* s = add("seek", "Reset the offsets of a group without members; --dry-run also works with members",
                run_group_seek);
  s->alias("reset")->alias("reset-offsets");
  s->add_option("GROUP", &args->name, "Name of the group")->required();
  s->add_option("-t,--topic", &args->reset.topics,
                "Move all partitions of this topic, or those of TOPIC:0,2; repeatable (default: the partitions with a "
                "committed offset)")
      ->one_value_each();
  s->add_option("-p,--partition,--partitions", &args->reset.partitions, "Move only these partitions, such as 0,2")
      ->separator(',')
      ->one_value_each();
  s->add_flag("--to-earliest,--to-start", &args->to_earliest, "Move to the log start offset");
  s->add_flag("--to-latest,--to-end", &args->to_latest, "Move to the end of the log");
  s->add_option("--to-offset", &args->reset.offset, "Move to this offset")->range(0, INT64_MAX);
  s->add_option("--shift-by", &args->reset.shift, "Move by this many records; backwards if negative");
  takes_moment(
      s->add_option("--to-time,--to-datetime", &args->reset.time,
                    "Move to the first record at or after a time: 5m for five minutes ago, 2026-01-31T12:00:00Z, or ms "
                    "since 1970"))
      ->value_name("TIME");
  add_consent_options(*s, args->consent);
}

}  // namespace weir::cli
