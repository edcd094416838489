#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "tools/admin/manage/quotas.h"
#include "tools/cli/commands.h"
#include "tools/cli/next_command.h"
#include "tools/cli/preview.h"
#include "tools/cli/table.h"

/// `weir quota`: limits on the rates of clients.
namespace weir::cli {
namespace {

struct QuotaKind {
  const char *key, *options, *title, *value, *help;
};
constexpr std::array<QuotaKind, 5> kQuotaKinds{{
    {auth::kProducerByteRate, "--produce,--producer-byte-rate", ">PRODUCE", "SIZE",
     "Bytes written per second, such as 10MiB"},
    {auth::kConsumerByteRate, "--fetch,--consume,--consumer-byte-rate", ">FETCH", "SIZE", "Bytes read per second"},
    {auth::kRequestPercentage, "--request-time,--request-percentage", ">REQUEST TIME", "PERCENT",
     "Share of one thread's time, such as 50%"},
    {auth::kControllerMutationRate, "--mutations,--controller-mutation-rate", ">MUTATIONS", "RATE",
     "Partitions created or deleted per second"},
    {auth::kConnectionCreationRate, "--connections,--connection-creation-rate", ">CONNECTIONS", "RATE",
     "New connections per second, for an address"},
}};

struct QuotaEntityType {
  const char *type, *field, *title, *options, *help, *default_options, *default_help;
};
constexpr std::array<QuotaEntityType, 3> kQuotaEntityTypes{{
    {auth::kUserEntity, "user", "USER", "--user", "Name of a user", "--default-user,--user-defaults",
     "Each user without a quota of their own"},
    {auth::kClientEntity, "client_id", "CLIENT ID", "--client-id,--client",
     "A client id; with a user, only that user's", "--default-client-id,--client-defaults",
     "Each client id without a quota of its own"},
    {auth::kIpEntity, "ip", "ADDRESS", "--ip", "IP address of clients", "--default-ip,--ip-defaults",
     "Each address without a quota of its own"},
}};

struct QuotaArgs {
  ClusterOptions cluster;
  std::array<std::string, kQuotaEntityTypes.size()> names;
  std::array<bool, kQuotaEntityTypes.size()> defaults{};
  std::array<std::string, kQuotaKinds.size()> values;
  std::array<bool, kQuotaKinds.size()> kinds{};
  std::vector<std::string> by_key;  // with Kafka's names
  bool if_exists = false;
};

std::string first_option(std::string_view options) { return std::string(options.substr(0, options.find(','))); }

Result<size_t> quota_kind_named(const std::string& key) {
  std::string known;
  for (size_t i = 0; i < kQuotaKinds.size(); ++i) {
    if (key == kQuotaKinds[i].key) return i;
    known.append(i == 0 ? "" : ", ").append(kQuotaKinds[i].key);
  }
  return usage(fmt::format("there is no quota `{}`; expected {}. --user names a user", key, known));
}

Result<auth::QuotaEntity> quota_entity_of(const QuotaArgs& args, bool required) {
  auth::QuotaEntity entity;
  for (size_t i = 0; i < kQuotaEntityTypes.size(); ++i) {
    const QuotaEntityType& entity_type = kQuotaEntityTypes[i];
    std::string_view name = args.names[i];
    if (i == 0 && name.starts_with("User:")) name.remove_prefix(5);
    if (args.defaults[i]) entity[entity_type.type] = std::nullopt;
    if (!args.names[i].empty()) entity[entity_type.type] = std::string(name);
  }
  if (entity.contains(auth::kIpEntity) && entity.size() > 1)
    return usage("an address has quotas of its own; leave the user and the client id out");
  if (entity.empty() && required)
    return usage("name whose quota it is: --user, --client-id or --ip, or a default such as --default-user");
  return entity;
}

void print_quotas(const QuotaArgs& args, const auth::QuotaTable& quotas) {
  std::vector<std::string> titles;
  titles.reserve(kQuotaEntityTypes.size() + kQuotaKinds.size());
  for (const QuotaEntityType& entity_type : kQuotaEntityTypes) titles.emplace_back(entity_type.title);
  for (const QuotaKind& kind : kQuotaKinds) titles.emplace_back(kind.title);
  Table table(titles);
  JsonWriter w;
  w.begin_array();
  for (const auto& [entity, values] : quotas) {
    std::vector<std::string> row;
    w.begin_object().key("entity").begin_object();
    for (const QuotaEntityType& entity_type : kQuotaEntityTypes) {
      const auto name = entity.find(entity_type.type);
      row.push_back(name == entity.end() ? "-" : name->second.value_or("(default)"));
      if (name != entity.end()) w.field(entity_type.field, name->second);
    }
    w.end_object().key("quotas").begin_object();
    for (const QuotaKind& kind : kQuotaKinds)
      row.push_back(values.contains(kind.key) ? quota_text(kind.key, values.at(kind.key)) : "-");
    for (const auto& [key, value] : values) w.field(key, value);
    w.end_object().end_object();
    table.add(std::move(row));
  }
  if (args.cluster.json)
    fmt::print("{}\n", w.end_array().text());
  else if (!table.empty())
    table.print();
}

Status run_quota_list(const QuotaArgs& args) {
  TRY_ASSIGN(const auth::QuotaEntity wanted, quota_entity_of(args, false));
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(auth::QuotaTable quotas, list_quotas(client));
  std::erase_if(quotas, [&](const auto& quota) { return !std::ranges::includes(quota.first, wanted); });
  print_quotas(args, quotas);
  if (!quotas.empty() || args.cluster.json) return {};
  fmt::print("{}\n",
             runnable(wanted.empty() ? "There are no quotas; `weir quota set --user NAME --produce 10MiB` sets one."
                                     : "No quota names it, but a default may apply; `weir quota ls` lists all."));
  return {};
}

Status run_quota_change(QuotaArgs args) {
  for (const std::string& text : args.by_key) {
    TRY_ASSIGN(const size_t kind, quota_kind_named(text.substr(0, text.find('='))));
    TRY_ASSIGN(const auto pair, parse_pair(text));
    if (pair.second.empty() || !std::exchange(args.values[kind], pair.second).empty())
      return usage(fmt::format("give exactly one value for {}", pair.first));
  }
  for (size_t i = 0; i < kQuotaEntityTypes.size(); ++i) {
    if (!args.names[i].ends_with('*') && args.names[i] != "<default>") continue;
    return usage(fmt::format("`{}` would be taken for a name; {} sets the quota of each one", args.names[i],
                             first_option(kQuotaEntityTypes[i].default_options)));
  }
  TRY_ASSIGN(const auth::QuotaEntity entity, quota_entity_of(args, true));
  QuotaChanges changes;
  auth::QuotaTable shown;
  for (size_t i = 0; i < kQuotaKinds.size(); ++i) {
    if (args.values[i].empty()) continue;
    const std::string key = kQuotaKinds[i].key;
    if (entity.contains(auth::kIpEntity) != (key == auth::kConnectionCreationRate))
      return usage("--connections is for --ip or --default-ip, and the other quotas are for users and client ids");
    TRY_ASSIGN(shown[entity][key], parse_quota(key, args.values[i]));
    changes[key] = shown[entity][key];
  }
  if (changes.empty()) return usage("give a limit: --produce, --fetch, --request-time, --mutations or --connections");
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY(change_quotas(client, entity, changes));
  if (auto all = list_quotas(client)) shown[entity].merge((*all)[entity]);
  print_quotas(args, shown);
  if (!args.cluster.json) fmt::print("The quota is set. Each node applies it by itself.\n");
  return {};
}

Status run_quota_removal(QuotaArgs args) {
  for (const std::string& key : args.by_key) {
    TRY_ASSIGN(const size_t kind, quota_kind_named(key));
    args.kinds[kind] = true;
  }
  TRY_ASSIGN(const auth::QuotaEntity entity, quota_entity_of(args, true));
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(auth::QuotaTable all, list_quotas(client));
  const bool every_kind = std::ranges::count(args.kinds, true) == 0;
  QuotaChanges changes;
  auth::QuotaTable gone;
  for (size_t i = 0; i < kQuotaKinds.size(); ++i) {
    const auto value = all[entity].find(kQuotaKinds[i].key);
    if (value == all[entity].end() || !(every_kind || args.kinds[i])) continue;
    changes[value->first] = std::nullopt;
    gone[entity].insert(*value);
  }
  if (changes.empty() && !args.if_exists)
    return failed("there is no such quota; `weir quota ls` lists them", ErrorCode::resource_not_found);
  if (!changes.empty()) TRY(change_quotas(client, entity, changes));
  print_quotas(args, gone);
  if (!args.cluster.json)
    fmt::print("{} {} removed.\n", count_text(std::ssize(changes), "quota"), changes.size() == 1 ? "is" : "are");
  return {};
}

}  // namespace

void add_quota(Command& app) {
  auto* cmd = app.add_subcommand("quota", "Limit the rates of users, client ids and addresses");
  auto args = std::make_shared<QuotaArgs>();
  const auto add = [&](const char* name, const char* help, std::function<Status()> run) {
    auto* sub = cmd->add_subcommand(name, help);
    for (size_t i = 0; i < kQuotaEntityTypes.size(); ++i) {
      const QuotaEntityType& entity_type = kQuotaEntityTypes[i];
      sub->add_option(entity_type.options, &args->names[i], entity_type.help)->not_empty();
      sub->add_flag(entity_type.default_options, &args->defaults[i], entity_type.default_help)
          ->excludes(first_option(entity_type.options));
    }
    add_cluster_options(*sub, args->cluster);
    set_action(*sub, std::move(run));
    return sub;
  };
  add("ls", "List quotas; in JSON, a default has the name null", [args] { return run_quota_list(*args); });
  auto* set = add("set", "Set limits, which apply per node; other limits are kept",
                  [args] { return run_quota_change(*args); });
  auto* rm = add("rm", "Remove the named limits, or all of them", [args] { return run_quota_removal(*args); });
  set->add_option("QUOTA", &args->by_key, "Limits with Kafka's names, such as producer_byte_rate=10MiB")
      ->separator(',');
  rm->add_option("QUOTA", &args->by_key, "Kafka's names of limits, such as producer_byte_rate")->separator(',');
  for (size_t i = 0; i < kQuotaKinds.size(); ++i) {
    const QuotaKind& kind = kQuotaKinds[i];
    set->add_option(kind.options, &args->values[i], kind.help)->value_name(kind.value)->not_empty();
    rm->add_flag(kind.options, &args->kinds[i], fmt::format("Only {}", kind.key));
  }
  rm->add_flag("--if-exists", &args->if_exists, "Succeed if there is no such quota");
}

}  // namespace weir::cli
