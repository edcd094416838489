#include "processor/monitor/promql/parser.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>

#include "base/text/duration.h"
#include "base/text/name_hint.h"
#include "processor/monitor/promql/functions.h"
#include "processor/monitor/promql/lexer.h"

namespace weir::processor::promql {

namespace {

struct OperatorRow {
  Operator op;
  std::string_view text;
  int precedence;
};
constexpr int kPowerPrecedence = 6;
constexpr std::array<OperatorRow, 16> kOperators = {{
    {Operator::or_, "or", 1},
    {Operator::and_, "and", 2},
    {Operator::unless, "unless", 2},
    {Operator::equal, "==", 3},
    {Operator::not_equal, "!=", 3},
    {Operator::greater, ">", 3},
    {Operator::less, "<", 3},
    {Operator::greater_equal, ">=", 3},
    {Operator::less_equal, "<=", 3},
    {Operator::add, "+", 4},
    {Operator::subtract, "-", 4},
    {Operator::multiply, "*", 5},
    {Operator::divide, "/", 5},
    {Operator::modulo, "%", 5},
    {Operator::atan2, "atan2", 5},
    {Operator::power, "^", kPowerPrecedence},  // the only one that groups from the right
}};

constexpr std::array<std::string_view, 12> kAggregations = {
    "sum", "avg", "count", "min", "max", "group", "stddev", "stdvar", "topk", "bottomk", "quantile", "count_values"};

const OperatorRow* operator_of(const Token& t) {
  auto found = std::find_if(kOperators.begin(), kOperators.end(),
                            [&](const OperatorRow& row) { return t.is(row.text) || t.is_word(row.text); });
  return found == kOperators.end() ? nullptr : &*found;
}

std::optional<Aggregation> aggregation_of(const Token& t) {
  for (size_t i = 0; i < kAggregations.size(); ++i)
    if (t.is_word(kAggregations[i])) return static_cast<Aggregation>(i);
  return std::nullopt;
}

/// Words that cannot be the name of a metric, because they stand between expressions.
bool is_reserved(const Token& t) {
  for (std::string_view word : {"bool", "on", "ignoring", "group_left", "group_right", "atan2"})
    if (t.is_word(word)) return true;
  return false;
}

bool can_be_label(const Token& t) {
  if (t.kind == TokenKind::string) return is_utf8_name(t.text);
  return t.kind == TokenKind::identifier && t.text.find(':') == std::string::npos;
}

class Parser {
 public:
  Parser(std::string_view query, std::vector<Token> tokens) : query_(query), tokens_(std::move(tokens)) {}

  Result<ExprPtr> run() {
    if (peek().kind == TokenKind::end) return wrong(peek(), "the query is empty");
    TRY_ASSIGN(ExprPtr e, operation(0));
    if (peek().kind != TokenKind::end) return expected("an operator or the end of the query");
    return e;
  }

 private:
  const Token& peek(size_t ahead = 0) const { return tokens_[std::min(i_ + ahead, tokens_.size() - 1)]; }
  const Token& take() { return tokens_[i_ + 1 < tokens_.size() ? i_++ : i_]; }
  bool take_if(std::string_view symbol_or_word) {
    if (!peek().is(symbol_or_word) && !peek().is_word(symbol_or_word)) return false;
    take();
    return true;
  }
  Error wrong(const Token& t, std::string message) const { return error_at(query_, t.at, std::move(message)); }
  Error expected(std::string what) const { return wrong(peek(), "expected " + what + ", found " + peek().shown()); }
  Status expect(std::string_view symbol) {
    if (!take_if(symbol)) return expected("`" + std::string(symbol) + "`");
    return {};
  }

