#include <algorithm>
#include <charconv>
#include <map>

#include "processor/expr/limits.h"
#include "processor/sql/syntax/other_dialects.h"
#include "processor/sql/syntax/parser_impl.h"

namespace weir::processor {

using namespace ast;

namespace {

constexpr int kDepthMax = 200;

bool is_reserved(const std::string& word) {
  static const std::vector<std::string> words = {
      "SELECT", "FROM",  "WHERE",   "GROUP",    "BY",   "HAVING", "ORDER", "AND",    "OR",   "AS",     "IN",
      "IS",     "LIKE",  "BETWEEN", "WHEN",     "THEN", "ELSE",   "END",   "INSERT", "INTO", "FILTER", "JOIN",
      "ON",     "UNION", "LIMIT",   "DISTINCT", "SET",  "TABLE",  "WITH",  "CREATE", "USER", "VALUES"};
  return std::find(words.begin(), words.end(), word) != words.end();
}

struct Unit {
  const char* name;
  int64_t millis;
  int64_t count;  // how many make up the unit before it
};
constexpr Unit kUnits[] = {
    {"DAY", 86'400'000, 0}, {"HOUR", 3'600'000, 24}, {"MINUTE", 60'000, 60}, {"SECOND", 1000, 60}};
constexpr size_t kSecond = 3, kNoUnit = 4;

/// The index in kUnits of a unit such as DAY or DAYS; kNoUnit if there is none.
size_t unit_named(std::string_view name) {
  if (!name.empty() && name.back() == 'S') name.remove_suffix(1);
  size_t u = 0;
  while (u < kNoUnit && name != kUnits[u].name) ++u;
  return u;
}

/// The months of MONTH, QUARTER and YEAR; 0 for other units.
int64_t months_of(std::string_view name) {
  if (!name.empty() && name.back() == 'S') name.remove_suffix(1);
  return name == "MONTH" ? 1 : name == "QUARTER" ? 3 : name == "YEAR" ? 12 : 0;
}

/// Converts "5" or "0.5" of a unit to milliseconds; false if it is not a plain number.
bool parse_interval(std::string_view text, int64_t unit, int64_t& out) {
  bool negative = !text.empty() && text[0] == '-';
  if (negative) text.remove_prefix(1);
  size_t dot = text.find('.');
  std::string_view whole = text.substr(0, dot);
  int64_t n = 0;
  auto [p, e] = std::from_chars(whole.data(), whole.data() + whole.size(), n);
  if (e != std::errc() || p != whole.data() + whole.size() || whole.empty()) return false;
  if (__builtin_mul_overflow(n, unit, &out)) return false;
  if (dot != std::string_view::npos) {
    int64_t scale = unit;
    if (dot + 1 == text.size()) return false;
    for (char c : text.substr(dot + 1)) {
      if (c < '0' || c > '9') return false;
      scale /= 10;
      out += (c - '0') * scale;
    }
  }
  if (negative) out = -out;
  return true;
}

/// Parses "1 12:30" of DAY TO MINUTE: units from `first` to `last`, a blank after the days, colons between the rest.
bool parse_interval_range(std::string_view text, size_t first, size_t last, int64_t& out) {
  bool negative = !text.empty() && text[0] == '-';
  if (negative) text.remove_prefix(1);
  out = 0;
  for (size_t u = first; u <= last; ++u) {
    size_t end = u == last ? text.size() : text.find(u == 0 ? ' ' : ':');
    if (end == std::string_view::npos) return false;
    std::string_view one = text.substr(0, end);
    int64_t millis = 0;
    if (one.find('-') != std::string_view::npos || (u != kSecond && one.find('.') != std::string_view::npos))
      return false;
    if (!parse_interval(one, kUnits[u].millis, millis)) return false;
    if (u > first && millis >= kUnits[u].count * kUnits[u].millis) return false;
    if (__builtin_add_overflow(out, millis, &out)) return false;
    text.remove_prefix(std::min(text.size(), end + 1));
  }
  if (negative) out = -out;
  return true;
}

}  // namespace

ExprPtr Parser::make(ExprKind kind, Position at, std::string text) const {
  auto e = std::make_unique<Expr>();
  e->kind = kind;
  e->at = at;
  e->text = std::move(text);
  return e;
}

/// A chain (a + b + c …) makes a tree as deep as the chain is long, even without nesting. The height is bounded here,
/// because every walk over a tree recurses.
Status Parser::deepen(Expr& parent, const Expr& child) const {
  parent.height = std::max(parent.height, child.height + 1);
  if (parent.height > kExprHeightMax) return too_deep(parent.at);
  return {};
}

Status Parser::adopt(Expr& parent, ExprPtr child) const {
  TRY(deepen(parent, *child));
  parent.args.push_back(std::move(child));
  return {};
}

Result<ExprPtr> Parser::expression() {
  if (++depth_ > kDepthMax) return sql_error(peek().at, "expression nested too deeply");
  TRY_ASSIGN(ExprPtr left, and_expr());
  while (at("OR")) {
    ExprPtr e = make(ExprKind::binary, take().at, "OR");
    TRY_ASSIGN(ExprPtr right, and_expr());
    TRY(adopt(*e, std::move(left)));
    TRY(adopt(*e, std::move(right)));
    left = std::move(e);
  }
  --depth_;
  return left;
}

Result<ExprPtr> Parser::and_expr() {
  TRY_ASSIGN(ExprPtr left, not_expr());
  while (at("AND")) {
    ExprPtr e = make(ExprKind::binary, take().at, "AND");
    TRY_ASSIGN(ExprPtr right, not_expr());
    TRY(adopt(*e, std::move(left)));
    TRY(adopt(*e, std::move(right)));
    left = std::move(e);
  }
  return left;
}

Result<ExprPtr> Parser::not_expr() {
  if (!at("NOT")) return predicate();
  if (++depth_ > kDepthMax) return sql_error(peek().at, "expression nested too deeply");
  ExprPtr e = make(ExprKind::unary, take().at, "NOT");
  TRY_ASSIGN(ExprPtr inner, not_expr());
  TRY(adopt(*e, std::move(inner)));
  --depth_;
  return e;
}

Result<ExprPtr> Parser::predicate() {
  TRY_ASSIGN(ExprPtr left, additive());
  while (true) {
    Position start = peek().at;
    const bool overlaps = at("OVERLAPS");
    if (overlaps || at("=") || at("<>") || at("<") || at("<=") || at(">") || at(">=")) {
      ExprPtr e = make(ExprKind::binary, start, overlaps ? take().upper : take().text);
      TRY_ASSIGN(ExprPtr right, additive());
      TRY(adopt(*e, std::move(left)));
      TRY(adopt(*e, std::move(right)));
      left = std::move(e);
    } else if (at("IS")) {
      take();
      ExprPtr e = make(ExprKind::is, start);
      e->negated = accept("NOT");
      if (!at("NULL") && !at("TRUE") && !at("FALSE") && !at("UNKNOWN") && !at("DISTINCT") && !at("JSON"))
        return unexpected("NULL, TRUE, FALSE or UNKNOWN after IS");
      e->text = take().upper;
      TRY(adopt(*e, std::move(left)));
      if (e->text == "DISTINCT") {
        TRY(expect("FROM", "after IS DISTINCT"));
        TRY_ASSIGN(ExprPtr right, additive());
        TRY(adopt(*e, std::move(right)));
      } else if (e->text == "JSON") {
        bool kind = at("VALUE") || at("SCALAR") || at("ARRAY") || at("OBJECT");
        TRY(word_argument(*e, kind ? take().upper : "VALUE"));
      }
      left = std::move(e);
    } else if (at("IN") || at("BETWEEN") || at("LIKE") || at("SIMILAR") ||
               (at("NOT") &&
                (peek(1).is("IN") || peek(1).is("BETWEEN") || peek(1).is("LIKE") || peek(1).is("SIMILAR")))) {
      bool negated = accept("NOT");
      std::string word = take().upper;
      ExprPtr e = make(word == "IN" ? ExprKind::in : word == "BETWEEN" ? ExprKind::between : ExprKind::like, start);
      if (word == "SIMILAR") {
        TRY(expect("TO", "after SIMILAR"));
        e->text = "SIMILAR TO";
      }
      e->negated = negated;
      TRY(adopt(*e, std::move(left)));
      if (word == "IN") {
        TRY(expect("(", "after IN"));
        if (at_query()) {
          TRY_ASSIGN(ExprPtr query, subquery(start));
          TRY(adopt(*e, std::move(query)));
          left = std::move(e);
          continue;
        }
        do {
          TRY_ASSIGN(ExprPtr item, expression());
          TRY(adopt(*e, std::move(item)));
        } while (accept(","));
        TRY(expect(")", "after the list"));
      } else {
        if (word == "BETWEEN" && (at("SYMMETRIC") || at("ASYMMETRIC"))) {
          if (take().upper == "SYMMETRIC") e->text = "SYMMETRIC";
        }
        TRY_ASSIGN(ExprPtr second, additive());
        TRY(adopt(*e, std::move(second)));
        bool third = false;
        if (word == "BETWEEN") {
          TRY(expect("AND", "in BETWEEN … AND …"));
          third = true;
        } else {
          third = accept("ESCAPE");
        }
        if (third) {
          TRY_ASSIGN(ExprPtr high, additive());
          TRY(adopt(*e, std::move(high)));
        }
      }
      left = std::move(e);
    } else {
      return left;
    }
  }
}

Result<ExprPtr> Parser::additive() {
  TRY_ASSIGN(ExprPtr left, multiplicative());
  while (at("+") || at("-") || at("||")) {
    Position start = peek().at;
    ExprPtr e = make(ExprKind::binary, start, take().text);
    TRY_ASSIGN(ExprPtr right, multiplicative());
    TRY(adopt(*e, std::move(left)));
    TRY(adopt(*e, std::move(right)));
    left = std::move(e);
  }
  return left;
}

Result<ExprPtr> Parser::multiplicative() {
  TRY_ASSIGN(ExprPtr left, unary());
  while (at("*") || at("/") || at("%")) {
    Position start = peek().at;
    ExprPtr e = make(ExprKind::binary, start, take().text);
    TRY_ASSIGN(ExprPtr right, unary());
    TRY(adopt(*e, std::move(left)));
    TRY(adopt(*e, std::move(right)));
    left = std::move(e);
  }
  return left;
}

Result<ExprPtr> Parser::unary() {
  while (accept("+")) {
  }
  if (!at("-")) return postfix();
  if (++depth_ > kDepthMax) return sql_error(peek().at, "expression nested too deeply");
  ExprPtr e = make(ExprKind::unary, take().at, "-");
  TRY_ASSIGN(ExprPtr inner, unary());
  --depth_;
  if (inner->kind == ExprKind::integer || inner->kind == ExprKind::decimal) {
    inner->text = inner->text[0] == '-' ? inner->text.substr(1) : "-" + inner->text;
    inner->at = e->at;
    return inner;
  }
  TRY(adopt(*e, std::move(inner)));
  return e;
}

/// An operand with the fields and elements that are taken from it: a.b.c, m['key'], ROW(…).name.
Result<ExprPtr> Parser::postfix() {
  TRY_ASSIGN(ExprPtr e, primary());
  while (at(".") || at("[")) {
    bool field = take().text == ".";
    ExprPtr part = make(field ? ExprKind::field : ExprKind::item, e->at);
    TRY(adopt(*part, std::move(e)));
    if (field) {
      TRY_ASSIGN(Name n, name("a field after `.`"));
      part->text = n.text;
    } else {
      TRY_ASSIGN(ExprPtr index, expression());
      TRY(adopt(*part, std::move(index)));
      TRY(expect("]", "after the position or key"));
    }
    e = std::move(part);
  }
  return e;
}

Result<ExprPtr> Parser::primary() {
  const Token t = peek();
  switch (t.kind) {
    case TokenKind::integer:
      take();
      return make(ExprKind::integer, t.at, t.text);
    case TokenKind::decimal:
      take();
      return make(ExprKind::decimal, t.at, t.text);
    case TokenKind::string:
      take();
      return make(ExprKind::string, t.at, t.text);
    case TokenKind::binary: {
      take();
      ExprPtr bytes = make(ExprKind::call, t.at, "UNHEX");
      TRY(adopt(*bytes, make(ExprKind::string, t.at, t.text)));
      return bytes;
    }
    case TokenKind::end:
      return unexpected("an expression");
    case TokenKind::symbol: {
      if (!accept("(")) return unexpected("an expression");
      if (at_query()) return subquery(t.at);
      TRY_ASSIGN(ExprPtr e, expression());
      if (at(",")) {  // (a, b) is ROW(a, b)
        ExprPtr row = make(ExprKind::call, t.at, "ROW");
        TRY(adopt(*row, std::move(e)));
        while (accept(",")) TRY(argument(*row));
        e = std::move(row);
      }
      TRY(expect(")", "after the expression"));
      return e;
    }
    default:
      break;
  }
  if (t.kind == TokenKind::identifier) {
    if (t.upper == "NULL") return take(), make(ExprKind::null, t.at);
    if (t.upper == "TRUE" || t.upper == "FALSE") return take(), make(ExprKind::boolean, t.at, t.upper);
    if (t.upper == "CASE") return case_expr();
    if ((t.upper == "CAST" || t.upper == "TRY_CAST") && peek(1).is("(")) return cast_expr();
    if ((t.upper == "ARRAY" || t.upper == "MAP") && peek(1).is("[")) return collection();
    if (t.upper == "EXISTS" && peek(1).is("(") && at_query(2)) {
      take(), take();
      return subquery(t.at, "EXISTS");
    }
    if (t.upper == "INTERVAL" && peek(1).kind == TokenKind::string) return interval();
    if (t.upper == "INTERVAL" && peek(1).kind == TokenKind::integer)
      return sql_error(peek(1).at, "the number of an interval is quoted: INTERVAL '" + peek(1).text + "' MINUTE");
    if ((t.upper == "TIMESTAMP" || t.upper == "DATE" || t.upper == "TIME") && peek(1).kind == TokenKind::string) {
      take();
      ExprPtr e = make(ExprKind::timestamp, t.at, take().text);
      e->type.name = t.upper;
      return e;
    }
    if (is_reserved(t.upper))
      return sql_error(t.at, "expected an expression, found " + t.shown() +
                                 (t.upper == "USER" ? "; a column of this name goes in `backticks`" : ""));
  }
  take();
  if (at("(")) return call(Name{t.text, t.at});
  ExprPtr e = make(ExprKind::column, t.at, t.text);
  if (accept(".")) {
    e->qualifier = t.text;
    TRY_ASSIGN(Name column, name("a column after `.`"));
    e->text = column.text;
  }
  return e;
}

Result<ExprPtr> Parser::subquery(Position start, std::string text) {
  ExprPtr e = make(ExprKind::subquery, start, std::move(text));
  TRY_ASSIGN(e->select, select());
  TRY(expect(")", "after the subquery"));
  return e;
}

/// ARRAY[a, b] and MAP[key, a, key, b]
Result<ExprPtr> Parser::collection() {
  ExprPtr e = make(ExprKind::call, peek().at, peek().upper);
  take(), take();
  do {
    TRY(argument(*e));
  } while (accept(","));
  TRY(expect("]", "after the elements"));
  return e;
}

Result<ExprPtr> Parser::case_expr() {
  ExprPtr e = make(ExprKind::case_, take().at);
  if (!at("WHEN")) {
    e->has_operand = true;
    TRY_ASSIGN(ExprPtr operand, expression());
    TRY(adopt(*e, std::move(operand)));
  }
  if (!at("WHEN")) return unexpected("WHEN");
  while (accept("WHEN")) {
    TRY_ASSIGN(ExprPtr when, expression());
    TRY(expect("THEN", "after WHEN …"));
    TRY_ASSIGN(ExprPtr then, expression());
    TRY(adopt(*e, std::move(when)));
    TRY(adopt(*e, std::move(then)));
  }
  if (accept("ELSE")) {
    e->has_else = true;
    TRY_ASSIGN(ExprPtr other, expression());
    TRY(adopt(*e, std::move(other)));
  }
  TRY(expect("END", "of CASE"));
  return e;
}

Result<ExprPtr> Parser::cast_expr() {
  ExprPtr e = make(ExprKind::cast, peek().at, peek().upper);
  take(), take();
  TRY_ASSIGN(ExprPtr inner, expression());
  TRY(expect("AS", "in CAST(… AS type)"));
  TRY_ASSIGN(e->type, type_name());
  TRY(expect(")", "after the type"));
  TRY(adopt(*e, std::move(inner)));
  return e;
}

Result<ExprPtr> Parser::call(Name function) {
  ExprPtr e = make(ExprKind::call, function.at, ascii_upper(function.text));
  take();
  if (accept("*")) {
    e->star = true;
  } else if (!at(")") || e->text == "JSON_OBJECT" || e->text == "JSON_ARRAY") {
    e->distinct = accept("DISTINCT");
    if (!e->distinct) accept("ALL");
    TRY(arguments(*e));
  }
  if (!accept(")")) return unexpected("`,` or `)` in the call of " + e->text);
  if (accept("FILTER")) {
    TRY(expect("(", "after FILTER"));
    TRY(expect("WHERE", "in FILTER (WHERE …)"));
    TRY_ASSIGN(e->filter, expression());
    TRY(deepen(*e, *e->filter));
    TRY(expect(")", "after the FILTER condition"));
  }
  if (accept("OVER")) {
    if (at("(")) {
      TRY_ASSIGN(e->over, over());
    } else {
      TRY_ASSIGN(Name window, name("`(` or the name of a WINDOW after OVER"));
      named_overs_.emplace_back(e.get(), std::move(window));
    }
  }
  if (auto declared = functions_.find(e->text); declared != functions_.end()) {
    ExprPtr program = make(ExprKind::string, e->at, declared->second.program);
    TRY(deepen(*e, *program));
    e->args.insert(e->args.begin(), std::move(program));
    e->type = declared->second.returns;
    e->text = kUserFunction;
  }
  return e;
}

Status Parser::windows(size_t first_named, ExprPtr& qualify) {
  std::map<std::string, std::shared_ptr<const Over>> defined;
  if (accept("WINDOW")) {
    do {
      TRY_ASSIGN(Name window, name("the name of a window"));
      if (at("(") && !hint_instead_of(ascii_upper(window.text)).empty())
        return sql_error(window.at,
                         "a window over time stands in FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL "
                         "'1' MINUTE)), with GROUP BY window_start, window_end");
      TRY(expect("AS", "after the window's name"));
      if (!at("(")) return unexpected("`(` and PARTITION BY or ORDER BY");
      TRY_ASSIGN(defined[window.text], over());
    } while (accept(","));
  }
  if (accept("QUALIFY")) {
    TRY_ASSIGN(qualify, expression());
  }
  for (size_t i = first_named; i < named_overs_.size(); ++i) {
    const auto& [call, window] = named_overs_[i];
    auto found = defined.find(window.text);
    if (found == defined.end())
      return sql_error(window.at,
                       "unknown window `" + window.text + "`; define it with WINDOW " + window.text + " AS (…)");
    call->over = found->second;
  }
  named_overs_.resize(first_named);
  return {};
}

/// What stands behind ORDER BY.
Result<std::vector<SortKey>> Parser::sort_keys() {
  std::vector<SortKey> out;
  do {
    SortKey key;
    TRY_ASSIGN(key.expr, expression());
    key.descending = accept("DESC");
    if (!key.descending) accept("ASC");
    if (accept("NULLS")) {
      key.nulls_first = accept("FIRST");
      if (!*key.nulls_first) TRY(expect("LAST", "or FIRST after NULLS"));
    }
    out.push_back(std::move(key));
  } while (accept(","));
  return out;
}

/// What stands in the parentheses.
Result<std::shared_ptr<const Over>> Parser::over() {
  auto out = std::make_shared<Over>();
  out->at = take().at;
  if (accept("PARTITION")) {
    TRY(expect("BY", "after PARTITION"));
    do {
      TRY_ASSIGN(ExprPtr e, expression());
      out->partition_by.push_back(std::move(e));
    } while (accept(","));
  }
  if (accept("ORDER")) {
    TRY(expect("BY", "after ORDER"));
    TRY_ASSIGN(out->order_by, sort_keys());
  }
  out->rows = at("ROWS");
  out->has_frame = out->rows || at("RANGE");
  if (out->has_frame) {
    take();
    bool between = accept("BETWEEN");
    if (accept("CURRENT")) return sql_error(out->at, "a frame begins before the current row: … PRECEDING");
    if (!accept("UNBOUNDED")) {
      TRY_ASSIGN(out->preceding, additive());
    }
    TRY(expect("PRECEDING", "in the frame of the OVER clause"));
    if (between) {
      TRY(expect("AND", "(BETWEEN … PRECEDING AND CURRENT ROW)"));
      TRY(expect("CURRENT", "ROW: later rows are not known yet"));
      TRY(expect("ROW", "after CURRENT"));
    }
  }
  TRY(expect(")", "after the OVER clause"));
  return std::shared_ptr<const Over>(std::move(out));
}

/// TRIM(s), TRIM([BOTH | LEADING | TRAILING] [characters] FROM s): the arguments become s, characters.
Status Parser::trim_arguments(Expr& call) {
  for (const char* ends : {"BOTH", "LEADING", "TRAILING"})
    if (at(ends) && !peek(1).is(")") && !peek(1).is(".")) call.trim_ends = take().upper;
  ExprPtr characters;
  if (!at("FROM")) {
    TRY_ASSIGN(characters, expression());
    if (!at("FROM") && call.trim_ends.empty()) return adopt(call, std::move(characters));
  }
  TRY(expect("FROM", "in TRIM(… FROM …)"));
  if (call.trim_ends.empty()) call.trim_ends = "BOTH";
  TRY_ASSIGN(ExprPtr text, expression());
  TRY(adopt(call, std::move(text)));
  return characters ? adopt(call, std::move(characters)) : Status{};
}

Result<ExprPtr> Parser::interval() {
  Position start = take().at;
  const Token value = take();
  if (value.text.find_first_of("ADHMSYadhmsy") != std::string::npos)
    return sql_error(value.at, "only the number of an interval is quoted: INTERVAL '1' MINUTE");
  if (peek().kind != TokenKind::identifier) return unexpected("SECOND, MINUTE, HOUR or DAY");
  const Token unit = take();
  if (accept("(")) {  // precision, has no effect here
    take();
    TRY(expect(")"));
  }
  if (int64_t months = months_of(unit.upper)) {
    int64_t count = 0;
    if (!parse_interval(value.text, months, count) || value.text.find('.') != std::string::npos || at("TO"))
      return sql_error(value.at, "'" + value.text + "' is not a number of " + unit.upper);
    ExprPtr e = make(ExprKind::months, start, value.text);
    e->number = count;
    return e;
  }
  size_t first = unit_named(unit.upper);
  if (first == kNoUnit)
    return sql_error(unit.at,
                     "unknown unit `" + unit.text + "`" +
                         (unit.upper.starts_with("MILLI") ? "; write INTERVAL '0.5' SECOND"
                                                          : name_hint(unit.text, {"SECOND", "MINUTE", "HOUR", "DAY"})));
  ExprPtr e = make(ExprKind::interval, start, value.text);
  if (!accept("TO")) {
    if (!parse_interval(value.text, kUnits[first].millis, e->number))
      return sql_error(value.at, "'" + value.text + "' is not a number of " + unit.upper);
    return e;
  }
  const Token to = take();
  size_t last = unit_named(to.upper);
  if (last == kNoUnit || last <= first)
    return sql_error(to.at, "expected a smaller unit than " + unit.upper + " after TO, found " + to.shown());
  if (accept("(")) {
    take();
    TRY(expect(")"));
  }
  if (!parse_interval_range(value.text, first, last, e->number))
    return sql_error(value.at, "'" + value.text + "' is not " + unit.upper + " TO " + to.upper +
                                   ", which is written as in INTERVAL '1 12:30:05' DAY TO SECOND");
  return e;
}

}  // namespace weir::processor
