#pragma once
#include "tools/admin/copy/exposure.h"

/// Decides which ACLs and quotas a mirror or a restore copies (README.md has the rules), and carries that out.
namespace weir::copy {

/// What earlier plans have done, as hashes of ACLs and quotas. An entry in none of the sets is new.
struct AccessLedger {
  std::set<int64_t> copied{};   // these follow the source; for a quota, this also has a hash of its copied value
  std::set<int64_t> pending{};  // those of `copied` that may not have been written yet
  std::set<int64_t> local{};    // an administrator has made, changed or removed these here, so they never follow
  bool operator==(const AccessLedger&) const = default;
};

struct AccessRules {
  /// False with --topics. Then only rights on `topics` are copied.
  bool whole = true;
  /// The topics that are being copied, or are about to be.
  std::set<std::string> topics{};
  /// The destination's other topics. ACLs for a single one of them are neither added nor removed.
  std::set<std::string> others{};
  /// Those of `others` that were copied earlier. What was cut over keeps the rights that it has.
  std::set<std::string> former{};
  /// Those of `former` that were not cut over, but whose original is gone. A right that the source revokes ends here,
  /// too.
  std::set<std::string> orphans{};
  /// The destination has had all rights, or those on these single topics. So an administrator has removed what it
  /// lacks.
  bool had_all = false;
  std::set<std::string> had_topics{};
  AccessLedger ledger{};
  /// False if the source has lost its data, so that what it lacks was not removed by anybody.
  bool removes = true;
};

/// A denial for this user keeps a topic closed whose last ACL is removed, despite allow.everyone.if.no.acl.found.
inline constexpr const char* kPlaceholderUser = "User:keeps-the-copy-closed";

struct AccessPlan {
  std::set<auth::Acl> add{}, remove{};
  std::set<auth::Acl> missed{};  // copied once, and now seen to be gone for the first time
  std::map<auth::QuotaEntity, std::map<std::string, std::optional<double>>> quotas{};  // no value: remove it
  AccessLedger during{}, after{};            // what is stored before the first change, and after the last
  int64_t equal_acls = 0, equal_quotas = 0;  // afterwards
  bool has_authorizer = false;               // Says whether the destination has one.
  Exposure exposure{{}, {}};                 // afterwards

  /// apply_plan() calls it before its first change.
  void check_invariants() const;
};

/// No I/O.
AccessPlan plan_access(const Access& source, const Access& present, const AccessRules& rules, Notes& notes);
/// The same for the cluster of `client`. It changes nothing.
Result<AccessPlan> plan_access(client::Client& client, const Access& source, const AccessRules& rules, Notes& notes);

using SaveLedger = std::function<Status(const AccessLedger&)>;
/// Succeeds only once the ACLs hold on every node that serves clients.
Status apply_plan(client::Client& client, AccessPlan plan, Notes& notes, const SaveLedger& save = {});

/// Mirrors store these hashes, so they must not change.
int64_t access_hash(const auth::Acl& acl);
int64_t access_hash(const auth::QuotaEntity& entity, const std::string& key, std::optional<double> value = {});
/// Returns the name that a note has for this quota, such as "of user=alice".
std::string quota_note_name(const auth::QuotaEntity& entity);

}  // namespace weir::copy
