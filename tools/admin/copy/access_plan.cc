#include "tools/admin/copy/access_plan.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

#include "base/auth/scram.h"
#include "base/text/json_writer.h"
#include "base/util/check.h"

namespace weir::copy {
namespace {

int64_t hash_of_identity(const JsonWriter& identity) {
  uint64_t out = 0;
  for (const char c : auth::scram_hash(auth::Scram::sha256, identity.text()).substr(0, 8))
    out = out << 8 | static_cast<uint8_t>(c);
  return static_cast<int64_t>(out);
}

bool is_on_cluster(const auth::Acl& acl) {
  return acl.type == auth::ResourceType::cluster && acl.covers(auth::kCluster);
}

bool is_for_nodes(const auth::Acl& acl) {
  return is_on_cluster(acl) &&
         (acl.operation == auth::Operation::cluster_action || acl.operation == auth::Operation::all);
}

bool is_on_one_topic(const auth::Acl& acl) {
  return acl.type == auth::ResourceType::topic && acl.pattern == auth::Pattern::literal && acl.name != "*";
}

/// Those of the topics that the ACL covers.
std::vector<std::string> topics_under(const auth::Acl& acl, const std::set<std::string>& topics) {
  if (acl.type != auth::ResourceType::topic) return {};
  const bool is_wildcard = acl.pattern == auth::Pattern::literal && acl.name == "*";
  std::vector<std::string> out;
  for (auto at = topics.lower_bound(is_wildcard ? "" : acl.name); at != topics.end() && acl.covers(*at); ++at)
    out.push_back(*at);
  return out;
}

void leave_to_administrator(int64_t hash, AccessLedger& ledger) {
  ledger.copied.erase(hash);
  ledger.pending.erase(hash);
  ledger.local.insert(hash);
}

auth::Acl narrowed_to(auth::Acl acl, const std::string& topic) {
  acl.pattern = auth::Pattern::literal;
  acl.name = topic;
  return acl;
}

/// The topics that were cut over, and the users whose applications may run here.
class Moved {
 public:
  Moved(const Access& present, const AccessRules& rules) {
    std::ranges::set_difference(rules.former, rules.orphans, std::inserter(topics, topics.end()));
    if (topics.empty()) return;
    const TopicAcls acls(present.acls);
    const auto is_open = [&](const std::string& topic) { return acls.covering(topic).empty(); };
    if (!present.acls || (present.open_by_default.value_or(true) && std::ranges::any_of(topics, is_open)))
      users_.insert(kEverybody);
    for (const auth::Acl& acl : present.acls.value_or(std::set<auth::Acl>()))
      if (acl.effect == auth::Effect::allow && !topics_under(acl, topics).empty()) users_.insert(acl.principal);
  }

  bool has_user(const std::string& principal) const {
    return users_.contains(principal) || users_.contains(kEverybody) || (principal == kEverybody && !topics.empty());
  }
  bool has_user_of(const auth::QuotaEntity& entity) const {
    const auto user = entity.find("user");
    return has_user(user != entity.end() && user->second ? "User:" + *user->second : kEverybody);
  }

  std::set<std::string> topics;

 private:
  static constexpr const char* kEverybody = "User:*";
  std::set<std::string> users_;
};

class AclPlanner {
 public:
  AclPlanner(const Access& source, const Access& present, const AccessRules& rules, const Moved& moved,
             AccessPlan& plan, Notes& notes)
      : source_(source),
        present_(present),
        rules_(rules),
        moved_(moved),
        plan_(plan),
        notes_(notes),
        result_(present) {}

