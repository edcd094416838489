#include "tools/cli/health/node_storage.h"

#include <algorithm>

#include "base/wire/messages/describe_cluster.h"
#include "base/wire/messages/weir_node_view.h"

namespace weir::cli {
namespace {

constexpr int kNodeTimeoutMs = 2'000;

}  // namespace

bool may_describe_cluster(client::Client& client) {
  if (!client.options().connection.has_identity()) return true;
  const auto cluster = client.call_any<wire::DescribeClusterRequest, wire::DescribeClusterResponse>(
      {.include_cluster_authorized_operations = true});
  return !cluster || (cluster->cluster_authorized_operations & 1 << int(auth::Operation::describe)) != 0;
}

int64_t NodeStorage::damaged_on(BrokerId node) const {
  return std::ranges::count_if(damaged, [&](const auto& entry) { return std::ranges::count(entry.second, node) > 0; });
}

int64_t NodeStorage::damaged_of(const std::string& topic) const {
  return std::ranges::count_if(damaged, [&](const auto& entry) { return entry.first.topic == topic; });
}

NodeStorage ask_for_storage(client::ClientOptions options) {
  options.connection.connect_timeout_ms = options.connection.request_timeout_ms = options.time_for(kNodeTimeoutMs);
  client::Client client(options);
  auto metadata = client.metadata(std::vector<std::string>());
  if (!metadata) return {};
  std::ranges::sort(metadata->brokers, {}, [](const auto& b) { return b.node_id; });
  const bool may_ask = may_describe_cluster(client);  // the nodes would log each denial
  NodeStorage out;
  for (const auto& b : metadata->brokers) {
    if (!may_ask) {
      if (!client.node(b.node_id)) out.silent.push_back(b.node_id);
      continue;
    }
    const auto view = client.call_node<wire::WeirNodeViewRequest, wire::WeirNodeViewResponse>(
        b.node_id, {wire::WeirNodeViewRequest::kDamage});
    if (view.code() == ErrorCode::request_timed_out || view.code() == ErrorCode::connection_failed)
      out.silent.push_back(b.node_id);
    if (!view || view->error_code != 0) continue;
    if (view->safe_mode) out.in_safe_mode.push_back(b.node_id);
    out.problems[b.node_id] = view->storage_problem.empty() ? std::nullopt : std::optional(view->storage_problem);
    for (const auto& p : view->partitions)
      if (p.damaged) out.damaged[{p.topic, p.partition}].push_back(b.node_id);
  }
  return out;
}

}  // namespace weir::cli
