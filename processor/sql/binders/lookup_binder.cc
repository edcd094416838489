#include "processor/sql/binders/lookup_binder.h"

#include <algorithm>

#include "processor/expr/text.h"
#include "processor/functions/stamped.h"
#include "processor/sql/binders/join_conditions.h"
#include "processor/sql/binders/type_binder.h"
#include "processor/sql/options/file_table.h"
#include "processor/sql/options/table_options.h"
#include "processor/typing/coercion.h"
#include "processor/typing/exact_types.h"

namespace weir::processor {

namespace {

constexpr int64_t kLookupRetriesMax = 1000, kLookupDelayMsMax = 3'600'000;

/// Applies the retries of the hint LOOKUP. Its other options cannot change the rows.
Status apply_lookup_hint(const std::vector<ast::Option>& hint, LookupNode& step) {
  const std::vector<std::string> names{"table",   "async",           "output-mode",    "capacity",    "timeout",
                                       "shuffle", "retry-predicate", "retry-strategy", "fixed-delay", "max-attempts"};
  int of_retries = 0;
  for (const ast::Option& o : hint) {
    const auto expect = [&](bool holds, const std::string& what) {
      ++of_retries;
      return holds ? Status() : sql_error(o.value_at, "'" + o.key + "' must be " + what);
    };
    if (std::ranges::count(names, o.key) == 0)
      return sql_error(o.key_at, "the hint LOOKUP has no option '" + o.key + "'" + name_hint(o.key, names));
    if (o.key == "retry-predicate") TRY(expect(equals_ignore_case(o.value, "lookup_miss"), "'lookup_miss'"));
    if (o.key == "retry-strategy") TRY(expect(equals_ignore_case(o.value, "fixed_delay"), "'fixed_delay'"));
    if (o.key == "fixed-delay") {
      step.retry_delay_ms = parse_duration_ms(o.value).value_or(-1);
      TRY(expect(step.retry_delay_ms >= 0 && step.retry_delay_ms <= kLookupDelayMsMax, "a duration of up to '1 h'"));
    } else if (o.key == "max-attempts") {
      step.retries = parse_int(o.value).value_or(0);
      TRY(expect(step.retries > 0 && step.retries <= kLookupRetriesMax,
                 "a number from 1 to " + std::to_string(kLookupRetriesMax)));
    }
  }
  if (of_retries == 0 || of_retries == 4) return {};
  return sql_error(hint[0].key_at,
                   "retries need all of 'retry-predicate', 'retry-strategy', 'fixed-delay' and 'max-attempts'");
}

/// Makes keys of the parts `column of the table = value`, and returns what has still to be tested; null if nothing.
ExprPtr take_lookup_keys(const ExprPtr& condition, LookupNode& step) {
  if (condition->op == Op::and_) {
    ExprPtr rest;
    for (const ExprPtr& part : condition->args) rest = both(std::move(rest), take_lookup_keys(part, step));
    return rest;
  }
  const int first = static_cast<int>(step.left_columns);
  const auto is_exact = [](Type t) { return t.is_integer() || t.is_decimal(); };
  for (size_t side = 0; condition->op == Op::eq && side < 2; ++side) {
    const ExprPtr &compared = condition->args[side], &value = condition->args[1 - side];
    const bool widened = compared->op == Op::cast && is_exact(compared->type) && is_exact(compared->args[0]->type) &&
                         is_assignable(compared->args[0]->type, compared->type);
    const Expr& column = widened ? *compared->args[0] : *compared;
    const auto index = static_cast<size_t>(column.column - first);
    std::vector<int> read;
    collect_columns(*value, read);
    if (column.op != Op::column || index >= step.table->columns.size() ||
        std::ranges::count(step.key_columns, index) > 0 || std::ranges::any_of(read, [&](int c) { return c >= first; }))
      continue;
    const Result<ExprPtr> key = exact_cast(value, column.type, true, {});
    if (!key) continue;
    step.keys.push_back(*key);
    step.key_columns.push_back(index);
    return *key == value ? nullptr : condition;  // the cast may have changed the value
  }
  return condition;
}

bool finds_one_row(const LookupNode& step) {
  const Table& table = *step.table;
  return !table.primary_key.empty() && std::ranges::all_of(table.primary_key, [&](const std::string& name) {
    return std::ranges::any_of(step.key_columns, [&](size_t c) { return table.columns[c].name == name; });
  });
}

/// The database table or the files whose rows these are; null if there is none.
const Table* database_table(const Relation& rows, const Catalog& catalog) {
  const PlanNode* node = &catalog.node(rows.node);
  if (node->as<LatestNode>()) node = &catalog.node(node->inputs[0]);
  const auto* scan = node->as<ScanNode>();
  return scan && catalog.table(scan->input).outside ? &catalog.table(scan->input) : nullptr;
}

}  // namespace

Result<Relation> bind_lookup_join(const ast::Join& join, const ast::Expr* where, Relation left, const Relation& right,
                                  Catalog& catalog) {
  const Table* table = database_table(right, catalog);
  if (!table)
    return sql_error(join.with->as_of->at,
                     "only the plain rows of a table with 'connector' = 'jdbc' or 'filesystem' can be looked up as of "
                     "the processing time; join "
                     "others as of an event time, or without FOR SYSTEM_TIME AS OF");
  TRY(require_journal(left.dialect, join.at, "a lookup join"));
  const auto read = std::make_shared<Table>(*table);
  read->upsert = false;
  read->key_format.reset();  // these are for writing
  if (read->has_files()) plan_file_records(*read);
  LookupNode step{read, join.kind == ast::JoinKind::left};
  TRY(apply_lookup_hint(join.with->lookup_hint, step));
  TRY_ASSIGN(const CommonColumns common, common_columns(join, left, right));
  if (where) push_down(*where, left, right);
  materialize(left, catalog);
  std::vector<Type> types = catalog.node(left.node).types;
  const auto first = static_cast<int>(step.left_columns = types.size());
  for (const Type type : table->value_types()) types.push_back(type);
  const ExprPtr found = make_column(static_cast<int>(types.size()), kBoolean);
  types.push_back(kBoolean);
  Relation out = left;
  for (const Relation::Column& c : right.columns)
    out.columns.push_back({c.name, shifted(right.value_of(c), first), Relation::Role::plain, c.at, c.table});

  RelationScope scope(out);
  ExprPtr rest = right.filter ? shifted(right.filter, first) : nullptr;
  if (join.on) {
    TRY_ASSIGN(const ExprPtr on, bind_condition(*join.on, scope, "ON"));
    rest = both(on, rest);
  }
  for (auto [l, r] : common)
    rest = both(rest, equality(out.columns[l].expr, out.columns[left.columns.size() + r].expr, out.dialect));
  if (rest) rest = take_lookup_keys(rest, step);
  std::vector<const ast::Expr*> later;
  if (where && !step.outer && step.keys.empty()) conjuncts(*where, later);
  for (const ast::Expr* part : later)
    if (const auto condition = bind_condition(*part, scope, "WHERE"); condition && !unstamped_call(*condition))
      take_lookup_keys(*condition, step);
  if (step.keys.empty())
    return sql_error(join.on ? join.on->at : join.at, "a lookup join needs a key: compare a column of `" + table->name +
                                                          "` with a value of its type by `=`");
  (step.outer || unstamped_call(rest) ? step.condition : out.filter) = rest;
  for (size_t c = left.columns.size(); step.outer && c < out.columns.size(); ++c)
    if (ExprPtr& value = out.columns[c].expr; value->op != Op::column) value = null_unless(found, value);
  if (!finds_one_row(step)) out.keys.clear();
  merge_common_columns(join.kind, common, left.columns.size(), out);
  out.node = catalog.add({{left.node}, std::move(step), std::move(types)});
  return out;
}

}  // namespace weir::processor