  /// `below` is the height of the highest tree inside of the node.
  template <class Node>
  Result<ExprPtr> make(size_t at, int below, Node node) {
    if (below >= kHeightMax) return too_deep(at);
    auto e = std::make_unique<Expr>();
    e->height = below + 1;
    e->at = at;
    e->node = std::move(node);
    return e;
  }
  Error too_deep(size_t at) const {
    return error_at(query_, at, "the expression is more than " + std::to_string(kHeightMax) + " operations deep");
  }

  /// Operands joined by operators that bind at least as strongly as `least`.
  Result<ExprPtr> operation(int least) {
    if (++depth_ > kHeightMax) return too_deep(peek().at);
    TRY_ASSIGN(ExprPtr left, operand());
    while (const OperatorRow* row = operator_of(peek())) {
      if (row->precedence < least) break;
      take();
      Operation o;
      o.op = row->op;
      o.returns_bool = take_if("bool");
      TRY(matching(o.matching));
      TRY_ASSIGN(o.right, operation(row->op == Operator::power ? row->precedence : row->precedence + 1));
      size_t at = left->at;
      int below = std::max(left->height, o.right->height);
      o.left = std::move(left);
      TRY_ASSIGN(left, make(at, below, std::move(o)));
    }
    --depth_;
    return left;
  }

  Status matching(Matching& m) {
    m.on = peek().is_word("on");
    if (!take_if("on") && !take_if("ignoring")) return {};
    TRY(label_names(m.labels));
    bool left = take_if("group_left");
    if (!left && !take_if("group_right")) return {};
    m.group = left ? Matching::Group::left : Matching::Group::right;
    if (peek().is("(")) return label_names(m.include);
    return {};
  }

  /// "(a, b)"; a comma may follow the last one.
  Status label_names(std::vector<std::string>& names) {
    TRY(expect("("));
    while (!peek().is(")")) {
      if (!can_be_label(peek())) return expected("the name of a label");
      names.push_back(take().text);
      if (!peek().is(")") && !take_if(",")) return expected("`,` or `)`");
    }
    take();
    return {};
  }

  /// An expression with its signs and with what may follow it: a range, `offset` and `@`.
  Result<ExprPtr> operand() {
    const Token& sign = peek();
    if (sign.is("+") || sign.is("-")) {
      take();
      TRY_ASSIGN(ExprPtr e, operation(kPowerPrecedence));
      if (auto* number = std::get_if<Number>(&e->node)) {
        if (sign.is("-")) number->value = -number->value;
        return e;
      }
      int below = e->height;
      return make(sign.at, below, Sign{sign.is("-"), std::move(e)});
    }
    TRY_ASSIGN(ExprPtr e, primary());
    while (true) {
      if (peek().is("[")) {
        TRY_ASSIGN(e, range(std::move(e)));
      } else if (peek().is_word("offset")) {
        TRY(offset(*e));
      } else if (peek().is("@")) {
        TRY(at_time(*e));
      } else {
        return e;
      }
    }
  }

  Result<ExprPtr> primary() {
    const Token& t = peek();
    if (t.kind == TokenKind::string) return make(t.at, 0, Text{take().text});
    if (t.has_number()) return make(t.at, 0, Number{take().number});
    if (t.is("{")) return selector();
    if (t.is("(")) {
      take();
      TRY_ASSIGN(ExprPtr inside, operation(0));
      TRY(expect(")"));
      int below = inside->height;
      return make(t.at, below, Parentheses{std::move(inside)});
    }
    if (t.kind != TokenKind::identifier || is_reserved(t)) return expected("an expression");
    if (t.is_word("inf")) return take(), make(t.at, 0, Number{INFINITY});
    if (t.is_word("nan")) return take(), make(t.at, 0, Number{NAN});
    if (auto how = aggregation_of(t)) {
      const Token& next = peek(1);
      if (next.is("(") || next.is_word("by") || next.is_word("without")) return aggregate(*how);
    } else if (peek(1).is("(")) {
      return call();
    }
    return selector();
  }

