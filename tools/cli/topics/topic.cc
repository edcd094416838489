#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/own_topics.h"
#include "base/text/printable.h"
#include "tools/admin/manage/moves/moves.h"
#include "tools/admin/manage/settings.h"
#include "tools/admin/manage/topic_usage.h"
#include "tools/admin/manage/topics.h"
#include "tools/admin/manage/truncation.h"
#include "tools/cli/commands.h"
#include "tools/cli/preview.h"
#include "tools/cli/table.h"
#include "tools/cli/tier_report.h"
#include "tools/cli/topics/balance.h"
#include "tools/cli/topics/topic_report.h"

/// `weir topic`: its options, and the subcommands that change topics.
namespace weir::cli {
namespace {

struct TopicArgs {
  ClusterOptions cluster;
  Consent consent;
  TruncateRequest truncation;
  std::vector<std::string> names, configs, unset;
  int partitions = -1, replication = -1, to = 0, add = 0;
  std::string throttle;
  bool all = false, if_not_exists = false, if_exists = false, no_wait = false;
};

Status run_topic_create(const TopicArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const SettingValues settings, parse_settings(args.configs));
  std::vector<NewTopic> wanted;
  wanted.reserve(args.names.size());
  for (const std::string& name : args.names) wanted.push_back({name, args.partitions, args.replication, settings});
  TRY_ASSIGN(const auto results, create_topics(client, wanted));
  print_settings_without_effect(Resource::topic, settings);
  print_settings_without_store(client, settings);
  JsonWriter w;
  w.begin_array();
  Status first;
  for (const CreatedTopic& t : results) {
    const bool there = t.status.code() == ErrorCode::topic_already_exists && args.if_not_exists;
    if (!t.status && !there) {
      if (first)
        first = t.status;
      else
        report_status(t.status);
    } else if (args.cluster.json) {
      w.begin_object().field("name", t.name).field("created", !there).field("partitions", t.partitions);
      w.field("replication_factor", t.replication_factor).end_object();
    } else if (there) {
      fmt::print("Topic {} exists already.\n", t.name);
    } else if (t.partitions > 0) {
      fmt::print("Topic {} is created: {} partition{}, {} each.\n", t.name, t.partitions, t.partitions == 1 ? "" : "s",
                 count_text(t.replication_factor, "replica"));
    } else {
      fmt::print("Topic {} is created.\n", t.name);
    }
  }
  if (args.cluster.json) fmt::print("{}\n", w.end_array().text());
  return first;
}

/// "topic orders with 30 records (read by group billing)"
std::string topic_and_users(const std::string& name, const std::string& detail, const TopicUsage& usage) {
  const std::string users = usage.users_text();
  return fmt::format("topic {}{}{}", name, detail, users.empty() ? "" : " (" + users + ")");
}

/// Whoever may not read a node's settings is told of the default.
bool is_topic_of_metrics(Survey& survey, const std::string& name) {
  std::string topics = "metrics";
  if (const auto nodes = survey.nodes(); nodes && !nodes->empty() && survey.node(nodes->front())) {
    if (const auto all = describe_settings(survey.client(), Resource::broker, std::to_string(nodes->front())))
      topics = setting_value(*all, "weir.series.topics");
  }
  std::erase(topics, ' ');
  return name == kMetricsTopic || ("," + topics + ",").find("," + name + ",") != std::string::npos;
}

Status preview_topic_deletion(const TopicArgs& args, client::Client& client) {
  Survey survey(client);
  TopicUsages usages(survey, args.names);
  std::vector<std::string> parts;
  JsonWriter w;
  w.begin_array();
  for (const std::string& name : args.names) {
    const auto usage = usages.of(name);
    if (usage.code() == ErrorCode::unknown_topic_or_partition) continue;
    if (!usage) return usage.error();
    const std::string held = is_internal_topic(name) ? "the cluster's own state, without which it cannot work as before"
                             : usage->records        ? count_text(*usage->records, "record")
                                                     : "all records";
    const char* history = is_topic_of_metrics(survey, name) ? " and the whole stored history of its metrics" : "";
    const std::string stored = only_in_store_text(records_only_in_store(tiers_of(survey, name), *usage));
    parts.push_back(topic_and_users(name, fmt::format(" with {}{}{}", held, stored, history), *usage));
    usage->fields(w.begin_object().field("name", name).field("dry_run", true));
    w.end_object();
  }
  print_gaps(survey);
  const std::string what = parts.empty() ? "delete nothing" : fmt::format("delete {}", fmt::join(parts, ", and "));
  if (!args.consent.dry_run) return confirm(what, false);
  fmt::print("{}\n", args.cluster.json ? w.end_array().text() : printable("This would " + what + "."));
  return {};
}

Status run_topic_delete(const TopicArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  if (!args.if_exists) {
    for (const std::string& name : args.names) TRY(client.topic(name));
  }
  const auto is_missing = [&](const std::string& name) {
    return client.topic(name).code() == ErrorCode::unknown_topic_or_partition;
  };
  if (!args.consent.dry_run && !args.consent.yes && std::ranges::all_of(args.names, is_missing)) {
    if (args.cluster.json) fmt::print("{{\"deleted\":0}}\n");
    return {};
  }
  if (args.consent.dry_run || !args.consent.yes) TRY(preview_topic_deletion(args, client));
  if (args.consent.dry_run) return {};
  TRY_ASSIGN(const auto results, delete_topics(client, args.names));
  for (const auto& [name, status] : results) {
    if (status.code() == ErrorCode::unknown_topic_or_partition && args.if_exists) continue;
    TRY(status);
    if (!args.cluster.json) fmt::print("Topic {} is deleted.\n", name);
  }
  if (args.cluster.json) fmt::print("{{\"deleted\":{}}}\n", results.size());
  return {};
}

Status run_topic_truncate(const TopicArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  Survey survey(client);
  TopicUsages usages(survey, args.names);
  std::vector<Truncation> plans;
  std::vector<std::string> parts;
  Table table({"TOPIC", ">PARTITION", ">START", ">NEW START", ">RECORDS"});
  for (const std::string& name : args.names) {
    TRY_ASSIGN(Truncation plan, plan_truncation(client, name, args.truncation));
    TopicUsage usage;
    int64_t stored = 0;
    if (args.consent.dry_run || !args.consent.yes) {
      TRY_ASSIGN(usage, usages.of(name));
      const TopicTiers tiers = tiers_of(survey, name);
      for (const DeletedRange& cut : plan.cuts) stored += tiers.only_in_store(cut.partition, cut.start, cut.before);
    }
    parts.push_back(count_text(plan.records(), "record") + " of " +
                    topic_and_users(name, only_in_store_text(stored), usage));
    for (const DeletedRange& cut : plan.cuts) {
      table.add({name, std::to_string(cut.partition), std::to_string(cut.start), std::to_string(cut.before),
                 std::to_string(cut.before - cut.start)});
    }
    plans.push_back(std::move(plan));
  }
  if (!args.cluster.json) table.print();
  print_gaps(survey);
  const std::string what = fmt::format("delete {}", fmt::join(parts, ", and "));
  if (args.consent.dry_run) {
    if (!args.cluster.json) fmt::print("This would {}.\n", printable(what));
  } else {
    TRY(confirm(what, args.consent.yes));
    for (const Truncation& plan : plans) {
      TRY(truncate(client, plan));
      if (!args.cluster.json) fmt::print("Deleted {} of topic {}.\n", count_text(plan.records(), "record"), plan.topic);
    }
  }
  return args.cluster.json ? print_json(plans) : Status();
}

Status run_topic_grow(const TopicArgs& args) {
  if ((args.to > 0) == (args.add > 0)) return usage("give either --to TOTAL or --add MORE");
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  std::map<std::string, int32_t> totals;
  for (const std::string& name : args.names) {
    TRY_ASSIGN(const client::TopicMetadata* t, client.topic(name));
    totals[name] = args.to > 0 ? args.to : static_cast<int32_t>(t->partitions.size()) + args.add;
  }
  TRY(add_partitions(client, totals, true));
  if (!args.consent.dry_run) {
    TRY(
        confirm_if_typed("add partitions, which cannot be undone; new records of a key may then go to another "
                         "partition than its old ones, so they can be read out of order",
                         args.consent.yes));
    TRY(add_partitions(client, totals));
  }
  for (const std::string& name : args.names) {
    if (args.cluster.json) {
      fmt::print("{{\"name\":\"{}\",\"partitions\":{},\"dry_run\":{}}}\n", name, totals[name], args.consent.dry_run);
    } else {
      fmt::print("Topic {} {} {} partitions{}. Keys of new records may go to other partitions than before.\n", name,
                 args.consent.dry_run ? "would have" : "has", totals[name], args.consent.dry_run ? "" : " now");
    }
  }
  return {};
}

Status run_topic_resize(const TopicArgs& args, bool has_throttle) {
  std::optional<int64_t> throttle;
  if (has_throttle) {
    TRY_ASSIGN(throttle, moves::parse_throttle(args.throttle));
  }
  return run_moves({.cluster = args.cluster,
                    .dry_run = args.consent.dry_run,
                    .yes = args.consent.yes,
                    .no_wait = args.no_wait,
                    .topics = {args.names.begin(), args.names.end()},
                    .replicas = args.replication},
                   throttle);
}

Status run_topic_alter(const TopicArgs& args, bool has_throttle) {
  const bool has_settings = !args.configs.empty() || !args.unset.empty();
  if (args.replication > 0)
    return has_settings ? usage("change the settings and the replicas with two commands")
                        : run_topic_resize(args, has_throttle);
  if (has_throttle || args.no_wait) return usage("--throttle and --no-wait go with --replicas N");
  if (!has_settings) return usage("no settings to change were given; `-c KEY=VALUE` sets one");
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(SettingValues values, parse_settings(args.configs));
  const SettingsEdit edit{std::move(values), args.unset};
  for (const std::string& name : args.names) {
    TRY_ASSIGN(const auto changes,
               change_settings(client, Resource::topic, name, edit, args.consent, args.cluster.json));
    if (args.cluster.json) {
      JsonWriter w;
      w.begin_object().field("name", name).field("changed", uint64_t{args.configs.size() + args.unset.size()});
      fmt::print("{}\n", w.field("changes", changes).field("dry_run", args.consent.dry_run).end_object().text());
    } else {
      fmt::print("Topic {} {}.\n", name,
                 changes.empty()        ? "has these settings already"
                 : args.consent.dry_run ? "is not changed, because this is a dry run"
                                        : "is changed");
    }
  }
  return {};
}

}  // namespace

