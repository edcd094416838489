#include "tools/admin/copy/bulk_requests.h"

#include "base/config/config.h"
#include "base/wire/messages/describe_configs.h"
#include "base/wire/messages/find_coordinator.h"
#include "base/wire/messages/incremental_alter_configs.h"

namespace weir::copy {
namespace {

using GroupsByNode = std::map<BrokerId, std::vector<std::string>>;

Status find_coordinators(client::Client& client, Names groups, GroupsByNode& found, Failures& failures) {
  using Request = wire::FindCoordinatorRequest;
  TRY_ASSIGN(client::Connection * node, client.any());
  const bool batched = node->has_api(Request::kApiKey, 4);
  for (const Names some : chunks_of(groups, batched ? 1000 : 1)) {
    const Request request = batched ? Request{.coordinator_keys = {some.begin(), some.end()}} : Request{.key = some[0]};
    TRY_ASSIGN(auto response, (node->call<Request, wire::FindCoordinatorResponse>(request)));
    if (!batched)
      response.coordinators = {{.key = some[0], .node_id = response.node_id, .error_code = response.error_code}};
    for (const auto& entry : response.coordinators) {
      if (entry.error_code == 0)
        found[entry.node_id].push_back(entry.key);
      else
        failures.emplace(entry.key, static_cast<ErrorCode>(entry.error_code));
    }
  }
  return {};
}

}  // namespace

Result<Failures> describe_many(client::Client& client, manage::Resource type, Names names,
                               const std::function<void(const std::string&, DescribedSettings)>& take) {
  using Request = wire::DescribeConfigsRequest;
  const auto own = static_cast<int8_t>(type == manage::Resource::topic ? config::Source::topic : config::Source::group);
  Failures failures;
  for (const Names some : chunks_of(names)) {
    Request request;
    for (const std::string& name : some) request.resources.push_back({static_cast<int8_t>(type), name, std::nullopt});
    const auto send = [&] { return client.call_any<Request, wire::DescribeConfigsResponse>(request); };
    TRY_ASSIGN(auto response, client.retry(send));
    for (const std::string& name : some) failures.emplace(name, ErrorCode::malformed);  // unless it has a result
    for (auto& result : response.results) {
      if (failures.erase(result.resource_name) == 0) continue;
      DescribedSettings settings;
      for (auto& c : result.configs)
        if (c.value) (c.config_source == own ? settings.own : settings.inherited)[c.name] = std::move(*c.value);
      if (result.error_code == 0)
        take(result.resource_name, std::move(settings));
      else
        failures.emplace(result.resource_name, static_cast<ErrorCode>(result.error_code));
    }
  }
  return failures;
}

Result<Failures> alter_many(client::Client& client, manage::Resource type,
                            const std::map<std::string, manage::SettingsEdit>& edits) {
  using Request = wire::IncrementalAlterConfigsRequest;
  constexpr int8_t kSet = 0, kDelete = 1;
  Failures failures;
  const std::vector<std::string> names = names_in(edits);
  for (const Names some : chunks_of(names)) {
    Request request;
    for (const std::string& name : some) {
      request.resources.push_back({static_cast<int8_t>(type), name, {}});
      auto& configs = request.resources.back().configs;
      for (const auto& [key, value] : edits.at(name).set) configs.push_back({key, kSet, value});
      for (const std::string& key : edits.at(name).unset) configs.push_back({key, kDelete, std::nullopt});
    }
    TRY(client.retry([&]() -> Status {
      TRY_ASSIGN(const auto response, (client.call_any<Request, wire::IncrementalAlterConfigsResponse>(request)));
      for (const auto& result : response.responses) {
        const Status done = client::answered(result.error_code, "", result.error_message);
        if (done) continue;
        if (error_is_retriable(done.code()) && done.code() != ErrorCode::unknown_topic_or_partition) return done;
        failures.emplace(result.resource_name, done.error());
      }
      return {};
    }));
  }
  return failures;
}

Failures at_coordinators(client::Client& client, std::vector<std::string> groups,
                         const std::function<Status(client::Connection&, Names, Failures&)>& ask) {
  Failures failures;
  const auto fail = [&](Names names, const Status& status) {
    for (const std::string& name : status ? Names() : names) failures.emplace(name, status.error());
  };
  const client::ClientOptions& options = client.options();
  for (client::Patience patience(options.retry_ms, options.retry_pause_ms_max, options.stop); !groups.empty();) {
    GroupsByNode found;
    fail(groups, find_coordinators(client, groups, found, failures));
    for (const auto& [id, coordinated] : found) {
      Status reached;
      for (const Names some : chunks_of(coordinated, 100)) {
        if (reached) {
          const auto node = client.node(id);
          reached = node ? ask(**node, some, failures) : node.error();
        }
        fail(some, reached);
      }
    }
    groups.clear();
    for (const auto& [name, error] : failures)
      if (error_is_retriable(error.code)) groups.push_back(name);
    if (groups.empty() || !patience.pause()) break;
    for (const std::string& name : groups) failures.erase(name);
    client.forget_leaders();
  }
  return failures;
}

}  // namespace weir::copy
