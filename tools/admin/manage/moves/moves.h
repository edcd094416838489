#pragma once
#include <optional>
#include <string>

#include "tools/admin/client/client.h"
#include "tools/admin/manage/moves/move_plan.h"

/// Starts and cancels the moves of a plan. All state is in the cluster: the reassignments, and the settings
/// weir.drained.nodes and weir.move.bytes.per.second. The controller finishes what is started here.
namespace weir::manage::moves {

inline constexpr int64_t kDefaultThrottle = int64_t{50} << 20, kNoThrottle = INT64_MAX;
/// Bytes per second from "50MiB", "1.5GB/s", "800000" or "off". Errors: invalid_argument.
Result<int64_t> parse_throttle(const std::string& text);

/// A node that does not respond within two seconds counts as down.
Result<Layout> read_layout(client::Client& client);
/// The same, with the settings that a plan for this goal needs.
Result<Layout> read_layout(client::Client& client, const Goal& goal);

/// Plans, and starts the plan. Without a `throttle`, that of the moves under way stays, or else the default applies.
Result<Plan> start(client::Client& client, const Goal& goal, std::optional<int64_t> throttle);
/// Limits the moves that are under way.
Status set_throttle(client::Client& client, int64_t throttle);

struct Cancelled {
  int64_t moves = 0;
  NodeIds back_in_service;

  template <class V>
  void fields(V& v) const {
    v.field("cancelled", moves).field("back_in_service", back_in_service);
  }
};
/// Cancels all moves, or those that leave `node`. That node, or each whose drain was interrupted, is then in service.
Result<Cancelled> cancel(client::Client& client, std::optional<BrokerId> node);

/// Errors: policy_violation if the node has replicas.
Status check_empty(const Layout& layout, BrokerId node);
/// Takes a stopped and empty broker out of the metadata. Errors: not_found, policy_violation.
Status unregister(client::Client& client, BrokerId node);

/// The document of GET /v1/moves: the nodes' shares, the moves under way and their throttle.
std::string status_json(const Layout& layout);

}  // namespace weir::manage::moves
