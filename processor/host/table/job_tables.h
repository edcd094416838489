#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/auth/rights.h"
#include "processor/sql/session.h"
#include "processor/sql/syntax/ast.h"

namespace weir::processor::host {

/// A job that is neither the user's, nor a super user's, nor the cluster's.
struct OthersJob {
  std::string owner, script;
  std::vector<std::string> topics{};
  auth::Rights rights{};  // the owner's
};

/// The tables and views that jobs lend to one user's query. Anybody can choose any name for a table, so that of another
/// user counts only if nothing else has the name (docs/operate/owners.md).
class JobTables {
 public:
  /// If several `trusted` scripts declare a name, the first one counts. `topics` must outlive this.
  JobTables(const std::vector<std::string>& trusted, const std::vector<OthersJob>& others,
            const std::set<std::string>& topics);

  /// Drops those that a script declares itself.
  void drop_tables(const std::string& script);
  /// Those that a query can use.
  std::vector<std::string> names() const;
  std::vector<TableColumn> columns_of(const std::string& name) const;
  /// What a query with these undeclared names needs, in order. Errors: a name has two meanings.
  Result<std::vector<SqlSession::Definition>> definitions_for(const std::vector<ast::Name>& names) const;
  /// Another user's table or view may read only what its owner may, and uses nothing outside the cluster. Errors: a
  /// name breaks that rule, or has two meanings.
  Status require_harmless(const std::vector<ast::Name>& names) const;

 private:
  struct Lender {
    SqlSession tables;
    std::set<std::string> topics{};
    auth::Rights rights{};
  };
  /// Null if the name is that of a topic, or of nothing.
  Result<const Lender*> lender_of(const ast::Name& name) const;

  Lender trusted_;
  std::map<std::string, Lender> others_;  // by owner
  const std::set<std::string>& topics_;
};

}  // namespace weir::processor::host
