#include "processor/sql/syntax/table_names.h"

#include <re2/re2.h>

#include <algorithm>

#include "processor/sql/syntax/parser.h"

namespace weir::processor {
namespace {

class TableFinder {
 public:
  TableNames found;

  void operator()(const ast::CreateTable& s) {
    if (s.like) use(s.like->table);
    if (s.as) select(*s.as);
    found.writes = found.writes || s.as != nullptr;
    declare(s.name);
  }
  void operator()(const ast::CreateView& s) {
    select(*s.select);
    declare(s.name);
  }
  void operator()(const ast::Drop& s) {
    if (!s.if_exists) use(s.name);
  }
  void operator()(const ast::Insert& s) {
    found.writes = true;
    use(s.table);
    select(*s.select);
  }
  void operator()(const ast::Query& s) { select(*s.select); }
  void operator()(const ast::SetOption&) {}

 private:
  void declare(const ast::Name& name) {
    if (known_.insert(name.text).second) found.declared.push_back(name.text);
  }
  void use(const ast::Name& name) {
    if (known_.insert(name.text).second) found.undeclared.push_back(name);
  }

  void select(const ast::Select& s) {
    for (const ast::NamedQuery& named : s.with) {
      select(*named.select);
      declare(named.name);
    }
    from(s.from);
    for (const ast::SelectItem& item : s.items) expression(item.expr);
    expression(s.where);
    expression(s.having);
    for (const ast::SetOperand& operand : s.more) select(*operand.select);
  }

  void from(const ast::From& f) {
    if (f.table) use(*f.table);
    if (f.window) use(f.window->table);
    if (f.subquery) select(*f.subquery);
    for (const ast::Join& join : f.joins) {
      from(*join.with);
      expression(join.on);
    }
  }

  void expression(const ast::ExprPtr& e) {
    if (!e) return;
    if (e->select) select(*e->select);
    for (const ast::ExprPtr& argument : e->args) expression(argument);
  }

  std::set<std::string> known_;
};

/// The words with a dot or a dash that stand where the name of a table does, outside of texts and comments.
std::vector<std::string_view> unquoted_topics(std::string_view script) {
  static const RE2 kPlace(
      R"((?is)'[^']*'|`[^`]*`|--[^\n]*|/\*.*?\*/|\b(?:FROM|JOIN|TABLE|INTO)\s+(\w+(?:(?:\.+|-)\w+)+|\d\w*))",
      RE2::Latin1);
  std::vector<std::string_view> out;
  re2::StringPiece rest(script.data(), script.size());
  for (re2::StringPiece name; RE2::FindAndConsume(&rest, kPlace, &name);)
    if (!name.empty()) out.emplace_back(name.data(), name.size());
  return out;
}

template <class Wanted>
std::string quote_where(const std::string& script, const Wanted& wanted) {
  std::string out;
  size_t copied = 0;
  for (const std::string_view name : unquoted_topics(script)) {
    if (!wanted(name)) continue;
    const auto at = static_cast<size_t>(name.data() - script.data());
    out.append(script, copied, at - copied);
    if (out.back() == ' ') out.pop_back();
    out += quoted_name(name);
    copied = at + name.size();
    if (script[copied] == ' ' && script[copied + 1] != '`') ++copied;
  }
  return out.append(script, copied);
}

}  // namespace

std::string quoted_name(std::string_view name) {
  std::string out = "`";
  for (const char c : name) out.append(c == '`' ? 2 : 1, c);
  return out + '`';
}

TableNames table_names(std::string_view script) {
  TableFinder finder;
  if (const auto statements = parse_script(script))
    for (const ast::Statement& s : *statements) std::visit(finder, s);
  return std::move(finder.found);
}

TableNames table_names(const ast::Statement& statement) {
  TableFinder finder;
  std::visit(finder, statement);
  return std::move(finder.found);
}

bool lacks_tables(std::string_view script) {
  return parse_script(script) ? !table_names(script).undeclared.empty() : !unquoted_topics(script).empty();
}

std::string quote_topics(const std::string& script, const std::set<std::string>& topics) {
  const std::string known = quote_where(script,
                                        [&](std::string_view name) { return topics.contains(std::string(name)); });
  if (parse_script(known)) return known;
  // So that a mistyped topic is an unknown table, and no syntax error.
  const std::string all = quote_where(known, [](std::string_view) { return true; });
  return parse_script(all) ? all : known;
}

std::string name_as_written(std::string_view script, const ast::Name& name) {
  static const RE2 kQualified(R"(\w+(?:\.\w+)+)", RE2::Latin1);
  const std::string_view rest = script.substr(offset_of(script, name.at));
  re2::StringPiece found;
  const bool qualified = kQualified.Match({rest.data(), rest.size()}, 0, rest.size(), RE2::ANCHOR_START, &found, 1);
  return qualified ? std::string(found.data(), found.size()) : name.text;
}

std::optional<Inquiry> Inquiry::parse(const std::string& text) {
  static const RE2 kInquiry(
      R"((?i)(?:\s|--[^\n]*\n)*(?:SHOW\s+(?:TABLES|TOPICS)|(?:(DESC)(?:RIBE)?(?:\s+TABLE)?|SHOW\s+CREATE\s+)"
      R"((?:TABLE|VIEW))\s+(?:`((?:[^`]|``)+)`|([^\s;`]+)))\s*;?(?:\s|--[^\n]*)*)");
  std::string describes, quoted, plain;
  if (!RE2::FullMatch(text, kInquiry, &describes, &quoted, &plain)) return std::nullopt;
  RE2::GlobalReplace(&quoted, "``", "`");
  if (quoted.empty() && plain.empty()) return Inquiry{};
  return Inquiry{describes.empty() ? Kind::declaration : Kind::columns, quoted + plain};
}

}  // namespace weir::processor
