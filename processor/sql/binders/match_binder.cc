#include "processor/sql/binders/match_binder.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <span>

#include "processor/aggregates/function.h"
#include "processor/sql/binders/aggregate_binder.h"
#include "processor/sql/binders/window_binder.h"

namespace weir::processor {

namespace {

constexpr size_t kMatchStepsMax = 100;

Result<int> find_match_step(const MatchNode& node, const ast::Name& variable) {
  std::vector<std::string> names;
  for (const MatchNode::Step& s : node.steps) {
    if (s.name == variable.text) return static_cast<int>(names.size());
    names.push_back(s.name);
  }
  return sql_error(variable.at,
                   "`" + variable.text + "` is not a variable of the pattern" + name_hint(variable.text, names));
}

/// The names of DEFINE and MEASURES. What they ask about the rows of a match becomes a term, which is a column of the
/// node.
class MatchScope : public Scope {
 public:
  MatchScope(MatchNode& node, const Relation& in) : node_(node), columns_(in) {}
  Dialect dialect() const override { return columns_.dialect(); }

  Result<ExprPtr> resolve(const ast::Expr& e) override {
    if (e.kind == ast::ExprKind::column) return column(e);
    if (e.over || e.kind == ast::ExprKind::subquery)
      return sql_error(e.at, "MATCH_RECOGNIZE takes neither OVER nor a subquery; put it into the query around it");
    if (e.kind != ast::ExprKind::call) return ExprPtr{};
    if (e.text == "PREV" || e.text == "NEXT")
      return sql_error(e.at, e.text + " is not supported; LAST(A.price, 1) is the row before the last one of A");
    if (e.text == "CLASSIFIER" || e.text == "MATCH_NUMBER" || e.text == "CURRENT_WATERMARK")
      return sql_error(e.at, e.text + " is not supported in MATCH_RECOGNIZE");
    if (e.text == "MATCH_PROCTIME") return sql_error(e.at, "MATCH_PROCTIME() can only be a measure by itself");
    const bool navigates = e.text == "FIRST" || e.text == "LAST", is_time = e.text == "MATCH_ROWTIME";
    if (!navigates && !is_time && !is_aggregate(e)) return ExprPtr{};
    if (within_) return sql_error(e.at, e.text + " cannot stand inside FIRST, LAST or an aggregate");
    if (is_time) return add({.kind = Kind::time}, node_.time->type);
    Result<ExprPtr> out = navigates ? navigation(e) : aggregate(e);
    within_.reset();
    step_.reset();
    return out;
  }

  const std::vector<Type>& types() const { return types_; }

 private:
  using Kind = MatchNode::Term::Kind;

  Result<ExprPtr> column(const ast::Expr& e) {
    int step = MatchNode::kAllSteps;
    if (!e.qualifier.empty()) {
      TRY_ASSIGN(step, find_match_step(node_, {e.qualifier, e.at}));
    }
    ast::Expr bare;
    bare.kind = e.kind;
    bare.at = e.at;
    bare.text = e.text;
    TRY_ASSIGN(const ExprPtr value, columns_.resolve(bare));
    if (within_ && step_.value_or(step) != step)
      return sql_error(e.at, "the columns inside FIRST, LAST or an aggregate belong to one variable of the pattern");
    if (within_) step_ = step;
    return held(value, step);
  }

  /// The value as the rows of a match hold it: inside an aggregate, that of each row, and otherwise that of one.
  ExprPtr held(const ExprPtr& value, int step) {
    if (value->op == Op::row) {
      const ExprPtr present = held(value->args[0], step);
      std::vector<ExprPtr> fields;
      for (size_t f = 1; f < value->args.size(); ++f) fields.push_back(held(value->args[f], step));
      return make_row(present, value->names, std::move(fields));
    }
    const auto known = std::ranges::find_if(node_.values, [&](const ExprPtr& v) { return same_expr(*v, *value); });
    MatchNode::Term term = within_.value_or(MatchNode::Term{});
    term.step = step;
    term.value = static_cast<int>(known - node_.values.begin());
    if (known == node_.values.end()) node_.values.push_back(value);
    return make_column_of(*value, term.kind == Kind::aggregate ? term.value : add(term, value->type)->column);
  }

