#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/util/clock.h"
#include "tools/admin/client/route_call.h"
#include "tools/cli/commands.h"
#include "tools/cli/session.h"
#include "tools/cli/table.h"

namespace weir::cli {
namespace {

struct HistoryArgs {
  ClusterOptions cluster;
  std::string since, until;
  int limit = 100;
  bool actions = false;
};

struct HistoryListing {
  struct Event {
    WallMillis time_ms = 0;
    std::string text;
    void fields(JsonFields& v) const { v.field("time_ms", time_ms).field("text", text); }
  };
  struct Action {
    WallMillis time_ms = 0;
    BrokerId node = kNoBroker;
    std::string who, address, method, path, input, error = "failed";
    std::optional<int32_t> status;
    void fields(JsonFields& v) const {
      v.field("time_ms", time_ms).field("node", node).field("who", who).field("address", address);
      v.field("method", method).field("path", path).field("input", input).field("status", status).field("error", error);
    }
  };
  std::vector<Event> events;
  std::vector<Action> actions;
  bool more = false, complete = true;
  void fields(JsonFields& v) const {
    v.field("events", events).field("actions", actions).field("more", more).field("complete", complete);
  }
};

/// A plain number is a time only if it is too large to be meant as seconds before the present.
Result<int64_t> moment_of(const std::string& text) {
  if (typed::whole_number(text).value_or(INT64_MAX) > typed::kUsualTimeMsMin) return parse_time_ms(text);
  TRY_ASSIGN(const int64_t ago_ms, parse_duration_ms(text));
  return std::max<int64_t>(wall_clock_ms() - ago_ms, 0);
}

std::string outcome_of(const HistoryListing::Action& action) {
  if (!action.status) return "unknown";
  return *action.status < 400 ? "ok" : fmt::format("{} {}", *action.status, action.error);
}

void print_history(const HistoryListing& listing, bool actions) {
  Table table(actions ? std::vector<std::string>{"TIME (UTC)", ">NODE", "FROM", "OUTCOME", "ACTION"}
                      : std::vector<std::string>{"TIME (UTC)", "EVENT"});
  for (const auto& e : listing.events) table.add({format_time(e.time_ms), e.text});
  for (const auto& a : listing.actions) {
    table.add({format_time(a.time_ms), std::to_string(a.node), fmt::format("{} ({})", a.address, a.who), outcome_of(a),
               fmt::format("{} {}{}{}", a.method, a.path, a.input.empty() ? "" : " ", a.input)});
  }
  table.empty() ? fmt::print("No {}.\n", actions ? "actions" : "events") : table.print();
  std::fflush(stdout);
  if (listing.more) fmt::print(stderr, "There are older ones; raise --limit, or use --until.\n");
}

Status show_history(const HistoryArgs& args) {
  int64_t from_ms = 0, to_ms = INT64_MAX;
  if (!args.since.empty()) {
    TRY_ASSIGN(from_ms, moment_of(args.since));
  }
  if (!args.until.empty()) {
    TRY_ASSIGN(to_ms, moment_of(args.until));
  }
  if (from_ms > to_ms) return usage("--since is later than --until");
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  // No topic is named: any node will do, and the leader may be the one that hangs.
  const client::RouteCall call{"GET", args.actions ? "/v1/audit" : "/v1/history",
                               fmt::format("from_ms={}&to_ms={}&limit={}", from_ms, to_ms, args.limit)};
  TRY_ASSIGN(const std::string json, client::call_route(client, "", call));
  TRY_ASSIGN(const auto listing, JsonFields::parse<HistoryListing>(json));
  args.cluster.json ? fmt::print("{}", json) : print_history(listing, args.actions);
  if (!listing.complete)
    fmt::print(stderr, "weir: the log is out of reach, so this is only what one node knows; see `weir health`\n");
  return {};
}

}  // namespace

void add_history(Command& app) {
  auto args = std::make_shared<HistoryArgs>();
  Command* c = app.add_subcommand("history", "Show the cluster's events, or the audit log of actions");
  c->add_flag(
      "--actions", &args->actions,
      "Show the audit log: changes through the dashboard and HTTP, changes of rights, denials and failed logins");
  takes_moment(c->add_option("--since", &args->since,
                             "Leave out events before this time: a duration such as 1h, or a time in UTC"))
      ->value_name("WHEN");
  takes_moment(c->add_option("--until", &args->until, "Leave out events after this time"))->value_name("WHEN");
  c->add_option("-n,--limit", &args->limit, "How many of the newest lines to show")->show_default()->range(1, 10'000);
  add_cluster_options(*c, args->cluster);
  set_action(*c, [args] { return show_history(*args); });
}

}  // namespace weir::cli
