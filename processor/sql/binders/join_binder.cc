#include "processor/sql/binders/join_binder.h"

#include <algorithm>
#include <memory>

#include "processor/functions/stamped.h"
#include "processor/sql/binders/join_conditions.h"
#include "processor/sql/binders/rank_binder.h"
#include "processor/typing/coercion.h"

namespace weir::processor {

using Role = Relation::Role;

namespace {

/// Whether at most one row of the relation has the same join keys.
bool is_unique(const Relation& r, const std::vector<ExprPtr>& join_keys, int shift) {
  auto is_joined = [&](int number) {
    return std::any_of(join_keys.begin(), join_keys.end(),
                       [&](const ExprPtr& k) { return r.key_number(*shifted(k, shift)) == number; });
  };
  return std::any_of(r.keys.begin(), r.keys.end(),
                     [&](const auto& key) { return std::all_of(key.begin(), key.end(), is_joined); });
}

/// Sets what identifies a row of the join of two tables.
void identify_rows(const Relation& left, const Relation& right, size_t left_columns, const JoinConditions& binder,
                   JoinKind kind, Relation& out) {
  const int from = left.next_key_number();
  for (size_t c = left.columns.size(); c < out.columns.size(); ++c)
    if (out.columns[c].group_key >= 0) out.columns[c].group_key += from;
  std::vector<std::vector<int>> right_keys = right.keys;
  for (auto& key : right_keys)
    for (int& number : key) number += from;
  if (is_unique(right, binder.keys[1], static_cast<int>(left_columns)) && !is_outer(kind, 1)) out.keys = left.keys;
  if (is_unique(left, binder.keys[0], 0) && !is_outer(kind, 0))
    out.keys.insert(out.keys.end(), right_keys.begin(), right_keys.end());
  for (const auto& l : left.keys) {
    for (auto pair : right_keys) {
      pair.insert(pair.end(), l.begin(), l.end());
      out.keys.push_back(std::move(pair));
    }
  }
}

/// One join on its way into the plan.
class RelationJoin {
 public:
  RelationJoin(const JoinSpec& spec, Relation left, Relation right, Catalog& catalog)
      : spec_(spec), catalog_(catalog), left_(std::move(left)), right_(std::move(right)), both_(catalog.dialect()) {
    if (spec.where && spec.kind == JoinKind::inner) {
      push_down(*spec.where, left_, right_);
      push_down(*spec.where, right_, left_);
    }
    if (!spec.subquery_names) {
      limit_side(0, left_, right_);
      limit_side(1, right_, left_);
    }
    materialize(left_, catalog_);
    materialize(right_, catalog_);
    left_columns_ = catalog_.node(left_.node).types.size();
    both_ = side_by_side(left_, right_, types_, catalog_);
  }

  Result<Relation> run() {
    if (!left_.updating && !right_.updating && !spec_.nulls_equal) {
      JoinConditions conditions(both_, left_columns_, catalog_.has_zone());
      TRY(read(both_, conditions));
      if (conditions.same_window() || (conditions.close_in_time() && gives_pairs(spec_.kind)))
        return join_in_time(conditions);
    }
    return join_tables();
  }

 private:
  void limit_side(int port, Relation& side, const Relation& other);
  Status read(const Relation& of, JoinConditions& conditions);
  void add_rest(const ExprPtr& rest);
  void guard(JoinConditions& conditions) const;
  Result<Relation> join_in_time(JoinConditions& conditions);
  Result<Relation> join_tables();

