// The operators' state in a checkpoint of version 1, which release 0.1.0 wrote.
#include <algorithm>
#include <optional>
#include <vector>

#include "processor/job/core/operator_graph.h"
#include "processor/ops/windows/window_aggregate.h"

namespace weir::processor {

bool OperatorGraph::restore_first_version(StateReader& in) {
  if (in.count() != static_cast<uint64_t>(std::ranges::count_if(job_.outputs, &OutputPlan::is_insert))) return false;
  std::vector<bool> restored(job_.nodes.size());
  for (size_t o = 0; o < job_.outputs.size() && job_.outputs[o].is_insert(); ++o) {
    if (const int64_t sequence = in.i64(); sequence > 0) sinks_[o]->skip_to(kReleasedLane, sequence);
    auto n = static_cast<size_t>(job_.outputs[o].node);
    while (!job_.nodes[n].as<WindowAggregateNode>() && job_.nodes[n].inputs.size() == 1)
      n = static_cast<size_t>(job_.nodes[n].inputs[0]);
    auto* windows = dynamic_cast<WindowAggregate*>(operators_[n].get());
    if (!windows) return false;
    // INSERTs with equal windows share an operator. The checkpoint has a copy of its state for each of them.
    std::optional<WindowAggregate> copy;
    if (restored[n]) windows = &copy.emplace(*job_.nodes[n].as<WindowAggregateNode>(), 0);
    restored[n] = true;
    if (!windows->load(in, StateVersion::first)) return false;
  }
  return true;
}

}  // namespace weir::processor
