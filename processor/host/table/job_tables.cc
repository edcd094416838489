#include "processor/host/table/job_tables.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "processor/host/table/job_rights.h"
#include "processor/sql/binders/binder.h"
#include "processor/sql/syntax/parser.h"
#include "processor/sql/syntax/table_names.h"

namespace weir::processor::host {
namespace {

std::string_view declaration_text(const SqlSession::Definition& d) {
  return std::string_view(d.text).substr(d.text.find_first_not_of(" \t\r\n"));
}

bool is_on_topic_of_its_name(const SqlSession::Definition& d) {
  const auto parsed = parse_script(d.text);
  const auto* table = parsed ? std::get_if<ast::CreateTable>(&parsed->front()) : nullptr;
  return table && std::ranges::any_of(table->options,
                                      [&](const ast::Option& o) { return o.key == "topic" && o.value == d.name; });
}

Error ambiguous_table(const ast::Name& name, const std::string& one, const std::string& other) {
  return sql_error(name.at, fmt::format("`{}` is both {} and {}; declare the one that you mean with CREATE TABLE",
                                        name.text, one, other));
}

}  // namespace

JobTables::JobTables(const std::vector<std::string>& trusted, const std::vector<OthersJob>& others,
                     const std::set<std::string>& topics)
    : topics_(topics) {
  for (const std::string& script : trusted) trusted_.tables.add_tables(script);
  for (const OthersJob& job : others) {
    others_[job.owner].tables.add_tables(job.script);
    others_[job.owner].rights = job.rights;
    others_[job.owner].topics.insert(job.topics.begin(), job.topics.end());
  }
}

void JobTables::drop_tables(const std::string& script) {
  trusted_.tables.drop_tables(script);
  for (auto& [owner, lender] : others_) lender.tables.drop_tables(script);
}

Result<const JobTables::Lender*> JobTables::lender_of(const ast::Name& name) const {
  const std::string quoted = quoted_name(name.text);
  if (!trusted_.tables.definitions_for(quoted).empty()) return &trusted_;
  const Lender* found = nullptr;
  std::string meaning;
  for (const auto& [owner, lender] : others_) {
    const std::vector<SqlSession::Definition> needed = lender.tables.definitions_for(quoted);
    if (needed.empty()) continue;
    const std::string other = fmt::format("a table in the jobs of {} (topics: {})", owner,
                                          fmt::join(lender.topics, ", "));
    if (topics_.contains(name.text)) {
      if (!is_on_topic_of_its_name(needed.back())) return ambiguous_table(name, "a topic", other);
    } else if (!found) {
      found = &lender;
      meaning = other;
    } else if (!std::ranges::equal(needed, found->tables.definitions_for(quoted), {}, declaration_text,
                                   declaration_text)) {
      return ambiguous_table(name, meaning, other);
    }
  }
  return found;
}

std::vector<std::string> JobTables::names() const {
  std::vector<std::string> out = trusted_.tables.names();
  for (const auto& [owner, lender] : others_)
    for (const std::string& name : lender.tables.names())
      if (const auto found = lender_of({name, {}}); found && *found == &lender) out.push_back(name);
  return out;
}

std::vector<TableColumn> JobTables::columns_of(const std::string& name) const {
  const auto lender = lender_of({name, {}});
  return lender && *lender ? (*lender)->tables.columns_of(name) : std::vector<TableColumn>();
}

Result<std::vector<SqlSession::Definition>> JobTables::definitions_for(const std::vector<ast::Name>& names) const {
  std::string wanted;
  for (const ast::Name& name : names) wanted += quoted_name(name.text) + " ";
  std::vector<SqlSession::Definition> out = trusted_.tables.definitions_for(wanted);
  for (const ast::Name& name : names) {
    TRY_ASSIGN(const Lender* lender, lender_of(name));
    if (!lender || lender == &trusted_) continue;
    // A view reads the tables of its owner, which must not stand in for anything else in the query.
    for (const SqlSession::Definition& d : lender->tables.definitions_for(quoted_name(name.text))) {
      const auto known = std::ranges::find(out, d.name, &SqlSession::Definition::name);
      if (known != out.end() && declaration_text(*known) == declaration_text(d)) continue;
      if (known != out.end() || (topics_.contains(d.name) && std::ranges::count(names, d.name, &ast::Name::text) > 0))
        return ambiguous_table({d.name, name.at}, "a table behind `" + name.text + "`", "another one of this query");
      out.push_back(d);
    }
  }
  return out;
}

Status JobTables::require_harmless(const std::vector<ast::Name>& names) const {
  for (const ast::Name& name : names) {
    TRY_ASSIGN(const Lender* lender, lender_of(name));
    if (lender == nullptr || lender == &trusted_) continue;
    const auto refuse = [&](const std::string& why) {
      return sql_error(name.at, fmt::format("`{}` comes from a job of {}, and {}; declare it with CREATE TABLE",
                                            name.text, lender->rights.who().principal, why));
    };
    std::string declarations;
    for (const SqlSession::Definition& d : lender->tables.definitions_for(quoted_name(name.text)))
      declarations += d.text + "\n";
    const Result<Touches> touches = touches_of_table(declarations, name.text);
    if (!touches) return refuse("cannot be used outside that job");
    if (const std::string outside = touches->outside(); !outside.empty()) return refuse("uses " + outside);
    if (const std::string right = access_of(*touches).lacking(lender->rights); !right.empty())
      return refuse("that user lacks " + right);
  }
  return {};
}

}  // namespace weir::processor::host
