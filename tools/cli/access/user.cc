#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/printable.h"
#include "base/text/saved_text.h"
#include "base/text/shell_word.h"
#include "tools/admin/manage/acls.h"
#include "tools/admin/manage/users.h"
#include "tools/cli/access/password_input.h"
#include "tools/cli/commands.h"
#include "tools/cli/next_command.h"
#include "tools/cli/preview.h"
#include "tools/cli/table.h"
#include "tools/cluster/client_files.h"
#include "tools/cluster/local_security.h"

/// `weir user`: the users who log in with a password.
namespace weir::cli {
namespace {

struct UserArgs {
  ClusterOptions cluster;
  Consent consent;
  PasswordInput password;
  std::string name, config_file;
  std::vector<std::string> names;
  std::optional<int> iterations;
  bool if_exists = false, if_not_exists = false;
};

/// Whom the command is logged in as; empty without SASL.
std::string own_user_name(const client::Client& client) {
  const auto& security = client.options().connection.security;
  return security && security->sasl ? security->sasl->user() : "";
}

/// The command's own way to the cluster and whom it trusts, with the user's login instead of its own.
std::string properties_for_user(const client::Client& client, const std::string& name, const std::string& password) {
  const auto& security = client.options().connection.security;
  config::Values own = security ? security->settings : config::Values();
  cluster::Settings out;
  if (security && security->sasl) {  // otherwise its listener is not one for logins
    std::vector<std::string> addresses;
    for (const io::Endpoint& address : client.options().bootstrap) addresses.push_back(address.to_string());
    out.emplace_back("bootstrap.servers", fmt::format("{}", fmt::join(addresses, ",")));
  }
  out.emplace_back("security.protocol", security && security->tls ? "SASL_SSL" : "SASL_PLAINTEXT");
  for (const auto& [librdkafka, java] : {std::pair("ssl.ca.location", "ssl.truststore.location"),
                                         std::pair("ssl.ca.pem", "ssl.truststore.certificates")}) {
    if (!own.contains(librdkafka) || own[librdkafka] == "probe") continue;
    own[java] = own[librdkafka];
    own["ssl.truststore.type"] = "PEM";
  }
  for (const auto& [key, value] : own) {
    if (key == "ssl.truststore.location" && !value.empty())
      out.emplace_back(key, std::filesystem::absolute(value).string());
    else if (key.starts_with("ssl.truststore.") || key == "ssl.endpoint.identification.algorithm")
      out.emplace_back(key, value);
  }
  out.emplace_back("sasl.mechanism", own["sasl.mechanism"] == "SCRAM-SHA-512" ? "SCRAM-SHA-512" : "SCRAM-SHA-256");
  out.emplace_back("sasl.jaas.config", cluster::scram_login(name, password));
  return cluster::java_properties(out);
}

/// Only an earlier file of the same user is replaced.
Status check_config_target(const std::string& path, const std::string& name) {
  std::error_code missing;
  if (path.empty() || !std::filesystem::exists(std::filesystem::symlink_status(path, missing))) return {};
  if (std::filesystem::is_regular_file(std::filesystem::symlink_status(path, missing))) {
    const auto old = client::CommandConfig::read(path);
    if (old && old->security->sasl && old->security->sasl->user() == name) return {};
  }
  return usage(fmt::format("{} exists, and is not a file of {}; remove it, or choose another name", path, name));
}

/// After the command has changed the password that it logged in with.
Status renew_own_files(const UserArgs& args, const client::Client& client, const std::string& password) {
  const std::filesystem::path file = client.options().connection.security->source;
  const cluster::LocalCluster local(std::filesystem::absolute(file).parent_path().string());
  if (args.name == cluster::kAdmin && file.filename() == cluster::kClientFile && cluster::is_secured(local))
    return cluster::write_admin_files(local, password);
  if (std::error_code other; !std::filesystem::equivalent(file, args.config_file, other))
    fmt::print(stderr, "weir: {} still has the old password\n", printable(file.string()));
  return {};
}

void print_password_result(const UserArgs& args, const PasswordInput::Password& password, bool adds, bool in_file) {
  const bool shows = password.generated && !in_file;
  if (args.cluster.json) {
    JsonWriter w;
    w.begin_object().field("name", args.name).field("created", adds);
    w.field("password", shows ? std::optional(password.text) : std::nullopt);
    fmt::print("{}\n", w.field("config", in_file ? std::optional(args.config_file) : std::nullopt).end_object().text());
    return;
  }
  if (adds)
    fmt::print("User {} is added.\n", args.name);
  else
    fmt::print("The password of {} is changed. Clients that are logged in stay so.\n", args.name);
  if (shows) fmt::print("The password is shown only this once: {}\n", password.text);
  if (in_file) fmt::print("The password is in {}, for --command-config.\n", printable(args.config_file));
  if (!adds) return;
  fmt::print("{}\n",
             printable(runnable(fmt::format("`weir acl allow {} --topic NAME --producer --consumer` grants rights.",
                                            shell_word(args.name)))));
}

Error no_such_user(const std::string& name) {
  return failed(fmt::format("there is no user {}; `weir user ls` lists them", name), ErrorCode::resource_not_found);
}

Status run_set_password(const UserArgs& args, bool adds) {
  if (adds) TRY(check_user_name(args.name));
  TRY(check_config_target(args.config_file, args.name));
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const std::vector<User> users, list_users(client));
  const auto known = std::ranges::find(users, args.name, &User::name);
  if (!adds && known == users.end()) return no_such_user(args.name);
  if (adds && known != users.end()) {
    if (!args.if_not_exists) {
      return failed(fmt::format("user {} exists already; `weir user passwd {}` changes the password", args.name,
                                shell_word(args.name)),
                    ErrorCode::duplicate_resource);
    }
    JsonWriter w;
    w.begin_object().field("name", args.name).field("created", false).key("password").null().key("config").null();
    fmt::print("{}\n", args.cluster.json ? w.end_object().text() : fmt::format("User {} exists already.", args.name));
    return {};
  }
  int32_t iterations = auth::kScramIterationsMin;
  if (!adds)
    for (const User::Credential& credential : known->credentials)
      iterations = std::max(iterations, credential.iterations);
  TRY_ASSIGN(const PasswordInput::Password password, args.password.read(args.name));
  if (!args.config_file.empty()) {  // nothing changes if the file cannot be written
    const std::string trial = args.config_file + "." + cluster::new_password();
    if (!cluster::write_private_file(trial, "\n"))
      return usage(fmt::format("--write-config {} cannot be written; check its directory", args.config_file));
    std::filesystem::remove(trial);
  }
  TRY(set_password(client, args.name, password.text, args.iterations.value_or(iterations)));
  Status written;
  if (!args.config_file.empty())
    written = cluster::write_private_file(args.config_file, properties_for_user(client, args.name, password.text));
  print_password_result(args, password, adds, written && !args.config_file.empty());
  if (args.name == own_user_name(client)) TRY(renew_own_files(args, client, password.text));
  return written;
}

Status run_user_removal(const UserArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(std::vector<User> users, list_users(client));
  for (const std::string& name : args.names) {
    if (!args.if_exists && std::ranges::count(users, name, &User::name) == 0) return no_such_user(name);
    if (name == own_user_name(client))
      return usage(fmt::format("this command is logged in as {}; remove that user as another administrator", name));
  }
  std::erase_if(users, [&](const User& user) { return std::ranges::count(args.names, user.name) == 0; });
  if (!users.empty() && !args.consent.dry_run) {
    TRY(confirm(fmt::format("remove {}, who cannot log in any more then", fmt::join(args.names, ", ")),
                args.consent.yes));
  }
  const auto acls = list_acls(client);
  JsonWriter w;
  w.begin_array();
  for (const User& user : users) {
    if (!args.consent.dry_run) TRY(remove_user(client, user));
    const int64_t left = acls ? std::ranges::count(*acls, "User:" + user.name, &auth::Acl::principal) : 0;
    w.begin_object().field("name", user.name).field("acls_left", left).field("dry_run", args.consent.dry_run);
    w.end_object();
    if (args.cluster.json) continue;
    fmt::print("User {} {} removed.\n", printable(user.name), args.consent.dry_run ? "would be" : "is");
    if (left == 0) continue;
    fmt::print("{}\n", printable(runnable(fmt::format(
                           "Jobs of this user, and a user of that name in the JAAS settings, keep the rights of {}; "
                           "`weir acl rm {}` ends that.",
                           count_text(left, "ACL"), shell_word(user.name)))));
  }
  if (args.cluster.json) fmt::print("{}\n", w.end_array().text());
  return {};
}

Status run_user_list(const UserArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(std::vector<User> users, list_users(client));
  if (!args.name.empty()) {
    std::erase_if(users, [&](const User& user) { return user.name != args.name; });
    if (users.empty()) return no_such_user(args.name);
  }
  if (args.cluster.json) return print_json(users);
  Table table({"NAME", "MECHANISMS (ITERATIONS)"});
  for (const User& user : users) {
    std::vector<std::string> parts;
    parts.reserve(user.credentials.size());
    for (const User::Credential& credential : user.credentials)
      parts.push_back(fmt::format("{} ({})", auth::name_of(credential.mechanism), credential.iterations));
    table.add({user.name, fmt::format("{}", fmt::join(parts, ", "))});
  }
  fmt::print("{}", table.empty() ? runnable("There are no users; `weir user add NAME` adds one.\n") : table.text());
  return {};
}

}  // namespace

