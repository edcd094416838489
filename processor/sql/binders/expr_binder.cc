#include "processor/sql/binders/expr_binder.h"

#include <algorithm>

#include "processor/aggregates/function.h"
#include "processor/expr/date_time.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"
#include "processor/functions/column_conversion.h"
#include "processor/functions/registry.h"
#include "processor/functions/stamped.h"
#include "processor/functions/user_function.h"
#include "processor/sql/binders/join_conditions.h"
#include "processor/sql/binders/sink_constraints.h"
#include "processor/sql/binders/type_binder.h"
#include "processor/sql/syntax/other_dialects.h"
#include "processor/typing/coercion.h"
#include "processor/typing/exact_types.h"
#include "processor/typing/mixed_times.h"

namespace weir::processor {

namespace {

using ast::ExprKind;

/// A whole second keeps the zeros of its fraction as its text, because they count in mixed_times.h.
ExprPtr timestamp_literal(int64_t millis, const std::string& written) {
  auto literal = std::make_shared<Expr>(*make_integer(millis, kTimestamp3));
  if (const size_t point = written.find('.'); millis % 1000 == 0 && point != std::string::npos)
    literal->text = written.substr(point + 1);
  return literal;
}

class Binder {
 public:
  explicit Binder(Scope& scope) : scope_(scope) {}

  Result<ExprPtr> bind(const ast::Expr& e) {
    TRY_ASSIGN(ExprPtr bound, bind_node(e));
    TRY(check_size(*bound, e.at));
    return bound;
  }

 private:
  Result<ExprPtr> bind_node(const ast::Expr& e) {
    Result<ExprPtr> known = scope_.resolve(e);
    if (!known && e.kind == ExprKind::column && !e.qualifier.empty()) known = field_of_column(e, std::move(known));
    if (known && *known) return known;
    if (e.kind == ExprKind::column && e.qualifier.empty() && is_clock_keyword(ascii_upper(e.text)))
      return bind_call({scope_.dialect(), ascii_upper(e.text), e.at, {}, {}, {}});
    if (!known) return known;
    switch (e.kind) {
      case ExprKind::column:
        return unknown_column_error(e.at, e.text);
      case ExprKind::integer: {
        auto v = parse_int(e.text);
        if (!v) return sql_error(e.at, "`" + e.text + "` is out of the range of BIGINT");
        return make_integer(*v, *v == wrap_to(TypeKind::integer, *v) ? kInt : kBigint);
      }
      case ExprKind::decimal:
        return make_fraction(e.text, scope_.dialect());
      case ExprKind::string:
        return make_string(e.text);
      case ExprKind::boolean:
        return make_integer(e.text == "TRUE", kBoolean);
      case ExprKind::null:
        return make_null(Type{});
      case ExprKind::interval:
        return make_integer(e.number, kInterval);
      case ExprKind::months:
        return sql_error(e.at, "an interval of months can only be added to a time, or subtracted from one");
      case ExprKind::timestamp: {
        if (e.type.name != "TIMESTAMP") return day_or_time(e);
        int64_t nanos = 0;
        auto v = parse_timestamp(e.text, TimeLayout::sql, &nanos);
        if (!v) return sql_error(e.at, "'" + e.text + "' is not a valid TIMESTAMP 'yyyy-MM-dd HH:mm:ss'");
        if (nanos == 0) return timestamp_literal(*v, e.text);
        const auto digits = static_cast<int32_t>(e.text.size() - e.text.find('.') - 1);
        return make_decimal(nanos_of({*v, nanos}), {TypeKind::fine_timestamp, digits});
      }
      case ExprKind::field: {
        TRY_ASSIGN(ExprPtr value, bind(*e.args[0]));
        return field_of(*value, e.text, e.at);
      }
      case ExprKind::item: {
        TRY_ASSIGN(auto args, bind_args(e));
        return item_of(args[0], args[1], e.at);
      }
      case ExprKind::unary:
        return unary(e);
      case ExprKind::binary:
        return binary(e);
      case ExprKind::is:
        return is(e);
      case ExprKind::in:
        return in(e);
      case ExprKind::between:
        return between(e);
      case ExprKind::like:
        return like(e);
      case ExprKind::case_:
        return case_when(e);
      case ExprKind::cast:
        return cast(e);
      case ExprKind::subquery:
        return sql_error(e.at, "a subquery stands in SELECT, WHERE or HAVING");
      case ExprKind::call:
        return e.text == "ROW" ? row(e) : call(e);
    }
    return sql_error(e.at, "unsupported expression");
  }