  Result<ExprPtr> selector() {
    size_t at = peek().at;
    Selector s;
    if (peek().kind == TokenKind::identifier) s.name = take().text;
    if (take_if("{")) {
      while (!take_if("}")) {
        TRY(matcher(s.matchers));
        if (!peek().is("}") && !take_if(",")) return expected("`,` or `}`");
      }
    }
    if (!s.name.empty()) s.matchers.push_back({kMetricName, LabelMatcher::Kind::equal, s.name});
    return make(at, 0, std::move(s));
  }

  Status matcher(std::vector<LabelMatcher>& out) {
    if (!can_be_label(peek())) return expected("the name of a label or `}`");
    if (peek().kind == TokenKind::string && (peek(1).is(",") || peek(1).is("}"))) {
      out.push_back({kMetricName, LabelMatcher::Kind::equal, take().text});
      return {};
    }
    LabelMatcher m;
    m.name = take().text;
    if (take_if("=")) {
      m.kind = LabelMatcher::Kind::equal;
    } else if (take_if("!=")) {
      m.kind = LabelMatcher::Kind::not_equal;
    } else if (take_if("=~")) {
      m.kind = LabelMatcher::Kind::matches;
    } else if (take_if("!~")) {
      m.kind = LabelMatcher::Kind::not_matches;
    } else {
      return expected("`=`, `!=`, `=~` or `!~`");
    }
    if (peek().kind != TokenKind::string) return expected("a \"value\" in quotes");
    m.value = take().text;
    out.push_back(std::move(m));
    return {};
  }

  Result<ExprPtr> call() {
    const Token& name = take();
    Call c;
    c.function = find_function(name.text);
    if (!c.function) {
      return error_at(query_, name.at,
                      "there is no function `" + name.text + "`" + name_hint(name.text, function_names()),
                      ErrorCode::unsupported);
    }
    TRY_ASSIGN(c.args, arguments());
    int below = height_of(c.args);
    return make(name.at, below, std::move(c));
  }

  static int height_of(const std::vector<ExprPtr>& args) {
    int height = 0;
    for (const ExprPtr& arg : args) height = std::max(height, arg->height);
    return height;
  }

  /// "(a, b)"
  Result<std::vector<ExprPtr>> arguments() {
    TRY(expect("("));
    std::vector<ExprPtr> args;
    while (!peek().is(")")) {
      if (!args.empty()) TRY(expect(","));
      TRY_ASSIGN(ExprPtr e, operation(0));
      args.push_back(std::move(e));
      if (!peek().is(",") && !peek().is(")")) return expected("`,` or `)`");
    }
    take();
    return args;
  }

  Result<ExprPtr> aggregate(Aggregation how) {
    const Token& name = take();
    Aggregate a;
    a.how = how;
    bool grouped = false;
    auto grouping = [&]() -> Status {
      if (!peek().is_word("by") && !peek().is_word("without")) return {};
      if (grouped) return wrong(peek(), "an aggregation has only one `by` or `without`");
      grouped = true;
      a.grouping.without = take().is_word("without");
      return label_names(a.grouping.labels);
    };
    TRY(grouping());
    TRY_ASSIGN(std::vector<ExprPtr> args, arguments());
    TRY(grouping());
    size_t wanted = has_parameter(how) ? 2 : 1;
    if (args.size() != wanted) {
      return wrong(name, "`" + std::string(aggregation_text(how)) + "` takes " +
                             (wanted == 1 ? "one argument, a vector" : "two arguments, a parameter and a vector") +
                             ", and got " + std::to_string(args.size()));
    }
    int below = height_of(args);
    a.expr = std::move(args.back());
    if (wanted == 2) a.parameter = std::move(args.front());
    return make(name.at, below, std::move(a));
  }