  const JoinSpec& spec_;
  Catalog& catalog_;
  Relation left_, right_, both_;
  size_t left_columns_ = 0;
  std::vector<Type> types_;
  // What the conditions leave besides keys and times:
  ExprPtr filter_;     // of an inner join: for its rows
  ExprPtr alone_[2];   // of other joins: a row on this side has no match unless it fulfils this
  ExprPtr condition_;  // of other joins: the same for a pair of rows
};

/// Lets `n = 1` in ON, or in the WHERE of an inner join, limit a ROW_NUMBER that would otherwise be refused.
void RelationJoin::limit_side(int port, Relation& side, const Relation& other) {
  const auto* rank = catalog_.node(side.node).as<WindowRankNode>();
  if (rank == nullptr || rank->windowed || rank->limit != INT64_MAX || is_outer(spec_.kind, port)) return;
  for (const ast::Expr* part : spec_.on) push_down(*part, side, other);
  if (side.filter) limit_ranks(side, catalog_);
}

/// Sorts the conditions by what an operator can use.
Status RelationJoin::read(const Relation& of, JoinConditions& conditions) {
  filter_ = condition_ = alone_[0] = alone_[1] = nullptr;
  RelationScope names(of);
  std::optional<Relation> inner, outer;
  std::optional<SubqueryScope> subquery;
  if (spec_.subquery_names) {
    const auto left_end = of.columns.begin() + static_cast<ptrdiff_t>(left_.columns.size());
    outer.emplace(of.dialect).columns.assign(of.columns.begin(), left_end);
    inner.emplace(of.dialect)
        .columns.assign(left_end + static_cast<ptrdiff_t>(*spec_.subquery_names), of.columns.end());
    subquery.emplace(*inner, *outer);
  }
  Scope& scope = subquery ? static_cast<Scope&>(*subquery) : static_cast<Scope&>(names);
  for (const ast::Expr* part : spec_.on) {
    TRY_ASSIGN(ExprPtr condition, bind_condition(*part, scope, "ON"));
    add_rest(conditions.take(condition));
  }
  for (auto [l, r] : spec_.equal)
    add_rest(conditions.take(equality(of.columns[l].expr, of.columns[left_.columns.size() + r].expr, of.dialect)));
  if (!spec_.where || spec_.kind != JoinKind::inner) return {};
  // WHERE is applied later in any case, and may speak of tables that are joined later.
  std::vector<const ast::Expr*> elsewhere;
  conjuncts(*spec_.where, elsewhere);
  RelationScope so_far(of, RelationScope::Use::try_names);
  for (const ast::Expr* part : elsewhere)
    if (auto condition = bind_condition(*part, so_far, "WHERE"); condition && !unstamped_call(*condition))
      conditions.take(*condition);
  return {};
}

void RelationJoin::add_rest(const ExprPtr& rest) {
  if (!rest) return;
  if (spec_.kind == JoinKind::inner) {
    filter_ = both(filter_, rest);
  } else if (rest->op == Op::and_) {
    for (const ExprPtr& part : rest->args) add_rest(part);
  } else if (std::vector<int> columns; collect_columns(*rest, columns), columns.empty()) {
    const bool holds = rest->op == Op::literal && !rest->null && rest->integer;
    if (!holds) alone_[0] = both(alone_[0], rest);
  } else if (const int side = side_of(*rest, static_cast<int>(left_columns_)); side >= 0) {
    alone_[side] = both(alone_[side], side == 0 ? rest : shifted(rest, -static_cast<int>(left_columns_)));
  } else {
    condition_ = both(condition_, rest);
  }
}

/// Lets rows that do not fulfil the conditions on their own side match nothing: a key of theirs becomes NULL.
void RelationJoin::guard(JoinConditions& conditions) const {
  for (int side : {0, 1}) {
    if (!alone_[side]) continue;
    if (conditions.keys[0].empty())
      for (int s : {0, 1}) conditions.keys[s].push_back(make_integer(1, kInt));
    ExprPtr& key = conditions.keys[side][0];
    key = make_call(Op::case_, key->type, {alone_[side], key, make_null(key->type)});
  }
}

/// Joins rows of the same window, or rows that are close in time.
Result<Relation> RelationJoin::join_in_time(JoinConditions& conditions) {
  if (lives_by_clock(catalog_, left_.node) != lives_by_clock(catalog_, right_.node))
    return sql_error(spec_.at, "windows over processing time cannot be joined with rows of event time");
  add_rest(conditions.give_up_unused());
  if (condition_)
    return sql_error(spec_.at,
                     std::string(gives_pairs(spec_.kind) ? "an outer join" : "a subquery of the same window") +
                         " compares columns of both sides with `=`, besides their windows or event times; "
                         "other conditions may stand in an inner join, or concern one side alone");
  guard(conditions);
  PlanNode node{{left_.node, right_.node}, {}, std::move(types_)};
  if (conditions.same_window()) {
    node.step = WindowJoinNode{spec_.kind,
                               left_columns_,
                               {conditions.window[0], conditions.window[1]},
                               {std::move(conditions.keys[0]), std::move(conditions.keys[1])}};
  } else {
    if (*conditions.lower_ms > *conditions.upper_ms)
      return sql_error(spec_.at, "no two times fulfil the condition of this join");
    node.step = IntervalJoinNode{spec_.kind,
                                 left_columns_,
                                 {std::move(conditions.keys[0]), std::move(conditions.keys[1])},
                                 {std::move(conditions.time[0]), std::move(conditions.time[1])},
                                 *conditions.lower_ms,
                                 *conditions.upper_ms,
                                 both_.dialect >= Dialect::v0_2};
  }
  Relation out = both_;
  out.windowed = true;
  out.filter = filter_;
  // The columns of a side without a match are NULL: only those of the other side tell the window, or the time.
  for (size_t c = 0; c < out.columns.size(); ++c) {
    const bool is_left = c < left_.columns.size();
    const bool may_be_null = is_outer(spec_.kind, is_left ? 1 : 0);
    if (out.columns[c].role == Role::processing_time) continue;
    if (!conditions.same_window() && !may_be_null && out.columns[c].role == Role::time) continue;
    if (!conditions.same_window() || may_be_null || (!is_left && spec_.kind == JoinKind::inner))
      out.columns[c].role = Role::plain;
  }
  out.node = catalog_.add(std::move(node));
  return out;
}

/// Joins all rows, whenever they come.
Result<Relation> RelationJoin::join_tables() {
  for (Relation* side : {&left_, &right_}) {
    if (side->updating) continue;
    side->keys.clear();
    for (Relation::Column& c : side->columns) c.group_key = -1;
  }
  Relation out = both_;
  for (size_t c = 0; c < out.columns.size(); ++c) {
    const bool is_left = c < left_.columns.size();
    out.columns[c].group_key = is_left ? left_.columns[c].group_key
                                       : right_.columns[c - left_.columns.size()].group_key;
    if (out.columns[c].role != Role::processing_time) out.columns[c].role = Role::plain;
  }
  const Relation plain = without_roles(out);
  JoinConditions conditions(plain, left_columns_);
  TRY(read(plain, conditions));
  if (gives_pairs(spec_.kind))
    identify_rows(left_, right_, left_columns_, conditions, spec_.kind, out);
  else
    out.keys = left_.keys;
  guard(conditions);
  const bool takes_back = spec_.kind != JoinKind::inner && spec_.kind != JoinKind::semi;
  out.updating = left_.updating || right_.updating || takes_back;
  out.filter = filter_;
  PlanNode node{{left_.node, right_.node}, {}, std::move(types_)};
  node.step = TableJoinNode{spec_.kind,
                            left_columns_,
                            {std::move(conditions.keys[0]), std::move(conditions.keys[1])},
                            condition_,
                            spec_.nulls_equal};
  out.node = catalog_.add(std::move(node));
  return out;
}

}  // namespace

Result<Relation> join_relations(const JoinSpec& spec, Relation left, Relation right, Catalog& catalog) {
  return RelationJoin(spec, std::move(left), std::move(right), catalog).run();
}

Result<Relation> bind_join(const ast::Join& join, const ast::Expr* where, Relation left, Relation right,
                           Catalog& catalog) {
  JoinSpec spec{join.at, static_cast<JoinKind>(join.kind)};
  spec.where = where;
  if (join.on) conjuncts(*join.on, spec.on);
  TRY_ASSIGN(spec.equal, common_columns(join, left, right));
  if (left.dialect == Dialect::v0_1)  // its state has the converted values
    for (auto [l, r] : spec.equal) make_comparable(left.columns[l].expr, right.columns[r].expr, left.dialect);
  const size_t left_size = left.columns.size();
  TRY_ASSIGN(Relation out, join_relations(spec, std::move(left), std::move(right), catalog));
  merge_common_columns(join.kind, spec.equal, left_size, out);
  return out;
}

Status filter_pairs(const ast::Join& join, size_t left_size, Relation& pairs) {
  const bool by_names = (join.natural || !join.columns.empty()) && pairs.dialect >= Dialect::v0_2;
  const bool always = !join.on || (join.on->kind == ast::ExprKind::boolean && join.on->text == "TRUE");
  if (always && !by_names) return {};
  if (join.kind != ast::JoinKind::inner)
    return sql_error(join.on ? join.on->at : join.at,
                     join.with->lateral
                         ? "a LEFT JOIN of a LATERAL subquery is ON TRUE; its own WHERE may name the tables before it"
                         : "a LEFT JOIN of UNNEST is ON TRUE; filter with WHERE");
  if (join.on) {
    RelationScope scope(pairs);
    TRY_ASSIGN(ExprPtr condition, bind_condition(*join.on, scope, "ON"));
    pairs.filter = both(pairs.filter, std::move(condition));
    return {};
  }
  Relation left(pairs.dialect);
  Relation right(pairs.dialect);
  const auto middle = pairs.columns.begin() + static_cast<ptrdiff_t>(left_size);
  left.columns.assign(pairs.columns.begin(), middle);
  right.columns.assign(middle, pairs.columns.end());
  TRY_ASSIGN(const CommonColumns common, common_columns(join, left, right));
  for (auto [l, r] : common)
    pairs.filter = both(pairs.filter, equality(left.columns[l].expr, right.columns[r].expr, left.dialect));
  merge_common_columns(join.kind, common, left_size, pairs);
  return {};
}

}  // namespace weir::processor