  /// FIRST(value [, rows]) and LAST(value [, rows])
  Result<ExprPtr> navigation(const ast::Expr& e) {
    MatchNode::Term term{.kind = e.text == "FIRST" ? Kind::first : Kind::last};
    bool fits = e.args.size() == 1;
    if (e.args.size() == 2 && e.args[1]->kind == ast::ExprKind::integer) {
      const std::string& digits = e.args[1]->text;
      fits = std::from_chars(digits.data(), digits.data() + digits.size(), term.offset).ec == std::errc();
    }
    if (!fits || term.offset < 0 || e.distinct || e.filter)
      return sql_error(e.at, e.text + " takes a value and perhaps a number of rows: " + e.text + "(A.price, 1)");
    within_ = term;
    return bind_expr(*e.args[0], *this);
  }

  Result<ExprPtr> aggregate(const ast::Expr& e) {
    if (e.distinct || e.filter || find_aggregate(e.text)->only_over)
      return sql_error(e.at, "MATCH_RECOGNIZE takes the aggregates of GROUP BY, without DISTINCT and FILTER");
    MatchNode::Term term{.kind = Kind::aggregate};
    within_ = term;
    TRY_ASSIGN(term.aggregate, bind_aggregate(e, *this));
    term.step = step_.value_or(MatchNode::kAllSteps);
    return add(term, term.aggregate.type);
  }

  ExprPtr add(const MatchNode::Term& term, Type type) {
    const auto known = std::ranges::find_if(node_.terms, [&](const MatchNode::Term& t) {
      return t.kind == term.kind && t.kind != Kind::aggregate && t.step == term.step && t.offset == term.offset &&
             t.value == term.value;
    });
    ExprPtr column = make_column(static_cast<int>(known - node_.terms.begin()), type);
    if (known != node_.terms.end()) return column;
    node_.terms.push_back(term);
    types_.push_back(type);
    return column;
  }

