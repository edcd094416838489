#include "processor/sql/syntax/column_uses.h"

#include <algorithm>
#include <map>
#include <span>

#include "base/text/ascii.h"
#include "processor/expr/text.h"
#include "processor/functions/registry.h"
#include "processor/sql/syntax/parser.h"

namespace weir::processor {
namespace {

bool is_word_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, word) > 0;
}

class UseFinder {
 public:
  void operator()(const ast::CreateTable& s) {
    if (s.as) select(*s.as);
  }
  void operator()(const ast::CreateView& s) { select(*s.select, s.columns); }
  void operator()(const ast::Insert& s) { select(*s.select); }
  void operator()(const ast::Query& s) { select(*s.select); }
  void operator()(const ast::Drop&) {}
  void operator()(const ast::SetOption&) {}

  ColumnUses finish() {
    for (Names* names : {&uses_.as_number, &uses_.ordered, &uses_.as_text, &uses_.as_boolean}) follow_aliases(*names);
    uses_.ordered.insert(uses_.as_number.begin(), uses_.as_number.end());
    return std::move(uses_);
  }

 private:
  using Names = std::set<std::string>;

  void follow_aliases(Names& names) const {
    std::vector<std::string> open(names.begin(), names.end());
    while (!open.empty()) {
      const auto [first, last] = aliases_.equal_range(open.back());
      open.pop_back();
      Names behind;
      for (auto alias = first; alias != last; ++alias) add_sources(*alias->second, behind);
      for (const std::string& name : behind)
        if (names.insert(name).second) open.push_back(name);
    }
  }

  /// Adds the columns whose values `e` passes on as they are.
  static void add_sources(const ast::Expr& e, Names& names) {
    using enum ast::ExprKind;
    if (e.kind == column || e.kind == field) names.insert(e.text);
    if (e.kind == item) add_sources(*e.args[0], names);
    if (e.kind == subquery && e.text.empty() && e.select->items[0].expr) add_sources(*e.select->items[0].expr, names);
    if (e.kind == case_) {
      for (size_t i = e.has_operand ? 2 : 1; i < e.args.size(); i += 2) add_sources(*e.args[i], names);
      if (e.has_else) add_sources(*e.args.back(), names);
    }
    if (e.kind == call &&
        is_word_among(ascii_upper(e.text), {"COALESCE", "IFNULL", "NULLIF", "IF", "MIN", "MAX", "GREATEST", "LEAST",
                                            "FIRST_VALUE", "LAST_VALUE", "LAG", "LEAD"}))
      for (const ast::ExprPtr& argument : e.args) add_sources(*argument, names);
  }

  static void add_sources(std::span<const ast::ExprPtr> all, Names& names) {
    for (const ast::ExprPtr& e : all) add_sources(*e, names);
  }

  /// `names`: those that a list behind the query's name gives to its columns.
  void select(const ast::Select& s, const std::vector<ast::Name>& names = {}) {
    for (const ast::NamedQuery& named : s.with) select(*named.select, named.columns);
    from(s.from);
    std::vector<ast::Name> titles = names;
    for (size_t i = 0; i < s.items.size(); ++i) {
      const ast::SelectItem& item = s.items[i];
      if (i == titles.size()) titles.push_back(item.alias.value_or(ast::Name{item.expr ? item.expr->text : "", {}}));
      if (item.expr) aliases_.emplace(titles[i].text, item.expr.get());
      if (item.expr && item.expr->text != titles[i].text) uses_.defined.insert(titles[i].text);
      expression(item.expr);
    }
    if (s.where) add_sources(*s.where, uses_.as_boolean);
    expression(s.where);
    expression(s.having);
    for (const ast::ExprPtr& key : s.group_by) expression(key);
    for (const ast::SetOperand& operand : s.more) select(*operand.select, titles);
    for (const ast::SortKey& key : s.order_by) {
      const auto place = static_cast<size_t>(parse_int(key.expr->text).value_or(0) - 1);
      if (key.expr->kind == ast::ExprKind::integer && place < titles.size()) uses_.ordered.insert(titles[place].text);
    }
    order(s.order_by);
  }

