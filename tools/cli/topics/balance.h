#pragma once
#include <optional>
#include <set>
#include <string>

#include "tools/admin/manage/moves/move_plan.h"
#include "tools/cli/session.h"

/// What `weir balance`, `weir node` and `weir topic alter --replicas` share.
namespace weir::cli {

struct MoveArgs {
  ClusterOptions cluster;
  std::optional<int> node;  // the one to drain
  std::string throttle;
  bool dry_run = false, yes = false, no_wait = false, status = false, cancel = false;
  std::set<std::string> topics{};  // that are to have this number of replicas
  int replicas = 0;

  moves::Goal goal() const { return {node, topics, replicas}; }
};

/// Plans, asks, starts the moves and watches them.
Status run_moves(const MoveArgs& args, std::optional<int64_t> throttle);

/// The options of both commands, and their action.
void add_move_options(Command& command, const std::shared_ptr<MoveArgs>& args);
Status cancel_moves(const MoveArgs& args);
/// One row for each node. With `after`, a number that changes reads "12 → 9". `headroom` is one more column.
void print_shares(const std::vector<moves::Share>& before, const std::vector<moves::Share>& after,
                  const std::vector<std::string>& headroom = {});

}  // namespace weir::cli
