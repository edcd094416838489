#pragma once
#include <set>
#include <string>
#include <vector>

#include "base/auth/acl.h"
#include "base/util/result.h"

namespace weir::manage {

/// ACLs as people name them: by users, resources, and operations or roles. Errors: invalid_argument.
struct AclChoice {
  std::vector<std::string> users{}, hosts{}, topics{}, groups{}, transactional_ids{}, operations{};
  /// Weir's own permissions, such as "jobs": to manage or use the thing, and to see it.
  std::vector<std::string> permissions{}, views{};
  bool cluster = false, prefixed = false, producer = false, consumer = false;

  /// The ACLs to create. Refuses whatever would have no effect.
  Result<std::set<auth::Acl>> expand(auth::Effect effect) const;

  /// With `applying`, also the ACLs that reach a named user, host or resource through a wildcard or a prefix.
  enum class Match : uint8_t { exact, applying };
  /// Those of `all` that it selects. What it leaves open matches everything.
  Result<std::set<auth::Acl>> select(const std::set<auth::Acl>& all, Match match) const;

  bool empty() const;
};

}  // namespace weir::manage