void add_topic(Command& app) {
  auto* cmd = app.add_subcommand("topic", "List, create, describe, change, empty and delete topics");
  auto args = std::make_shared<TopicArgs>();
  auto add = [&](const char* name, const char* help, bool wants_names, std::function<Status()> run) {
    auto* sub = cmd->add_subcommand(name, help);
    if (wants_names) sub->add_option("NAME", &args->names, "One or more topics")->required();
    add_cluster_options(*sub, args->cluster);
    set_action(*sub, std::move(run));
    return sub;
  };
  const char* setting_help = "Topic setting as KEY=VALUE, such as retention.ms=7d or retention.bytes=1GiB; repeatable";
  auto* ls = add("ls", "List topics", false, [args] { return list_topics(args->cluster, args->all); });
  ls->add_flag("-a,--all", &args->all, "Include internal topics");
  auto* c = add("create", "Create topics", true, [args] { return run_topic_create(*args); });
  c->add_option("-p,--partitions", &args->partitions, "Number of partitions (default: the cluster's num.partitions)")
      ->range(1, 100'000);
  c->add_option("-r,--replication-factor", &args->replication,
                "Replicas per partition (default: the cluster's default.replication.factor)")
      ->range(1, 32'000);
  c->add_option("-c,--config", &args->configs, setting_help)->one_value_each();
  c->add_flag("--if-not-exists", &args->if_not_exists, "Succeed if the topic already exists");
  add("describe", "Show settings, partitions, offsets, tiers, open transactions and who reads the topic", true,
      [args] { return describe_topics(args->cluster, args->names); });
  auto* d = add("delete", "Delete topics with their records and the stored history of their metrics", true,
                [args] { return run_topic_delete(*args); });
  add_consent_options(*d, args->consent);
  d->add_flag("--if-exists", &args->if_exists, "Succeed if the topic does not exist");
  auto* t = add("truncate", "Empty topics: delete their records, or the oldest ones, and keep the topics", true,
                [args] { return run_topic_truncate(*args); });
  t->alias("empty")->alias("purge")->alias("clear")->alias("trim")->alias("delete-records");
  t->add_option("-p,--partition,--partitions", &args->truncation.partitions, "Only these partitions, such as 0,2")
      ->separator(',')
      ->one_value_each();
  takes_moment(
      t->add_option("--before", &args->truncation.before,
                    "Only the records before the first one of this time: 1h for an hour ago, or 2026-01-31T12:00:00Z"))
      ->value_name("TIME");
  t->add_option("--before-offset", &args->truncation.before_offset, "Only the records before this offset")
      ->excludes("--before");
  add_consent_options(*t, args->consent);
  auto* p = add("add-partitions", "Raise the number of partitions; keys may move to other partitions", true,
                [args] { return run_topic_grow(*args); });
  p->add_option("--to", &args->to, "New total number of partitions")->range(1, 100'000);
  p->add_option("--add", &args->add, "Number of partitions to add")->range(1, 100'000);
  add_consent_options(*p, args->consent);
  auto* a = add("alter", "Change the settings or the replicas of topics, and show what changes", true,
                [args, cmd] { return run_topic_alter(*args, cmd->at("alter").option("--throttle")->given()); });
  a->add_option("-c,--set,--config", &args->configs, setting_help)->one_value_each();
  a->add_option("--unset", &args->unset, "Reset KEY to its default; repeatable")->one_value_each();
  a->add_option("--replicas", &args->replication, "Move replicas until each partition has this many")->range(1, 32'000);
  a->add_option("--throttle", &args->throttle, "Bytes per second that each node may copy, such as 200MiB, or `off`")
      ->value_name("RATE")
      ->not_empty()
      ->show_default("50MiB");
  a->add_flag("--no-wait", &args->no_wait, "Return once the moves have started");
  add_consent_options(*a, args->consent);
}

}  // namespace weir::cli