  void run() {
    for (const auth::Acl& acl : *present_.acls) {
      if (!is_copied(acl) && is_for_nodes(acl) && acl.effect == auth::Effect::allow) nodes_.insert(acl.principal);
      if (is_on_cluster(acl)) has_cluster_acl_ = true;
    }
    for (const auth::Acl& acl : *source_.acls)
      if (acl.effect == auth::Effect::deny && is_of_moved_user(acl) && is_new(acl)) withheld_denials_.push_back(acl);
    for (const auth::Acl& acl : *source_.acls) rules_.whole ? choose_whole(acl) : choose_narrowed(acl);
    for (const auth::Acl& acl : wanted_) plan_wanted(acl);
    for (const auth::Acl& acl : *present_.acls)
      if (is_copied(acl) && !wanted_.contains(acl) && (!is_on_other_topic(acl) || is_revoked(acl))) plan_unwanted(acl);
    keep_copies_closed();
    for (const auth::Acl& acl : plan_.remove) {
      plan_.during.pending.insert(access_hash(acl));
      plan_.after.pending.erase(access_hash(acl));
      plan_.after.copied.erase(access_hash(acl));
    }
    plan_.exposure = Exposure(source_as_accepted(), result_);
  }

 private:
  bool is_copied(const auth::Acl& acl) const { return rules_.ledger.copied.contains(access_hash(acl)); }
  bool is_on_other_topic(const auth::Acl& acl) const {
    return is_on_one_topic(acl) && rules_.others.contains(acl.name);
  }
  /// Precondition: is_on_one_topic(acl). It may have been narrowed from a wider ACL of the source.
  bool is_revoked(const auth::Acl& acl) const {
    const auto grants_it = [&](const auth::Acl& theirs) {
      return theirs.covers(acl.name) && narrowed_to(theirs, acl.name) == acl;
    };
    return acl.effect == auth::Effect::allow && rules_.orphans.contains(acl.name) &&
           std::ranges::none_of(*source_.acls, grants_it);
  }
  /// Nothing tells which application a group or a transactional id belongs to, so the user decides.
  bool is_of_moved_user(const auth::Acl& acl) const {
    const bool is_of_application = is_on_cluster(acl) ? acl.operation == auth::Operation::idempotent_write
                                                      : acl.type != auth::ResourceType::topic;
    return is_of_application && moved_.has_user(acl.principal);
  }
  bool is_new(const auth::Acl& acl) const { return !present_.acls->contains(acl) && !is_copied(acl); }
  /// A new denial could lock a moved application out. A new right that it narrows must not come without it.
  bool is_withheld(const auth::Acl& acl) const {
    return std::ranges::any_of(withheld_denials_, [&](const auth::Acl& denial) {
      const bool shares_user = acl.principal == denial.principal || acl.principal == "User:*" ||
                               denial.principal == "User:*";
      return acl.type == denial.type && shares_user && (acl.covers(denial.name) || denial.covers(acl.name));
    });
  }
  bool was_restored(const auth::Acl& acl) const {
    return rules_.had_all || (is_on_one_topic(acl) && rules_.had_topics.contains(acl.name));
  }
  void note(Note::Level level, const auth::Acl& acl, std::string text) {
    notes_.push_back({level, "acl", acl.text(), std::move(text)});
  }
  void note_outside(const auth::Acl& acl) {
    if (present_.acls->contains(acl)) return;
    note(Note::Level::differs, acl,
         acl.type == auth::ResourceType::topic
             ? "it is left out, because it covers no topic that is being copied"
             : "it is left out, because --topics copies only rights on those topics; `weir acl` adds what the "
               "applications need");
  }

  void choose_whole(const auth::Acl& acl) {
    if (is_on_other_topic(acl)) return note_outside(acl);
    if (is_new(acl) && !topics_under(acl, moved_.topics).empty()) return choose_narrowed(acl);
    if (is_new(acl) && (acl.effect == auth::Effect::deny ? is_of_moved_user(acl) : is_withheld(acl)))
      return note(Note::Level::differs, acl, "it is left out, because its user has topics that were cut over");
    wanted_.insert(acl);
  }