  /// A number stands for seconds.
  Result<int64_t> duration() {
    const Token& t = peek();
    if (!t.has_number()) return expected("a duration such as 5m");
    if (t.kind == TokenKind::number && t.number > 292 * 365 * 86400.0)
      return wrong(t, "a duration has at most 292 years");
    const int64_t ms = t.kind == TokenKind::duration ? t.ms : std::llround(t.number * 1000);
    if (ms == 0) return wrong(t, "the duration must be greater than 0");
    take();
    return ms;
  }

  /// "[5m]" or "[5m:1m]" after an expression.
  Result<ExprPtr> range(ExprPtr e) {
    const Token& bracket = take();
    TRY_ASSIGN(int64_t range_ms, duration());
    if (take_if(":")) {
      int64_t step_ms = 0;
      if (!peek().is("]")) {
        TRY_ASSIGN(step_ms, duration());
      }
      TRY(expect("]"));
      size_t at = e->at;
      int below = e->height;
      return make(at, below, Subquery{std::move(e), range_ms, step_ms, {}});
    }
    if (!peek().is("]")) return expected("`]` or `:` and the step of a subquery");
    auto* selector = std::get_if<Selector>(&e->node);
    if (!selector || selector->range_ms > 0) {
      return wrong(bracket,
                   "only a selector can have a range; the values of an expression over time are a subquery, "
                   "written [" +
                       duration_text(range_ms) + ":]");
    }
    if (selector->shift.offset_ms != 0 || selector->shift.at != TimeShift::At::step)
      return wrong(bracket, "the range comes before `offset` and `@`");
    take();
    selector->range_ms = range_ms;
    return e;
  }

  TimeShift* shift_of(Expr& e) {
    if (auto* selector = std::get_if<Selector>(&e.node)) return &selector->shift;
    if (auto* subquery = std::get_if<Subquery>(&e.node)) return &subquery->shift;
    return nullptr;
  }

  Status offset(Expr& e) {
    const Token& word = take();
    bool negative = take_if("-");
    TRY_ASSIGN(int64_t ms, duration());
    TimeShift* shift = shift_of(e);
    if (!shift) return wrong(word, "`offset` follows a selector or a subquery directly");
    if (shift->offset_ms != 0) return wrong(word, "there is already an `offset`");
    shift->offset_ms = negative ? -ms : ms;
    return {};
  }

  Status at_time(Expr& e) {
    const Token& symbol = take();
    TimeShift* shift = shift_of(e);
    if (!shift) return wrong(symbol, "`@` follows a selector or a subquery directly");
    if (shift->at != TimeShift::At::step) return wrong(symbol, "there is already an `@`");
    for (auto [word, at] : {std::pair("start", TimeShift::At::start), std::pair("end", TimeShift::At::end)}) {
      if (!take_if(word)) continue;
      TRY(expect("("));
      TRY(expect(")"));
      shift->at = at;
      return {};
    }
    bool negative = peek().is("-");
    if (negative || peek().is("+")) take();
    if (!peek().has_number()) return expected("a Unix time in seconds, start() or end()");
    double ms = std::round(take().number * 1000) * (negative ? -1 : 1);
    if (!(std::abs(ms) < 9e15)) return wrong(symbol, "the time is out of range");
    shift->at = TimeShift::At::time;
    shift->at_ms = static_cast<int64_t>(ms);
    return {};
  }

  std::string_view query_;
  std::vector<Token> tokens_;
  size_t i_ = 0;
  int depth_ = 0;
};

}  // namespace

std::string_view operator_text(Operator op) {
  return std::find_if(kOperators.begin(), kOperators.end(), [&](const OperatorRow& row) { return row.op == op; })->text;
}

std::string_view aggregation_text(Aggregation a) { return kAggregations[static_cast<size_t>(a)]; }

Result<ExprPtr> parse(std::string_view query) {
  if (query.size() > kQueryBytesMax) return error_at(query, 0, "the query is longer than 1 MiB");
  TRY_ASSIGN(std::vector<Token> tokens, tokenize(query));
  return Parser(query, std::move(tokens)).run();
}

}  // namespace weir::processor::promql