  /// a.b may be the field `b` of the column `a`, if it is no column `b` of a table `a`.
  Result<ExprPtr> field_of_column(const ast::Expr& e, Result<ExprPtr> otherwise) {
    ast::Expr column;
    column.kind = ExprKind::column, column.at = e.at, column.text = e.qualifier;
    Result<ExprPtr> value = scope_.resolve(column);
    if (!value || !*value) return otherwise;
    return field_of(**value, e.text, e.at);
  }

  Result<ExprPtr> row(const ast::Expr& e) {
    TRY_ASSIGN(auto args, bind_args(e));
    std::vector<std::string> names;
    for (size_t i = 0; i < args.size(); ++i) names.push_back("EXPR$" + std::to_string(i));
    if (names.empty()) return sql_error(e.at, "a ROW needs at least one field");
    return make_row(make_integer(0, kRow), std::move(names), std::move(args));
  }

  static Result<ExprPtr> day_or_time(const ast::Expr& e) {
    bool date = e.type.name == "DATE";
    auto v = date ? parse_date(e.text, true) : parse_time(e.text, true);
    if (!v)
      return sql_error(e.at, "'" + e.text + "' is not a valid " + (date ? "DATE 'yyyy-MM-dd'" : "TIME 'HH:mm:ss'"));
    return make_integer(*v, date ? kDate : Type{TypeKind::time, *v % 1000 ? 3 : 0});
  }

  Result<std::vector<ExprPtr>> bind_args(const ast::Expr& e) {
    std::vector<ExprPtr> out;
    for (const ast::ExprPtr& a : e.args) {
      TRY_ASSIGN(ExprPtr b, bind(*a));
      out.push_back(std::move(b));
    }
    return out;
  }

  Result<ExprPtr> boolean(const ast::Expr& e) {
    TRY_ASSIGN(ExprPtr b, bind(e));
    if (b->type.kind == TypeKind::null) return make_null(kBoolean);
    if (!b->type.is_boolean())
      return sql_error(e.at, "expected a condition, found a value of type " + type_name(b->type));
    return b;
  }

  Result<ExprPtr> unary(const ast::Expr& e) {
    if (e.text == "NOT") {
      TRY_ASSIGN(ExprPtr b, boolean(*e.args[0]));
      return make_call(Op::not_, kBoolean, {b});
    }
    TRY_ASSIGN(ExprPtr b, bind(*e.args[0]));
    if (b->type.is_decimal()) return make_call(Op::sub, b->type, {make_decimal(0, b->type), b});
    if (!b->type.is_numeric() && b->type.kind != TypeKind::interval)
      return sql_error(e.at, "`-` needs a number, found " + type_name(b->type));
    return make_call(Op::negate, b->type, {b});
  }

  Result<ExprPtr> add_months(Position at, ExprPtr time, int64_t months) {
    const TypeKind kind = time->type.kind;
    if (!time->type.is_any_timestamp() && kind != TypeKind::date && kind != TypeKind::time)
      return sql_error(at, "an interval of months can only be added to a time, found " + type_name(time->type));
    return bind_call({scope_.dialect(),
                      "TIMESTAMPADD",
                      at,
                      {make_string("MONTH"), make_integer(months, kBigint), time},
                      {at, at, at},
                      {}});
  }

  /// The ends of (from, to), (from, length) or PERIOD (…), the earlier one first.
  Result<std::pair<ExprPtr, ExprPtr>> period(const ast::Expr& e) {
    if (e.kind != ExprKind::call || (e.text != "ROW" && e.text != "PERIOD") || e.args.size() != 2)
      return sql_error(e.at, "OVERLAPS compares two periods, each a (from, to) or a (from, interval)");
    TRY_ASSIGN(ExprPtr from, bind(*e.args[0]));
    ExprPtr to;
    if (e.args[1]->kind == ExprKind::months) {
      TRY_ASSIGN(to, add_months(e.at, from, e.args[1]->number));
    } else {
      TRY_ASSIGN(to, bind(*e.args[1]));
    }
    if (to->type.kind == TypeKind::interval) {
      ast::Expr plus;
      plus.at = e.at, plus.text = "+";
      TRY_ASSIGN(to, arithmetic(plus, from, to));
    }
    if (!from->type.is_any_timestamp() && from->type.kind != TypeKind::date && from->type.kind != TypeKind::time)
      return sql_error(e.at, "a period begins with a time, found " + type_name(from->type));
    TRY(comparable(e, from, to));
    const ExprPtr in_order = make_call(Op::le, kBoolean, {from, to});
    return std::pair(make_call(Op::case_, from->type, {in_order, from, to}),
                     make_call(Op::case_, from->type, {in_order, to, from}));
  }

