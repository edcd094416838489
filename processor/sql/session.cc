#include "processor/sql/session.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "processor/sql/binders/binder.h"
#include "processor/sql/syntax/lexer.h"
#include "processor/sql/syntax/parser.h"
#include "processor/sql/syntax/table_names.h"

namespace weir::processor {

namespace {

/// All names in a text; more than those of its tables, which does no harm.
void add_names(const std::string& text, std::set<std::string>& out) {
  auto tokens = tokenize(text);
  if (!tokens) return;
  for (const Token& t : *tokens)
    if (t.kind == TokenKind::identifier || t.kind == TokenKind::quoted_identifier) out.insert(t.text);
}

/// Of the table or view that a statement declares; empty: it does something else.
std::string declared_name(const ast::Statement& statement) {
  if (const auto* table = std::get_if<ast::CreateTable>(&statement)) return table->name.text;
  if (const auto* view = std::get_if<ast::CreateView>(&statement)) return view->name.text;
  return {};
}

}  // namespace

Error SqlSession::Script::in_statement(Error error) const {
  size_t line = 0;
  const char* begin = error.detail.data();
  auto [rest, code] = std::from_chars(begin, begin + error.detail.size(), line);
  if (code == std::errc() && line > lines_before)
    error.detail = std::to_string(line - lines_before) + error.detail.substr(static_cast<size_t>(rest - begin));
  return error;
}

std::vector<std::string> SqlSession::statements(const std::string& text) {
  auto tokens = tokenize(text);
  if (!tokens || tokens->size() < 2 || !(*tokens)[tokens->size() - 2].is(";")) return {};
  std::vector<std::string> out;
  size_t from = 0;
  bool in_set = false;  // of statements, which ends with END
  for (size_t i = 0; i + 1 < tokens->size(); ++i) {
    const Token& t = (*tokens)[i];
    in_set = (in_set || t.is("BEGIN")) && !t.is("END");
    if (!t.is(";") || in_set) continue;
    const size_t end = offset_of(text, t.at) + 1;
    out.push_back(text.substr(from, end - from));
    from = std::min(text.size(), end);
  }
  return in_set ? std::vector<std::string>() : out;
}

std::vector<SqlSession::Definition> SqlSession::definitions_for(const std::string& statement) const {
  std::set<std::string> needed;
  add_names(statement, needed);
  std::vector<Definition> taken;
  for (auto d = definitions_.rbegin(); d != definitions_.rend(); ++d) {
    if (!d->name.empty() && !needed.contains(d->name)) continue;
    add_names(d->text, needed);  // a view reads what was there before it
    taken.push_back(*d);
  }
  std::ranges::reverse(taken);
  return taken;
}

SqlSession::Script SqlSession::script_for(const std::string& statement) const {
  Script out;
  for (const Definition& d : definitions_for(statement)) out.text += d.text + "\n";
  out.lines_before = static_cast<size_t>(std::count(out.text.begin(), out.text.end(), '\n'));
  out.text += statement;
  return out;
}

void SqlSession::define(const std::string& statement) {
  auto parsed = parse_script(statement);
  if (!parsed) return;
  Definition d{{}, statement};
  for (const ast::Statement& s : *parsed) d.name = declared_name(s);  // none for CREATE FUNCTION
  definitions_.push_back(std::move(d));
}

void SqlSession::add_tables(const std::string& script) {
  for (const std::string& statement : statements(script + "\n;")) {
    auto parsed = parse_script(statement);
    // A column called `begin` makes one piece of several statements, and a function would run a program.
    if (!parsed || parsed->size() != 1 || declares_functions(statement)) continue;
    const auto* table = std::get_if<ast::CreateTable>(&parsed->front());
    const std::string name = declared_name(parsed->front());
    const bool known = std::any_of(definitions_.begin(), definitions_.end(),
                                   [&](const auto& d) { return d.name == name; });
    if (!name.empty() && !known && !(table && table->as)) definitions_.push_back({name, statement});
  }
}

bool SqlSession::drop(const std::string& name) {
  return std::erase_if(definitions_, [&](const Definition& d) { return !name.empty() && d.name == name; }) > 0;
}

void SqlSession::drop_tables(const std::string& script) {
  auto parsed = parse_script(script);
  if (!parsed) return;
  for (const ast::Statement& s : *parsed) drop(declared_name(s));
}

std::vector<TableColumn> SqlSession::columns_of(const std::string& table) const {
  auto query = compile_any(script_for("SELECT * FROM " + quoted_name(table)).text);
  return query ? query->outputs[0].table.columns : std::vector<TableColumn>();
}

std::vector<std::string> SqlSession::names() const {
  std::vector<std::string> out;
  for (const Definition& d : definitions_)
    if (!d.name.empty()) out.push_back(d.name);
  return out;
}

std::string described_type(const TableColumn& column) {
  if (column.element && column.type.kind == TypeKind::array) return "ARRAY<" + described_type(*column.element) + ">";
  std::string fields;
  for (const TableColumn& f : column.fields) fields += (fields.empty() ? "" : ", ") + f.name + " " + described_type(f);
  return fields.empty() ? type_name(column.type) : "ROW<" + fields + ">";
}

}  // namespace weir::processor
