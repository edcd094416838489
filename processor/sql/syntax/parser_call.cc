#include "processor/sql/syntax/parser_impl.h"

/// The arguments of function calls. Some functions have a syntax of their own, such as EXTRACT(HOUR FROM t). It is
/// reduced to a list here: words become texts, and clauses become arguments at fixed places.
namespace weir::processor {

using namespace ast;

Status Parser::argument(Expr& call) {
  TRY_ASSIGN(ExprPtr e, expression());
  return adopt(call, std::move(e));
}

Status Parser::word_argument(Expr& call, std::string word) {
  return adopt(call, make(ExprKind::string, peek().at, std::move(word)));
}

Status Parser::unit_argument(Expr& call) {
  if (peek().kind != TokenKind::identifier) return unexpected("a unit such as HOUR");
  const Token unit = take();
  constexpr std::string_view kOldPrefix = "SQL_TSI_";
  std::string_view name = unit.upper;
  if (name.starts_with(kOldPrefix)) name.remove_prefix(kOldPrefix.size());
  return adopt(call, make(ExprKind::string, unit.at, std::string(name)));
}

Status Parser::arguments(Expr& call) {
  const std::string f = call.text;
  if (f == "TRIM") return trim_arguments(call);
  if (f == "POSITION") {
    TRY_ASSIGN(ExprPtr what, additive());  // an expression would take IN for the beginning of a list
    TRY(adopt(call, std::move(what)));
    TRY(expect("IN", "in POSITION(… IN …)"));
    return argument(call);
  }
  if (f == "EXTRACT") {
    TRY(unit_argument(call));
    TRY(expect("FROM", "in EXTRACT(… FROM …)"));
    return argument(call);
  }
  if (f == "TIMESTAMPADD" || f == "TIMESTAMPDIFF") {
    TRY(unit_argument(call));
    TRY(expect(",", "after the unit"));
  }
  if (f == "JSON_OBJECT" || f == "JSON_ARRAY") return json_constructor_arguments(call);
  if (f == "JSON_OBJECTAGG") return json_object_aggregate_arguments(call);
  // SUBSTRING(s FROM a FOR b), OVERLAY(s PLACING t FROM a FOR b): the SQL spelling of commas.
  bool words = f == "SUBSTRING" || f == "OVERLAY";
  do {
    TRY(argument(call));
  } while (accept(",") || (words && (accept("FROM") || accept("FOR") || accept("PLACING"))));
  if ((f == "FLOOR" || f == "CEIL" || f == "CEILING") && accept("TO")) {
    if (f == "CEILING") call.text = "CEIL";
    return unit_argument(call);
  }
  if (f == "JSON_VALUE" || f == "JSON_QUERY" || f == "JSON_EXISTS") {
    if (call.args.size() != 2) return sql_error(call.at, f + " takes a text and a path such as '$.a'");
    return f == "JSON_VALUE"   ? json_value_clauses(call)
           : f == "JSON_QUERY" ? json_query_clauses(call)
                               : json_exists_clause(call);
  }
  return f == "JSON_ARRAYAGG" ? json_on_null(call) : Status();
}

/// [{NULL | ABSENT} ON NULL]
Status Parser::json_on_null(Expr& call) {
  if (!at("NULL") && !at("ABSENT")) return {};
  call.null_on_null = take().upper == "NULL";
  TRY(expect("ON", "in " + call.text + "(… ON NULL)"));
  return expect("NULL", "in " + call.text + "(… ON NULL)");
}

/// [KEY] key VALUE value [{NULL | ABSENT} ON NULL]
Status Parser::json_object_aggregate_arguments(Expr& call) {
  if (at("KEY") && !peek(1).is("VALUE")) take();
  TRY(argument(call));
  TRY(expect("VALUE", "after the key: JSON_OBJECTAGG(key VALUE value)"));
  TRY(argument(call));
  call.null_on_null = true;
  return json_on_null(call);
}

/// [KEY] key VALUE value, … or values, then [{NULL | ABSENT} ON NULL]. The word for ON NULL becomes the first argument.
Status Parser::json_constructor_arguments(Expr& call) {
  const bool object = call.text == "JSON_OBJECT";
  TRY(word_argument(call, object ? "NULL" : "ABSENT"));
  auto at_end = [&] { return at(")") || ((at("NULL") || at("ABSENT")) && peek(1).is("ON")); };
  if (!at_end()) {
    do {
      if (object && at("KEY") && !peek(1).is("VALUE")) take();
      TRY(argument(call));
      if (!object) continue;
      TRY(expect("VALUE", "after the key: JSON_OBJECT('key' VALUE value)"));
      TRY(argument(call));
    } while (accept(","));
  }
  if (!at("NULL") && !at("ABSENT")) return {};
  call.args[0]->text = take().upper;
  TRY(expect("ON", "before NULL"));
  return expect("NULL", "after ON");
}

/// [{TRUE | FALSE | UNKNOWN | ERROR} ON ERROR]
Status Parser::json_exists_clause(Expr& call) {
  std::string behaviour = "FALSE";
  if (!at(")")) {
    if (!at("TRUE") && !at("FALSE") && !at("UNKNOWN") && !at("ERROR")) return unexpected("`)` or ERROR ON ERROR");
    behaviour = take().upper;
    TRY(expect("ON", "before ERROR"));
    TRY(expect("ERROR", "after ON"));
  }
  return word_argument(call, std::move(behaviour));
}

/// [RETURNING type] [{NULL | ERROR | DEFAULT value} ON EMPTY] [{NULL | ERROR | DEFAULT value} ON ERROR]
Status Parser::json_value_clauses(Expr& call) {
  if (accept("RETURNING")) {
    TRY_ASSIGN(call.type, type_name());
  }
  struct Clause {
    std::string word = "NULL";
    ExprPtr value;
  } on_empty, on_error;
  while (at("NULL") || at("ERROR") || at("DEFAULT")) {
    Clause clause;
    clause.word = take().upper;
    if (clause.word == "DEFAULT") {
      TRY_ASSIGN(clause.value, expression());
    }
    TRY(expect("ON", "before EMPTY or ERROR"));
    if (!at("EMPTY") && !at("ERROR")) return unexpected("EMPTY or ERROR");
    (take().upper == "EMPTY" ? on_empty : on_error) = std::move(clause);
  }
  for (Clause* clause : {&on_empty, &on_error}) {
    TRY(word_argument(call, clause->word));
    TRY(adopt(call, clause->value ? std::move(clause->value) : make(ExprKind::null, peek().at)));
  }
  return {};
}

/// [{WITHOUT | WITH [CONDITIONAL | UNCONDITIONAL]} [ARRAY] WRAPPER] [{NULL | ERROR | EMPTY ARRAY | EMPTY OBJECT} ON
/// EMPTY] [… ON ERROR]
Status Parser::json_query_clauses(Expr& call) {
  std::string wrapper = "WITHOUT", on_empty = "NULL", on_error = "NULL";
  if (at("WITH") || at("WITHOUT")) {
    if (take().upper == "WITH") wrapper = accept("CONDITIONAL") ? "CONDITIONAL" : "UNCONDITIONAL";
    if (wrapper == "UNCONDITIONAL") accept("UNCONDITIONAL");
    accept("ARRAY");
    TRY(expect("WRAPPER", "in WITH WRAPPER"));
  }
  while (at("NULL") || at("ERROR") || at("EMPTY")) {
    std::string behaviour = take().upper;
    if (behaviour == "EMPTY") {
      if (!at("ARRAY") && !at("OBJECT")) return unexpected("ARRAY or OBJECT");
      behaviour += " " + take().upper;
    }
    TRY(expect("ON", "before EMPTY or ERROR"));
    if (!at("EMPTY") && !at("ERROR")) return unexpected("EMPTY or ERROR");
    (take().upper == "EMPTY" ? on_empty : on_error) = std::move(behaviour);
  }
  for (const std::string* word : {&wrapper, &on_empty, &on_error}) TRY(word_argument(call, *word));
  return {};
}

}  // namespace weir::processor
