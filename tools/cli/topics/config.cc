#include <algorithm>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "tools/admin/manage/settings.h"
#include "tools/cli/commands.h"
#include "tools/cli/preview.h"
#include "tools/cli/table.h"

/// `weir config`: settings of topics, brokers and groups.
namespace weir::cli {
namespace {

struct ConfigArgs {
  ClusterOptions cluster;
  Consent consent;
  std::string type, name;
  std::vector<std::string> pairs;
  bool all = false, docs = false;
};

/// `default` stands for the defaults of all brokers, for which Kafka uses the name "".
std::string resource_name(const ConfigArgs& args, Resource type) {
  return type == Resource::broker && args.name == "default" ? "" : args.name;
}

Status describe(const ConfigArgs& args) {
  TRY_ASSIGN(Resource type, parse_resource(args.type));
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(auto settings, describe_settings(client, type, resource_name(args, type)));
  if (!args.all && !args.cluster.json) std::erase_if(settings, [](const Setting& s) { return s.is_default; });
  if (args.cluster.json) {
    JsonWriter w;
    w.begin_array();
    for (const Setting& s : settings) {
      w.begin_object()
          .field("name", s.name)
          .field("value", s.value)
          .field("source", s.source)
          .field("default", s.is_default)
          .field("read_only", s.read_only);
      w.field("documentation", s.documentation).end_object();
    }
    fmt::print("{}\n", w.end_array().text());
    return {};
  }
  if (settings.empty()) {
    fmt::print("{} {} has no settings of its own; --all shows the defaults.\n", args.type, args.name);
    return {};
  }
  Table table(args.docs ? std::vector<std::string>{"NAME", "VALUE", "FROM", "MEANING"}
                        : std::vector<std::string>{"NAME", "VALUE", "FROM"});
  for (const Setting& s : settings) table.add({s.name, setting_text(s.name, s.value), s.source, s.documentation});
  table.print();
  return {};
}

Status alter(const ConfigArgs& args, bool set) {
  TRY_ASSIGN(Resource type, parse_resource(args.type));
  SettingsEdit edit;
  if (set) {
    TRY_ASSIGN(edit.set, parse_settings(args.pairs));
  } else {
    edit.unset = args.pairs;
  }
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const auto changes,
             change_settings(client, type, resource_name(args, type), edit, args.consent, args.cluster.json));
  if (args.cluster.json) {
    JsonWriter w;
    w.begin_object().field("changed", uint64_t{args.pairs.size()}).field("changes", changes);
    fmt::print("{}\n", w.field("dry_run", args.consent.dry_run).end_object().text());
  } else {
    fmt::print("{} of {} {} {}.\n", count_text(std::ssize(changes), "setting"), args.type, args.name,
               args.consent.dry_run ? "would change" : "changed");
  }
  return {};
}

}  // namespace

void add_config(Command& app) {
  auto* cmd = app.add_subcommand("config", "Show and change the settings of topics, brokers and groups");
  auto args = std::make_shared<ConfigArgs>();
  auto add = [&](const char* name, const char* help, const char* pairs, std::function<Status()> run) {
    auto* sub = cmd->add_subcommand(name, help);
    sub->add_option("TYPE", &args->type, "topic, broker or group")->required();
    sub->add_option("NAME", &args->name, "Name of the topic or group, id of the broker, or `default` for all brokers")
        ->not_empty()
        ->required();
    if (pairs) sub->add_option(pairs, &args->pairs, "One or more settings")->required();
    add_cluster_options(*sub, args->cluster);
    if (pairs) add_consent_options(*sub, args->consent);
    set_action(*sub, std::move(run));
    return sub;
  };
  auto* d = add("describe", "Show settings and where they come from", nullptr, [args] { return describe(*args); });
  d->alias("get");
  d->add_flag("-a,--all", &args->all, "Include default values");
  d->add_flag("--docs", &args->docs, "Explain each setting");
  add("set", "Change settings, each given as KEY=VALUE; times may be 5m or 7d, and sizes 1GiB", "SETTING",
      [args] { return alter(*args, true); });
  add("unset", "Reset settings to their defaults", "KEY", [args] { return alter(*args, false); });
}

}  // namespace weir::cli
