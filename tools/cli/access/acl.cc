#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "base/text/split.h"
#include "tools/admin/manage/acl_choice.h"
#include "tools/admin/manage/acls.h"
#include "tools/cli/commands.h"
#include "tools/cli/next_command.h"
#include "tools/cli/preview.h"
#include "tools/cli/table.h"

/// `weir acl`: who may do what.
namespace weir::cli {
namespace {

using AclSet = std::set<auth::Acl>;

struct AclArgs {
  ClusterOptions cluster;
  Consent consent;
  AclChoice choice;
  std::vector<std::string> users;  // the arguments; the options go straight into `choice`
  std::string effect, pattern;
  bool if_exists = false;

  AclChoice whole_choice() const {
    AclChoice out = choice;
    out.users.insert(out.users.end(), users.begin(), users.end());
    out.prefixed = out.prefixed || pattern == "prefixed";
    return out;
  }
};

/// ACLs that differ only in their operation share a row.
std::string acl_table(const AclSet& acls) {
  std::map<std::vector<std::string>, std::string> rows;
  for (const auth::Acl& acl : acls) {
    std::string& operations = rows[{acl.principal, acl.host, std::string(auth::name_of(acl.type)), acl.name,
                                    pattern_word(acl), effect_word(acl)}];
    operations.append(operations.empty() ? "" : ", ").append(auth::name_of(acl.operation));
  }
  Table table({"PRINCIPAL", "HOST", "TYPE", "NAME", "PATTERN", "EFFECT", "OPERATIONS"});
  for (const auto& [cells, operations] : rows) {
    std::vector<std::string> row = cells;
    row.push_back(operations);
    table.add(std::move(row));
  }
  return table.text();
}

void print_acl_change(const AclArgs& args, const AclSet& acls, const char* done) {
  if (args.cluster.json) {
    JsonWriter w;
    write_acls(w.begin_object().key(done), acls);
    fmt::print("{}\n", w.field("dry_run", args.consent.dry_run).end_object().text());
  } else {
    fmt::print("{} {} {}.\n", count_text(std::ssize(acls), "ACL"),
               args.consent.dry_run ? "would be"
               : acls.size() == 1   ? "is"
                                    : "are",
               done);
  }
}

/// Whether `denial` takes away all that `grant` gives.
bool overrides(const auth::Acl& denial, const auth::Acl& grant) {
  const bool whole_resource = denial.covers(grant.name) && (grant.pattern == auth::Pattern::literal ||
                                                            denial.pattern == grant.pattern || denial.name == "*");
  return denial.effect == auth::Effect::deny && denial.type == grant.type && whole_resource &&
         (denial.principal == grant.principal || denial.principal == "User:*") && denial.covers_host(grant.host) &&
         (denial.operation == grant.operation || denial.operation == auth::Operation::all);
}

void warn_of_denials(const AclSet& grants, const AclSet& all) {
  AclSet denials;
  for (const auth::Acl& acl : all)
    if (acl.effect == auth::Effect::deny &&
        std::ranges::any_of(grants, [&](const auto& g) { return overrides(acl, g); }))
      denials.insert(acl);
  if (denials.empty()) return;
  fmt::print(stderr, "weir: these denials win over it until `weir acl rm USER --effect deny` removes them:\n{}",
             acl_table(denials));
}

void warn_of_super_users(client::Client& client, const AclSet& denials) {
  const auto nodes = Survey(client).nodes();
  if (!nodes || nodes->empty()) return;
  const auto settings = describe_settings(client, Resource::broker, std::to_string(nodes->front()));
  if (!settings) return;
  const std::string listed = setting_value(*settings, "super.users");
  for (const std::string& principal : split_list(listed, ';')) {
    if (std::ranges::count(denials, principal, &auth::Acl::principal) > 0)
      fmt::print(stderr, "weir: no denial applies to {} while it is in super.users\n", printable(principal));
  }
}

Status run_acl_creation(const AclArgs& args, auth::Effect effect) {
  TRY_ASSIGN(const AclSet wanted, args.whole_choice().expand(effect));
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const AclSet before, list_acls(client));
  AclSet added = wanted;
  std::erase_if(added, [&](const auth::Acl& acl) { return before.contains(acl); });
  // All of them, because this node may not know yet that one was removed.
  if (!args.consent.dry_run) TRY(create_acls(client, wanted));
  if (!args.cluster.json) fmt::print("{}", acl_table(wanted));
  print_acl_change(args, added, "added");
  std::fflush(stdout);
  if (effect == auth::Effect::deny) {
    warn_of_super_users(client, wanted);
    return {};
  }
  warn_of_denials(wanted, before);
  if (args.choice.consumer && args.choice.groups.empty())
    fmt::print(stderr, "weir: a consumer that joins a group or commits offsets also needs --group NAME\n");
  return {};
}

Result<AclSet> chosen_acls(const AclArgs& args, client::Client& client, AclChoice::Match match) {
  TRY_ASSIGN(const AclSet all, list_acls(client));
  TRY_ASSIGN(AclSet chosen, args.whole_choice().select(all, match));
  std::erase_if(chosen, [&](const auth::Acl& acl) { return !args.effect.empty() && args.effect != effect_word(acl); });
  return chosen;
}

Status run_acl_list(const AclArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const AclSet acls, chosen_acls(args, client, AclChoice::Match::applying));
  if (args.cluster.json) {
    JsonWriter w;
    write_acls(w, acls);
    fmt::print("{}\n", w.text());
  } else if (acls.empty()) {
    fmt::print("{}\n", args.whole_choice().empty() && args.effect.empty()
                           ? runnable("There are no ACLs; `weir acl allow USER --topic NAME --producer` adds some.")
                           : "No ACL matches.");
  } else {
    fmt::print("{}", acl_table(acls));
  }
  return {};
}

