#include "processor/sql/syntax/parser_impl.h"

/// MATCH_RECOGNIZE (…) behind a table.
namespace weir::processor {

Status Parser::match_recognize(ast::From& item) {
  if (!at("MATCH_RECOGNIZE") || !peek(1).is("(")) return {};
  if (item.lateral || item.unnest || item.as_of || !item.values.empty())
    return sql_error(peek().at, "MATCH_RECOGNIZE stands behind a table, a view or a (SELECT …) with an event time");
  item.match = std::make_unique<ast::Match>();
  ast::Match& match = *item.match;
  match.at = take().at;
  take();
  if (accept("PARTITION")) {
    TRY(expect("BY", "after PARTITION"));
    do {
      TRY_ASSIGN(match.partition_by.emplace_back(), expression());
    } while (accept(","));
  }
  TRY(expect("ORDER", "BY and the event time in MATCH_RECOGNIZE"));
  TRY(expect("BY", "after ORDER"));
  TRY_ASSIGN(match.order_by, sort_keys());
  for (bool more = accept("MEASURES"); more; more = accept(",")) {
    ast::Match::Named& measure = match.measures.emplace_back();
    TRY_ASSIGN(measure.expr, expression());
    TRY(expect("AS", "and a name after the measure"));
    TRY_ASSIGN(measure.name, name("a name for the measure"));
  }
  if (at("ALL")) return sql_error(peek().at, "ALL ROWS PER MATCH is not supported; ONE ROW PER MATCH is");
  if (accept("ONE"))
    for (const char* word : {"ROW", "PER", "MATCH"}) TRY(expect(word, "in ONE ROW PER MATCH"));
  if (accept("AFTER")) TRY(after_match(match));
  TRY(pattern(match));
  if (accept("WITHIN")) {
    TRY_ASSIGN(match.within, expression());
  }
  TRY(expect("DEFINE", "after the pattern"));
  do {
    ast::Match::Named& definition = match.definitions.emplace_back();
    TRY_ASSIGN(definition.name, name("a variable of the pattern"));
    TRY(expect("AS", "after the variable"));
    TRY_ASSIGN(definition.expr, expression());
  } while (accept(","));
  return expect(")", "at the end of MATCH_RECOGNIZE");
}

Status Parser::after_match(ast::Match& match) {
  for (const char* word : {"MATCH", "SKIP"}) TRY(expect(word, "in AFTER MATCH SKIP"));
  if (accept("PAST")) {
    match.past_last_row = true;
    TRY(expect("LAST", "in SKIP PAST LAST ROW"));
    return expect("ROW", "in SKIP PAST LAST ROW");
  }
  TRY(expect("TO", "or PAST LAST ROW after SKIP"));
  if (accept("NEXT")) return expect("ROW", "in SKIP TO NEXT ROW");
  match.to_first = accept("FIRST");
  if (!match.to_first) accept("LAST");
  TRY_ASSIGN(match.skip_to, name("NEXT ROW or a variable of the pattern"));
  return {};
}

Status Parser::pattern(ast::Match& match) {
  TRY(expect("PATTERN", "in MATCH_RECOGNIZE"));
  TRY(expect("(", "after PATTERN"));
  do {
    if (peek().kind == TokenKind::symbol || (at("PERMUTE") && peek(1).is("(")))
      return sql_error(peek().at, "expected a variable, found " + peek().shown() +
                                      "; a pattern is a sequence such as (A B+ C), without groups or alternatives");
    ast::Match::Variable& variable = match.pattern.emplace_back();
    TRY_ASSIGN(variable.name, name("a variable or `)`"));
    TRY(quantifier(variable));
  } while (!accept(")"));
  return {};
}

/// *, +, ?, {n}, {n,}, {,m} or {n,m}, each perhaps with a `?` behind it; or nothing.
Status Parser::quantifier(ast::Match::Variable& variable) {
  if (at("*") || at("+") || at("?")) {
    variable.min = at("+") ? 1 : 0;
    variable.max = take().is("?") ? 1 : ast::Match::kAnyNumber;
  } else if (accept("{")) {
    variable.min = 0;
    if (!at(",")) {
      TRY_ASSIGN(variable.min, row_count("`{`"));
    }
    variable.max = accept(",") ? ast::Match::kAnyNumber : variable.min;
    if (variable.max != variable.min && !at("}")) {
      TRY_ASSIGN(variable.max, row_count("`,`"));
    }
    TRY(expect("}", "after the number of rows"));
    if (variable.max < std::max<int64_t>(variable.min, 1))
      return sql_error(variable.name.at, "in {least,most}, the most rows are at least 1, and not fewer than the least");
  } else {
    return {};
  }
  variable.reluctant = accept("?");
  return {};
}

}  // namespace weir::processor