  Result<ExprPtr> overlaps(const ast::Expr& e) {
    TRY_ASSIGN(auto a, period(*e.args[0]));
    TRY_ASSIGN(auto b, period(*e.args[1]));
    TRY(comparable(e, a.second, b.first));
    TRY(comparable(e, b.second, a.first));
    return make_call(
        Op::and_, kBoolean,
        {make_call(Op::ge, kBoolean, {a.second, b.first}), make_call(Op::ge, kBoolean, {b.second, a.first})});
  }

  Result<ExprPtr> binary(const ast::Expr& e) {
    if ((e.text == "+" || e.text == "-") && e.args[1]->kind == ExprKind::months) {
      TRY_ASSIGN(ExprPtr time, bind(*e.args[0]));
      return add_months(e.at, std::move(time), e.text == "-" ? -e.args[1]->number : e.args[1]->number);
    }
    if (e.text == "OVERLAPS") return overlaps(e);
    if (e.text == "AND" || e.text == "OR") {
      TRY_ASSIGN(ExprPtr a, boolean(*e.args[0]));
      TRY_ASSIGN(ExprPtr b, boolean(*e.args[1]));
      return make_call(e.text == "AND" ? Op::and_ : Op::or_, kBoolean, {a, b});
    }
    TRY_ASSIGN(ExprPtr a, bind(*e.args[0]));
    TRY_ASSIGN(ExprPtr b, bind(*e.args[1]));
    if (e.text == "||") {
      if (!a->type.is_text() && !b->type.is_text())
        return sql_error(
            e.at, "`||` joins texts, and OR conditions; found " + type_name(a->type) + " and " + type_name(b->type));
      if (!a->type.is_text() || !b->type.is_text()) return type_mismatch(e.at, "join with `||`", a->type, b->type);
      return make_call(*find_function("CONCAT"), kString, {a, b});
    }
    if (e.text == "+" || e.text == "-" || e.text == "*" || e.text == "/" || e.text == "%") return arithmetic(e, a, b);
    return compare(e, a, b);
  }

  Result<ExprPtr> arithmetic(const ast::Expr& e, ExprPtr a, ExprPtr b) {
    Op op = e.text == "+"   ? Op::add
            : e.text == "-" ? Op::sub
            : e.text == "*" ? Op::mul
            : e.text == "/" ? Op::div
                            : Op::mod;
    auto interval = [](const ExprPtr& x) { return x->type.kind == TypeKind::interval; };
    auto within_day = [](const ExprPtr& x) { return x->type.kind == TypeKind::date || x->type.kind == TypeKind::time; };
    if (op == Op::add && interval(a) && (b->type.is_any_timestamp() || within_day(b))) std::swap(a, b);
    if ((op == Op::add || op == Op::sub) && interval(b) && within_day(a)) return shifted(op, a, b);
    if ((op == Op::add || op == Op::sub) && interval(b) && (a->type.is_any_timestamp() || interval(a)))
      return make_call(op, a->type, {a, b});
    if (op == Op::mul && interval(a) && b->type.is_integer()) return make_call(op, kInterval, {a, b});
    if (op == Op::sub && a->type.is_any_timestamp() && b->type.is_any_timestamp())
      return sql_error(e.at, "times cannot be subtracted; use TIMESTAMPDIFF(SECOND, from, to)");
    if (ExprPtr exact = decimal_operation(op, a, b)) return exact;
    auto common = result_type(a->type, b->type, scope_.dialect());
    if (common && common->kind == TypeKind::null) return make_null(kInt);
    if (op == Op::add && a->type.is_text() && b->type.is_text()) return sql_error(e.at, "texts are joined with `||`");
    if (!common || !common->is_numeric()) return type_mismatch(e.at, "compute `" + e.text + "` of", a->type, b->type);
    return make_call(op, *common, {coerce(a, *common), coerce(b, *common)});
  }

