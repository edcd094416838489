#include "processor/plan/time_sources.h"

#include <algorithm>

namespace weir::processor {
namespace {

/// True if `into` has changed.
bool add_says(std::map<int, Say>& into, const std::map<int, Say>& from, Say at_most = Say::full) {
  bool changed = false;
  for (const auto& [input, say] : from) {
    const Say given = std::min(say, at_most);
    const auto [known, is_new] = into.try_emplace(input, given);
    changed |= is_new || known->second < given;
    known->second = std::max(known->second, given);
  }
  return changed;
}

class SourceFinder {
 public:
  explicit SourceFinder(const CompiledJob& job) : nodes_(job.nodes), steps_(nodes_.size()) {}

  std::vector<StepSources> run() {
    mark_steps();
    do {
      pass_forward();
    } while (pass_backward());
    return std::move(steps_);
  }

 private:
  StepSources& step(int node) { return steps_[static_cast<size_t>(node)]; }
  bool is_released(int node) const { return released_[static_cast<size_t>(node)]; }

  void mark_steps() {
    for (size_t n = 0; n < nodes_.size(); ++n) {
      const PlanNode& node = nodes_[n];
      StepSources& own = steps_[n];
      if (const auto* scan = node.as<ScanNode>()) own.inputs[scan->input] = Say::full;
      own.by_clock = node.as<ClockNode>() || std::ranges::any_of(node.inputs, [&](int i) { return step(i).by_clock; });
      own.is_timed = !own.by_clock && (waits_for_event_time(node) || node.as<HoldNode>());
      // The rows of a regular join have no order that anybody relies on.
      const bool passes_on = !own.by_clock && !node.as<TableJoinNode>();
      released_.push_back(own.is_timed ||
                          (passes_on && std::ranges::any_of(node.inputs, [&](int i) { return is_released(i); })));
    }
    for (size_t n = nodes_.size(); n-- > 0;)
      for (const int input : nodes_[n].inputs) step(input).feeds_timed |= steps_[n].is_timed || steps_[n].feeds_timed;
  }

  void pass_forward() {
    for (size_t n = 0; n < nodes_.size(); ++n) {
      for (size_t port = 0; port < nodes_[n].inputs.size(); ++port) {
        const bool takes_versions = port == 1 && nodes_[n].as<TemporalJoinNode>();
        add_says(steps_[n].inputs, step(nodes_[n].inputs[port]).inputs, takes_versions ? Say::as_versions : Say::full);
      }
    }
  }

  /// True if a step has got more inputs.
  bool pass_backward() {
    // By node: the inputs of the later steps that must be in step with it, and those of all later timed steps.
    std::vector<std::map<int, Say>> in_step(nodes_.size()), timed_behind(nodes_.size());
    bool changed = false;
    for (size_t n = nodes_.size(); n-- > 0;) {
      const PlanNode& node = nodes_[n];
      StepSources& own = steps_[n];
      if (node.as<HoldNode>()) changed |= add_says(own.inputs, timed_behind[n]);
      if (own.is_timed) changed |= add_says(own.inputs, in_step[n]);
      if (own.is_timed) add_says(timed_behind[n], own.inputs);
      if (node.as<UnionNode>())
        for (const int input : node.inputs)
          if (own.feeds_timed || is_released(input)) add_says(in_step[n], step(input).inputs);
      for (const int input : node.inputs) {
        add_says(timed_behind[static_cast<size_t>(input)], timed_behind[n]);
        if (released_[n] && is_released(input)) add_says(in_step[static_cast<size_t>(input)], in_step[n]);
      }
    }
    return changed;
  }

  const std::vector<PlanNode>& nodes_;
  std::vector<StepSources> steps_;
  std::vector<bool> released_;  // by node: a watermark decides when some of its rows come
};

}  // namespace

std::vector<StepSources> time_sources(const CompiledJob& job) { return SourceFinder(job).run(); }

bool waits_for_event_time(const PlanNode& node) {
  if (const auto* aggregate = node.as<WindowAggregateNode>()) return aggregate->window.kind != WindowKind::none;
  if (const auto* rank = node.as<WindowRankNode>()) return rank->windowed;
  if (const auto* first = node.as<FirstRowsNode>()) return first->time != nullptr;
  return node.as<OverNode>() || node.as<MatchNode>() || node.as<WindowJoinNode>() || node.as<IntervalJoinNode>() ||
         node.as<TemporalJoinNode>();
}

int64_t longest_window_ms(const PlanNode& node) {
  if (const auto* aggregate = node.as<WindowAggregateNode>()) return aggregate->window.size_ms;
  if (const auto* assign = node.as<WindowAssignNode>()) return assign->window.size_ms;
  const auto* match = node.as<MatchNode>();
  return match ? match->within_ms : 0;
}

std::optional<int64_t> constant_watermark_delay(const Table& table) {
  if (!table.watermark) return std::nullopt;
  const Expr& e = *table.watermark;
  if (same_expr(e, *table.time)) return 0;
  if (e.op != Op::sub || !same_expr(*e.args[0], *table.time)) return std::nullopt;
  return e.args[1]->op == Op::literal && !e.args[1]->null ? std::optional(e.args[1]->integer) : std::nullopt;
}

}  // namespace weir::processor