  void order(const std::vector<ast::SortKey>& keys) {
    for (const ast::SortKey& key : keys) {
      add_sources(*key.expr, uses_.ordered);
      expression(key.expr);
    }
  }

  void from(const ast::From& f) {
    if (f.subquery) select(*f.subquery, f.columns);
    expression(f.unnest);
    if (f.match) {
      for (const ast::Match::Named& measure : f.match->measures) {
        aliases_.emplace(measure.name.text, measure.expr.get());
        expression(measure.expr);
      }
      for (const ast::Match::Named& definition : f.match->definitions) expression(definition.expr);
    }
    for (const ast::Join& join : f.joins) {
      from(*join.with);
      expression(join.on);
    }
  }

  void expression(const ast::ExprPtr& e) {
    if (!e) return;
    using enum ast::ExprKind;
    if (e->kind == column || e->kind == field) uses_.named.insert(e->text);
    if (e->kind == call) function(*e);
    if (e->kind == like || (e->kind == binary && e->text == "||")) add_sources(e->args, uses_.as_text);
    if ((e->kind == binary || e->kind == unary) && is_word_among(e->text, {"+", "-", "*", "/", "%"}))
      add_sources(e->args, uses_.as_number);
    if ((e->kind == binary || e->kind == unary || e->kind == is) &&
        is_word_among(e->text, {"AND", "OR", "NOT", "TRUE", "FALSE"}))
      add_sources(e->args, uses_.as_boolean);
    if (e->kind == between || (e->kind == binary && is_word_among(e->text, {"<", "<=", ">", ">="})))
      compare(e->args, &uses_.ordered);
    if (e->kind == in || (e->kind == binary && is_word_among(e->text, {"=", "<>"}))) compare(e->args, nullptr);
    if (e->kind == case_ && e->has_operand) compare(std::span(e->args).first(2), nullptr);
    for (const ast::ExprPtr& argument : e->args) expression(argument);
    expression(e->filter);
    if (e->select) select(*e->select);
    if (!e->over) return;
    for (const ast::ExprPtr& key : e->over->partition_by) expression(key);
    order(e->over->order_by);
  }

  /// Literals tell what the other operands are. Only `by_size` compares '90' with '500' in a wrong way.
  void compare(std::span<const ast::ExprPtr> operands, Names* by_size) {
    const auto has = [&](ast::ExprKind kind) {
      return std::ranges::any_of(operands, [kind](const ast::ExprPtr& e) { return e->kind == kind; });
    };
    if (by_size) add_sources(operands, *by_size);
    if (has(ast::ExprKind::integer) || has(ast::ExprKind::decimal)) add_sources(operands, uses_.as_number);
    if (has(ast::ExprKind::string)) add_sources(operands, uses_.as_text);
    if (has(ast::ExprKind::boolean)) add_sources(operands, uses_.as_boolean);
  }

  void function(const ast::Expr& call) {
    const std::string name = ascii_upper(call.text);
    const Function* scalar = find_function(name);
    const std::string_view parameters = scalar ? scalar->parameters : "";
    if (call.args.empty()) return;
    if (is_word_among(name, {"MIN", "MAX", "GREATEST", "LEAST"})) {
      compare(call.args, &uses_.ordered);
    } else if (is_word_among(name, {"COALESCE", "IFNULL", "NULLIF"})) {
      compare(call.args, nullptr);
    } else if (parameters.starts_with("STRING") || name == "LISTAGG") {
      add_sources(*call.args[0], uses_.as_text);
    } else if (parameters.starts_with("NUMBER") || parameters.starts_with("DOUBLE") || name == "SUM" || name == "AVG" ||
               name.ends_with("PERCENTILE") || name.starts_with("STDDEV") || name.starts_with("VAR")) {
      add_sources(*call.args[0], uses_.as_number);
    }
  }

  ColumnUses uses_;
  std::multimap<std::string, const ast::Expr*> aliases_;
};

}  // namespace

ColumnUses ColumnUses::of(std::string_view script) {
  const auto statements = parse_script(script);
  if (!statements) return {};
  UseFinder finder;
  for (const ast::Statement& s : *statements) std::visit(finder, s);
  return finder.finish();
}

}  // namespace weir::processor