  /// A DATE or TIME plus or minus an interval: a DATE moves by whole days, a TIME stays within its day.
  static ExprPtr shifted(Op op, const ExprPtr& time, const ExprPtr& by) {
    const ExprPtr day = make_integer(kDayMillis, kBigint);
    if (time->type.kind == TypeKind::date) return make_call(op, kDate, {time, make_call(Op::div, kBigint, {by, day})});
    ExprPtr later = make_call(Op::add, kBigint, {time, day});
    return make_call(Op::mod, time->type,
                     {make_call(op, kBigint, {later, make_call(Op::mod, kBigint, {by, day})}), day});
  }

  Status comparable(const ast::Expr& e, ExprPtr& a, ExprPtr& b) {
    if (!make_comparable(a, b, scope_.dialect())) return type_mismatch(e.at, "compare", a->type, b->type);
    return {};
  }

  Status comparable(const ast::Expr& e, ExprPtr& a, ExprPtr& b, Comparison how) {
    align_times(a, b, how, scope_.dialect());
    return comparable(e, a, b);
  }

  Result<ExprPtr> compare(const ast::Expr& e, ExprPtr a, ExprPtr b) {
    Op op = e.text == "="    ? Op::eq
            : e.text == "<>" ? Op::ne
            : e.text == "<"  ? Op::lt
            : e.text == "<=" ? Op::le
            : e.text == ">"  ? Op::gt
                             : Op::ge;
    const Comparison how = op == Op::eq || op == Op::ne ? Comparison::equality : Comparison::order;
    if (how == Comparison::order) read_text_as_number(a, b);
    if (op == Op::eq) align_time_keys(a, b, how, scope_.dialect());
    TRY(comparable(e, a, b, how));
    return make_call(op, kBoolean, {a, b});
  }

  static ExprPtr negated(bool yes, ExprPtr e) { return yes ? make_call(Op::not_, kBoolean, {std::move(e)}) : e; }

  Result<ExprPtr> is(const ast::Expr& e) {
    if (e.text == "NULL") {
      TRY_ASSIGN(ExprPtr b, bind(*e.args[0]));
      if (b->op == Op::row) b = b->args[0];  // the fields need not be read
      return make_call(e.negated ? Op::is_not_null : Op::is_null, kBoolean, {b});
    }
    if (e.text == "JSON") {
      CallSite site{scope_.dialect(), "IS JSON", e.at, {}, {e.args[0]->at, e.at}, {}};
      TRY_ASSIGN(site.args, bind_args(e));
      TRY_ASSIGN(ExprPtr json, bind_call(std::move(site)));
      return negated(e.negated, json);
    }
    if (e.text == "DISTINCT") {
      TRY_ASSIGN(auto args, bind_args(e));
      TRY(comparable(e, args[0], args[1], Comparison::order));  // Flink chooses the type as for `<`
      auto is_null = [](const ExprPtr& x) { return make_call(Op::is_null, kBoolean, {x}); };
      ExprPtr differ = make_call(Op::is_true, kBoolean, {make_call(Op::ne, kBoolean, {args[0], args[1]})});
      ExprPtr one_null = make_call(Op::ne, kBoolean, {is_null(args[0]), is_null(args[1])});
      return negated(e.negated, make_call(Op::or_, kBoolean, {differ, one_null}));
    }
    TRY_ASSIGN(ExprPtr b, boolean(*e.args[0]));
    Op op = e.text == "TRUE" ? Op::is_true : e.text == "FALSE" ? Op::is_false : Op::is_null;
    return negated(e.negated, make_call(op, kBoolean, {b}));
  }

  Result<ExprPtr> in(const ast::Expr& e) {
    TRY_ASSIGN(auto args, bind_args(e));
    for (size_t i = 1; i < args.size(); ++i) {
      Type before = args[0]->type;
      read_text_as_number(args[0], args[i]);
      TRY(comparable(*e.args[i], args[0], args[i], Comparison::membership));
      if (args[0]->type != before) i = 0;  // the value was widened: widen the list too
    }
    return negated(e.negated, make_call(Op::in, kBoolean, std::move(args)));
  }

  Result<ExprPtr> between(const ast::Expr& e) {
    TRY_ASSIGN(auto args, bind_args(e));
    ExprPtr a = args[0], low = args[1], b = args[0], high = args[2];
    read_text_as_number(a, low);
    read_text_as_number(b, high);
    TRY(comparable(e, a, low, Comparison::order));
    TRY(comparable(e, b, high, Comparison::order));
    auto within = [](const ExprPtr& x, const ExprPtr& from, const ExprPtr& y, const ExprPtr& to) {
      return make_call(Op::and_, kBoolean,
                       {make_call(Op::ge, kBoolean, {x, from}), make_call(Op::le, kBoolean, {y, to})});
    };
    ExprPtr out = within(a, low, b, high);
    if (e.text == "SYMMETRIC") out = make_call(Op::or_, kBoolean, {out, within(b, high, a, low)});
    return negated(e.negated, out);
  }

