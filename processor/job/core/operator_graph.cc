#include "processor/job/core/operator_graph.h"

#include <algorithm>
#include <numeric>

#include "base/util/check.h"
#include "base/util/rng.h"
#include "processor/aggregates/kernel.h"
#include "processor/ops/calc.h"
#include "processor/ops/joins/interval_join.h"
#include "processor/ops/joins/lookup_join.h"
#include "processor/ops/joins/table_join.h"
#include "processor/ops/joins/temporal_join.h"
#include "processor/ops/joins/window_join.h"
#include "processor/ops/rows/first_rows.h"
#include "processor/ops/rows/held_changes.h"
#include "processor/ops/rows/known_rows.h"
#include "processor/ops/rows/latest_rows.h"
#include "processor/ops/rows/match_rows.h"
#include "processor/ops/rows/over_aggregate.h"
#include "processor/ops/rows/record_order.h"
#include "processor/ops/rows/running_aggregate.h"
#include "processor/ops/rows/stamp.h"
#include "processor/ops/rows/top_rows.h"
#include "processor/ops/rows/union_all.h"
#include "processor/ops/rows/unnest.h"
#include "processor/ops/state_ttl.h"
#include "processor/ops/windows/count_window_aggregate.h"
#include "processor/ops/windows/given_window_aggregate.h"
#include "processor/ops/windows/session_aggregate.h"
#include "processor/ops/windows/session_clock.h"
#include "processor/ops/windows/window_aggregate.h"
#include "processor/ops/windows/window_assign.h"
#include "processor/ops/windows/window_rank.h"
#include "processor/plan/event_time.h"
#include "processor/plan/journaled_steps.h"
#include "processor/plan/time_sources.h"

