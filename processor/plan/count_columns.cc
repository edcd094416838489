#include "processor/plan/count_columns.h"

#include <algorithm>

#include "processor/plan/output_shape.h"

namespace weir::processor {
namespace {

bool reads_no_column(const Expr& e) {
  std::vector<int> reads;
  collect_columns(e, reads);
  return reads.empty();
}

bool is_count(const Expr& e, const std::vector<size_t>& counts) {
  const auto counts_at = [&](size_t argument) { return is_count(*e.args[argument], counts); };
  switch (e.op) {
    case Op::column:
      return std::ranges::count(counts, static_cast<size_t>(e.column)) > 0;
    case Op::cast:
      return counts_at(0);
    case Op::add:
    case Op::sub:
      return counts_at(0) && counts_at(1);
    case Op::mul:
      return reads_no_column(*e.args[0]) ? counts_at(1) : reads_no_column(*e.args[1]) && counts_at(0);
    case Op::div:
      return reads_no_column(*e.args[1]) && counts_at(0);
    default:
      return false;
  }
}

std::vector<size_t> counts_of_node(const CompiledJob& job, int index) {
  const PlanNode& node = job.nodes[static_cast<size_t>(index)];
  std::vector<size_t> out;
  if (const auto* groups = node.as<WindowAggregateNode>()) {
    for (size_t a = 0; a < groups->aggregates.size(); ++a)
      if (groups->aggregates[a].function.find("COUNT") != std::string::npos)
        out.push_back(kFirstKeyColumn + groups->keys.size() + a);
    return out;
  }
  const auto* calc = node.as<CalcNode>();
  if (calc ? calc->where != nullptr : !node.as<SinkNode>() && !node.as<StampNode>()) return out;
  std::vector<size_t> inputs = counts_of_node(job, node.inputs[0]);
  if (!calc || calc->columns.empty()) return inputs;
  for (size_t c = 0; c < calc->columns.size(); ++c)
    if (calc->columns[c] && is_count(*calc->columns[c], inputs)) out.push_back(c);
  return out;
}

}  // namespace

std::vector<size_t> count_columns(const CompiledJob& job, size_t output) {
  const OutputShape shape = shape_of(job, output);
  if (!shape.windowed || !is_aligned(shape.window.kind)) return {};
  return counts_of_node(job, job.outputs[output].node);
}

}  // namespace weir::processor