  void choose_narrowed(const auth::Acl& acl) {
    const std::vector<std::string> topics = topics_under(acl, rules_.topics);
    if (topics.empty()) return note_outside(acl);
    // If the administrator has made the same wide ACL, it is theirs to remove.
    const bool is_theirs = !is_on_one_topic(acl) && (rules_.ledger.local.contains(access_hash(acl)) ||
                                                     (present_.acls->contains(acl) && !is_copied(acl)));
    if (is_theirs)
      leave_to_administrator(access_hash(acl), plan_.after);
    else if (!is_on_one_topic(acl) && !rules_.had_all)
      note(Note::Level::differs, acl, "it is narrowed to the topics that are copied");
    for (const std::string& topic : topics) {
      const auth::Acl narrowed = narrowed_to(acl, topic);
      if (!is_theirs || is_copied(narrowed)) wanted_.insert(narrowed);
    }
  }

  void plan_wanted(const auth::Acl& acl) {
    const int64_t hash = access_hash(acl);
    const bool is_present = present_.acls->contains(acl), was_copied = rules_.ledger.copied.contains(hash);
    if (rules_.ledger.pending.contains(hash)) return add(acl);
    if (is_present) {
      ++plan_.equal_acls;
      if (!was_copied) leave_to_administrator(hash, plan_.after);
    } else if (was_copied || was_restored(acl) || rules_.ledger.local.contains(hash)) {
      if (was_copied) plan_.missed.insert(acl);
      leave_to_administrator(hash, plan_.after);
      note(Note::Level::differs, acl, "it was removed here, and stays removed; `weir acl` adds it again");
    } else if (const auto obstacle = obstacle_to(acl)) {
      note(acl.effect == auth::Effect::deny ? Note::Level::blocks : Note::Level::missing, acl,
           "it is left out, because " + *obstacle);
    } else if (const char* harm = harm_to_nodes(acl)) {
      note(Note::Level::missing, acl, std::string("it is left out, because ") + harm);
    } else {
      add(acl);
      if (const auto reached = topics_under(acl, rules_.others); !reached.empty())
        note(Note::Level::differs, acl, "it also covers topics here that are not being copied, such as " + reached[0]);
    }
  }

  /// Nodes that are super users need no ACL, and none can harm them.
  const char* harm_to_nodes(const auth::Acl& acl) const {
    if (is_on_cluster(acl) && !has_cluster_acl_ && present_.open_by_default.value_or(true) &&
        !present_.trusts_anonymous)
      return "the nodes here may rely on allow.everyone.if.no.acl.found; first allow them and the administrators All "
             "on the cluster with `weir acl allow`";
    if (acl.effect == auth::Effect::deny && is_for_nodes(acl) &&
        (acl.principal == "User:*" ? !nodes_.empty() : nodes_.contains(acl.principal)))
      return "it could lock out the nodes here; add it with `weir acl deny` if they are super users";
    return nullptr;
  }

  void add(const auth::Acl& acl) {
    CHECK(rules_.whole || (is_on_one_topic(acl) && rules_.topics.contains(acl.name)),
          "a part of the topics brings only its own rights", acl.text());
    const int64_t hash = access_hash(acl);
    ++plan_.equal_acls;
    plan_.add.insert(acl);
    result_.acls->insert(acl);
    plan_.during.copied.insert(hash);
    plan_.during.pending.insert(hash);
    plan_.after.copied.insert(hash);
    plan_.after.pending.erase(hash);
  }

  /// Makes the destination have an ACL that does not come from the source, even if the plan was to remove it.
  void ensure(const auth::Acl& acl) {
    if (result_.acls->insert(acl).second && plan_.remove.erase(acl) == 0) plan_.add.insert(acl);
  }

  void plan_unwanted(const auth::Acl& acl) {
    // Applications may rely on what release 0.3.0 has copied, or a mirror whose pattern was wider.
    if (source_.acls->contains(acl))
      return note(
          Note::Level::differs, acl,
          "it was copied earlier, and reaches beyond --topics; remove it with `weir acl rm` unless it is needed");
    if (!rules_.removes) return;
    const std::vector<std::string> cut = topics_under(acl, moved_.topics);
    const bool covers_copies = !topics_under(acl, rules_.topics).empty() || !topics_under(acl, rules_.orphans).empty();
    if (is_of_moved_user(acl) || (!cut.empty() && !covers_copies))
      return note(Note::Level::differs, acl,
                  "the source has removed it, but it stays for what was cut over; `weir acl rm` removes it here");
    // These belong to the administrator here, so the ledger does not have them.
    for (const std::string& topic : cut) ensure(narrowed_to(acl, topic));
    plan_.remove.insert(acl);
    result_.acls->erase(acl);
  }

