#include "processor/sql/syntax/parser.h"

#include <algorithm>

#include "processor/sql/syntax/other_dialects.h"
#include "processor/sql/syntax/parser_impl.h"
#include "processor/sql/syntax/punctuation.h"

namespace weir::processor {

using namespace ast;

namespace {

constexpr int kTypeDepthMax = 50;

}  // namespace

bool Parser::accept(std::string_view word) {
  if (!at(word)) return false;
  take();
  return true;
}

Error Parser::unexpected(std::string_view expected) const {
  const Token& found = peek();
  return sql_error(found.at, "expected " + std::string(expected) + ", found " + found.shown() +
                                 (found.kind == TokenKind::identifier ? hint_instead_of(found.upper) : ""));
}

/// The error for what stands behind a complete statement.
Error Parser::no_end_of_statement() const {
  Error e = unexpected("`;` or the end of the script");
  for (std::string_view first : {"CREATE", "INSERT", "SELECT", "SET", "EXECUTE", "BEGIN", "EXPLAIN"})
    if (at(first)) e.detail += "; the statement before it ends with `;`";
  if (at("WHERE")) e.detail += "; WHERE stands before GROUP BY";
  return e;
}

Status Parser::expect(std::string_view word, std::string_view where) {
  if (accept(word)) return {};
  return unexpected("`" + std::string(word) + "`" + (where.empty() ? "" : " " + std::string(where)));
}

Result<Name> Parser::name(std::string_view what) {
  const Token& t = peek();
  if (t.kind != TokenKind::identifier && t.kind != TokenKind::quoted_identifier) return unexpected(what);
  take();
  return Name{t.text, t.at};
}

/// Takes catalog.database.table. Only the last part counts, as there is one catalog.
Result<Name> Parser::object_name(std::string_view what) {
  TRY_ASSIGN(Name n, name(what));
  while (at(".")) {
    take();
    TRY_ASSIGN(Name next, name(what));
    n.text = next.text;
  }
  return n;
}

Result<TableName> Parser::table_name(std::string_view what) {
  TRY_ASSIGN(Name n, object_name(what));
  TableName out{std::move(n), {}};
  if (!accept("/*+")) return out;
  do {
    if (!at("OPTIONS"))
      return sql_error(peek().at, "the hint " + peek().shown() + " is not supported; OPTIONS('key' = 'value') is");
    take();
    TRY_ASSIGN(std::vector<Option> more, options("OPTIONS"));
    out.hints.insert(out.hints.end(), more.begin(), more.end());
  } while (accept(","));
  TRY(expect("*/", "after the hint"));
  return out;
}

Result<std::vector<Statement>> Parser::script() {
  std::vector<Statement> out;
  while (true) {
    while (accept(";")) {
    }
    if (peek().kind == TokenKind::end) break;
    TRY(statement(out));
    if (peek().kind != TokenKind::end && !at(";")) return no_end_of_statement();
  }
  return out;
}

std::vector<Parser::Piece> Parser::pieces() {
  std::vector<Piece> out;
  while (true) {
    // Without the words of a statement set, each of its INSERTs stands by itself.
    while (accept(";") || accept("EXECUTE") || accept("BEGIN") || accept("END") || accept("EXPLAIN") ||
           (accept("PLAN") && accept("FOR")) || (accept("STATEMENT") && accept("SET"))) {
    }
    if (peek().kind == TokenKind::end) return out;
    const size_t first = i_;
    Piece& piece = out.emplace_back();
    piece.status = statement(piece.statements);
    if (piece.status && peek().kind != TokenKind::end && !at(";")) piece.status = no_end_of_statement();
    if (!piece.status) piece.statements.clear(), named_overs_.clear(), depth_ = 0;
    functions_.clear();
    for (i_ = first; peek().kind != TokenKind::end && !at(";");) take();
    piece.tokens = std::span(tokens_).subspan(first, i_ - first);
  }
}

Status Parser::statement(std::vector<Statement>& out) {
  if (at("EXECUTE") || at("BEGIN")) return statement_set(out);
  if (at("EXPLAIN")) return explain(out);
  if (at_create_function()) return create_function();
  if (at("CREATE") && peek(1).is("DATABASE")) return ignored_statement();
  if (at("CREATE")) {
    TRY_ASSIGN(Statement s, create());
    out.push_back(std::move(s));
  } else if (at("INSERT")) {
    TRY_ASSIGN(Statement s, insert());
    out.push_back(std::move(s));
  } else if (at("SET")) {
    TRY_ASSIGN(Statement s, set_option());
    out.push_back(std::move(s));
  } else if (at_query()) {
    Query query;
    TRY_ASSIGN(query.select, select());
    out.push_back(std::move(query));
  } else if (at("DROP")) {
    TRY_ASSIGN(Statement s, drop());
    out.push_back(std::move(s));
  } else if (at("USE") || (at("ADD") && peek(1).is("JAR"))) {
    return ignored_statement();
  } else {
    std::string near = nearest_name(peek().text, {"CREATE", "INSERT", "SELECT", "EXECUTE", "BEGIN", "EXPLAIN"});
    Error e = unexpected("CREATE TABLE, CREATE VIEW, INSERT INTO, SELECT, SET or a statement set");
    const std::string hint = hint_instead_of_statement(peek().upper);
    e.detail += !hint.empty() || near.empty() ? hint : "; did you mean `" + near + "`?";
    return e;
  }
  return {};
}

Status Parser::statement_set(std::vector<Statement>& out) {
  if (accept("EXECUTE")) {
    if (at("INSERT")) {
      TRY_ASSIGN(Statement s, insert());
      out.push_back(std::move(s));
      return {};
    }
    return set_of_inserts("after EXECUTE", out);
  }
  TRY(expect("BEGIN"));
  TRY(expect("STATEMENT", "after BEGIN"));
  TRY(expect("SET", "after STATEMENT"));
  TRY(expect(";", "after BEGIN STATEMENT SET"));
  return inserts(out);
}

/// STATEMENT SET BEGIN … END
Status Parser::set_of_inserts(std::string_view where, std::vector<Statement>& out) {
  TRY(expect("STATEMENT", where));
  TRY(expect("SET", "after STATEMENT"));
  TRY(expect("BEGIN", "after STATEMENT SET"));
  return inserts(out);
}

/// Up to END.
Status Parser::inserts(std::vector<Statement>& out) {
  while (!at("END")) {
    if (!at("INSERT")) return unexpected("INSERT INTO or END in the statement set");
    TRY_ASSIGN(Statement s, insert());
    out.push_back(std::move(s));
    TRY(expect(";", "after the INSERT"));
  }
  take();
  return {};
}

Status Parser::explain(std::vector<Statement>& out) {
  const Position start = take().at;
  if (accept("PLAN")) TRY(expect("FOR", "after PLAN"));
  const size_t first = out.size();
  if (at("STATEMENT")) {
    TRY(set_of_inserts("after EXPLAIN", out));
  } else if (at("INSERT")) {
    TRY_ASSIGN(Statement s, insert());
    out.push_back(std::move(s));
  } else if (at_query()) {
    Query query;
    TRY_ASSIGN(query.select, select());
    query.explain = start;
    out.push_back(std::move(query));
    return {};
  } else {
    return unexpected("EXPLAIN INSERT INTO … SELECT, EXPLAIN SELECT or EXPLAIN STATEMENT SET BEGIN … END");
  }
  for (size_t s = first; s < out.size(); ++s) std::get<Insert>(out[s]).explain = start;
  return {};
}

Result<Statement> Parser::create() {
  TRY(expect("CREATE"));
  if (at("CATALOG")) return sql_error(peek().at, "Weir has no catalogs" + hint_instead_of_statement("CATALOG"));
  bool temporary = accept("TEMPORARY");
  if (accept("VIEW")) {
    TRY_ASSIGN(CreateView view, create_view());
    return Statement(std::move(view));
  }
  if (!at("TABLE")) {
    Error e = unexpected(temporary ? "TABLE, VIEW or FUNCTION" : "TABLE, VIEW, FUNCTION or TEMPORARY");
    e.detail += hint_instead_of_statement(peek().upper);
    return e;
  }
  take();
  TRY_ASSIGN(CreateTable table, create_table());
  return Statement(std::move(table));
}

Result<bool> Parser::if_not_exists() {
  if (!accept("IF")) return false;
  TRY(expect("NOT"));
  TRY(expect("EXISTS"));
  return true;
}

Result<CreateView> Parser::create_view() {
  CreateView view;
  TRY_ASSIGN(view.if_not_exists, if_not_exists());
  TRY_ASSIGN(view.name, object_name("the view's name"));
  TRY_ASSIGN(view.columns, column_names());
  if (accept("COMMENT")) take();
  TRY(expect("AS", "after the view's name"));
  TRY_ASSIGN(view.select, select());
  return view;
}

/// DROP [TEMPORARY] {TABLE | VIEW} [IF EXISTS] name
Result<Statement> Parser::drop() {
  take();
  accept("TEMPORARY");
  if (!accept("TABLE") && !accept("VIEW")) return unexpected("TABLE or VIEW after DROP");
  Drop out;
  if (accept("IF")) {
    TRY(expect("EXISTS", "after IF"));
    out.if_exists = true;
  }
  TRY_ASSIGN(out.name, object_name("the name of a table or view"));
  return Statement(std::move(out));
}

/// CREATE DATABASE and USE name the catalog or database of the names that follow, of which only the last part counts,
/// and ADD JAR brings a connector to Flink.
Status Parser::ignored_statement() {
  if (accept("CREATE")) {
    take();
    TRY(if_not_exists());
    TRY(object_name("the name of a database"));
    if (accept("COMMENT")) take();
    return {};
  }
  if (accept("USE")) {
    accept("CATALOG");
    return object_name("the name of a catalog or database").ok() ? Status() : unexpected("a name after USE");
  }
  take(), take();
  if (peek().kind != TokenKind::string) return unexpected("'file' after ADD JAR");
  jar_file();
  return {};
}

void Parser::jar_file() {
  const Token& file = take();
  options_.others.push_back({"url", file.text, file.at, file.at});
}

bool Parser::at_create_function() const {
  size_t word = 1;
  if (peek(word).is("TEMPORARY")) ++word;
  if (peek(word).is("SYSTEM")) ++word;
  return at("CREATE") && peek(word).is("FUNCTION");
}

/// Calls of the function carry its declaration from here on, so that there is no statement.
Status Parser::create_function() {
  while (!accept("FUNCTION")) take();
  TRY(if_not_exists());
  TRY_ASSIGN(const Name function, object_name("the function's name"));
  DeclaredFunction declared;
  declared.returns.name = "STRING";
  declared.returns.at = function.at;
  if (accept("RETURNS")) {
    TRY_ASSIGN(declared.returns, type_name());
  }
  TRY(expect("AS", "before 'module.function'"));
  if (peek().kind != TokenKind::string) return unexpected("'module.function'");
  const std::string identifier = take().text;
  if (!at("LANGUAGE") || peek(1).is("JAVA") || peek(1).is("SCALA")) return java_function(function);
  TRY(expect("LANGUAGE", "after the function"));
  TRY_ASSIGN(const Name language, name("PYTHON"));
  if (at("USING"))
    return sql_error(peek().at, "USING is not supported: functions come from the directory that the operator has set");
  declared.program = ascii_upper(language.text) + " " + identifier;
  if (!functions_.emplace(ascii_upper(function.text), std::move(declared)).second)
    return sql_error(function.at, "`" + function.text + "` exists already in this script");
  return {};
}

/// [LANGUAGE JAVA] [USING JAR 'file', …]: harmless if nothing calls the function.
Status Parser::java_function(const Name& function) {
  if (accept("LANGUAGE")) take();
  for (bool more = accept("USING"); more; more = accept(",")) {
    take();
    jar_file();
  }
  for (size_t t = i_; t + 1 < tokens_.size(); ++t) {
    if (!tokens_[t + 1].is("(") || !equals_ignore_case(tokens_[t].text, function.text)) continue;
    if (const Token& before = tokens_[t - 1]; before.is("TABLE") || before.is("INTO") || before.is("VIEW")) continue;
    return sql_error(function.at,
                     "`" + function.text +
                         "` is a function in Java, which Weir cannot run; write it in Python (LANGUAGE PYTHON), or " +
                         kRunOnFlink);
  }
  return {};
}

Result<CreateTable> Parser::create_table() {
  CreateTable table;
  TRY_ASSIGN(table.if_not_exists, if_not_exists());
  TRY_ASSIGN(table.name, object_name("the table's name"));
  const bool copies = at("WITH") || at("LIKE") || at("PARTITIONED");  // columns come from LIKE or AS
  if (at("AS")) return sql_error(peek().at, "expected WITH ('connector' = 'kafka', 'topic' = …) before AS SELECT");
  if (!copies) {
    TRY(expect("(", "before the columns"));
    do {
      TRY(table_element(table));
    } while (accept(","));
    if (!accept(")")) return unexpected("`,` or `)` after the column");
  }
  if (accept("COMMENT")) take();
  if (at("DISTRIBUTED"))
    return sql_error(peek().at,
                     peek().shown() + " is not supported: a topic has its own partitions; files take PARTITIONED BY");
  if (accept("PARTITIONED")) {
    TRY(expect("BY", "after PARTITIONED"));
    if (!at("(")) return unexpected("`(` after PARTITIONED BY");
    TRY_ASSIGN(table.partitioned_by, column_names());
  }
  if (accept("WITH")) {
    TRY_ASSIGN(table.options, options("WITH"));
  } else if (!at("LIKE")) {
    return unexpected("WITH ('connector' = 'kafka', 'topic' = …)");
  }
  if (accept("LIKE")) {
    TRY_ASSIGN(table.like, like());
  } else if (accept("AS")) {
    TRY_ASSIGN(table.as, select());
  } else if (copies) {
    return unexpected("LIKE or AS SELECT, as the table has no columns");
  }
  return table;
}

/// name [({INCLUDING | EXCLUDING | OVERWRITING} part …)]
Result<Like> Parser::like() {
  Like out;
  TRY_ASSIGN(out.table, object_name("the name of a table"));
  if (!accept("(")) return out;
  while (!accept(")")) {
    const bool excluding = at("EXCLUDING");
    if (!excluding && !at("INCLUDING") && !at("OVERWRITING"))
      return unexpected("INCLUDING, EXCLUDING or OVERWRITING and a part of the table");
    take();
    const std::vector<std::string> parts = {"ALL",     "CONSTRAINTS", "DISTRIBUTION", "GENERATED",
                                            "OPTIONS", "PARTITIONS",  "METADATA",     "WATERMARKS"};
    if (std::find(parts.begin(), parts.end(), peek().upper) == parts.end())
      return unexpected("ALL, CONSTRAINTS, GENERATED, METADATA, OPTIONS, PARTITIONS or WATERMARKS");
    const std::string part = take().upper;
    // A part may follow that is taken all the same: EXCLUDING ALL INCLUDING GENERATED.
    std::erase_if(out.excluded, [&](const std::string& e) { return e == part || part == "ALL"; });
    if (excluding && part == "ALL")
      out.excluded.assign(parts.begin() + 1, parts.end());
    else if (excluding)
      out.excluded.push_back(part);
  }
  return out;
}

Status Parser::table_element(CreateTable& table) {
  if (at("WATERMARK") && peek(1).is("FOR")) {
    Position start = peek().at;
    take(), take();
    if (table.watermark) return sql_error(start, "a table has one WATERMARK");
    TRY_ASSIGN(table.watermark_column, name("the time column"));
    TRY(expect("AS", "after the time column"));
    TRY_ASSIGN(table.watermark, expression());
    return {};
  }
  if (at("WATERMARK") && peek(2).is("AS"))
    return sql_error(peek(1).at, "expected `FOR` after WATERMARK: WATERMARK FOR " + peek(1).text + " AS …");
  if (at("CONSTRAINT") && peek(2).is("PRIMARY")) take(), take();
  if (at("PRIMARY") && peek(1).is("KEY")) {
    take(), take();
    TRY(expect("(", "after PRIMARY KEY"));
    do {
      TRY_ASSIGN(Name column, name("a column of the primary key"));
      table.primary_key.push_back(std::move(column));
    } while (accept(","));
    TRY(expect(")", "after the primary key"));
    TRY(expect("NOT", "(PRIMARY KEY … NOT ENFORCED)"));
    return expect("ENFORCED", "(PRIMARY KEY … NOT ENFORCED)");
  }
  Column column;
  TRY_ASSIGN(column.name, name("a column, WATERMARK or PRIMARY KEY"));
  if (accept("AS")) {
    TRY_ASSIGN(column.computed, expression());
  } else {
    TRY_ASSIGN(column.type, type_name());
    if (at("NOT") && peek(2).is("METADATA")) TRY(nullability(column.type));
    if (at("METADATA")) {
      column.metadata = Name{column.name.text, take().at};
      if (accept("FROM")) {
        if (peek().kind != TokenKind::string) return unexpected("the metadata's key in 'quotes'");
        column.metadata->at = peek().at;
        column.metadata->text = take().text;
      }
      column.is_virtual = accept("VIRTUAL");
    }
    if (!column.type.not_null) TRY(nullability(column.type));
    if (at("PRIMARY")) {
      take();
      TRY(expect("KEY", "after PRIMARY"));
      TRY(expect("NOT", "(PRIMARY KEY NOT ENFORCED)"));
      TRY(expect("ENFORCED", "(PRIMARY KEY NOT ENFORCED)"));
      table.primary_key.push_back(column.name);
    }
  }
  if (accept("COMMENT")) take();
  table.columns.push_back(std::move(column));
  return {};
}

Result<TypeName> Parser::type_name() {
  TypeName type;
  TRY_ASSIGN(Name n, name("a type"));
  type.at = n.at;
  type.name = ascii_upper(n.text);
  if (type.name == "DOUBLE") accept("PRECISION");
  if (type.name == "ROW" || at("<")) {
    TRY(type_parts(type));
  } else if (accept("(")) {
    do {
      if (peek().kind != TokenKind::integer) return unexpected("a length or precision");
      const Token& t = take();
      type.arguments.push_back(t.text.size() > 10 ? INT32_MAX : std::stoll(t.text));
    } while (accept(","));
    TRY(expect(")", "after the type's arguments"));
  }
  if (type.name == "TIMESTAMP" && at("WITHOUT")) {
    take();
    TRY(expect("TIME"));
    TRY(expect("ZONE"));
  } else if (type.name == "TIMESTAMP" && at("WITH") && (peek(1).is("LOCAL") || peek(1).is("TIME"))) {
    take();
    if (!accept("LOCAL")) return sql_error(n.at, "TIMESTAMP WITH TIME ZONE is not supported; use TIMESTAMP_LTZ");
    TRY(expect("TIME"));
    TRY(expect("ZONE"));
    type.name = "TIMESTAMP_LTZ";
  }
  if (at("ARRAY") || at("MULTISET")) {  // T ARRAY is ARRAY<T>
    TypeName outer;
    outer.at = peek().at;
    outer.name = take().upper;
    outer.parts.push_back(std::move(type));
    return outer;
  }
  return type;
}

/// NOT NULL, NULL or nothing.
Status Parser::nullability(TypeName& type) {
  type.not_null = accept("NOT");
  if (type.not_null) return expect("NULL", "after NOT");
  accept("NULL");
  return {};
}

/// The part in angle brackets of ROW<name type, …>, ARRAY<type> and MAP<type, type>; ROW may have parentheses instead.
Status Parser::type_parts(TypeName& type) {
  if (++depth_ > kTypeDepthMax) return sql_error(type.at, "type nested too deeply");
  const char* close = at("(") ? ")" : ">";
  if (!accept("<") && !accept("(")) return unexpected("`<` after " + type.name);
  do {
    if (type.name == "ROW") {
      TRY_ASSIGN(Name field, name("a field of the ROW"));
      type.field_names.push_back(std::move(field));
    }
    TRY_ASSIGN(TypeName part, type_name());
    TRY(nullability(part));
    type.parts.push_back(std::move(part));
    if (peek().kind == TokenKind::string) take();  // a comment on the field
  } while (accept(","));
  --depth_;
  return expect(close, "after the parts of " + type.name);
}

Result<std::vector<Option>> Parser::options(std::string_view behind) {
  std::vector<Option> out;
  TRY(expect("(", "after " + std::string(behind)));
  do {
    Option o;
    if (peek().kind != TokenKind::string) return unexpected("an option's name in 'quotes'");
    o.key_at = peek().at;
    o.key = take().text;
    TRY(expect("=", "after the option's name"));
    if (peek().kind != TokenKind::string) return unexpected("the option's value in 'quotes'");
    o.value_at = peek().at;
    o.value = take().text;
    out.push_back(std::move(o));
  } while (accept(","));
  if (!accept(")")) return unexpected("`,` or `)` after the option");
  std::vector<Option>& noted = behind == "LOOKUP" ? options_.others : options_.of_tables.emplace_back();
  noted.insert(noted.end(), out.begin(), out.end());
  return out;
}

Result<Statement> Parser::insert() {
  TRY(expect("INSERT"));
  if (at("OVERWRITE"))
    return sql_error(
        peek().at,
        "INSERT OVERWRITE is not supported: a job only appends; write INSERT INTO a new topic or an empty folder");
  TRY(expect("INTO", "after INSERT"));
  Insert insert;
  TRY_ASSIGN(insert.table, table_name("the table to insert into"));
  if (accept("PARTITION")) TRY(partition_values(insert));
  if (!at_query()) {
    TRY_ASSIGN(insert.columns, column_names());
  }
  if (at("VALUES")) {
    insert.select = std::make_unique<Select>();
    insert.select->at = insert.select->from.at = take().at;
    insert.select->items.emplace_back().at = insert.select->at;  // *
    TRY(values(insert.select->from));
  } else {
    TRY_ASSIGN(insert.select, select());
  }
  if (at("ON")) TRY(on_conflict(insert));
  return Statement(std::move(insert));
}

/// (column [= value], …)
Status Parser::partition_values(Insert& insert) {
  TRY(expect("(", "after PARTITION"));
  do {
    auto& [column, value] = insert.partition.emplace_back();
    TRY_ASSIGN(column, name("a column of PARTITIONED BY"));
    if (!accept("=")) continue;
    TRY_ASSIGN(value, expression());
  } while (accept(","));
  return expect(")", "after the values of PARTITION");
}

/// ON CONFLICT DO {DEDUPLICATE | NOTHING | ERROR}
Status Parser::on_conflict(Insert& insert) {
  insert.conflict_at = take().at;
  TRY(expect("CONFLICT", "after ON"));
  TRY(expect("DO", "after ON CONFLICT"));
  if (accept("NOTHING"))
    insert.on_conflict = OnConflict::nothing;
  else if (accept("ERROR"))
    insert.on_conflict = OnConflict::error;
  else if (!accept("DEDUPLICATE"))
    return unexpected("DEDUPLICATE, NOTHING or ERROR after DO");
  return {};
}

Result<Statement> Parser::set_option() {
  TRY(expect("SET"));
  SetOption s;
  if (peek().kind != TokenKind::string) return unexpected("SET 'key' = 'value'");
  s.option.key_at = peek().at;
  s.option.key = take().text;
  TRY(expect("=", "after the key"));
  if (peek().kind != TokenKind::string) return unexpected("the value in 'quotes'");
  s.option.value_at = peek().at;
  s.option.value = take().text;
  options_.others.push_back(s.option);
  return Statement(std::move(s));
}

Result<std::vector<Statement>> parse_script(std::string_view script, Dialect dialect) {
  TRY_ASSIGN(std::vector<Token> tokens, tokenize(script));
  Result<std::vector<Statement>> statements = Parser(std::move(tokens), dialect).script();
  if (!statements) return with_punctuation_advice(statements.error(), script);
  return statements;
}

Result<ScriptOptions> parse_options(std::string_view script) {
  TRY_ASSIGN(const std::vector<Token> tokens, tokenize(script));
  Status newest;
  for (const Dialect dialect : {kNewestDialect, Dialect::v0_2, Dialect::v0_1}) {
    Parser parser(tokens, dialect);
    const auto statements = parser.script();
    if (statements) return parser.take_options();
    if (newest) newest = statements.error();
  }
  return newest.error();
}

bool declares_functions(std::string_view script) {
  const auto tokens = tokenize(script);
  if (!tokens) return false;
  for (auto t = tokens->begin(); t != tokens->end(); ++t) {
    if (!t->is("CREATE")) continue;
    do ++t;
    while (t->is("TEMPORARY") || t->is("SYSTEM"));
    if (t->is("FUNCTION")) return true;
  }
  return false;
}

}  // namespace weir::processor
