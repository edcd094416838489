#pragma once
#include "base/auth/rights.h"
#include "broker/services/registry/schema_table.h"

namespace weir::broker::registry {

/// Decides what a user may do with a subject (docs/use/schemas.md). A subject without a topic in its name is called
/// shared.
class SchemaRights {
 public:
  SchemaRights(const SchemaTable& table, const auth::Rights& rights);

  /// Against whose share a version counts.
  const std::string& user() const { return user_; }
  bool lists(const std::string& subject) const;
  /// Whether the user may register, but not change the settings.
  bool only_writes(const std::string& subject) const;
  /// A version is also readable through one that refers to it. Gives up after `steps` versions.
  bool reads_any(const std::set<VersionName>& versions, size_t steps = SIZE_MAX) const;

  /// Asks for the operation on the subject's topic; the empty subject stands for the cluster.
  Status require(auth::Operation operation, const std::string& subject) const;
  /// The same, but for a shared subject any topic will do.
  Status require_allowing_shared(auth::Operation operation, const std::string& subject) const;
  Status require_new_version(const std::string& subject) const;

 private:
  /// A second topic that the subject may belong to, whose rights are needed as well; or empty.
  std::string_view titled_topic(const std::string& subject) const;
  bool may(auth::Operation operation, const std::string& subject) const;
  bool may_use(auth::Operation operation, const std::string& subject) const;
  bool has_founded(const std::string& subject) const;

  const SchemaTable& table_;
  const auth::Rights& rights_;
  std::string user_;
};

}  // namespace weir::broker::registry
