#include "processor/monitor/promql/checker.h"

#include <re2/re2.h>

#include <algorithm>

#include "processor/monitor/promql/functions.h"
#include "processor/monitor/promql/lexer.h"

namespace weir::processor::promql {

namespace {

std::string in_backquotes(std::string_view name) { return "`" + std::string(name) + "`"; }

class Checker {
 public:
  explicit Checker(std::string_view query) : query_(query) {}

  Status run(Expr& e) {
    return std::visit([&](auto& node) { return check(e, node); }, e.node);
  }

 private:
  /// In instructions of RE2. Compiling them takes time and memory that no deadline can interrupt.
  static constexpr int kPatternCost = 1000, kPatternCostMax = 2'000'000;

  Error wrong(const Expr& e, std::string message) const { return error_at(query_, e.at, std::move(message)); }

  Status expect(Expr& e, Type type, std::string_view where) {
    TRY(run(e));
    if (e.type == type) return {};
    std::string hint;
    if (type == Type::range && e.type == Type::vector)
      hint = std::holds_alternative<Selector>(e.node) ? "; a range follows in brackets, such as [5m]"
                                                      : "; a subquery follows in brackets, such as [5m:]";
    if (type == Type::vector && e.type == Type::range)
      hint = "; leave the range out, or put rate or avg_over_time around";
    if (type == Type::vector && e.type == Type::scalar) hint = "; put vector(…) around";
    if (type == Type::scalar && e.type == Type::vector) hint = "; put scalar(…) around";
    return wrong(e, std::string(where) + " needs a value of type " + std::string(type_name(type)) +
                        ", and this is of type " + std::string(type_name(e.type)) + hint);
  }

  Status check(Expr& e, Number&) {
    e.type = Type::scalar;
    e.fixed = true;
    return {};
  }

  Status check(Expr& e, Text&) {
    e.type = Type::string;
    e.fixed = true;
    return {};
  }

  Status check(Expr& e, Selector& s) {
    bool selective = !s.name.empty();
    for (const LabelMatcher& m : s.matchers) {
      bool by_pattern = m.kind == LabelMatcher::Kind::matches || m.kind == LabelMatcher::Kind::not_matches;
      re2::RE2 pattern(by_pattern ? m.value : "", re2::RE2::Quiet);
      if (!pattern.ok()) return wrong(e, in_backquotes(m.value) + " is not a regular expression: " + pattern.error());
      if (by_pattern) pattern_cost_ += kPatternCost + pattern.ProgramSize();
      if (pattern_cost_ > kPatternCostMax)
        return wrong(e, "the regular expressions of the query are too many or too large; use fewer or simpler ones");
      bool equal = by_pattern ? re2::RE2::FullMatch("", pattern) : m.value.empty();
      bool negated = m.kind == LabelMatcher::Kind::not_equal || m.kind == LabelMatcher::Kind::not_matches;
      if (equal == negated) selective = true;
      if (!s.name.empty() && m.name == kMetricName && &m != &s.matchers.back())
        return wrong(e, "the metric's name is given twice, before the braces and as __name__");
    }
    if (!selective) return wrong(e, "this would select every series; name a metric or give a label a value");
    e.type = s.range_ms > 0 ? Type::range : Type::vector;
    e.fixed = s.shift.at != TimeShift::At::step;
    return {};
  }

  Status check(Expr& e, Subquery& s) {
    TRY(expect(*s.expr, Type::vector, "a subquery"));
    e.type = Type::range;
    e.fixed = s.shift.at != TimeShift::At::step;
    return {};
  }

  Status check(Expr& e, Parentheses& p) {
    TRY(run(*p.expr));
    e.type = p.expr->type;
    e.fixed = p.expr->fixed;
    return {};
  }

  Status check(Expr& e, Sign& s) {
    TRY(run(*s.expr));
    if (s.expr->type != Type::scalar && s.expr->type != Type::vector)
      return wrong(e, "a value of type " + std::string(type_name(s.expr->type)) + " has no sign");
    e.type = s.expr->type;
    e.fixed = s.expr->fixed;
    return {};
  }

