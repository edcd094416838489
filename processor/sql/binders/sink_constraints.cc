#include "processor/sql/binders/sink_constraints.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/characters.h"
#include "processor/expr/function.h"

namespace weir::processor {

namespace {

constexpr int64_t kPaddedLengthMax = 1 << 20;

/// The lengths that a type allows, in characters or bytes.
struct AllowedLength {
  int64_t least = 0, most = 0;
};

std::optional<AllowedLength> allowed_length(const ast::TypeName& type) {
  const bool fixed = type.name == "CHAR" || type.name == "BINARY";
  if (!fixed && (type.arguments.empty() || (type.name != "VARCHAR" && type.name != "VARBINARY"))) return std::nullopt;
  const int64_t length = type.arguments.empty() ? 1 : type.arguments[0];
  return AllowedLength{fixed ? length : 0, length};
}

/// The arguments are the value, its least and greatest length and, if another length is an error, the column's name.
void enforce_length(FunctionCall& c) {
  const Vector& in = *c.in[0];
  c.rows.each([&](size_t i) {
    c.out.null[i] = in.null[i];
    if (in.null[i]) return;
    const std::string_view value = c.out.strings[i] = in.strings[i];
    const bool text = in.type.is_text();
    const int64_t length = text ? character_count(value) : std::ssize(value);
    const int64_t least = c.in[1]->ints[i], most = c.in[2]->ints[i];
    if (length >= least && length <= most) return;
    if (c.in.size() > 3) {
      c.context.fail(i, fmt::format("column `{}` has the length {}, and the query gives a value of length {}; "
                                    "'table.exec.sink.type-length-enforcer' = 'TRIM_PAD' makes it fit",
                                    c.in[3]->strings[i], most, length));
    } else if (length > most) {
      c.out.strings[i] = value.substr(0, text ? byte_of_character(value, most) : static_cast<size_t>(most));
    } else {
      c.out.strings[i] = c.context.arena.copy(
          std::string(value).append(static_cast<size_t>(least - length), text ? ' ' : '\0'));
    }
  });
}

ExprPtr with_length(ExprPtr value, AllowedLength length, const std::string* failing_column) {
  static const Function function{.name = "FIT_LENGTH", .parameters = "ANY, …", .eval = enforce_length};
  const Type type = value->type;
  std::vector<ExprPtr> args{std::move(value), make_integer(length.least, kBigint), make_integer(length.most, kBigint)};
  if (failing_column) args.push_back(make_string(*failing_column));
  return make_call(function, type, std::move(args));
}

}  // namespace

SourceColumn source_column(const Catalog& catalog, int node, const Expr& value) {
  if (value.op != Op::column) return {};
  for (auto column = static_cast<size_t>(value.column);;) {
    const PlanNode& n = catalog.node(node);
    if (const auto* scan = n.as<ScanNode>()) return {&catalog.table(scan->input), column};
    const auto* calc = n.as<CalcNode>();
    const auto* groups = n.as<WindowAggregateNode>();
    if (groups && (column < kFirstKeyColumn || column >= kFirstKeyColumn + groups->keys.size())) return {};
    if (groups || (calc && !calc->columns.empty())) {
      const ExprPtr& from = groups ? groups->keys[column - kFirstKeyColumn] : calc->columns[column];
      if (!from || from->op != Op::column) return {};
      column = static_cast<size_t>(from->column);
    } else if (n.as<UnionNode>() || n.as<MatchNode>()) {
      return {};
    }
    // The other steps begin with the columns of their inputs.
    auto input = n.inputs.begin();
    for (; input != n.inputs.end() && column >= catalog.node(*input).types.size(); ++input)
      column -= catalog.node(*input).types.size();
    if (input == n.inputs.end()) return {};
    node = *input;
  }
}

ExprPtr cut_to_length(ExprPtr value, const ast::TypeName* from, const ast::TypeName& to) {
  const std::optional<AllowedLength> has = from ? allowed_length(*from) : std::nullopt, wanted = allowed_length(to);
  if (!wanted || wanted->least > 0 || wanted->most >= INT32_MAX || (has && has->most <= wanted->most)) return value;
  return with_length(std::move(value), *wanted, nullptr);
}

ExprPtr fit_to_length(ExprPtr value, const ast::TypeName& to) {
  constexpr int64_t kPaddedBytesMax = 1 << 16;  // a batch holds thousands of values
  std::optional<AllowedLength> wanted = allowed_length(to);
  if (!wanted || to.arguments.empty()) return value;
  wanted->least = std::min(wanted->least, kPaddedBytesMax);
  return with_length(std::move(value), *wanted, nullptr);
}

SinkConstraints::SinkConstraints(const std::map<std::string, std::string>& settings) {
  auto is = [&](const char* enforcer, const char* value) {
    const auto setting = settings.find(fmt::format("table.exec.sink.{}-enforcer", enforcer));
    return setting != settings.end() && equals_ignore_case(setting->second, value);
  };
  drops_ = is("not-null", "DROP");
  trims_ = is("type-length", "TRIM_PAD");
  length_fails_ = is("type-length", "ERROR");
  in_collections_ = is("nested-constraint", "ROWS_AND_COLLECTIONS");
  in_rows_ = in_collections_ || is("nested-constraint", "ROWS");
}

Status SinkConstraints::apply(ExprPtr& value, TableColumn& column, const ast::TypeName* declared,
                              ExprPtr& filter) const {
  return apply(value, column, declared, filter, nullptr);
}

Status SinkConstraints::apply(ExprPtr& value, TableColumn& column, const ast::TypeName* declared, ExprPtr& filter,
                              const ExprPtr& outer) const {
  const ExprPtr present = value->op == Op::row ? value->args[0] : value;
  column.refuses_null = column.not_null && !drops_;
  if (column.not_null && drops_) {
    ExprPtr kept = make_call(Op::is_not_null, kBoolean, {present});
    if (outer) kept = make_call(Op::or_, kBoolean, {make_call(Op::is_null, kBoolean, {outer}), kept});
    // The value must not be computed for rows that the filter leaves out: that could fail.
    filter = filter ? make_call(Op::case_, kBoolean, {filter, kept, make_integer(0, kBoolean)}) : kept;
  }
  if (!declared) return {};
  if (value->op == Op::row && in_rows_) {
    std::vector<ExprPtr> fields(value->args.begin() + 1, value->args.end());
    for (size_t f = 0; f < fields.size(); ++f)
      TRY(apply(fields[f], column.fields[f], &declared->parts[f], filter, present));
    value = make_row(present, value->names, std::move(fields));
  }
  if (column.type.is_collection() && in_collections_ &&
      std::ranges::any_of(declared->parts, [this](const ast::TypeName& part) { return constrains(part); }))
    return sql_error(declared->at, "NOT NULL and lengths cannot be enforced inside the collection `" + column.name +
                                       "`; set 'table.exec.sink.nested-constraint-enforcer' to 'ROWS'");
  const std::optional<AllowedLength> length = allowed_length(*declared);
  if (!length || (!trims_ && !length_fails_)) return {};
  if (trims_ && length->least > kPaddedLengthMax)
    return sql_error(declared->at, "values are padded to a length of at most 1,048,576; use VARCHAR or VARBINARY");
  value = with_length(value, *length, length_fails_ ? &column.name : nullptr);
  return {};
}

bool SinkConstraints::constrains(const ast::TypeName& type) const {
  return type.not_null || ((trims_ || length_fails_) && allowed_length(type)) ||
         std::ranges::any_of(type.parts, [this](const ast::TypeName& part) { return constrains(part); });
}

}  // namespace weir::processor
