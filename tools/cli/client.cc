#include <cmath>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/json_fields.h"
#include "base/text/printable.h"
#include "base/views/clients.h"
#include "tools/cli/commands.h"
#include "tools/cli/session.h"
#include "tools/cli/table.h"
#include "tools/client/route_call.h"

namespace weir::cli {
namespace {

std::string cell_or_dash(const std::string& text) { return text.empty() ? "-" : text; }

std::string first_names(std::vector<std::string> names) {
  constexpr size_t kShown = 3;
  if (names.size() > kShown) {
    names[kShown] = fmt::format("+{}", names.size() - kShown);
    names.resize(kShown + 1);
  }
  return cell_or_dash(fmt::format("{}", fmt::join(names, ",")));
}

void print_clients(const service::ClientsView& view) {
  Table clients({"CLIENT", "USER", "HOST", "LIBRARY", ">CONNECTIONS", ">IN/S", ">OUT/S", "WRITES", "READS", "GROUPS"});
  Table errors({"CLIENT", "HOST", "REQUEST", "TOPIC", "ERROR", ">COUNT", "LAST (UTC)", "LASTING"});
  std::map<std::string, std::string> advice;  // by error
  for (const service::ClientView& c : view.clients) {
    std::vector<std::string> writes, reads;
    for (const service::ClientTopicView& topic : c.topics) {
      if (topic.writes) writes.push_back(topic.topic);
      if (topic.reads) reads.push_back(topic.topic);
    }
    clients.add({cell_or_dash(c.client_id), c.user, c.host, cell_or_dash(c.library), std::to_string(c.connections),
                 size_text(std::llround(c.bytes_in_rate)), size_text(std::llround(c.bytes_out_rate)),
                 first_names(writes), first_names(reads), first_names(c.groups)});
    for (const service::ClientErrorView& e : c.errors) {
      errors.add({cell_or_dash(c.client_id), c.host, e.api, e.topic.value_or("-"), e.error, grouped(e.count),
                  format_time(e.last_ms), e.lasting ? "yes" : "no"});
      if (e.lasting) advice.emplace(e.error, e.message);
    }
  }
  clients.print();
  if (!errors.empty()) fmt::print("\n{}", errors.text());
  if (!advice.empty()) fmt::print("\n");
  for (const auto& [error, message] : advice) fmt::print("{}. {}\n", printable(error), printable(message));
}

Status list_clients(const ClusterOptions& options) {
  TRY_ASSIGN(client::Client client, connect(options));
  const auto json = client::call_route(client, "", {"GET", "/v1/clients"});
  if (json.code() == ErrorCode::not_found)
    return Error::complete(ErrorCode::unsupported_version, "clients",
                           "this node's release does not list clients; upgrade it, or name another node with -b");
  if (!json) return json.error();
  TRY_ASSIGN(const auto view, JsonFields::parse<service::ClientsView>(*json));
  options.json ? fmt::print("{}", *json) : print_clients(view);
  std::fflush(stdout);
  if (view.left_out > 0)
    fmt::print(stderr, "weir: the list leaves out {}\n", count_text(view.left_out, "quieter client"));
  for (const BrokerId node : view.missing_nodes)
    fmt::print(stderr, "weir: node {} is down or runs an older release, so its clients are missing\n", node);
  return {};
}

}  // namespace

void add_client(Command& app) {
  auto options = std::make_shared<ClusterOptions>();
  Command* command = app.add_subcommand("client", "Show who writes and reads what, and with which errors");
  Command* ls = command->alias("clients")->add_subcommand("ls",
                                                          "List the clients of the last ten minutes, and their errors");
  add_cluster_options(*ls->alias("list"), *options);
  set_action(*ls, [options] { return list_clients(*options); });
}

}  // namespace weir::cli