  Result<ExprPtr> like(const ast::Expr& e) {
    TRY_ASSIGN(auto args, bind_args(e));
    const std::string name = e.text.empty() ? "LIKE" : e.text;
    auto text = [](const ExprPtr& x) { return x->type.is_text() || x->type.kind == TypeKind::null; };
    if (!text(args[0]) || !text(args[1]))
      return type_mismatch(e.at, "match with " + name, args[0]->type, args[1]->type);
    if (args.size() == 3 && (args[2]->op != Op::literal || args[2]->text.size() != 1))
      return sql_error(e.args[2]->at, "ESCAPE needs one character");
    TRY_ASSIGN(ExprPtr matches,
               bind_call({scope_.dialect(), name, e.at, std::move(args), {e.at, e.args[1]->at, e.at}, {}}));
    return negated(e.negated, matches);
  }

  Result<ExprPtr> case_when(const ast::Expr& e) {
    std::vector<ExprPtr> args;
    std::vector<size_t> values;
    size_t k = 0;
    ExprPtr operand;
    if (e.has_operand) {
      TRY_ASSIGN(operand, bind(*e.args[k++]));
    }
    size_t end = e.args.size() - (e.has_else ? 1 : 0);
    for (; k + 1 < end + 1 && k < end; k += 2) {
      if (operand) {
        TRY_ASSIGN(ExprPtr when, bind(*e.args[k]));
        ExprPtr left = operand;
        TRY(comparable(*e.args[k], left, when, Comparison::equality));
        args.push_back(make_call(Op::eq, kBoolean, {left, when}));
      } else {
        TRY_ASSIGN(ExprPtr when, boolean(*e.args[k]));
        args.push_back(when);
      }
      TRY_ASSIGN(ExprPtr then, bind(*e.args[k + 1]));
      values.push_back(args.size());
      args.push_back(then);
    }
    if (!e.has_else && args.size() == 2 && args[1]->op == Op::row) return null_unless(args[0], args[1]);
    ExprPtr other = make_null(Type{});
    if (e.has_else) {
      TRY_ASSIGN(other, bind(*e.args.back()));
    }
    values.push_back(args.size());
    args.push_back(other);
    TRY_ASSIGN(Type type, unify(args, values, e.at, scope_.dialect()));
    return make_call(Op::case_, type, std::move(args));
  }

  Result<ExprPtr> cast(const ast::Expr& e) {
    TRY_ASSIGN(ExprPtr b, bind(*e.args[0]));
    TRY_ASSIGN(Type to, bind_type(e.type));
    Type from = b->type;
    if (to.kind == TypeKind::row || to.is_collection()) {
      int number = 0;
      TRY_ASSIGN(TableColumn fields, bind_column({e.type.name, e.at}, e.type, number));
      TRY_ASSIGN(ExprPtr converted, convert_to_column(b, fields, true, e.at));
      const bool tries = e.text == "TRY_CAST" && from != to && scope_.dialect() >= Dialect::v0_3;
      return tries && converted->op == Op::cast ? make_call(Op::try_cast, to, converted->args) : converted;
    }
    if (b->op == Op::literal && b->null) return make_null(to);
    if (std::max(from.kind, to.kind) > TypeKind::interval) {
      TRY_ASSIGN(b, exact_cast(b, to, e.text == "TRY_CAST", e.at));
      if (to == kBytes && scope_.dialect() >= Dialect::v0_3) return fit_to_length(b, e.type);
      return scope_.dialect() == Dialect::v0_1 ? b : with_length(b, e.type);
    }
    if (from == to) return with_length(b, e.type);
    bool ok = to.is_string() || from.is_string() || (from.is_numeric() && to.is_numeric()) ||
              (from.is_timestamp() && to.is_timestamp()) || (from.is_boolean() && to.is_numeric()) ||
              (from.is_numeric() && to.is_boolean());
    if (from.kind == TypeKind::interval) ok = false;
    const char* hint = from.is_numeric() && to.is_timestamp()   ? "; use TO_TIMESTAMP_LTZ"
                       : from.is_timestamp() && to.is_numeric() ? "; use UNIX_TIMESTAMP of its text"
                                                                : "";
    if (!ok) return sql_error(e.at, "cannot cast " + type_name(from) + " to " + type_name(to) + hint);
    return with_length(make_call(e.text == "TRY_CAST" ? Op::try_cast : Op::cast, to, {b}), e.type);
  }