void add_user(Command& app) {
  auto* cmd = app.add_subcommand("user", "Add, list and remove the users who log in with a password");
  auto args = std::make_shared<UserArgs>();
  const auto add = [&](const char* name, const char* help, std::function<Status()> run) {
    auto* sub = cmd->add_subcommand(name, help);
    add_cluster_options(*sub, args->cluster);
    set_action(*sub, std::move(run));
    return sub;
  };
  add("ls", "List the users", [args] {
    return run_user_list(*args);
  })->add_option("NAME", &args->name, "Only this user");
  auto* a = add("add", "Add a user, for SCRAM-SHA-256 and SCRAM-SHA-512",
                [args] { return run_set_password(*args, true); });
  auto* p = add("passwd", "Change a user's password", [args] { return run_set_password(*args, false); });
  for (Command* sub : {a, p}) {
    sub->add_option("NAME", &args->name, "Name of the user")->required();
    args->password.add_options(*sub);
    sub->add_option("--write-config", &args->config_file,
                    "Write the user's client properties to this file, for `weir` and Kafka's Java clients")
        ->value_name("FILE")
        ->check([](const std::string& path) { return path.empty() || path == "-" ? "expected a file's name" : ""; });
    sub->add_option("--iterations", &args->iterations, "Rounds of hashing (default: as before, or 4096)")
        ->range(auth::kScramIterationsMin, auth::kScramIterationsMax);
  }
  a->alias("create")->add_flag("--if-not-exists", &args->if_not_exists, "Succeed if the user already exists");
  auto* r = add("rm", "Remove users; their ACLs and quotas stay", [args] { return run_user_removal(*args); });
  r->add_option("NAME", &args->names, "One or more users")->required();
  r->add_flag("--if-exists", &args->if_exists, "Succeed if the user does not exist");
  add_consent_options(*r, args->consent);
}

}  // namespace weir::cli