  MatchNode& node_;
  RelationScope columns_;
  std::vector<Type> types_;                // Each term has one.
  std::optional<MatchNode::Term> within_;  // the call whose argument is being bound
  std::optional<int> step_;                // The columns in that argument so far belong to this step.
};

/// Refuses the patterns that Flink does, so that a script gives the same rows on both.
Status bind_match_steps(const ast::Match& match, MatchNode& node) {
  if (match.pattern.size() > kMatchStepsMax)
    return sql_error(match.at, "a pattern has at most " + std::to_string(kMatchStepsMax) + " variables");
  for (const ast::Match::Variable& v : match.pattern) {
    const std::string name = "`" + v.name.text + "`";
    if (find_match_step(node, v.name))
      return sql_error(v.name.at, name + " is in the pattern twice; define another variable with the same condition");
    if (v.min == 0 && v.max == 1 && v.reluctant) return sql_error(v.name.at, "`??` is not supported; `?` is");
    if (v.min == 0 && !node.steps.empty() && node.steps.back().greedy)
      return sql_error(v.name.at, name + " may have no rows, so the quantifier before it has to be reluctant: `+?`");
    node.steps.push_back({v.name.text, v.min, v.max, !v.reluctant && v.min != v.max && v.max > 1});
  }
  const ast::Name& last = match.pattern.back().name;
  if (std::ranges::all_of(node.steps, [](const MatchNode::Step& s) { return s.min == 0; }))
    return sql_error(last.at, "the pattern could match no rows at all; let one of its variables take at least one");
  if (node.steps.back().greedy)
    return sql_error(last.at, "a pattern cannot end with a greedy quantifier; add a variable for the row behind `" +
                                  last.text + "`, or make it reluctant with `?`");
  node.skip = match.past_last_row ? MatchNode::Skip::past_last_row : MatchNode::Skip::to_next_row;
  if (match.skip_to) {
    node.skip = match.to_first ? MatchNode::Skip::to_first : MatchNode::Skip::to_last;
    TRY_ASSIGN(node.skip_step, find_match_step(node, *match.skip_to));
  }
  if (!match.within) return {};
  if (match.within->kind != ast::ExprKind::interval || match.within->number <= 0)
    return sql_error(match.within->at, "WITHIN takes an interval of days or less: WITHIN INTERVAL '10' MINUTE");
  node.within_ms = match.within->number;
  return {};
}

Status bind_match_order(const ast::Match& match, Relation& in, MatchNode& node, Catalog& catalog) {
  RelationScope scope(in);
  const ast::Expr& first = *match.order_by[0].expr;
  if (in.updating) return sql_error(match.at, "the rows of this table change, which MATCH_RECOGNIZE cannot follow");
  if (first.kind != ast::ExprKind::column || match.order_by[0].descending)
    return sql_error(first.at, "ORDER BY of MATCH_RECOGNIZE begins with the event time, ascending");
  TRY_ASSIGN(const Relation::Column* time, scope.find(first));
  TRY(check_time({first.text, first.at}, time, in, catalog));
  apply_filter(in, catalog);
  node.time = window_time(*time, in, catalog);
  for (const ast::SortKey& key : std::span(match.order_by).subspan(1)) {
    TRY_ASSIGN(ExprPtr value, bind_expr(*key.expr, scope));
    if (value->type.kind == TypeKind::row)
      return sql_error(key.expr->at, "ORDER BY takes the fields of a ROW, not the ROW");
    node.order_by.push_back({std::move(value), key.descending, key.nulls_first.value_or(!key.descending)});
  }
  for (const ast::ExprPtr& column : match.partition_by) {
    if (column->kind != ast::ExprKind::column || !column->qualifier.empty())
      return sql_error(column->at, "PARTITION BY of MATCH_RECOGNIZE takes names of columns; compute others in a view");
    TRY_ASSIGN(const ExprPtr value, bind_expr(*column, scope));
    collect_values(value, node.partition_by);
  }
  return {};
}

}  // namespace

Result<Relation> bind_match(const ast::Match& match, Relation in, Catalog& catalog) {
  MatchNode node;
  TRY(bind_match_order(match, in, node, catalog));
  TRY(bind_match_steps(match, node));
  MatchScope scope(node, in);
  for (const auto& [variable, condition] : match.definitions) {
    TRY_ASSIGN(const int step, find_match_step(node, variable));
    ExprPtr& bound = node.steps[static_cast<size_t>(step)].condition;
    if (bound) return sql_error(variable.at, "`" + variable.text + "` is defined twice");
    TRY_ASSIGN(bound, bind_condition(*condition, scope, "DEFINE"));
  }
  Relation out(in.dialect);
  for (const ast::ExprPtr& column : match.partition_by) {
    TRY_ASSIGN(ExprPtr value, bind_expr(*column, scope));
    out.columns.push_back({column->text, std::move(value), Relation::Role::plain, column->at});
  }
  for (const auto& [name, measure] : match.measures) {
    if (std::ranges::count(out.columns, name.text, &Relation::Column::name) > 0)
      return sql_error(name.at, "MATCH_RECOGNIZE gives a column `" + name.text + "` already; choose another name");
    Relation::Column column{name.text, make_null(kTimestampLtz3), Relation::Role::processing_time, name.at};
    const auto is_call = [&e = *measure](const char* f) { return e.kind == ast::ExprKind::call && e.text == f; };
    if (!is_call("MATCH_PROCTIME")) {
      TRY_ASSIGN(column.expr, bind_expr(*measure, scope));
      column.role = is_call("MATCH_ROWTIME") ? Relation::Role::time : Relation::Role::plain;
    }
    out.columns.push_back(std::move(column));
  }
  if (out.columns.empty()) return sql_error(match.at, "MATCH_RECOGNIZE gives no columns; add MEASURES value AS name");
  out.windowed = true;
  out.node = catalog.add({{in.node}, std::move(node), scope.types()});
  return out;
}

}  // namespace weir::processor