  /// CHAR(n) has exactly n characters, VARCHAR(n) at most that many.
  static ExprPtr with_length(const ExprPtr& value, const ast::TypeName& type) {
    if ((type.name != "VARCHAR" && type.name != "CHAR") || type.arguments.empty()) return value;
    ExprPtr length = make_integer(type.arguments[0], kInt);
    if (type.name == "VARCHAR") return make_call(*find_function("LEFT"), kString, {value, length});
    return make_call(*find_function("RPAD"), kString, {value, length, make_string(" ")});
  }

  Result<ExprPtr> call(const ast::Expr& e);
  Result<ExprPtr> user_function(const ast::Expr& e);

  Scope& scope_;
};

Result<ExprPtr> Binder::user_function(const ast::Expr& e) {
  if (e.filter || e.distinct || e.star || e.over)
    return sql_error(e.at, "a declared function takes neither DISTINCT, `*`, FILTER nor OVER");
  CallSite site{scope_.dialect(), e.text, e.at, {}, {}, {}};
  TRY_ASSIGN(site.args, bind_args(e));
  for (const ast::ExprPtr& a : e.args) site.args_at.push_back(a->at);
  TRY_ASSIGN(site.returning, bind_type(e.type));
  return bind_user_function(std::move(site));
}

Result<ExprPtr> Binder::call(const ast::Expr& e) {
  const std::string& f = e.text;
  if (f == ast::kUserFunction) return user_function(e);
  if (is_aggregate(e))
    return sql_error(e.at, f + " is not allowed here: aggregates stand in SELECT and HAVING of a query with GROUP BY");
  const std::string window = f.substr(0, f.find('_'));
  if (!find_function(f) && (window == "TUMBLE" || window == "HOP" || window == "SESSION"))
    return sql_error(e.at, f == window ? f + " stands in GROUP BY, or in FROM TABLE(" + f + "(…))"
                                       : f + " needs GROUP BY " + window + "(…) with the same arguments");
  if (find_aggregate(f)) return sql_error(e.at, f + " needs OVER (PARTITION BY … ORDER BY …)");
  if (!find_function(f)) {
    if (const std::string_view instead = instead_of_function(f); !instead.empty())
      return sql_error(e.at, "unknown function `" + f + "`; Flink SQL has " + std::string(instead));
    std::vector<std::string> names = function_names();
    names.insert(names.begin(), aggregate_names().begin(), aggregate_names().end());
    const std::string hint = name_hint(f, names);
    return sql_error(e.at, "unknown function `" + f + "`" +
                               (hint.empty() ? "; declare your own with CREATE FUNCTION … LANGUAGE PYTHON" : hint));
  }
  if (e.filter) return sql_error(e.filter->at, "FILTER needs an aggregate, " + f + " is none");
  if (e.distinct || e.star) return sql_error(e.at, f + " takes neither DISTINCT nor `*`");
  CallSite site{scope_.dialect(), f, e.at, {}, {}, {}};
  if (!e.trim_ends.empty())  // TRIM(LEADING c FROM s) is LTRIM(s, c)
    site.name = e.trim_ends == "LEADING" ? "LTRIM" : e.trim_ends == "TRAILING" ? "RTRIM" : "BTRIM";
  TRY_ASSIGN(site.args, bind_args(e));
  for (const ast::ExprPtr& a : e.args) site.args_at.push_back(a->at);
  if (!e.type.name.empty()) {
    TRY_ASSIGN(site.returning, bind_type(e.type));
  }
  return bind_call(std::move(site));
}

}  // namespace

bool is_aggregate(const ast::Expr& e) {
  const AggregateFunction* f = e.kind == ExprKind::call ? find_aggregate(e.text) : nullptr;
  return f && (!f->only_over || e.over);
}

Status check_size(const Expr& e, Position at) {
  if (e.height > kExprHeightMax) return too_deep(at);
  if (e.parts > kExprPartsMax)
    return sql_error(at, "the expression has more than " + std::to_string(kExprPartsMax) +
                             " parts, those of its views and computed columns counted; shorten its list, or split it "
                             "over several columns or jobs");
  return {};
}

Result<ExprPtr> bind_expr(const ast::Expr& e, Scope& scope) { return Binder(scope).bind(e); }

}  // namespace weir::processor
