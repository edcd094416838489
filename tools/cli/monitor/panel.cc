// `weir panel`: the queries that are pinned to the dashboard's wall.
#include <algorithm>
#include <random>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/url_text.h"
#include "tools/admin/client/route_call.h"
#include "tools/admin/manage/panel.h"
#include "tools/cli/commands.h"
#include "tools/cli/next_command.h"
#include "tools/cli/session.h"
#include "tools/cli/table.h"

namespace weir::cli {
namespace {

struct PanelArgs {
  ClusterOptions cluster;
  std::string panel, query, title, language, range;
  int64_t position = 0;
};

struct PanelListing {
  std::vector<manage::Panel> panels;
  void fields(JsonFields& in) const { in.field("panels", panels); }
};

Result<std::string> call_panels(client::Client& client, const client::RouteCall& call) {
  return client::call_route(client, kPanelsTopic, call);
}

Status list_panels(const PanelArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(std::string json, call_panels(client, {"GET", "/v1/panels"}));
  TRY_ASSIGN(auto listing, JsonFields::parse<PanelListing>(json));
  if (!args.panel.empty()) {
    std::erase_if(listing.panels, [&](const manage::Panel& p) { return p.id != args.panel && p.title != args.panel; });
    if (listing.panels.empty())
      return failed(fmt::format("no panel has the id or title '{}'; `weir panel ls` lists the ids", args.panel));
    json = JsonWriter().begin_object().field("panels", listing.panels).end_object().take() + "\n";
  }
  Table table({"ID", "TITLE", "LANGUAGE", "RANGE", "QUERY"});
  for (manage::Panel p : listing.panels) {
    std::ranges::replace(p.query, '\n', ' ');
    table.add({p.id, p.title, p.language, p.range.empty() ? "wall" : p.range, p.query});
  }
  if (args.cluster.json)
    fmt::print("{}", json);
  else if (table.empty())
    fmt::print("{}\n", runnable("The wall has no panels; `weir panel add QUERY` pins one."));
  else
    table.print();
  return {};
}

/// The id of the panel with this id, or else with this title.
Result<std::string> panel_id(client::Client& client, const std::string& name) {
  TRY_ASSIGN(const std::string json, call_panels(client, {"GET", "/v1/panels"}));
  TRY_ASSIGN(const auto listing, JsonFields::parse<PanelListing>(json));
  if (std::ranges::count(listing.panels, name, &manage::Panel::id) > 0) return name;
  const auto titled = std::ranges::count(listing.panels, name, &manage::Panel::title);
  if (titled == 1) return std::ranges::find(listing.panels, name, &manage::Panel::title)->id;
  return failed(fmt::format("{} '{}'; `weir panel ls` lists the ids",
                            titled == 0 ? "no panel has the id or title" : "several panels have the title",
                            printable(name)));
}

/// Sends a change of the panel that the arguments name, if any, and says that it is `done`.
Status change_panel(const PanelArgs& args, client::RouteCall call, const char* done) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  if (call.path.starts_with("/v1/panels/{}")) {
    TRY_ASSIGN(const std::string id, panel_id(client, args.panel));
    call.path = fmt::format(fmt::runtime(call.path), url_encoded(id));
  }
  TRY_ASSIGN(const std::string json, call_panels(client, call));
  TRY_ASSIGN(const auto panel, JsonFields::parse<manage::Panel>(json));
  if (args.cluster.json) {
    fmt::print("{}", json);
    return {};
  }
  fmt::print("Panel {} ({}) is {}.\n", panel.id, printable(panel.title), done);
  if (call.method == "DELETE") fmt::print("Its query was: {}\n", printable(panel.query, "\n\t"));
  return {};
}

/// What the command line says about the panel.
manage::PanelChange given_change(Command& command, const PanelArgs& args, const char* query_option) {
  const auto given = [&](const char* option, const std::string& value) {
    return command.option(option)->given() ? std::optional(value) : std::nullopt;
  };
  return {.id = std::nullopt,
          .title = given("--title", args.title),
          .language = given("--language", args.language),
          .query = given(query_option, args.query),
          .range = given("--range", args.range == "wall" ? "" : args.range)};
}

}  // namespace

void add_panel(Command& app) {
  auto* cmd = app.add_subcommand("panel", "Pin queries to the dashboard's wall; list, edit and remove them");
  auto args = std::make_shared<PanelArgs>();
  const auto add = [&](const char* name, const char* help, bool names_panel) {
    auto* sub = cmd->add_subcommand(name, help);
    if (names_panel)
      sub->add_option("PANEL", &args->panel, "The panel's id or title, from `weir panel ls`")->required();
    add_cluster_options(*sub, args->cluster);
    return sub;
  };
  const auto add_fields = [&](Command* sub) {
    sub->add_option("--title", &args->title, "Title on the wall (default: the query)");
    sub->add_option("--range", &args->range,
                    "Time that the query covers, such as 15m; `all` for a whole topic; by default `wall`, the range "
                    "that the wall shows")
        ->value_name("TIME")
        ->not_empty();
    sub->add_option("--language", &args->language, "Language of the query (default: inferred from its first word)")
        ->choices({"promql", "sql"});
  };

  auto* added = add("add", "Pin a query to the wall", false);
  added->add_option("QUERY", &args->query, "PromQL or a SELECT")->required();
  add_fields(added);
  added->details("The query is tried first, and refused if it cannot run. The wall holds 50 panels.");
  set_action(*added, [args, added] {
    manage::PanelChange change = given_change(*added, *args, "QUERY");
    change.id = fmt::format("{:08x}", std::random_device()());  // so that a repeated request adds no second one
    return change_panel(*args, {"POST", "/v1/panels", "", JsonWriter().value(change).take()}, "on the wall");
  });

  auto* listed = add("ls", "List the panels in their order", false);
  listed->add_option("PANEL", &args->panel, "Only the panel with this id or title");
  set_action(*listed, [args] { return list_panels(*args); });

  auto* edited = add("edit", "Change the title, query or range of a panel", true);
  edited->add_option("--query", &args->query, "PromQL or a SELECT");
  add_fields(edited);
  set_action(*edited, [args, edited]() -> Status {
    const manage::PanelChange change = given_change(*edited, *args, "--query");
    if (!change.title && !change.query && !change.range && !change.language)
      return usage("nothing to change; give --title, --query or --range");
    return change_panel(*args, {"POST", "/v1/panels/{}", "", JsonWriter().value(change).take()}, "changed");
  });

  auto* moved = add("move", "Give a panel another place on the wall", true);
  moved->add_option("POSITION", &args->position, "The panel's new position; the first is 1")->required()->positive();
  set_action(*moved, [args] {
    const std::string body = fmt::format(R"({{"position":{}}})", args->position);
    return change_panel(*args, {"POST", "/v1/panels/{}/move", "", body}, "moved");
  });

  set_action(*add("rm", "Remove a panel from the wall, and print its query", true), [args] {
    return change_panel(*args, {"DELETE", "/v1/panels/{}"}, "removed");
  });
}

}  // namespace weir::cli
