#include <algorithm>
#include <charconv>
#include <functional>
#include <iterator>

#include "processor/sql/syntax/other_dialects.h"
#include "processor/sql/syntax/parser_impl.h"
#include "processor/sql/syntax/qualify.h"

/// Queries: WITH, SELECT, FROM and its joins, set operations, ORDER BY and LIMIT.
namespace weir::processor {

using namespace ast;

bool Parser::at_query(size_t ahead) const {
  constexpr size_t kLookAheadMax = 1000;  // Whatever follows so many parentheses is refused as nested too deeply.
  while (ahead < kLookAheadMax && peek(ahead).is("(")) ++ahead;
  if (ahead == kLookAheadMax) return true;
  return peek(ahead).is("SELECT") || peek(ahead).is("WITH");
}

bool Parser::at_query_end() const {
  constexpr std::string_view kNext[] = {";", ")", "UNION", "INTERSECT", "EXCEPT", "ORDER", "LIMIT", "OFFSET", "FETCH"};
  return peek().kind == TokenKind::end ||
         std::any_of(std::begin(kNext), std::end(kNext), [&](std::string_view next) { return at(next); });
}

Result<std::vector<Name>> Parser::column_names() {
  std::vector<Name> out;
  if (!accept("(")) return out;
  do {
    TRY_ASSIGN(Name column, name("a column"));
    out.push_back(std::move(column));
    if (accept("COMMENT")) take();
  } while (accept(","));
  TRY(expect(")", "after the columns"));
  return out;
}

/// A query with all its clauses. Those behind the last of several queries belong to all of them.
Result<std::unique_ptr<Select>> Parser::select() {
  if (++depth_ > 50) return sql_error(peek().at, "nested too deeply");
  std::vector<NamedQuery> with;
  if (accept("WITH")) {
    if (at("RECURSIVE")) return sql_error(peek().at, "a query cannot read itself: WITH RECURSIVE is not supported");
    do {
      NamedQuery query;
      TRY_ASSIGN(query.name, name("a name for the query"));
      TRY_ASSIGN(query.columns, column_names());
      TRY(expect("AS", "after the query's name"));
      TRY(expect("(", "before the query"));
      TRY_ASSIGN(query.select, select());
      TRY(expect(")", "after the query"));
      with.push_back(std::move(query));
    } while (accept(","));
  }
  const auto outer_tables = std::ssize(window_tables_);
  TRY_ASSIGN(auto out, simple_select());
  TRY(set_operations(*out));
  std::move(window_tables_.begin() + outer_tables, window_tables_.end(), std::back_inserter(with));
  window_tables_.erase(window_tables_.begin() + outer_tables, window_tables_.end());
  out->with = std::move(with);
  TRY(order_and_limit(*out));
  --depth_;
  return out;
}

Status Parser::set_operations(Select& first) {
  while (at("UNION") || at("INTERSECT") || at("EXCEPT")) {
    SetOperand next;
    next.operation = at("UNION")       ? SetOperation::union_
                     : at("INTERSECT") ? SetOperation::intersect
                                       : SetOperation::except;
    take();
    next.all = accept("ALL");
    if (!next.all) accept("DISTINCT");
    next.at = peek().at;
    TRY_ASSIGN(next.select, simple_select());
    first.more.push_back(std::move(next));
  }
  return {};
}

/// [ORDER BY …] [LIMIT n] [OFFSET n {ROW | ROWS}] [FETCH {FIRST | NEXT} n {ROW | ROWS} ONLY]
Status Parser::order_and_limit(Select& query) {
  query.order_at = peek().at;
  if (accept("ORDER")) {
    TRY(expect("BY", "after ORDER"));
    TRY_ASSIGN(query.order_by, sort_keys());
  }
  if (accept("LIMIT") && !accept("ALL")) {
    TRY_ASSIGN(query.limit, row_count("LIMIT"));
  }
  if (accept("OFFSET")) {
    TRY_ASSIGN(query.offset, row_count("OFFSET"));
    if (!accept("ROWS")) accept("ROW");
  }
  if (!accept("FETCH")) return {};
  if (!accept("FIRST")) TRY(expect("NEXT", "or FIRST after FETCH"));
  TRY_ASSIGN(query.limit, row_count("FETCH FIRST"));
  if (!accept("ROWS")) TRY(expect("ROW", "after the number"));
  return expect("ONLY", "after ROWS");
}

Result<int64_t> Parser::row_count(std::string_view clause) {
  int64_t n = 0;
  const std::string& digits = peek().text;
  const bool fits = peek().kind == TokenKind::integer &&
                    std::from_chars(digits.data(), digits.data() + digits.size(), n).ec == std::errc();
  if (!fits) return unexpected("a number of rows after " + std::string(clause));
  take();
  return std::min(n, INT64_MAX / 2);  // so that LIMIT and OFFSET can be added
}

/// Gives the options of a hint LOOKUP to the joins that it names.
static Status place_lookup_hint(const std::vector<Option>& hint, From& from) {
  const auto table = std::ranges::find(hint, "table", &Option::key);
  bool placed = false;
  for (const Join& join : from.joins) {
    From& with = *join.with;
    if (table == hint.end() || !with.as_of) continue;
    if (table->value == with.alias || ("." + table->value).ends_with("." + with.table->text))
      with.lookup_hint = hint, placed = true;
  }
  const bool has_lookups = std::ranges::any_of(from.joins,
                                               [](const Join& join) { return join.with->as_of != nullptr; });
  if (placed || (!has_lookups && std::ranges::count(hint, "retry-predicate", &Option::key) == 0)) return {};
  return sql_error(hint[0].key_at,
                   "the hint LOOKUP needs 'table' with the name or alias of a table that this SELECT looks up");
}

/// Hints tell Flink how to execute a query. Those that change its rows are refused, except for LOOKUP.
Status Parser::query_hints(std::vector<std::vector<Option>>& lookups) {
  if (!accept("/*+")) return {};
  for (; !accept("*/") && peek().kind != TokenKind::end; take()) {
    if (peek().kind == TokenKind::string && peek(1).is("=") && peek(2).kind == TokenKind::string)
      options_.others.push_back({peek().text, peek(2).text, peek().at, peek(2).at});
    if (!peek(1).is("(") || dialect_ == Dialect::v0_1) continue;
    if (at("STATE_TTL"))
      return sql_error(peek().at,
                       "the hint STATE_TTL is not supported; SET 'table.exec.state.ttl' holds for the whole job");
    if (at("OPTIONS")) return sql_error(peek().at, "the hint OPTIONS stands behind the name of its table");
    if (!at("LOOKUP") || peek(2).kind != TokenKind::string || dialect_ < Dialect::v0_3) continue;
    take();
    TRY_ASSIGN(lookups.emplace_back(), options("LOOKUP"));
    --i_;  // the loop takes the `)`
  }
  return {};
}

/// A query without ORDER BY, LIMIT and UNION, or one in parentheses.
Result<std::unique_ptr<Select>> Parser::simple_select() {
  auto out = std::make_unique<Select>();
  const size_t first_named = named_overs_.size();
  out->at = peek().at;
  if (at("(") && at_query(1)) {
    take();
    SelectItem all;
    all.at = out->from.at = out->at;
    out->items.push_back(std::move(all));
    TRY_ASSIGN(out->from.subquery, select());
    TRY(expect(")", "after the query"));
    return out;
  }
  TRY(expect("SELECT"));
  std::vector<std::vector<Option>> lookups;
  TRY(query_hints(lookups));
  out->distinct = accept("DISTINCT");
  do {
    SelectItem item;
    item.at = peek().at;
    if (at("FROM") && !out->items.empty())
      return sql_error(item.at, "expected an expression, found `FROM`; the comma before it is one too many");
    const bool named = peek(1).is(".") && peek(2).is("*") &&
                       (peek().kind == TokenKind::identifier || peek().kind == TokenKind::quoted_identifier);
    if (named) item.of = take().text, take();
    if (!accept("*")) {
      TRY_ASSIGN(item.expr, expression());
      if (accept("AS")) {
        TRY_ASSIGN(item.alias, name("a column name after AS"));
      } else if (peek().kind == TokenKind::quoted_identifier || (peek().kind == TokenKind::identifier && !at("FROM") &&
                                                                 !at("WHERE") && !at("GROUP") && !at_query_end())) {
        TRY_ASSIGN(item.alias, name("a column name"));
      }
    }
    out->items.push_back(std::move(item));
  } while (accept(","));
  out->from.at = out->at;
  if (at_query_end() && out->items[0].expr) return out;  // SELECT 1
  if (!at("FROM")) return unexpected("`,` or FROM");
  TRY_ASSIGN(out->from, from());
  for (const std::vector<Option>& hint : lookups) TRY(place_lookup_hint(hint, out->from));
  if (accept("WHERE")) {
    TRY_ASSIGN(out->where, expression());
  }
  if (at("GROUP")) {
    out->group_at = take().at;
    out->grouped = true;
    TRY(expect("BY", "after GROUP"));
    // ROLLUP, CUBE and GROUPING SETS become calls; a list in parentheses among their arguments is a call without a
    // name.
    std::function<Result<ExprPtr>(bool)> element = [&](bool in_sets) -> Result<ExprPtr> {
      const bool sets = at("GROUPING") && peek(1).is("SETS"), list = in_sets && at("(");
      if (!sets && !list && !((at("ROLLUP") || at("CUBE")) && peek(1).is("("))) return expression();
      if (++depth_ > 50) return sql_error(peek().at, "nested too deeply");
      ExprPtr call = make(ExprKind::call, peek().at, sets ? "GROUPING SETS" : list ? "" : peek().upper);
      if (!list) take();
      if (sets) take();
      TRY(expect("(", "before the grouping sets"));
      while (!at(")")) {
        TRY_ASSIGN(ExprPtr e, element(!list));
        TRY(adopt(*call, std::move(e)));
        if (!accept(",")) break;
      }
      --depth_;
      TRY(expect(")", "after the grouping columns"));
      return call;
    };
    do {
      TRY_ASSIGN(ExprPtr e, element(false));
      out->group_by.push_back(std::move(e));
    } while (accept(","));
  }
  if (accept("HAVING")) {
    TRY_ASSIGN(out->having, expression());
  }
  ExprPtr qualify;
  TRY(windows(first_named, qualify));
  return qualify ? qualified(std::move(out), std::move(qualify)) : std::move(out);
}

Result<From> Parser::from() {
  TRY(expect("FROM"));
  TRY_ASSIGN(From out, from_item());
  TRY(joins(out));
  return out;
}

Status Parser::joins(From& left) {
  for (;;) {
    Join join;
    join.at = peek().at;
    bool condition = true;
    if (accept(",")) {
      condition = false;
    } else {
      join.natural = accept("NATURAL");
      bool named = true;
      if (accept("LEFT"))
        join.kind = JoinKind::left, accept("OUTER");
      else if (accept("RIGHT"))
        join.kind = JoinKind::right, accept("OUTER");
      else if (accept("FULL"))
        join.kind = JoinKind::full, accept("OUTER");
      else if (accept("CROSS"))
        condition = false;
      else
        named = accept("INNER");
      if (!named && !join.natural && !at("JOIN")) return {};
      TRY(expect("JOIN"));
    }
    TRY_ASSIGN(From with, from_item());
    join.with = std::make_unique<From>(std::move(with));
    if (condition && accept("USING")) {
      if (!at("(")) return unexpected("`(` and columns of both tables after USING");
      TRY_ASSIGN(join.columns, column_names());
    } else if (condition && !join.natural) {
      TRY(expect("ON", "and the condition of the join"));
      TRY_ASSIGN(join.on, expression());
    }
    left.joins.push_back(std::move(join));
  }
}

Result<From> Parser::from_item() {
  From out;
  out.at = peek().at;
  bool table_word = at("TABLE") && peek(1).is("(");
  if (table_word) {
    take(), take();
    TRY_ASSIGN(out.window, window_call());
    TRY(expect(")", "after the window function"));
  } else if (peek().kind == TokenKind::identifier && peek(1).is("(") && (peek(2).is("TABLE") || peek(3).is("=>"))) {
    TRY_ASSIGN(out.window, window_call());
  } else if (at("(") && peek(1).is("VALUES")) {
    take(), take();
    TRY(values(out));
    TRY(expect(")", "after the rows of VALUES"));
  } else if (at("(") || (at("LATERAL") && peek(1).is("("))) {
    out.lateral = accept("LATERAL");
    take();
    TRY_ASSIGN(out.subquery, select());
    TRY(expect(")", "after the subquery"));
  } else if (at("LATERAL") && peek(1).is("TABLE") && peek(2).is("(") && peek(4).is("(")) {
    return sql_error(peek(3).at, "table functions such as " + peek(3).shown() +
                                     " are not supported; use UNNEST of an ARRAY, or " + kRunOnFlink);
  } else if (at("UNNEST") && peek(1).is("(")) {
    take(), take();
    TRY_ASSIGN(out.unnest, expression());
    TRY(expect(")", "after the ARRAY or MAP"));
    if (accept("WITH")) {
      TRY(expect("ORDINALITY", "after WITH"));
      out.ordinality = true;
    }
  } else {
    TRY_ASSIGN(out.table, table_name("a table, TABLE(TUMBLE(…)) or a (SELECT …)"));
    if (at("("))
      return sql_error(out.at, "a window function stands inside TABLE(…): FROM TABLE(" + out.table->text + "(…))");
    if (at("FOR") && peek(1).is("SYSTEM_TIME")) {
      take(), take();
      TRY(expect("AS", "after SYSTEM_TIME"));
      TRY(expect("OF", "after AS"));
      TRY_ASSIGN(out.as_of, expression());
    }
  }
  TRY(match_recognize(out));
  bool as = accept("AS");
  if (as || peek().kind == TokenKind::quoted_identifier ||
      (peek().kind == TokenKind::identifier &&
       std::string_view(
           " SELECT CREATE SET EXPLAIN GROUPBY ORDERBY EMIT USING WHERE GROUP HAVING ORDER LIMIT UNION JOIN "
           "INNER LEFT RIGHT FULL CROSS NATURAL END INTERSECT EXCEPT WINDOW QUALIFY INSERT ON FETCH OFFSET ")
               .find(" " + peek().upper + " ") == std::string_view::npos)) {
    TRY_ASSIGN(Name alias, name("an alias"));
    out.alias = alias.text;
    if (accept("(")) {
      do {
        TRY_ASSIGN(Name column, name("a column"));
        out.columns.push_back(std::move(column));
      } while (accept(","));
      TRY(expect(")", "after the columns of `" + out.alias + "`"));
    }
  }
  return out;
}

/// (a, b), (c, d) … behind VALUES; also ROW(a, b), … and a, b …
Status Parser::values(From& item) {
  do {
    std::vector<ExprPtr>& row = item.values.emplace_back();
    const bool several = accept("(");
    do {
      TRY_ASSIGN(ExprPtr value, expression());
      row.push_back(std::move(value));
    } while (several && accept(","));
    if (several) TRY(expect(")", "after the values of the row"));
    if (!several && row[0]->kind == ExprKind::call && row[0]->text == "ROW")
      row = std::vector<ExprPtr>(std::move(row[0]->args));
  } while (accept(","));
  return {};
}

Result<WindowCall> Parser::window_call() {
  WindowCall w;
  TRY_ASSIGN(w.function, name("a window function such as TUMBLE"));
  w.function.text = ascii_upper(w.function.text);
  const std::vector<std::string> known = {"TUMBLE", "HOP", "CUMULATE", "SESSION", "TUMBLE_ROWS", "HOP_ROWS"};
  if (std::find(known.begin(), known.end(), w.function.text) == known.end()) {
    const std::string hint = hint_instead_of(w.function.text);
    return sql_error(w.function.at, "unknown window function `" + w.function.text + "`" +
                                        (hint.empty() ? name_hint(w.function.text, known) : hint));
  }
  TRY(expect("(", "after " + w.function.text));
  bool has_table = false, has_time = false;
  do {
    std::string argument;
    if (peek().kind == TokenKind::identifier && peek(1).is("=>")) {
      argument = peek().upper;
      Position start = peek().at;
      const std::vector<std::string> names = {"DATA", "TIMECOL", "SIZE", "SLIDE", "STEP", "OFFSET", "GAP"};
      if (std::find(names.begin(), names.end(), argument) == names.end())
        return sql_error(start,
                         "unknown argument `" + argument + "` of " + w.function.text + name_hint(argument, names));
      take(), take();
    }
    if (!has_table) {
      TRY_ASSIGN(w.table, window_table(w.function.text));
      has_table = true;
      if (accept("PARTITION")) {
        TRY(expect("BY", "after PARTITION"));
        bool in_parens = accept("(");
        do {
          TRY_ASSIGN(Name column, name("a column"));
          w.partition_by.push_back(std::move(column));
        } while (in_parens ? accept(",") : (at(",") && !peek(1).is("DESCRIPTOR") && !peek(2).is("=>") && accept(",")));
        if (in_parens) TRY(expect(")"));
      }
    } else if (!has_time) {
      if (!at("DESCRIPTOR")) return unexpected("DESCRIPTOR(time column) as the second argument of " + w.function.text);
      take();
      TRY(expect("(", "after DESCRIPTOR"));
      TRY_ASSIGN(w.time_column, name("the time column"));
      TRY(expect(")", "after the time column"));
      has_time = true;
    } else {
      TRY_ASSIGN(ExprPtr e, expression());
      w.intervals.emplace_back(argument, std::move(e));
    }
  } while (accept(","));
  if (!has_time) return unexpected("`,` and DESCRIPTOR(time column)");
  TRY(expect(")", "after the arguments of " + w.function.text));
  return w;
}

/// TABLE name, or a (SELECT …). That becomes a part of the query's WITH, and is named after its position.
Result<TableName> Parser::window_table(const std::string& function) {
  if (!at("(")) TRY(expect("TABLE", "and the table's name, or a (SELECT …), as the first argument of " + function));
  if (!at("(")) return table_name("the table's name");
  const Position start = take().at;
  const Name name{"(SELECT …) at " + std::to_string(start.line) + ":" + std::to_string(start.column), start};
  TRY_ASSIGN(auto query, select());
  TRY(expect(")", "after the subquery"));
  window_tables_.push_back({name, {}, std::move(query)});
  return TableName{name, {}};
}

}  // namespace weir::processor
