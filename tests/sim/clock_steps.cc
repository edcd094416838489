#include "tests/sim/clock_steps.h"

#include <array>

#include "base/cluster/node_clock.h"
#include "base/text/diag.h"
#include "tests/sim/wrong_clocks.h"

namespace weir::sim {

Duration ClockSteps::between(Duration from, Duration to) {
  return from + Duration{static_cast<int64_t>(world_.random().below(static_cast<uint64_t>((to - from).count())))};
}

Duration ClockSteps::any_step() {
  constexpr std::array<Duration, 3> kFrom{2s, std::chrono::days(1), std::chrono::years(1)};
  const Duration from = kFrom[world_.random().below(kFrom.size())], by = between(from, 10 * from);
  return world_.random().chance(1, 2) ? by : -by;
}

void ClockSteps::spoil(int from, int end, Duration by, Duration lasts) {
  WEIR_INFO("sim: the clocks of nodes {} to {} step by {} s for {} s", from + 1, end, by / 1s, lasts / 1s);
  const auto step = [this, from, end](Duration step_by) {
    for (int i = from; i < end; ++i) cluster_.machine(i).step_wall(step_by);
  };
  g_clocks_were_wrong = true;
  step(by);
  // A node that started during the step keeps the wrong time until the correction has lasted.
  ends_at_ = world_.now() + lasts + std::chrono::milliseconds(NodeClock::kFollowMs);
  world_.schedule_in(lasts, Trace::fault, 0, [step, by] { step(-by); });
}

void ClockSteps::strike(int node) {
  if (unreliable_ < 0) unreliable_ = node;
  const uint64_t kind = world_.random().below(8);
  if (kind < 3) {
    // One clock can be outvoted. It is put right first, so that its errors do not add up.
    if (cluster_.size() < 3 || world_.now() < settled_at_) return;
    SimNode& machine = cluster_.machine(unreliable_);
    const Duration error = any_step();
    WEIR_INFO("sim: the clock of node {} stays wrong by {} s", unreliable_ + 1, error / 1s);
    g_clocks_were_wrong = true;
    return machine.step_wall(error - machine.wall_error());
  }
  // Nothing can tell a wrong time that most clocks keep from a right one, so these steps do not follow each other.
  if (world_.now() < settled_at_) return;
  if (kind < 6) {
    const Duration lasts = between(1s, 20s);
    const bool all = world_.random().chance(1, 2);
    spoil(all ? 0 : node, all ? cluster_.size() : node + 1, any_step(), lasts);
    settled_at_ = world_.now() + lasts + 2s;
  } else if (kind == 6) {
    // The nodes follow this step and store its time, but it ends before they trust it.
    const Duration lasts = between(35s, 45s);
    spoil(0, cluster_.size(), std::chrono::abs(any_step()), lasts);
    settled_at_ = world_.now() + lasts + 100s;
  } else {
    // The clients' clocks step, too. It stays within a day, after which producers rightly expire.
    const Duration by = between(-3000s, 3000s);
    WEIR_INFO("sim: all clocks are set right by {} s", by / 1s);
    for (size_t i = 0; i < world_.node_count(); ++i) world_.node(i).set_wall_right(by);
    ends_at_ = world_.now() + std::chrono::milliseconds(NodeClock::kFollowMs);  // only then the nodes follow it
    settled_at_ = world_.now() + 35s;
  }
}

}  // namespace weir::sim
