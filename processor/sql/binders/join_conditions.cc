#include "processor/sql/binders/join_conditions.h"

#include "processor/functions/stamped.h"
#include "processor/typing/coercion.h"
#include "processor/typing/mixed_times.h"

#include <algorithm>

namespace weir::processor {

using Role = Relation::Role;

ExprPtr shifted(const ExprPtr& e, int by, int from) {
  auto out = std::make_shared<Expr>(*e);
  if (out->op == Op::column && out->column >= from) out->column += by;
  for (ExprPtr& a : out->args) a = shifted(a, by, from);
  return out;
}

int side_of(const Expr& e, int left_columns) {
  std::vector<int> columns;
  collect_columns(e, columns);
  if (columns.empty()) return -1;
  auto is_left = [&](int c) { return c < left_columns; };
  if (std::all_of(columns.begin(), columns.end(), is_left)) return 0;
  return std::none_of(columns.begin(), columns.end(), is_left) ? 1 : -1;
}

JoinConditions::JoinConditions(const Relation& both, size_t left_columns, bool zoned)
    : left_columns_(static_cast<int>(left_columns)), zoned_(zoned), dialect_(both.dialect) {
  for (const Relation::Column& c : both.columns)
    if (c.role != Role::plain && c.expr->op == Op::column) roles_.emplace(c.expr->column, c.role);
}

ExprPtr JoinConditions::take(const ExprPtr& condition) {
  if (condition->op == Op::and_) {
    ExprPtr rest;
    for (const ExprPtr& part : condition->args) rest = both(std::move(rest), take(part));
    return rest;
  }
  return take_equality(*condition) || take_times(condition) ? nullptr : condition;
}

Role JoinConditions::role_of(const Expr& e) const {
  const auto known = roles_.find(e.column);
  return known == roles_.end() ? Role::plain : known->second;
}

bool JoinConditions::take_equality(const Expr& condition) {
  if (condition.op != Op::eq) return false;
  ExprPtr a = condition.args[0], b = condition.args[1];
  if (side_of(*a, left_columns_) == 1) std::swap(a, b);
  if (side_of(*a, left_columns_) != 0 || side_of(*b, left_columns_) != 1) return false;
  Role role = role_of(*a);
  ExprPtr right = shifted(b, -left_columns_);
  const bool start = role == Role::window_start;
  const bool is_first = !(start ? starts_ : ends_) || dialect_ == Dialect::v0_1;  // a further pair is a key
  if (role == role_of(*b) && (start || role == Role::window_end) && is_first) {
    (start ? window[0].start : window[0].end) = a->column;
    (start ? window[1].start : window[1].end) = right->column;
    (start ? starts_ : ends_) = true;
    return true;
  }
  if (role == Role::time && role_of(*b) == Role::time) return false;
  keys[0].push_back(std::move(a));
  keys[1].push_back(std::move(right));
  return true;
}

JoinConditions::Moment JoinConditions::moment_of(const ExprPtr& e) const {
  if (e->op == Op::cast) {  // one to DATE, to whole seconds or into a time zone gives another moment
    const bool moves = zoned_ && e->type.is_instant() != e->args[0]->type.is_instant() && dialect_ >= Dialect::v0_2;
    return e->type.is_any_timestamp() && e->type.precision >= 3 && !moves ? moment_of(e->args[0]) : Moment{};
  }
  // The end of a window is the time of its rows, too: they come one millisecond before it.
  if (e->op == Op::column && (role_of(*e) == Role::time || role_of(*e) == Role::window_end))
    return {e->column < left_columns_ ? 0 : 1, e, 0};
  bool shift = (e->op == Op::add || e->op == Op::sub) && e->args[1]->op == Op::literal &&
               e->args[1]->type.kind == TypeKind::interval;
  if (!shift) return {};
  Moment m = moment_of(e->args[0]);
  m.plus_ms += e->op == Op::add ? e->args[1]->integer : -e->args[1]->integer;
  return m;
}

bool JoinConditions::take_times(const ExprPtr& condition) {
  Op op = condition->op;
  if (op != Op::eq && op != Op::lt && op != Op::le && op != Op::gt && op != Op::ge) return false;
  Moment a = moment_of(condition->args[0]), b = moment_of(condition->args[1]);
  if (a.side < 0 || b.side < 0 || a.side == b.side) return false;
  // left + x op right + y says: left - right op y - x.
  int64_t distance = b.plus_ms - a.plus_ms;
  if (a.side == 1) {
    distance = -distance;
    op = op == Op::lt ? Op::gt : op == Op::le ? Op::ge : op == Op::gt ? Op::lt : op == Op::ge ? Op::le : op;
    std::swap(a, b);
  }
  // A side may have several event times, and both bounds have to speak of the same two.
  const bool others = time[0] &&
                      (time[0]->column != a.column->column || time[1]->column != b.column->column - left_columns_);
  if (others && dialect_ >= Dialect::v0_2) return false;
  on_times_ = both(on_times_, condition);
  if (op != Op::lt && op != Op::le) lower_ms = std::max(lower_ms.value_or(INT64_MIN), distance + (op == Op::gt));
  if (op != Op::gt && op != Op::ge) upper_ms = std::min(upper_ms.value_or(INT64_MAX), distance - (op == Op::lt));
  time[0] = a.column;
  time[1] = shifted(b.column, -left_columns_);
  return true;
}

ExprPtr JoinConditions::give_up_unused() {
  if (dialect_ == Dialect::v0_1) return nullptr;
  if (same_window()) return on_times_;
  for (const size_t side : {0, 1}) {
    if (starts_) keys[side].push_back(make_column(window[side].start, kTimestamp3));
    if (ends_) keys[side].push_back(make_column(window[side].end, kTimestamp3));
  }
  return nullptr;
}

Result<CommonColumns> common_columns(const ast::Join& join, const Relation& left, const Relation& right) {
  const RelationScope on_left(left);
  const RelationScope on_right(right);
  std::vector<ast::Name> names = join.columns;
  for (const Relation::Column& c : left.columns)
    if (join.natural && !c.hidden) names.push_back({c.name, join.at});
  CommonColumns out;
  for (const ast::Name& name : names) {
    ast::Expr column;
    column.kind = ast::ExprKind::column, column.at = name.at, column.text = name.text;
    if (join.natural && !on_right.has(column)) continue;
    TRY_ASSIGN(const Relation::Column* l, on_left.find(column));
    TRY_ASSIGN(const Relation::Column* r, on_right.find(column));
    if (ExprPtr a = l->expr, b = r->expr; !make_comparable(a, b, left.dialect))
      return type_mismatch(name.at, "compare", l->expr->type, r->expr->type);
    out.emplace_back(static_cast<size_t>(l - left.columns.data()), static_cast<size_t>(r - right.columns.data()));
  }
  return out;
}

ExprPtr equality(ExprPtr a, ExprPtr b, Dialect dialect) {
  align_time_keys(a, b, Comparison::equality, dialect);
  make_comparable(a, b, dialect);
  return make_call(Op::eq, kBoolean, {std::move(a), std::move(b)});
}

void merge_common_columns(ast::JoinKind kind, const CommonColumns& common, size_t left_size, Relation& joined) {
  // In a released script, the merged column takes the place and the table of the one on the left.
  const bool replaces = joined.dialect == Dialect::v0_1;
  std::vector<Relation::Column> columns;
  std::vector<bool> replaced(joined.columns.size());
  for (const auto& [l, r] : common) {
    Relation::Column& a = joined.columns[l];
    Relation::Column& b = joined.columns[left_size + r];
    Relation::Column& merged = columns.emplace_back(a);
    std::vector<ExprPtr> values{a.expr, b.expr};
    make_comparable(values[0], values[1], joined.dialect);
    merged.expr = values[kind == ast::JoinKind::right ? 1 : 0];
    if (kind == ast::JoinKind::right) merged.group_key = b.group_key;
    if (kind == ast::JoinKind::full) {
      const Type type = replaces ? values[0]->type : *common_type(values[0]->type, values[1]->type, joined.dialect);
      merged.expr = make_call(Op::coalesce, type, values), merged.group_key = -1;
    }
    if (!replaces) merged.table.clear();
    merged.hidden = false;
    a.hidden = b.hidden = true;
    replaced[l] = replaces;
  }
  for (size_t c = 0; c < replaced.size(); ++c)
    if (!replaced[c]) columns.push_back(std::move(joined.columns[c]));
  joined.columns = std::move(columns);
}

void push_down(const ast::Expr& where, Relation& side, const Relation& other) {
  std::vector<const ast::Expr*> parts;
  conjuncts(where, parts);
  RelationScope scope(side, RelationScope::Use::try_names), elsewhere(other, RelationScope::Use::try_names);
  for (const ast::Expr* part : parts) {
    Result<ExprPtr> condition = bind_condition(*part, scope, "WHERE");
    if (condition && unstamped_call(*condition)) continue;  // it would be drawn twice
    // A name without its table that both sides have is ambiguous, which WHERE itself will report.
    if (condition && !bind_condition(*part, elsewhere, "WHERE")) side.filter = both(side.filter, std::move(*condition));
  }
}

Relation side_by_side(Relation& left, Relation& right, std::vector<Type>& types, const Catalog& catalog) {
  Relation out(left.dialect);
  int next = 0;
  for (Relation* side : {&left, &right}) {
    for (Relation::Column& c : side->columns) {
      c.expr = over_columns(c.expr, next);
      out.columns.push_back(c);
    }
    const std::vector<Type>& more = catalog.node(side->node).types;
    types.insert(types.end(), more.begin(), more.end());
  }
  return out;
}

ExprPtr null_unless(const ExprPtr& condition, const ExprPtr& value) {
  if (value->op != Op::row) return make_call(Op::case_, value->type, {condition, value, make_null(value->type)});
  std::vector<ExprPtr> parts;
  for (const ExprPtr& part : value->args) parts.push_back(null_unless(condition, part));
  return make_row(parts[0], value->names, {parts.begin() + 1, parts.end()});
}

Relation without_roles(Relation r) {
  for (Relation::Column& c : r.columns) c.role = Role::plain;
  return r;
}

}  // namespace weir::processor
