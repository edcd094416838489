#include "processor/monitor/alerting/desk/label_mismatch.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <variant>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "processor/monitor/promql/functions.h"

namespace weir::processor::monitor {
namespace {

using LabelNames = std::set<std::string>;
/// The sets of label names that occur among the series of an expression. Empty: they are not known.
using LabelShapes = std::set<LabelNames>;

bool has_series(const promql::ExprPtr& e) { return e->type == promql::Type::vector || e->type == promql::Type::range; }

/// Keeps only the `listed` names, or all others.
LabelShapes narrowed(const LabelShapes& shapes, const std::vector<std::string>& listed, bool keeps_listed) {
  LabelShapes out;
  for (LabelNames names : shapes) {
    std::erase_if(names, [&](const std::string& n) { return (std::ranges::count(listed, n) > 0) != keeps_listed; });
    out.insert(std::move(names));
  }
  return out;
}

class ShapeFinder {
 public:
  ShapeFinder(const SeriesSource& source, const SampleTimes& times) : source_(source), times_(times) {}

  LabelShapes of(const promql::ExprPtr& e) const {
    return std::visit([this](const auto& node) { return this->of_node(node); }, e->node);
  }

 private:
  static LabelShapes of_node(const promql::Number&) { return {}; }
  static LabelShapes of_node(const promql::Text&) { return {}; }
  LabelShapes of_node(const promql::Parentheses& p) const { return of(p.expr); }
  LabelShapes of_node(const promql::Sign& s) const { return of(s.expr); }
  LabelShapes of_node(const promql::Subquery& s) const { return of(s.expr); }

  LabelShapes of_node(const promql::Selector& s) const {
    const auto found = source_.find(s.matchers, times_.start_ms, times_.end_ms);
    if (!found) return {};
    LabelShapes out;
    for (const Labels& labels : *found) {
      LabelNames names;
      for (const Label& l : labels)
        if (!l.name.starts_with("__")) names.insert(l.name);
      out.insert(std::move(names));
    }
    return out;
  }

  LabelShapes of_node(const promql::Operation& o) const {
    if (has_series(o.left) == has_series(o.right)) return {};
    return of(has_series(o.left) ? o.left : o.right);
  }

  LabelShapes of_node(const promql::Call& c) const {
    const std::string_view name = c.function->name;
    const bool changes_labels = name.starts_with("label_") || name.starts_with("histogram_") ||
                                name.starts_with("absent") || name == "info";
    const auto input = std::ranges::find_if(c.args, has_series);
    return changes_labels || input == c.args.end() ? LabelShapes() : of(*input);
  }

  LabelShapes of_node(const promql::Aggregate& a) const {
    if (a.how == promql::Aggregation::count_values) return {};
    if (a.how == promql::Aggregation::topk || a.how == promql::Aggregation::bottomk) return of(a.expr);
    return narrowed(of(a.expr), a.grouping.labels, !a.grouping.without);
  }

  const SeriesSource& source_;
  const SampleTimes& times_;
};

}  // namespace

std::string label_mismatch(const promql::Operation& operation, const SeriesSource& source, const SampleTimes& times) {
  if (!has_series(operation.left) || !has_series(operation.right)) return {};
  const ShapeFinder finder(source, times);
  const promql::Matching& matching = operation.matching;
  const LabelShapes left = narrowed(finder.of(operation.left), matching.labels, matching.on);
  if (left.empty()) return {};
  const LabelShapes right = narrowed(finder.of(operation.right), matching.labels, matching.on);
  if (right.empty() || std::ranges::find_first_of(left, right) != left.end()) return {};
  std::vector<std::string> one_sided;
  std::ranges::set_symmetric_difference(*left.begin(), *right.begin(), std::back_inserter(one_sided));
  return fmt::format(
      "the two sides of `{}` have no series in common, because only one of them has `{}`; aggregate both by the same "
      "labels, or name those that they share with `on (…)`",
      promql::operator_text(operation.op), fmt::join(one_sided, "`, `"));
}

}  // namespace weir::processor::monitor
