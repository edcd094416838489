#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>

#include "base/io/backends/make_runtime.h"
#include "base/text/split.h"
#include "broker/security/first_users.h"
#include "broker/setup/listen_plan.h"
#include "broker/setup/log_dir.h"
#include "tools/cluster/local_security.h"
#include "tools/weir/exposed_files.h"
#include "tools/weir/log_dir_access.h"
#include "tools/weir/program.h"
#include "tools/weir/serve.h"
#include "tools/weir/startup_error.h"
#include "tools/weir/zookeeper_files.h"

namespace weir::cli {
namespace {

struct FormatArgs {
  std::string file, cluster_id, controllers;
  std::vector<std::string> users;
  bool standalone = false, ignore_formatted = false, none = false;
};

/// Before the directory counts as formatted, and only for its owner to read.
Status store_first_users(io::Disk& disk, const std::string& dir, const std::vector<std::string>& texts) {
  std::vector<broker::FirstUser> users;
  for (const std::string& text : texts) {
    bool weak = false;
    TRY_ASSIGN(broker::FirstUser user, broker::parse_first_user(text, &weak));
    if (weak) fmt::print(stderr, "weir: a password of --add-scram is weak; change it with `weir user passwd`\n");
    if (std::ranges::any_of(users, [&](const auto& u) { return u.name == user.name && u.mechanism == user.mechanism; }))
      return Error(ErrorCode::invalid_argument, "format", "--add-scram names a user twice for one mechanism");
    users.push_back(std::move(user));
  }
  if (users.empty() || broker::read_meta_properties(disk, dir).code() != ErrorCode::not_found) return {};
  TRY(disk.make_dirs(dir));
  const mode_t before = ::umask(077);
  const Status written = broker::write_first_users(disk, dir, users);
  ::umask(before);
  return written;
}

Status format_with(const FormatArgs& args, const config::BrokerConfig& config) {
  if (args.cluster_id.empty())
    return Error(ErrorCode::invalid_argument, "format", "-t CLUSTER_ID is missing; `weir uuid` creates one");
  std::string url_safe = args.cluster_id;  // scripts that work with Kafka also use the standard alphabet
  std::ranges::replace(url_safe, '+', '-');
  std::ranges::replace(url_safe, '/', '_');
  if (!Uuid::parse(url_safe)) {
    return Error(
        ErrorCode::invalid_argument, "format",
        fmt::format("-t {}: not a cluster id (22 characters of base64); `weir uuid` creates one", args.cluster_id));
  }
  std::string why;
  TRY_ASSIGN(auto runtime, io::make_runtime(io::IoChoice::posix, why));
  broker::MetaProperties meta{args.cluster_id, config.node_id,
                              Uuid::from_random(runtime->random().next(), runtime->random().next())};
  std::vector<replication::Voter> voters;
  if (args.standalone) {
    TRY_ASSIGN(const broker::ListenPlan plan, broker::plan_listeners(config));
    const broker::ListenerSpec& last = plan.open.back();
    const broker::Advertised self = broker::advertise_controller(plan, "127.0.0.1")
                                        .value_or(broker::advertise(plan, last, last.endpoint.port, "127.0.0.1"));
    voters.push_back({config.node_id, meta.directory_id, self.endpoint});
  }
  for (const std::string& named : split_list(args.controllers)) {
    TRY_ASSIGN(auto voter, broker::parse_voter(named));
    if (std::ranges::count(voters, voter.id, &replication::Voter::id) > 0)
      return Error(ErrorCode::invalid_argument, "format",
                   fmt::format("--initial-controllers names node {} twice", voter.id));
    if (voter.id == config.node_id && !voter.directory_id.is_zero()) meta.directory_id = voter.directory_id;
    voters.push_back(voter);
  }
  const std::string& dir = broker::log_dir_of(config);
  main::close_log_dir(dir);
  TRY(store_first_users(runtime->disk(), dir, args.users));
  const Status formatted = broker::format_log_dir(runtime->disk(), dir, meta,
                                                  voters.empty() && !args.none ? broker::InitialVoters() : voters);
  if (formatted.code() == ErrorCode::already_exists && args.ignore_formatted) {
    fmt::print("{} is formatted already\n", dir);
    if (!args.users.empty()) fmt::print("--add-scram has no effect then; `weir user add` adds users.\n");
    return {};
  }
  TRY(formatted);
  fmt::print("Formatting {} with cluster id {} and node id {}.\n", dir, args.cluster_id, config.node_id);
  if (!voters.empty() && !config.controller_quorum_voters.empty())
    fmt::print("The controllers given here only count once controller.quorum.voters is removed from {}.\n", args.file);
  main::note_if_formatted_by_root(dir);
  return {};
}

Status format(const FormatArgs& args) {
  std::string zookeeper;
  TRY_ASSIGN(const auto config, main::load_config(args.file, {}, &zookeeper));
  const bool names_controllers = args.standalone || args.none || !args.controllers.empty();
  if (std::error_code unknown;
      !names_controllers && !std::filesystem::exists(broker::log_dir_of(config) + "/meta.properties", unknown))
    TRY(main::check_new_node_with_zookeeper(config, zookeeper));
  const Status formatted = format_with(args, config);
  if (formatted) return {};
  const main::Starter starter = std::getenv("NOTIFY_SOCKET") ? main::Starter::systemd : main::Starter::shell;
  return main::explain_refused_log_dir(formatted.error(), broker::log_dir_of(config), starter);
}

}  // namespace

Status store_local_admin(const std::vector<std::string>& log_dirs, const std::string& password) {
  std::vector<broker::FirstUser> users;
  for (const char* mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512"}) {
    TRY_ASSIGN(users.emplace_back(),
               broker::parse_first_user(fmt::format("{}=[name={},password={}]", mechanism, cluster::kAdmin, password)));
  }
  std::string why;
  TRY_ASSIGN(const auto runtime, io::make_runtime(io::IoChoice::posix, why));
  const mode_t before = ::umask(077);
  Status written;
  for (const std::string& dir : log_dirs)
    if (written) written = broker::write_first_users(runtime->disk(), dir, users);
  ::umask(before);
  return written;
}

void add_format(Command& app) {
  auto* cmd = app.add_subcommand("format", "Format a node's log directory before its first start");
  auto args = std::make_shared<FormatArgs>();
  cmd->add_option("-c,--config", &args->file, "The node's server.properties")->required();
  cmd->add_option("-t,--cluster-id", &args->cluster_id, "Id of the cluster: 22 characters of base64 (`weir uuid`)");
  cmd->add_flag("-s,--standalone", &args->standalone, "Make this node the only initial controller");
  cmd->add_option("-I,--initial-controllers", &args->controllers,
                  "The initial controllers as ID@HOST:PORT:DIRECTORY-ID, separated by commas")
      ->excludes("--standalone");
  cmd->add_flag("-N,--no-initial-controllers", &args->none,
                "Join the controllers of controller.quorum.bootstrap.servers or controller.quorum.voters")
      ->excludes("--standalone")
      ->excludes("--initial-controllers");
  cmd->add_option("-S,--add-scram", &args->users,
                  "A first user of a new cluster: 'SCRAM-SHA-256=[name=NAME,password=PASSWORD]'; may be repeated");
  cmd->add_flag("-g,--ignore-formatted", &args->ignore_formatted, "Succeed if the directory is already formatted");
  cmd->on_run([args] {
    if (Status s = format(*args); !s) return main::report_startup(s.error());
    return 0;
  });
  auto* uuid = app.add_subcommand("uuid", "Print a new random id");
  uuid->on_run([] {
    std::string why;
    auto runtime = io::make_runtime(io::IoChoice::posix, why);
    if (runtime)
      fmt::print("{}\n", Uuid::from_random((*runtime)->random().next(), (*runtime)->random().next()).to_string());
    return runtime ? 0 : 1;
  });
}

}  // namespace weir::cli