namespace weir::processor {

namespace {

constexpr size_t kReadyRowsMax = 16'384;  // then a busy operator waits until they are taken
constexpr int kStepsMax = 64;             // batches of a busy operator in one call

constexpr int64_t kBytesWithDisk = 32 << 20;  // default memory of an operator that has a disk for more

/// Groups that expire stay in memory.
bool can_use_disk(const CompiledJob& job, const PlanNode& node) {
  const auto* aggregate = node.as<WindowAggregateNode>();
  if (!aggregate || aggregate->over_changes) return false;
  const WindowKind kind = aggregate->window.kind;
  return kind == WindowKind::none ? job.state_ttl_ms == 0 && RunningAggregate::can_use_disk(node) : is_aligned(kind);
}

/// By node: whether its rows reach a table that keeps the last of several with one key.
std::vector<bool> find_merged(const std::vector<PlanNode>& nodes) {
  std::vector<bool> merged(nodes.size());
  for (size_t n = nodes.size(); n-- > 0;) {
    if (const auto* sink = nodes[n].as<SinkNode>()) merged[n] = sink->merges && !sink->keeps_equal;
    if (merged[n])
      for (const int input : nodes[n].inputs) merged[static_cast<size_t>(input)] = true;
  }
  return merged;
}

std::unique_ptr<Operator> make_aggregate(const PlanNode& plan, int64_t state_bytes_max, DiskState* disk) {
  const auto& node = *plan.as<WindowAggregateNode>();
  if (node.window.kind == WindowKind::session) return std::make_unique<SessionAggregate>(node, state_bytes_max);
  if (node.window.kind == WindowKind::rows) return std::make_unique<CountWindowAggregate>(node, state_bytes_max);
  if (node.window.kind == WindowKind::given) return std::make_unique<GivenWindowAggregate>(plan, state_bytes_max);
  if (node.window.kind == WindowKind::none) return std::make_unique<RunningAggregate>(plan, state_bytes_max, disk);
  return std::make_unique<WindowAggregate>(node, state_bytes_max, disk);
}

std::unique_ptr<Operator> make_rank(const PlanNode& node, int64_t state_bytes_max) {
  if (!node.as<WindowRankNode>()->windowed) return std::make_unique<TopRows>(node, state_bytes_max);
  return std::make_unique<WindowRank>(node, state_bytes_max);
}

/// Any operator but a sink, a union, a stamp or a lookup. A scan only passes on what JobCore decodes.
std::unique_ptr<Operator> make_operator(const PlanNode& node, int64_t state_bytes_max, DiskState* disk) {
  struct Make {
    const PlanNode& node;
    int64_t bytes;
    DiskState* disk;
    using Made = std::unique_ptr<Operator>;
    Made operator()(const ScanNode&) const { return std::make_unique<Calc>(CalcNode{}); }
    Made operator()(const CalcNode& calc) const { return std::make_unique<Calc>(calc); }
    Made operator()(const ClockNode&) const { return std::make_unique<Clock>(); }
    Made operator()(const HoldNode&) const { return std::make_unique<HeldChanges>(node, bytes); }
    Made operator()(const LatestNode& latest) const {
      if (latest.key.empty()) return std::make_unique<KnownRows>(node, bytes);
      return std::make_unique<LatestRows>(node, bytes);
    }
    Made operator()(const WindowAssignNode&) const { return std::make_unique<WindowAssign>(node); }
    Made operator()(const UnnestNode&) const { return std::make_unique<Unnest>(node); }
    Made operator()(const WindowAggregateNode&) const { return make_aggregate(node, bytes, disk); }
    Made operator()(const WindowRankNode&) const { return make_rank(node, bytes); }
    Made operator()(const OverNode&) const { return std::make_unique<OverAggregate>(node, bytes); }
    Made operator()(const MatchNode&) const { return std::make_unique<MatchRows>(node, bytes); }
    Made operator()(const WindowJoinNode&) const { return std::make_unique<WindowJoin>(node, bytes); }
    Made operator()(const IntervalJoinNode&) const { return std::make_unique<IntervalJoin>(node, bytes); }
    Made operator()(const TemporalJoinNode&) const { return std::make_unique<TemporalJoin>(node, bytes); }
    Made operator()(const TableJoinNode&) const { return std::make_unique<TableJoin>(node, bytes); }
    Made operator()(const FirstRowsNode&) const { return std::make_unique<FirstRows>(node, bytes); }
    Made operator()(const UnionNode&) const { return nullptr; }
    Made operator()(const SinkNode&) const { return nullptr; }
    Made operator()(const StampNode&) const { return nullptr; }
    Made operator()(const LookupNode&) const { return nullptr; }
  };
  return std::visit(Make{node, state_bytes_max, disk}, node.step);
}

/// ROW_NUMBER() … ORDER BY event time DESC, or by processing time, of which only the first row counts.
bool keeps_newest(const CompiledJob& job, const PlanNode& node) {
  const auto* rank = node.as<WindowRankNode>();
  if (!rank || rank->limit != 1) return false;
  if (rank->order_by.empty()) return rank->newest_first;  // by processing time
  return rank->order_by.size() == 1 && rank->order_by[0].descending &&
         is_event_time(job, node.inputs[0], *rank->order_by[0].expr);
}

bool has_debezium_versions(const CompiledJob& job, const PlanNode& join) {
  const PlanNode* node = &job.nodes[static_cast<size_t>(join.inputs[1])];
  while (node->as<CalcNode>() || node->as<HoldNode>() || node->as<StampNode>())
    node = &job.nodes[static_cast<size_t>(node->inputs[0])];
  const auto* scan = node->as<ScanNode>();
  return job.dialect >= Dialect::v0_3 && scan &&
         job.inputs[static_cast<size_t>(scan->input)].table.envelope() == Envelope::debezium;
}

/// For each node, the smallest node that it is connected with, in whatever direction.
std::vector<size_t> components(const std::vector<PlanNode>& nodes) {
  std::vector<size_t> root(nodes.size());
  std::iota(root.begin(), root.end(), size_t{0});
  auto find = [&](size_t n) {
    while (root[n] != n) n = root[n];
    return n;
  };
  for (size_t n = 0; n < nodes.size(); ++n) {
    for (int input : nodes[n].inputs) {
      size_t a = find(n), b = find(static_cast<size_t>(input));
      root[std::max(a, b)] = std::min(a, b);
    }
  }
  for (size_t n = 0; n < nodes.size(); ++n) root[n] = find(n);
  return root;
}

/// See OperatorGraph::clock_span_ms(). Steps that keep rows in the order of their times get those from the clock only
/// through MATCH_ROWTIME().
int64_t clock_span_of(const PlanNode& node) {
  const auto* first = node.as<FirstRowsNode>();
  const bool keeps_order = (first && first->time) || node.as<OverNode>() || node.as<IntervalJoinNode>() ||
                           node.as<TemporalJoinNode>();
  return keeps_order ? kEndOfInput : longest_window_ms(node);
}

/// By node: whether it turns held records into changes, which must reach their windows before the watermark does.
std::vector<bool> find_in_step(const std::vector<PlanNode>& nodes) {
  std::vector<bool> held, out;
  for (const PlanNode& node : nodes) {
    held.push_back(node.as<HoldNode>() ||
                   std::ranges::any_of(node.inputs, [&](int n) -> bool { return held[static_cast<size_t>(n)]; }));
    out.push_back(held.back() && (node.as<LatestNode>() || node.as<WindowRankNode>()));
  }
  return out;
}

bool forms_sessions(const PlanNode& node) {
  const auto* aggregate = node.as<WindowAggregateNode>();
  return aggregate && aggregate->window.kind == WindowKind::session;
}

/// Whether the rows that an operator gives, or their order, can depend on the order within the lanes of its inputs.
bool minds_order(const PlanNode& node) {
  const auto* aggregate = node.as<WindowAggregateNode>();
  if (!aggregate) return !keeps_lanes(node) && !node.as<TableJoinNode>();
  return forms_sessions(node) || std::ranges::any_of(aggregate->aggregates, [](const AggregateCall& call) {
           return call.kernel->order != RowOrder::none;
         });
}

/// By node: how far behind the watermark the times of its rows may be. An interval join gives a pair when the watermark
/// reaches the later of both rows, and the other one is older by up to its interval. What puts rows into order waits
/// until it has passed them. A row at the end of a session still extends it, but a step before the session releases
/// that row only a millisecond after the session's last one; so the session waits that much longer.
std::vector<int64_t> delays_of(const std::vector<PlanNode>& nodes) {
  std::vector<int64_t> before, behind;
  std::vector<bool> released;  // by node: some of its rows have waited for their event time
  for (const PlanNode& node : nodes) {
    int64_t delay = 0;
    bool takes_released = false;
    for (const int input : node.inputs) {
      delay = std::max(delay, behind[static_cast<size_t>(input)]);
      takes_released = takes_released || released[static_cast<size_t>(input)];
    }
    if (takes_released && forms_sessions(node)) ++delay;
    before.push_back(delay);
    released.push_back(waits_for_event_time(node) || (takes_released && !node.as<ClockNode>()));
    if (const auto* join = node.as<IntervalJoinNode>())
      delay += std::max({int64_t{0}, -join->lower_ms, join->upper_ms}) + (join->takes_late ? 1 : 0);
    const auto* first = node.as<FirstRowsNode>();
    const auto* over = node.as<OverNode>();
    if ((first && first->time) || (over && over->aggregates.empty())) ++delay;
    behind.push_back(delay);
  }
  return before;
}

/// For each node, whether it releases rows in their order however far the watermark goes, and its rows meet no others.
std::vector<bool> find_at_ease(const std::vector<PlanNode>& nodes) {
  std::vector<bool> to_sink(nodes.size(), true), out(nodes.size());  // to_sink: all its rows only pass calculations
  for (size_t n = nodes.size(); n-- > 0;) {
    out[n] = to_sink[n] && (forms_sessions(nodes[n]) || nodes[n].as<IntervalJoinNode>());
    const bool passes = nodes[n].as<SinkNode>() || ((nodes[n].as<CalcNode>() || value_memory(nodes[n])) && to_sink[n]);
    for (int input : nodes[n].inputs)
      if (!passes) to_sink[static_cast<size_t>(input)] = false;
  }
  return out;
}

/// The outputs that the node's rows reach; none unless they only pass calculations, and are appended to topics.
std::vector<int> plain_topics_behind(const CompiledJob& job, size_t node) {
  std::vector<bool> reached(job.nodes.size());
  reached[node] = true;
  std::vector<int> outputs;
  for (size_t n = node + 1; n < job.nodes.size(); ++n) {
    reached[n] = std::ranges::any_of(job.nodes[n].inputs,
                                     [&](int i) -> bool { return reached[static_cast<size_t>(i)]; });
    if (!reached[n] || job.nodes[n].as<CalcNode>()) continue;
    const auto* sink = job.nodes[n].as<SinkNode>();
    const Table* table = sink ? &job.outputs[static_cast<size_t>(sink->output)].table : nullptr;
    if (!table || table->outside || table->upsert || sink->merges) return {};
    outputs.push_back(sink->output);
  }
  return outputs;
}

}  // namespace

OperatorGraph::OperatorGraph(const CompiledJob& job, int64_t state_bytes_max, ReadyRows& ready, DiskState* disk,
                             const Surroundings& around, Journal* journal)
    : job_(job),
      ready_(ready),
      scans_(job.inputs.size()),
      sinks_(job.outputs.size()),
      together_(job.inputs.size()),
      nodes_of_(job.inputs.size()),
      timed_of_(job.inputs.size()),
      clocks_(window_clocks(job)),
      delays_(delays_of(job.nodes)),
      at_ease_(find_at_ease(job.nodes)),
      in_step_(find_in_step(job.nodes)) {
  const std::vector<bool> merged = find_merged(job.nodes);
  const auto shifts = union_lane_shifts(job);
  const std::vector<bool> mixed = mixed_lanes(job);
  const std::vector<bool> undone = journal ? undo_steps(job) : std::vector<bool>(job.nodes.size());
  std::vector<Operator*> exits;  // by node: where its rows come out
  for (const PlanNode& node : job.nodes) {
    const TimeZone* clock = clocks_[operators_.size()];
    DiskState* its_disk = can_use_disk(job, node) ? disk : nullptr;
    const int64_t bytes = its_disk && job.state_bytes_max == 0 ? kBytesWithDisk : state_bytes_max;
    const bool aggregates = node.as<WindowAggregateNode>() || node.as<OverNode>();
    bytes_max_.push_back(aggregates && !its_disk && !job.released ? bytes : INT64_MAX);
    PlanNode adapted = clock ? with_local_time(node) : node;
    adapted.takes_back |= undone[operators_.size()];
    std::unique_ptr<Operator> op = make_operator(adapted, bytes, its_disk);
    if (node.as<UnionNode>()) op = std::make_unique<UnionAll>(shifts[operators_.size()]);
    JournalTape* tape = journal ? &journal->tape(operators_.size()) : nullptr;
    if (node.as<StampNode>())
      op = std::make_unique<Stamp>(node, around.clock,
                                   around.seed ? around.seed + operators_.size() : system_random_seed(), tape, bytes);
    if (node.as<LookupNode>())
      op = std::make_unique<LookupJoin>(node, around, lookups_ ? *lookups_ : lookups_.emplace(), tape, bytes);
    if (auto* groups = dynamic_cast<RunningAggregate*>(op.get()); groups && merged[operators_.size()])
      groups->keep_order();
    if (auto* rank = dynamic_cast<WindowRank*>(op.get()); rank && keeps_newest(job, node)) rank->prefer_last();
    if (auto* join = dynamic_cast<TemporalJoin*>(op.get()); join && has_debezium_versions(job, node))
      join->expect_placeholders();
    if (const auto* scan = node.as<ScanNode>()) scans_[static_cast<size_t>(scan->input)] = op.get();
    if (node.as<ClockNode>()) job_clocks_.push_back(static_cast<Clock*>(op.get()));
    if (const auto* end = node.as<SinkNode>()) {
      auto output = static_cast<size_t>(end->output);
      auto sink = std::make_unique<SinkRows>(*end, job.outputs[output].table, state_bytes_max, ready);
      if (job.released) sink->accept_nulls();
      if (undone[operators_.size()]) sink->note_undo(*tape);
      sinks_[output] = sink.get();
      op = std::move(sink);
    }
    for (size_t port = 0; port < node.inputs.size(); ++port) {
      const auto input = static_cast<size_t>(node.inputs[port]);
      Operator* from = exits[input];
      if (mixed[input] && minds_order(node)) {
        auto order = std::make_unique<RecordOrder>(job.nodes[input]);
        record_orders_.push_back(order.get());
        from = &convert_after(*from, std::move(order));
      }
      // A window function alone only passes the watermarks on.
      if (clock && !node.as<WindowAssignNode>()) from = &convert_after(*from, std::make_unique<ToClock>(*clock));
      from->connect(*op, static_cast<int>(port));
    }
    exits.push_back(clock ? &convert_after(*op, std::make_unique<FromClock>(*clock, node)) : op.get());
    operators_.push_back(std::move(op));
  }
  for (size_t o = 0; o < job.outputs.size(); ++o) {
    if (job.outputs[o].is_insert()) continue;
    auto sink = std::make_unique<SinkRows>(SinkNode{static_cast<int>(o)}, job.outputs[o].table, state_bytes_max, ready);
    sinks_[o] = sink.get();
    operators_.push_back(std::move(sink));
  }
  const std::vector<StepSources> steps = time_sources(job);
  for (size_t n = 0; n < steps.size(); ++n)
    if (steps[n].by_clock) clocked_.push_back(n);
  for (const size_t n : clocked_) clock_span_ms_ = std::max(clock_span_ms_, clock_span_of(job.nodes[n]));
  std::vector<size_t> component = components(job.nodes);
  for (size_t a = 0; a < job.nodes.size(); ++a) {
    const auto* scan = job.nodes[a].as<ScanNode>();
    if (!scan) continue;
    auto input = static_cast<size_t>(scan->input);
    for (size_t b = 0; b < job.nodes.size(); ++b) {
      if (component[a] != component[b]) continue;
      nodes_of_[input].push_back(b);
      if (!steps[b].by_clock) timed_of_[input].push_back(b);
      if (const auto* other = job.nodes[b].as<ScanNode>()) together_[input].push_back(other->input);
    }
  }
}

OperatorGraph::~OperatorGraph() = default;

void OperatorGraph::batch(int input, const RowBatch& rows) {
  scan(input).batch(0, rows);
  for (RecordOrder* order : record_orders_) order->release(rows);
}

void OperatorGraph::prepare_passed(int filter, const RowBatch& rows, EvalContext& context) {
  context.watermark_before = rows.watermark_before;
  operators_[static_cast<size_t>(filter)]->prepare(Calc::kPassed, rows, context);
}

void OperatorGraph::batch_passed(int filter, const RowBatch& rows) {
  operators_[static_cast<size_t>(filter)]->batch(Calc::kPassed, rows);
  for (RecordOrder* order : record_orders_) order->release(rows);
}

void OperatorGraph::merge(int node, WindowAggregate& part, int64_t watermark_before) {
  const auto n = static_cast<size_t>(node);
  if (clocks_[n] && watermark_before != kNoWatermark) watermark_before = clocks_[n]->passed(watermark_before);
  static_cast<WindowAggregate&>(*operators_[n]).merge(part, watermark_before);
}

Status OperatorGraph::flush(int input, EvalContext& context) {
  for (size_t n : nodes_of_[static_cast<size_t>(input)]) {
    operators_[n]->flush(context);
    if (context.failed) return result_row_error(n, context.failure);
  }
  context.arena.clear();
  return {};
}

Operator& OperatorGraph::convert_after(Operator& from, std::unique_ptr<Operator> converter) {
  from.connect(*converter, 0);
  converters_.push_back(std::move(converter));
  return *converters_.back();
}

int64_t OperatorGraph::due(size_t node) const {
  int64_t due = operators_[node]->due();
  if (clocks_[node]) due = clocks_[node]->passes_at(due);
  return due == kEndOfInput ? due : due + delays_[node];
}

void OperatorGraph::advance(size_t node, int64_t w, EvalContext& context) {
  stop_if_overdue();
  Operator& op = *operators_[node];
  if (w != kEndOfInput) w -= delays_[node];
  if (const TimeZone* clock = clocks_[node]) {
    w = clock->passed(w);
    // In spring, the clock skips an hour, and with it perhaps the ends of several windows.
    for (int64_t due; (due = op.due()) < w && !context.failed;) {
      op.watermark(due, context);
      while (op.busy() && !context.failed) op.resume(context);
    }
  }
  if (!context.failed) op.watermark(w, context);
  if (!context.failed && in_step_[node]) op.flush(context);
}

Status OperatorGraph::watermark(int input, std::vector<int64_t> watermarks, EvalContext& context) {
  CHECK(!busy(), "a watermark is on its way");
  walk_ = Walk{input, std::move(watermarks), kNoWatermark, timed_of_[static_cast<size_t>(input)].size()};
  return resume(context);
}

void OperatorGraph::set_clock(int64_t now) {
  for (Clock* c : job_clocks_) c->set(std::max(now, c->now()));
}

void OperatorGraph::rewind_clock(int64_t now) {
  CHECK(!busy() && clock_due() == kEndOfInput, "rows wait for the clock");
  for (Clock* c : job_clocks_) c->set(now);
  for (const size_t n : clocked_) operators_[n]->rewind();
}

bool OperatorGraph::lives_by_clock(int node) const {
  return std::ranges::binary_search(clocked_, static_cast<size_t>(node));
}

int64_t OperatorGraph::clock_due() const {
  int64_t next = kEndOfInput;
  for (size_t n : clocked_) next = std::min(next, due(n));
  return next == kEndOfInput ? next : next + 1;  // a window's last millisecond has to be over
}

Status OperatorGraph::follow_clock(EvalContext& context) {
  CHECK(!busy(), "a watermark is on its way");
  const int64_t target = clock() == kEndOfInput ? kEndOfInput : clock() - 1;
  walk_ = Walk{kJobClock, std::vector(job_.nodes.size(), target), kNoWatermark, clocked_.size()};
  return resume(context);
}

Status OperatorGraph::early(EvalContext& context) {
  for (size_t n = 0; n < operators_.size(); ++n) {
    operators_[n]->early(context);
    if (context.failed) return result_row_error(n, context.failure);
  }
  context.arena.clear();
  return {};
}

void OperatorGraph::set_pairing_at_once(bool on) {
  pairing_.clear();
  for (size_t n = 0; n < job_.nodes.size() && !job_.bounded(); ++n) {
    const auto* join = job_.nodes[n].as<IntervalJoinNode>();
    if (!join || join->kind != JoinKind::inner || lives_by_clock(static_cast<int>(n))) continue;
    const std::vector<int> outputs = plain_topics_behind(job_, n);
    for (const int output : outputs) sink(output).set_rows_come_at_once(on);
    if (on && !outputs.empty()) pairing_.push_back(n);
  }
}

Status OperatorGraph::pair_at_once(EvalContext& context) {
  for (const size_t n : pairing_) {
    static_cast<IntervalJoin&>(*operators_[n]).pair_ahead(context);
    if (context.failed) return result_row_error(n, context.failure);
  }
  return {};
}

void OperatorGraph::hold_changes() {
  const std::vector<bool> merged = find_merged(job_.nodes);
  const std::vector<StepSources> steps = time_sources(job_);
  for (size_t n = 0; n < job_.nodes.size(); ++n)
    if (!merged[n] && !steps[n].feeds_timed && !steps[n].by_clock) operators_[n]->hold_changes();
}

void OperatorGraph::note_ended_inputs(const std::function<bool(int input)>& has_ended) {
  std::vector<bool> is_over;  // by node: it has given all its rows
  for (const PlanNode& node : job_.nodes) {
    const auto is_done = [&](int from) -> bool { return is_over[static_cast<size_t>(from)]; };
    if (auto* join = dynamic_cast<TableJoin*>(operators_[is_over.size()].get()))
      for (const int port : {0, 1})
        if (is_done(node.inputs[static_cast<size_t>(port)])) join->end_input(port);
    const auto* scan = node.as<ScanNode>();
    is_over.push_back(scan ? has_ended(scan->input) : keeps_lanes(node) && std::ranges::all_of(node.inputs, is_done));
  }
}

Status OperatorGraph::give_held_changes(EvalContext& context) {
  for (size_t n = 0; n < job_.nodes.size(); ++n) {
    operators_[n]->stop_holding_changes();
    operators_[n]->flush(context);
    if (context.failed) return result_row_error(n, context.failure);
  }
  context.arena.clear();
  return {};
}

std::optional<int64_t> OperatorGraph::next_step(const std::vector<size_t>& nodes) const {
  std::optional<int64_t> last;  // of the targets that lie ahead
  int64_t next = kEndOfInput;
  for (const size_t n : nodes) {
    const int64_t target = walk_->targets[n];
    if (target <= walk_->step) continue;
    last = std::max(last.value_or(target), target);
    if (!at_ease_[n] && due(n) <= target) next = std::min(next, due(n));
  }
  return last ? std::optional(std::min(next, *last)) : std::nullopt;
}

Status OperatorGraph::resume(EvalContext& context) {
  const std::vector<size_t>& nodes = walk_->input == kJobClock ? clocked_
                                                               : timed_of_[static_cast<size_t>(walk_->input)];
  auto failed_at = [&](size_t n) {
    walk_.reset();
    return result_row_error(n, context.failure);
  };
  int steps = 0;
  for (;;) {
    if (walk_->next > 0) {
      size_t n = nodes[walk_->next - 1];
      for (Operator& op = *operators_[n]; op.busy();) {
        if (ready_.rows.size() >= kReadyRowsMax || ++steps > kStepsMax) return {};
        op.resume(context);
        if (context.failed) return failed_at(n);
        context.arena.clear();
      }
    }
    if (walk_->next == nodes.size()) {
      context.arena.clear();
      const std::optional<int64_t> next = next_step(nodes);
      if (!next) break;
      CHECK(*next > walk_->step, "an operator did not release what was due", *next, walk_->step);
      walk_->step = *next, walk_->next = 0;
    }
    size_t n = nodes[walk_->next++];
    if (walk_->targets[n] != kNoWatermark) advance(n, std::min(walk_->step, walk_->targets[n]), context);
    if (context.failed) return failed_at(n);
  }
  walk_.reset();
  return {};
}

/// Names the first output that the node's rows reach.
Error OperatorGraph::result_row_error(size_t node, const std::string& why) const {
  std::vector<bool> reached(job_.nodes.size());
  reached[node] = true;
  for (size_t n = node + 1; n < job_.nodes.size(); ++n) {
    for (int input : job_.nodes[n].inputs) reached[n] = reached[n] || reached[static_cast<size_t>(input)];
    if (const auto* sink = job_.nodes[n].as<SinkNode>(); sink && reached[n])
      return Error::complete(
          ErrorCode::invalid_record, "job",
          "a result row of `" + job_.outputs[static_cast<size_t>(sink->output)].table.name + "`: " + why);
  }
  return Error::complete(ErrorCode::invalid_record, "job", "a result row: " + why);
}

void OperatorGraph::set_replaying(bool on) {
  for (const auto& op : operators_)
    if (auto* top = dynamic_cast<TopRows*>(op.get())) top->set_replaying(on);
}

void OperatorGraph::age_by(StateTtl& ttl) {
  std::vector<bool> for_windows(job_.nodes.size());  // it numbers the rows of windows, which never expire
  for (const PlanNode& node : job_.nodes)
    if (const auto* windows = node.as<WindowAggregateNode>(); windows && windows->row_number)
      for_windows[static_cast<size_t>(node.inputs[0])] = true;
  for (size_t n = 0; n < job_.nodes.size(); ++n)
    if (!for_windows[n]) ttl.add(*operators_[n]);
}

void OperatorGraph::checkpoint(StateWriter& out) const {
  for (const auto& op : operators_) op->checkpoint(out);
}

void OperatorGraph::write_back() {
  for (const auto& op : operators_) op->write_back();
}

void OperatorGraph::commit() {
  for (const auto& op : operators_) op->commit();
}

void OperatorGraph::save_gaps(StateWriter& out) const {
  for (const auto& op : operators_)
    if (const auto* windows = dynamic_cast<const WindowAggregate*>(op.get())) windows->save_gaps(out);
}

void OperatorGraph::load_gaps(StateReader* in, const Regrouped& regrouped) {
  for (size_t n = 0; n < operators_.size(); ++n)
    if (auto* windows = dynamic_cast<WindowAggregate*>(operators_[n].get()))
      windows->load_gaps(in, regrouped.contains(n) ? &regrouped.at(n) : nullptr);
}

bool OperatorGraph::has_gaps() const {
  return std::ranges::any_of(operators_, [](const auto& op) {
    const auto* windows = dynamic_cast<const WindowAggregate*>(op.get());
    return windows && windows->has_gaps();
  });
}

bool OperatorGraph::restore(StateReader& in, const CompiledJob* writer, const Regrouped& regrouped) {
  for (const auto& [node, stored] : regrouped) operators_[node]->aggregates()->expect_stored(stored);
  const size_t steps = job_.nodes.size();
  for (size_t n = 0; n < (writer ? steps : operators_.size()); ++n)
    if (!operators_[n]->restore(in)) return false;
  if (!writer) return true;
  for (const OutputPlan& o : writer->outputs) {
    if (o.is_insert()) continue;
    ReadyRows none;
    if (!SinkRows(SinkNode{}, o.table, 0, none).restore(in)) return false;
  }
  return true;
}

bool OperatorGraph::has_outgrown() const {
  for (size_t n = 0; n < bytes_max_.size(); ++n)
    if (operators_[n]->stats().state_bytes / 2 > bytes_max_[n]) return true;
  return false;
}

OperatorStats OperatorGraph::stats() const {
  OperatorStats sum;
  for (const auto& op : operators_) {
    OperatorStats one = op->stats();
    sum.late_rows += one.late_rows;
    sum.refused_rows += one.refused_rows;
    sum.late_versions += one.late_versions;
    sum.groups += one.groups;
    sum.state_bytes += one.state_bytes;
  }
  return sum;
}

}  // namespace weir::processor