  Status check(Expr& e, Operation& o) {
    std::string name = in_backquotes(operator_text(o.op));
    for (Expr* side : {o.left.get(), o.right.get()}) {
      TRY(run(*side));
      if (side->type != Type::scalar && side->type != Type::vector)
        return wrong(*side, name + " combines instant vectors and scalars, and this is of type " +
                                std::string(type_name(side->type)));
    }
    bool vectors = o.left->type == Type::vector && o.right->type == Type::vector;
    bool scalars = o.left->type == Type::scalar && o.right->type == Type::scalar;
    Matching& m = o.matching;
    if (o.returns_bool && !is_comparison(o.op)) return wrong(e, "`bool` only follows a comparison, not " + name);
    if (is_comparison(o.op) && scalars && !o.returns_bool)
      return wrong(e, "a comparison of two scalars needs `bool`: " + std::string(operator_text(o.op)) + " bool");
    if (is_set_operation(o.op) && !vectors) return wrong(e, name + " combines two instant vectors, not scalars");
    if (is_set_operation(o.op) && m.group != Matching::Group::none)
      return wrong(e, name + " needs no group_left or group_right: any number of series may match");
    if (!vectors && !m.labels.empty()) return wrong(e, "`on` and `ignoring` are for operations of two instant vectors");
    std::sort(m.labels.begin(), m.labels.end());
    for (const std::string& label : m.include)
      if (m.on && std::ranges::binary_search(m.labels, label))
        return wrong(e, "the label " + in_backquotes(label) + " is in `on`, so it needs no group_left or group_right");
    e.type = scalars ? Type::scalar : Type::vector;
    e.fixed = o.left->fixed && o.right->fixed;
    return {};
  }

  Status check(Expr& e, Call& c) {
    const Function& f = *c.function;
    std::string name = in_backquotes(f.name);
    if (c.args.size() < f.args_min || (c.args.size() > f.args.size() && !f.repeats)) {
      std::string wanted = std::to_string(f.args_min);
      if (f.repeats)
        wanted += " or more";
      else if (f.args.size() != f.args_min)
        wanted += " to " + std::to_string(f.args.size());
      return wrong(e, name + " takes " + wanted + (wanted == "1" ? " argument" : " arguments") + ", and got " +
                          std::to_string(c.args.size()));
    }
    e.type = f.returns;
    e.fixed = !f.uses_time;
    for (size_t i = 0; i < c.args.size(); ++i) {
      TRY(expect(*c.args[i], f.args[std::min(i, f.args.size() - 1)], name));
      e.fixed = e.fixed && c.args[i]->fixed;
    }
    return {};
  }

  Status check(Expr& e, Aggregate& a) {
    std::string name = in_backquotes(aggregation_text(a.how));
    TRY(expect(*a.expr, Type::vector, name));
    e.type = Type::vector;
    e.fixed = a.expr->fixed;
    if (a.parameter) {
      TRY(expect(*a.parameter, a.how == Aggregation::count_values ? Type::string : Type::scalar, name));
      e.fixed = e.fixed && a.parameter->fixed;
    }
    std::sort(a.grouping.labels.begin(), a.grouping.labels.end());
    return {};
  }

  std::string_view query_;
  int pattern_cost_ = 0;
};

}  // namespace

std::string_view type_name(Type type) {
  switch (type) {
    case Type::scalar:
      return "scalar";
    case Type::vector:
      return "instant vector";
    case Type::range:
      return "range vector";
    case Type::string:
      return "string";
  }
  return "";
}

const Expr& without_parentheses(const Expr& e) {
  const Expr* inside = &e;
  while (const auto* p = std::get_if<Parentheses>(&inside->node)) inside = p->expr.get();
  return *inside;
}

Status check(std::string_view query, Expr& e) { return Checker(query).run(e); }

}  // namespace weir::processor::promql
