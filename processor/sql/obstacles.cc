#include "processor/sql/obstacles.h"

#include <algorithm>
#include <set>

#include <re2/re2.h>

#include "base/util/contain.h"
#include "processor/sql/binders/script_binder.h"
#include "processor/sql/syntax/parser_impl.h"
#include "processor/sql/syntax/script_limits.h"
#include "processor/sql/syntax/table_names.h"

namespace weir::processor {
namespace {

/// The names that CREATE … `kind` declares in tokens that may not parse.
std::vector<std::string> created_names(std::span<const Token> tokens, std::string_view kind) {
  std::vector<std::string> out;
  for (size_t t = 1; t + 1 < tokens.size(); ++t) {
    if (!tokens[t].is(kind) || tokens[t - 1].kind != TokenKind::identifier) continue;
    size_t name = tokens[t + 1].is("IF") ? t + 4 : t + 1;
    while (name + 2 < tokens.size() && tokens[name + 1].is(".")) name += 2;
    if (name < tokens.size()) out.push_back(tokens[name].text);
  }
  return out;
}

bool has_word(const Parser::Piece& piece, std::string_view word) {
  return std::ranges::any_of(piece.tokens, [&](const Token& t) { return t.is(word); });
}

/// The lexer stops at "text", == and ${NAME}. Replaces the rest of each such statement by one token at the same
/// position, so that the other statements can be checked, and returns the lexer's errors.
std::vector<Error> cut_foreign_spellings(std::string& script) {
  static const RE2 kRest(R"re((?s)(?:"[^"\n]*"|==|\$\{)(?:'[^']*'|"[^"\n]*"|`[^`]*`|--[^\n]*|/\*.*?\*/|[^;])*)re",
                         RE2::Latin1);
  std::vector<Error> out;
  while (out.size() < kObstaclesMax && script.size() <= kScriptBytesMax) {
    const auto tokens = tokenize(script);
    if (tokens) break;
    const size_t from = offset_of(script, position_of(tokens.error()).value_or(Position{}));
    re2::StringPiece rest(script.data() + from, script.size() - from);
    if (!RE2::Consume(&rest, kRest)) break;
    for (size_t i = from; i < script.size() - rest.size(); ++i)
      if (script[i] != '\n') script[i] = i == from ? '%' : ' ';
    out.push_back(tokens.error());
  }
  return out;
}

class ObstacleFinder {
 public:
  std::vector<Error> run(std::vector<Parser::Piece>& pieces) {
    for (const Parser::Piece& piece : pieces)
      for (const ast::Statement& s : piece.statements)
        if (const auto* insert = std::get_if<ast::Insert>(&s)) written_.insert(insert->table.text);
    has_unseen_tables_ = written_.empty();  // a SELECT may name any topic
    for (size_t p = 0; p < pieces.size() && found_.size() < kObstaclesMax; ++p) take(pieces[p]);
    std::ranges::stable_sort(found_, {}, position_of);
    return std::move(found_);
  }

 private:
  void take(Parser::Piece& piece) {
    const bool of_catalog = has_catalog_ && !created_names(piece.tokens, "TABLE").empty() &&
                            piece.tokens[0].is("CREATE") &&
                            std::ranges::count(piece.tokens, "connector", &Token::text) == 0;
    if (!piece.status && piece.tokens.size() > 1 && piece.tokens[1].is("CATALOG"))
      has_catalog_ = has_unseen_tables_ = true;
    const bool bound = !of_catalog && !calls_function(piece) && report(piece.status) && bind(piece);
    for (const std::string& name : created_names(piece.tokens, "FUNCTION")) functions_.insert(ascii_upper(name));
    if (piece.status && !piece.tokens[0].is("CREATE")) return;
    for (const char* kind : {"TABLE", "VIEW"})
      for (const std::string& name : created_names(piece.tokens, kind)) (bound ? declared_ : broken_).insert(name);
  }

  bool report(const Status& status) {
    if (!status && found_.size() < kObstaclesMax) found_.push_back(status.error());
    return status.ok();
  }

  bool calls_function(const Parser::Piece& piece) const {
    const auto calls = [&](const Token& name, const Token& next) {
      return next.is("(") && functions_.contains(ascii_upper(name.text));
    };
    return std::ranges::adjacent_find(piece.tokens, calls) != piece.tokens.end();
  }

  bool bind(Parser::Piece& piece) {
    if (piece.statements.empty()) return true;
    ast::Statement& statement = piece.statements[0];
    const auto* insert = std::get_if<ast::Insert>(&statement);
    auto* table = std::get_if<ast::CreateTable>(&statement);
    for (const ast::Name& name : table_names(statement).undeclared) {
      if (broken_.contains(name.text) || (has_unseen_tables_ && !declared_.contains(name.text))) return false;
      if (!replaced_.contains(name.text)) continue;
      // A stand-in has the columns, but is either written or read, and has neither options nor versions.
      const bool is_target = insert && insert->table.text == name.text;
      if (table || has_word(piece, "OPTIONS") || (is_target && !insert->partition.empty()) ||
          (!is_target && (written_.contains(name.text) || has_word(piece, "SYSTEM_TIME"))))
        return false;
    }
    return table ? bind_table(statement, *table) : report(binder_.check(statement));
  }

  /// Takes away one bad option after the other.
  bool bind_table(const ast::Statement& statement, ast::CreateTable& table) {
    for (bool whole = true; found_.size() < kObstaclesMax; whole = false) {
      const Status bound = binder_.check(statement);
      if (bound) return true;
      const std::optional<Position> at = position_of(bound.error());
      const auto bad = std::ranges::find_if(table.options,
                                            [&](const ast::Option& o) { return o.key_at == at || o.value_at == at; });
      if (bad == table.options.end() && at != table.name.at) return report(bound);
      // The table may now lack an option that was taken away.
      if (whole || bad != table.options.end()) report(bound);
      if (bad == table.options.end() || bad->key == "connector" || bad->key == "connector.type" ||
          bad->key.ends_with("format"))
        break;
      std::erase_if(table.options, [key = bad->key](const ast::Option& o) { return o.key == key; });
    }
    return !table.as && !table.like && !declared_.contains(table.name.text) && bind_stand_in(statement, table);
  }

  /// Gives the table a harmless connector, so that its columns and its queries can be checked.
  bool bind_stand_in(const ast::Statement& statement, ast::CreateTable& table) {
    replaced_.insert(table.name.text);
    table.options = {{"connector", "blackhole", {}, {}}};
    if (!written_.contains(table.name.text))
      table.options = {{"connector", "kafka", {}, {}}, {"topic", "__stand_in", {}, {}}, {"format", "json", {}, {}}};
    for (ast::Column& column : table.columns) column.metadata.reset();
    table.partitioned_by.clear();
    return report(binder_.check(statement));
  }

  ScriptBinder binder_{kNewestDialect};
  std::vector<Error> found_;
  std::set<std::string> written_, declared_, broken_, replaced_;  // tables and views
  std::set<std::string> functions_;
  bool has_catalog_ = false, has_unseen_tables_ = false;
};

}  // namespace

std::vector<Error> find_obstacles(std::string_view script) {
  auto found = contain("sql", [&]() -> Result<std::vector<Error>> {
    std::string text(script);
    std::vector<Error> cuts = cut_foreign_spellings(text);
    if (cuts.size() == kObstaclesMax) return cuts;
    if (const Status checked = check_script(text); !checked) return with_first(checked.error(), std::move(cuts));
    TRY_ASSIGN(std::vector<Token> tokens, tokenize(text));
    Parser parser(std::move(tokens), kNewestDialect);
    std::vector<Parser::Piece> pieces = parser.pieces();
    for (const Error& cut : cuts) {
      const std::optional<Position> at = position_of(cut);
      for (Parser::Piece& piece : pieces) {
        if (piece.tokens.back().at == at) {
          piece.status = cut;
          piece.statements.clear();
        }
      }
    }
    return ObstacleFinder().run(pieces);
  });
  return found ? std::move(*found) : std::vector{found.error()};
}

std::vector<Error> with_first(const Error& first, std::vector<Error> obstacles) {
  std::erase_if(obstacles, [&](const Error& e) { return position_of(e) == position_of(first); });
  obstacles.push_back(first);
  std::ranges::stable_sort(obstacles, {}, position_of);
  return obstacles;
}

}  // namespace weir::processor