Status run_acl_removal(const AclArgs& args) {
  if (args.whole_choice().empty()) return usage("name the user or the resource whose ACLs are to be removed");
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const AclSet acls, chosen_acls(args, client, AclChoice::Match::exact));
  if (acls.empty() && !args.if_exists) {
    return failed("no ACL matches; `weir acl ls` lists them. Those that are prefixed need --prefix",
                  ErrorCode::resource_not_found);
  }
  if (!acls.empty()) {
    if (!args.cluster.json) fmt::print("{}", acl_table(acls));
    std::fflush(stdout);
    if (!args.consent.dry_run) {
      TRY(confirm("remove " + count_text(std::ssize(acls), "ACL"), args.consent.yes));
      TRY(delete_acls(client, acls));
    }
  }
  print_acl_change(args, acls, "removed");
  return {};
}

void add_acl_options(Command& command, AclArgs& args) {
  AclChoice& choice = args.choice;
  const auto list = [&](const char* names, std::vector<std::string>& values, const char* value, const char* help) {
    return command.add_option(names, &values, help)->value_name(value)->one_value_each();
  };
  command.add_option("USER", &args.users, "Names of users, or User:NAME; `*` is everybody");
  list("-u,--user,--principal", choice.users, "USER", "A user, given as an option; repeatable");
  list("-t,--topic", choice.topics, "NAME", "Topics; `*` is all of them")->separator(',');
  list("-g,--group", choice.groups, "NAME", "Group; repeatable");
  list("--transactional-id", choice.transactional_ids, "ID", "Transactional id; repeatable");
  command.add_flag("--cluster", &choice.cluster, "The cluster itself");
  command.add_flag("--prefix,--prefixed", &choice.prefixed, "Treat the names of resources as prefixes");
  command.add_option("--resource-pattern-type", &args.pattern, "Pattern type, as in kafka-acls: literal or prefixed")
      ->choices({"literal", "prefixed"})
      ->excludes("--prefix");
  command.add_flag("--producer", &choice.producer,
                   "Write, Create and Describe on the topics; Write and Describe on the transactional ids");
  command.add_flag("--consumer", &choice.consumer, "Read and Describe on the topics; Read on the groups");
  list("-o,--operation", choice.operations, "NAME",
       "Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs, ClusterAction, IdempotentWrite "
       "or All; several with commas")
      ->separator(',');
  list("--permission", choice.permissions, "NAME",
       "Manage jobs, rules, receivers, panels or drills; use files, secrets or network from them; read the audit log")
      ->separator(',');
  list("--view", choice.views, "NAME", "View, but not manage, jobs, rules, receivers, panels or drills")
      ->separator(',');
  list("--host", choice.hosts, "ADDRESS", "IP addresses of the clients, or ranges such as 10.0.0.0/8 (default: all)")
      ->separator(',');
  add_cluster_options(command, args.cluster);
}

}  // namespace

void add_acl(Command& app) {
  auto* cmd = app.add_subcommand("acl", "Grant, deny, list and remove the rights of users");
  auto args = std::make_shared<AclArgs>();
  const auto add = [&](const char* name, const char* help, std::function<Status()> run) {
    auto* sub = cmd->add_subcommand(name, help);
    add_acl_options(*sub, *args);
    set_action(*sub, std::move(run));
    return sub;
  };
  auto* ls = add("ls", "List all ACLs, or those that apply to a user or a resource",
                 [args] { return run_acl_list(*args); });
  auto* allow = add("allow", "Grant rights", [args] { return run_acl_creation(*args, auth::Effect::allow); });
  allow->details(
      "Examples:\n"
      "`weir acl allow alice --topic orders --producer`\n"
      "`weir acl allow bob --topic shop. --group shop. --prefix --consumer`\n"
      "`weir acl allow carol --permission jobs --view rules`");
  auto* deny = add("deny", "Deny rights, whatever other ACLs grant; --producer and --consumer leave Describe alone",
                   [args] { return run_acl_creation(*args, auth::Effect::deny); });
  for (Command* sub : {allow, deny}) sub->add_flag("--dry-run", &args->consent.dry_run, "Only show what would be done");
  auto* rm = add("rm", "Show and remove the ACLs that match; an omitted filter matches everything",
                 [args] { return run_acl_removal(*args); });
  for (Command* sub : {ls, rm})
    sub->add_option("--effect", &args->effect, "Only ACLs that allow, or only ACLs that deny")
        ->choices({"allow", "deny"});
  rm->add_flag("--if-exists", &args->if_exists, "Succeed if none matches");
  add_consent_options(*rm, args->consent);
}

}  // namespace weir::cli
