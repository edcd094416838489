#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/admin/client/client.h"

namespace weir::manage {

using Offsets = std::map<TopicPartition, Offset>;
std::optional<Offset> offset_in(const Offsets& offsets, const TopicPartition& tp);

/// The entry for `topic` in the list of a request, which is filled in the order of the topics.
template <class Topic>
Topic& entry_for(std::vector<Topic>& list, const std::string& topic) {
  if (list.empty() || list.back().name != topic) list.emplace_back().name = topic;
  return list.back();
}

/// Collects facts from all nodes of a cluster that may be ill. It waits only once for a node that does not respond,
/// continues without it, and notes what is missing.
class Survey {
 public:
  enum class Position : uint8_t { start, last_stable, end };
  using Partitions = std::set<TopicPartition>;

  explicit Survey(client::Client& client) : client_(client) {}

  client::Client& client() { return client_; }
  /// The nodes that the cluster lists.
  Result<std::vector<BrokerId>> nodes();
  Result<client::Connection*> node(BrokerId id);
  template <class Request, class Response>
  Result<Response> ask(BrokerId id, const Request& request, int16_t version_max = Request::kMaxVersion) {
    TRY_ASSIGN(client::Connection * connection, node(id));
    auto response = connection->call<Request, Response>(request, version_max);
    if (connection->broken() && !response) silent_.emplace(id, response.error());
    return response;
  }

  /// Calls `ask` with each leader and its partitions; `ask` removes those from `open` for which it has got a result.
  /// The others are tried again for a moment, and then returned.
  Partitions ask_leaders(Partitions open,
                         const std::function<void(BrokerId, const Partitions&, Partitions& open)>& ask);
  /// Leaves out the partitions whose leader does not respond.
  Offsets offsets(Partitions partitions, Position position);

  /// Pauses before another attempt. All attempts of a survey share two seconds; false when these are over.
  bool pause();
  void note_gap(std::string sentence) { gaps_.insert(std::move(sentence)); }
  /// What could not be found out.
  std::vector<std::string> gaps() const { return {gaps_.begin(), gaps_.end()}; }

 private:
  client::Client& client_;
  std::map<BrokerId, Error> silent_;
  std::optional<client::Patience> patience_;
  std::set<std::string> gaps_;
};

/// Waits up to `limit_ms` until `shows` is true. Its client talks to the node that the next command would reach; for a
/// route, that is the node that serves it.
bool becomes_visible(const client::Client& client, int limit_ms, const std::function<bool(client::Client&)>& shows);

/// Waits a moment until `lags` is false on every node that responds, so that the next client meets a change anywhere.
void await_all_nodes(client::Client& client, const std::function<bool(client::Connection&)>& lags);

}  // namespace weir::manage
