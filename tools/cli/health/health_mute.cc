#include "tools/cli/health/health_mute.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/text/counts.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/name_hint.h"
#include "base/text/printable.h"
#include "tools/admin/client/route_call.h"
#include "tools/cli/health/diagnosis_report.h"
#include "tools/cli/next_command.h"
#include "tools/cli/session.h"

namespace weir::cli {
namespace {

struct MuteArgs {
  ClusterOptions cluster;
  std::string kind, subject, time;
};

/// The options that name the cluster may also stand before the verb.
void inherit_cluster(ClusterOptions& own, const ClusterOptions& of_health) {
  if (own.bootstrap.empty() && own.dir.empty()) {
    own.bootstrap = of_health.bootstrap;
    own.dir = of_health.dir;
  }
  if (own.command_config.empty()) own.command_config = of_health.command_config;
  own.json |= of_health.json;
}

Result<std::string> call_mute_route(client::Client& client, const char* path, const MuteArgs& args) {
  JsonWriter body;
  body.begin_object().field("kind", args.kind).field("subject", args.subject);
  if (!args.time.empty()) {
    TRY_ASSIGN(const int64_t for_ms, parse_duration_ms(args.time));
    if (for_ms == 0) return usage("--for must be above 0; without it, the mute has no end");
    body.field("for_ms", for_ms);
  }
  return client::call_route(client, "", {"POST", path, "", body.end_object().take()});
}

/// Says what the mute has not achieved, so that a mistyped subject does not go unnoticed.
void tell_limits_of_mute(const MuteArgs& args, const Diagnosis& diagnosis) {
  std::vector<std::string> subjects;
  for (const Diagnosis::Problem& p : diagnosis.problems)
    if (p.kind == args.kind) subjects.push_back(p.subject);
  if (std::ranges::count(subjects, args.subject) == 0) {
    const std::string hint = nearest_name(args.subject, subjects);
    fmt::print(stderr, "weir: there is no problem {} of `{}` now, so the mute waits for one{}\n", printable(args.kind),
               printable(args.subject), hint.empty() ? "" : "; did you mean `" + printable(hint) + "`?");
  }
  if (args.cluster.json) return;
  if (args.kind == "alert_firing")
    fmt::print("{}\n", runnable("The alert's own notifications go on. `weir alert silence add` stops them."));
  if (const auto left = std::ranges::count_if(diagnosis.problems, [](const auto& p) { return p.severity != "info"; }))
    fmt::print("The status is still {}, with {}. {}\n", printable(diagnosis.status), count_text(left, "problem"),
               runnable("See `weir health`."));
}

Status mute_problem(const MuteArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const std::string json, call_mute_route(client, "/v1/health/mute", args));
  TRY_ASSIGN(const auto mute, JsonFields::parse<service::MuteView>(json));
  if (args.cluster.json)
    fmt::print("{}", json);
  else
    fmt::print("Muted {} of {} {}. It comes back if it {}.\n", printable(mute.kind), printable(mute.subject),
               until_text(mute), mute.severity == service::Severity::info ? "becomes more than a note" : "gets worse");
  if (const Result<Diagnosis> diagnosis = diagnose_from_here(client)) tell_limits_of_mute(args, *diagnosis);
  return {};
}

Status unmute_problem(const MuteArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const std::string json, call_mute_route(client, "/v1/health/unmute", args));
  if (args.cluster.json)
    fmt::print("{}", json);
  else
    fmt::print("Unmuted {} of {}.\n", printable(args.kind), printable(args.subject));
  return {};
}

}  // namespace

void add_health_mutes(Command& health, const std::shared_ptr<ClusterOptions>& of_health) {
  auto args = std::make_shared<MuteArgs>();
  const auto add = [&](const char* name, const char* help, Status (*run)(const MuteArgs&)) {
    auto* sub = health.add_subcommand(name, help);
    sub->add_option("KIND", &args->kind, "Kind of the problem, such as node_down")->required();
    sub->add_option("SUBJECT", &args->subject, "Its subject, such as the node's id; `weir health` shows both")
        ->required();
    add_cluster_options(*sub, args->cluster);
    set_action(*sub, [args, of_health, run] {
      inherit_cluster(args->cluster, *of_health);
      return run(*args);
    });
    return sub;
  };
  Command* mute = add("mute", "Say that a problem is meant, so that it counts only if it gets worse", mute_problem);
  takes_duration(mute->add_option("--for", &args->time, "End the mute after this time: seconds, or 30m, 2h or 7d"))
      ->value_name("TIME");
  add("unmute", "End a mute, so that its problem counts again", unmute_problem);
}

}  // namespace weir::cli
