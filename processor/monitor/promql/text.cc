#include <algorithm>

#include "base/text/duration.h"
#include "processor/monitor/promql/ast.h"
#include "processor/monitor/promql/functions.h"
#include "processor/monitor/promql/value_text.h"
#include "processor/monitor/series/labels.h"

namespace weir::processor::promql {

namespace {

std::string list(const std::vector<std::string>& names) {
  std::string out = "(";
  for (const std::string& name : names) out += (out.size() > 1 ? ", " : "") + label_name_text(name);
  return out + ")";
}

std::string shift_text(const TimeShift& shift) {
  std::string out;
  if (shift.at == TimeShift::At::start) out += " @ start()";
  if (shift.at == TimeShift::At::end) out += " @ end()";
  if (shift.at == TimeShift::At::time) out += " @ " + number_text(static_cast<double>(shift.at_ms) / 1000);
  if (shift.offset_ms > 0) out += " offset " + duration_text(shift.offset_ms);
  if (shift.offset_ms < 0) out += " offset -" + duration_text(-shift.offset_ms);
  return out;
}

std::string text(const Number& n) { return number_text(n.value); }
std::string text(const Text& t) { return quoted_text(t.value); }

std::string text(const Selector& s) {
  std::vector<std::string> matchers;
  for (const LabelMatcher& m : s.matchers)
    if (m.name != kMetricName || m.kind != LabelMatcher::Kind::equal || s.name.empty())
      matchers.push_back(matcher_text(m));
  std::sort(matchers.begin(), matchers.end());
  std::string out = s.name;
  for (size_t i = 0; i < matchers.size(); ++i) out += (i == 0 ? "{" : ",") + matchers[i];
  if (!matchers.empty()) out += "}";
  if (s.range_ms > 0) out += "[" + duration_text(s.range_ms) + "]";
  return out + shift_text(s.shift);
}

std::string text(const Subquery& s) {
  return to_text(*s.expr) + "[" + duration_text(s.range_ms) + ":" + (s.step_ms > 0 ? duration_text(s.step_ms) : "") +
         "]" + shift_text(s.shift);
}

std::string text(const Parentheses& p) { return "(" + to_text(*p.expr) + ")"; }
std::string text(const Sign& s) { return (s.negative ? "-" : "+") + to_text(*s.expr); }

std::string text(const Operation& o) {
  std::string out = to_text(*o.left) + " " + std::string(operator_text(o.op)) + (o.returns_bool ? " bool" : "");
  const Matching& m = o.matching;
  bool grouped = m.group != Matching::Group::none;
  if (m.on || grouped || !m.labels.empty()) out += (m.on ? " on " : " ignoring ") + list(m.labels);
  if (grouped) out += (m.group == Matching::Group::left ? " group_left " : " group_right ") + list(m.include);
  return out + " " + to_text(*o.right);
}

std::string text(const Call& c) {
  std::string out = std::string(c.function->name) + "(";
  for (size_t i = 0; i < c.args.size(); ++i) out += (i > 0 ? ", " : "") + to_text(*c.args[i]);
  return out + ")";
}

std::string text(const Aggregate& a) {
  std::string out(aggregation_text(a.how));
  const Grouping& g = a.grouping;
  if (g.without) out += " without " + list(g.labels) + " ";
  if (!g.without && !g.labels.empty()) out += " by " + list(g.labels) + " ";
  return out + "(" + (a.parameter ? to_text(*a.parameter) + ", " : "") + to_text(*a.expr) + ")";
}

}  // namespace

std::string to_text(const Expr& e) {
  return std::visit([](const auto& node) { return text(node); }, e.node);
}

}  // namespace weir::processor::promql
