#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "tools/admin/client/route_call.h"
#include "tools/admin/manage/quantities.h"
#include "tools/cli/commands.h"
#include "tools/cli/health/diagnosis_report.h"
#include "tools/cli/health/health_mute.h"
#include "tools/cli/health/node_storage.h"
#include "tools/cli/session.h"

/// `weir health`: the diagnosis of the cluster, with an exit code for scripts.
namespace weir::cli {
namespace {

struct HealthArgs {
  ClusterOptions cluster;
  std::string wait = "0";
  std::string kind, subject;  // These name a loss.
};

/// Keeps the client for the next attempt, unless it has failed.
Result<Diagnosis> try_diagnosis(const ClusterOptions& options, std::optional<client::Client>& client) {
  if (!client) {
    TRY_ASSIGN(client::Client connected, connect(options));
    client.emplace(std::move(connected));
  }
  Result<Diagnosis> diagnosis = diagnose_from_here(*client);
  if (!diagnosis) client.reset();
  return diagnosis;
}

int show_health(const HealthArgs& args) {
  const int64_t wait_ms = *parse_duration_ms(args.wait);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(wait_ms);
  std::optional<client::Client> client;
  Result<Diagnosis> diagnosis = try_diagnosis(args.cluster, client);
  const auto is_final = [&] {
    if (!diagnosis) return diagnosis.code() == ErrorCode::invalid_argument;
    // Waiting does not close a listener, and a cluster that is being secured has one open and no users yet.
    const auto passes = [](const auto& p) {
      return p.severity == "info" || p.kind == "listener_open" || p.kind == "login_without_users";
    };
    return diagnosis->status == "ok" || (wait_ms > 0 && std::ranges::all_of(diagnosis->problems, passes));
  };
  const auto is_refused = [&] {
    return auth::is_denial(diagnosis.code()) || diagnosis.code() == ErrorCode::sasl_authentication_failed;
  };
  while (!is_final() && !is_refused() && std::chrono::steady_clock::now() < deadline) {
    const bool has_problem = diagnosis && !diagnosis->problems.empty();
    show_progress("Waiting: " + (has_problem ? diagnosis->problems[0].kind + " " + diagnosis->problems[0].subject
                                             : "no node responds"));
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
    diagnosis = try_diagnosis(args.cluster, client);
  }
  show_progress("");
  if (!diagnosis) {
    if (args.cluster.json && !is_final())
      fmt::print("{}\n", own_diagnosis("no_diagnosis", "cluster", explain(diagnosis.error())).json);
    const int code = report_status(diagnosis.error());
    return diagnosis.code() == ErrorCode::request_timed_out ? exit_code_of(ErrorCode::connection_failed) : code;
  }
  if (diagnosis->status == "ok" && !may_describe_cluster(*client))
    fmt::print(stderr, "weir: this user lacks Describe on the cluster, and sees only some of its problems\n");
  const auto ill = std::ranges::count_if(diagnosis->problems, [](const auto& p) { return p.severity != "info"; });
  const auto incidents = std::ssize(diagnosis->incidents), mutes = std::ssize(diagnosis->mutes);
  const std::string report = problems_text(*diagnosis);
  if (args.cluster.json)
    fmt::print("{}\n", diagnosis->json);
  else
    fmt::print("{}: {} problem{}{}{}\n{}{}", diagnosis->status, ill == 0 ? "no" : std::to_string(ill),
               ill == 1 ? "" : "s",
               incidents > 0 && incidents < ill ? " in " + manage::count_text(incidents, "incident") : "",
               mutes > 0 ? ", " + manage::count_text(mutes, "mute") : "", report.empty() ? "" : "\n", report);
  return is_final() ? 0 : 1;
}

Status acknowledge_loss(const HealthArgs& args) {
  ClusterOptions options = args.cluster;
  if (!options.timeout_given) options.timeout_s = ClusterOptions().timeout_s;  // the node waits for a commit
  TRY_ASSIGN(client::Client client, connect(options));
  const std::string
      body = JsonWriter().begin_object().field("kind", args.kind).field("subject", args.subject).end_object().take();
  TRY_ASSIGN(const std::string json, client::call_route(client, "", {"POST", "/v1/health/acknowledge", "", body}));
  if (args.cluster.json)
    fmt::print("{}", json);
  else
    fmt::print("Acknowledged {} of {}. A further loss will be reported again.\n", printable(args.kind),
               printable(args.subject));
  return {};
}

}  // namespace

void add_health(Command& app) {
  auto* cmd = app.add_subcommand("health", "List the cluster's problems, each with its next step");
  auto args = std::make_shared<HealthArgs>();
  args->cluster.timeout_s = 2;  // a frozen node must not delay the answer for long
  add_cluster_options(*cmd, args->cluster);
  cmd->option("--timeout")->help("How long to wait for a node before the next one is asked: seconds, or 5m");
  takes_duration(
      cmd->add_option("--wait", &args->wait, "Wait up to this long until the cluster is healthy: seconds, or 5m or 1h"))
      ->value_name("TIME");
  cmd->details(
      "Exit code 0: the status is ok; 1: it is warning or critical; 3: no node can be reached.\n"
      "With --wait, the exit code is also 0 if the only warning is a listener without authentication.");
  cmd->on_run([args] { return show_health(*args); });
  auto* sub = cmd->add_subcommand("acknowledge", "Accept a loss, so that it is no longer a problem");
  sub->add_option("KIND", &args->kind, "Kind of the problem, such as records_lost")->required();
  sub->add_option("SUBJECT", &args->subject, "Its subject, such as the topic; `weir health` shows both")->required();
  add_cluster_options(*sub, args->cluster);
  sub->option("--timeout")->show_default(std::to_string(ClusterOptions().timeout_s));
  set_action(*sub, [args] { return acknowledge_loss(*args); });
  add_health_mutes(*cmd, {args, &args->cluster});
}

}  // namespace weir::cli
