#include <cmath>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/views/clients.h"
#include "tools/admin/client/route_call.h"
#include "tools/cli/commands.h"
#include "tools/cli/session.h"
#include "tools/cli/table.h"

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

/// Makes one row of many clients that have left without an error, and differ only in their ids.
std::vector<service::ClientView> with_alike_folded(const std::vector<service::ClientView>& all) {
  constexpr int64_t kFoldedMin = 10;
  const auto likeness = [](const service::ClientView& c) {
    std::vector<std::string> key{c.user, c.host, c.library};
    for (const service::ClientTopicView& topic : c.topics) key.push_back((topic.writes ? ">" : "<") + topic.topic);
    key.insert(key.end(), c.groups.begin(), c.groups.end());
    return key;
  };
  const auto has_left = [](const service::ClientView& c) { return c.connections == 0 && c.errors.empty(); };
  std::map<std::vector<std::string>, int64_t> counts;
  for (const service::ClientView& c : all)
    if (has_left(c)) ++counts[likeness(c)];
  std::vector<service::ClientView> out;
  std::map<std::vector<std::string>, size_t> rows;
  for (const service::ClientView& c : all) {
    const int64_t count = has_left(c) ? counts.at(likeness(c)) : 1;
    if (count < kFoldedMin) {
      out.push_back(c);
    } else if (const auto [row, is_new] = rows.try_emplace(likeness(c), out.size()); is_new) {
      out.emplace_back(c).client_id += fmt::format(" and {} more", grouped(count - 1));
    } else {
      out[row->second].bytes_in_rate += c.bytes_in_rate;
      out[row->second].bytes_out_rate += c.bytes_out_rate;
    }
  }
  return out;
}

void print_clients(const service::ClientsView& view) {
  Table clients({"CLIENT", "USER", "HOST", "LIBRARY", ">CONNECTIONS", ">IN/S", ">OUT/S", "WRITES", "READS", "GROUPS"});
  Table errors({"CLIENT", "HOST", "REQUEST", "TOPIC", "ERROR", ">COUNT", "LAST (UTC)", "LASTING"});
  std::map<std::string, std::string> advice;  // by error
  for (const service::ClientView& c : with_alike_folded(view.clients)) {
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

Status list_clients(const ClusterOptions& options, const std::string& id) {
  TRY_ASSIGN(client::Client client, connect(options));
  const auto json = client::call_route(client, "", {"GET", "/v1/clients"});
  if (json.code() == ErrorCode::not_found)
    return Error::complete(ErrorCode::unsupported_version, "clients",
                           "this node's release does not list clients; upgrade it, or name another node with -b");
  if (!json) return json.error();
  TRY_ASSIGN(auto view, JsonFields::parse<service::ClientsView>(*json));
  if (!id.empty()) {
    std::erase_if(view.clients, [&](const service::ClientView& c) { return c.client_id != id; });
    if (view.clients.empty())
      return failed(
          fmt::format("no client with the id {} is listed; `weir client ls` shows those of the last ten minutes", id));
  }
  options.json ? fmt::print("{}", id.empty() ? *json : JsonWriter().value(view).take() + "\n") : print_clients(view);
  std::fflush(stdout);
  if (view.left_out > 0)
    fmt::print(stderr, "weir: the list leaves out {}\n", count_text(view.left_out, "quieter client"));
  for (const BrokerId node : view.missing_nodes)
    fmt::print(stderr, "weir: node {} is down, so its clients are missing\n", node);
  return {};
}

}  // namespace

void add_client(Command& app) {
  auto options = std::make_shared<ClusterOptions>();
  Command* command = app.add_subcommand("client", "Show who writes and reads what, and with which errors");
  Command* ls = command->add_subcommand("ls", "List the clients of the last ten minutes, and their errors");
  auto id = std::make_shared<std::string>();
  ls->add_option("ID", id.get(), "Only the clients with this client id");
  add_cluster_options(*ls, *options);
  set_action(*ls, [options, id] { return list_clients(*options, *id); });
}

}  // namespace weir::cli