  /// The removal of a topic's last ACL would open it to everybody.
  void keep_copies_closed() {
    if (plan_.remove.empty() || !present_.open_by_default.value_or(true)) return;
    const TopicAcls before(present_.acls), after(result_.acls), at_source(source_.acls);
    const auto close = [&](const std::string& topic) {
      if (before.covering(topic).empty() || !after.covering(topic).empty()) return;
      ensure({auth::ResourceType::topic, auth::Pattern::literal, topic, kPlaceholderUser, "*", auth::Operation::all,
              auth::Effect::deny});
    };
    for (const std::string& topic : rules_.topics)
      if (!source_.open_by_default.value_or(false) || !at_source.covering(topic).empty()) close(topic);
    for (const std::string& topic : rules_.former) close(topic);
  }

  /// An administrator who has removed a denial here has accepted what follows from that.
  Access source_as_accepted() const {
    Access out = source_;
    std::erase_if(*out.acls, [&](const auth::Acl& acl) {
      return acl.effect == auth::Effect::deny && !result_.acls->contains(acl) &&
             plan_.after.local.contains(access_hash(acl));
    });
    return out;
  }

  const Access &source_, &present_;
  const AccessRules& rules_;
  const Moved& moved_;
  AccessPlan& plan_;
  Notes& notes_;
  Access result_;  // the destination after the plan
  std::set<auth::Acl> wanted_;
  std::vector<auth::Acl> withheld_denials_;
  std::set<std::string> nodes_;
  bool has_cluster_acl_ = false;
};

/// One key of one entity.
struct QuotaState {
  const auth::QuotaEntity& entity;
  const std::string& key;
  std::optional<double> source, here;
};

void plan_quota(const QuotaState& quota, const AccessRules& rules, const Moved& moved, AccessPlan& plan, Notes& notes) {
  const AccessLedger& ledger = rules.ledger;
  const int64_t hash = access_hash(quota.entity, quota.key);
  const auto hash_with = [&](double value) { return access_hash(quota.entity, quota.key, value); };
  const auto note = [&](const std::string& text) {
    notes.push_back({Note::Level::differs, "quota", quota_note_name(quota.entity), quota.key + text});
  };
  const bool was_copied = ledger.copied.contains(hash), is_pending = ledger.pending.contains(hash);
  if (!quota.source && (!was_copied || !rules.removes)) return;
  if (quota.here != quota.source && !is_pending && moved.has_user_of(quota.entity))
    return note(" no longer follows the source, because it applies to topics that were cut over");
  if (!was_copied && !rules.whole) {
    if (quota.here != quota.source) note(" is left out, because --topics copies no quotas; `weir quota set` adds it");
    return;
  }
  // Release 0.3.0 stored no values, so a value that equals the source's counts as copied.
  const bool is_unchanged = quota.here == quota.source ||
                            (quota.here && ledger.copied.contains(hash_with(*quota.here)));
  const bool follows = was_copied ? is_pending || is_unchanged
                                  : !quota.here && !rules.had_all && !ledger.local.contains(hash);
  if (!follows) {
    leave_to_administrator(hash, plan.after);
    if (quota.here == quota.source)
      ++plan.equal_quotas;
    else if (quota.source && quota.here)
      note(fmt::format(" stays {}, as it was set here; the source has {}", *quota.here, *quota.source));
    else if (quota.source)
      note(" was removed here, and stays removed");
    return;
  }
  if (quota.here != quota.source) {
    plan.quotas[quota.entity][quota.key] = quota.source;
    plan.during.copied.insert(hash);
    plan.during.pending.insert(hash);
  }
  plan.after.pending.erase(hash);
  if (quota.here) plan.after.copied.erase(hash_with(*quota.here));
  if (!quota.source) {
    plan.after.copied.erase(hash);
    return;
  }
  ++plan.equal_quotas;
  plan.after.copied.insert({hash, hash_with(*quota.source)});
}

void plan_quotas(const auth::QuotaTable& source, const auth::QuotaTable& present, const AccessRules& rules,
                 const Moved& moved, AccessPlan& plan, Notes& notes) {
  const auto value_in = [](const auth::QuotaTable& table, const auth::QuotaEntity& entity, const std::string& key) {
    const auto found = table.find(entity);
    return found != table.end() && found->second.contains(key) ? std::optional(found->second.at(key)) : std::nullopt;
  };
  auth::QuotaTable all = source;
  for (const auto& [entity, values] : present) all[entity].insert(values.begin(), values.end());
  for (const auto& [entity, values] : all)
    for (const auto& [key, unused] : values)
      plan_quota({entity, key, value_in(source, entity, key), value_in(present, entity, key)}, rules, moved, plan,
                 notes);
}

}  // namespace

int64_t access_hash(const auth::Acl& acl) {
  JsonWriter w;
  w.value(static_cast<int>(acl.type)).value(static_cast<int>(acl.pattern)).value(acl.name).value(acl.principal);
  return hash_of_identity(w.value(acl.host).value(static_cast<int>(acl.operation)).value(static_cast<int>(acl.effect)));
}

int64_t access_hash(const auth::QuotaEntity& entity, const std::string& key, std::optional<double> value) {
  JsonWriter w;
  for (const auto& [type, name] : entity) w.value(type).value(name);
  w.value(key);
  if (value) w.value(fmt::format("{}", *value));
  return hash_of_identity(w);
}

std::string quota_note_name(const auth::QuotaEntity& entity) {
  std::string out;
  for (const auto& [type, name] : entity)
    out += fmt::format("{} {}={}", out.empty() ? "of" : ",", type, name.value_or("(default)"));
  return out;
}

std::optional<std::string> obstacle_to(const auth::Acl& acl) {
  using auth::Effect, auth::Operation, auth::Pattern, auth::ResourceType;
  const bool known = acl.type >= ResourceType::topic && acl.type <= ResourceType::user &&
                     acl.pattern >= Pattern::literal && acl.pattern <= Pattern::prefixed &&
                     acl.operation >= Operation::all && acl.operation <= Operation::two_phase_commit &&
                     acl.effect >= Effect::deny && acl.effect <= Effect::allow;
  if (!known || acl.name.empty() || acl.principal.find(':') == std::string::npos ||
      (acl.type == ResourceType::cluster && acl.name != auth::kCluster &&
       std::ranges::count(auth::kOwnResources, acl.name) == 0))
    return "Weir has no such kind of ACL; replace it at the source";
  if (!acl.has_valid_host()) return "its host is not a valid range of addresses; correct it at the source";
  return std::nullopt;
}

void AccessPlan::check_invariants() const {
  for (const auth::Acl& acl : remove) {
    const int64_t hash = access_hash(acl);
    CHECK(!add.contains(acl), "no ACL is both added and removed", acl.text());
    CHECK(during.copied.contains(hash), "an administrator's ACL is never removed", acl.text());
    CHECK(during.pending.contains(hash), "an interrupted removal cannot pass for an administrator's", acl.text());
  }
  for (const auto& [entity, changes] : quotas) {
    for (const auto& [key, value] : changes)
      CHECK(during.pending.contains(access_hash(entity, key)), "a quota is stored as pending before it changes", key);
  }
}

AccessPlan plan_access(const Access& source, const Access& present, const AccessRules& rules, Notes& notes) {
  AccessPlan plan{.during = rules.ledger,
                  .after = rules.ledger,
                  .has_authorizer = present.acls || present.acls_hidden,
                  .exposure = {source, present}};
  const Moved moved(present, rules);
  if (source.acls && present.acls) AclPlanner(source, present, rules, moved, plan, notes).run();
  if (source.quotas && present.quotas) plan_quotas(*source.quotas, *present.quotas, rules, moved, plan, notes);
  return plan;
}

}  // namespace weir::copy
