// The part of a restore's plan that is about ACLs and quotas.
#include <algorithm>

#include <fmt/format.h>

#include "base/service/registry_form.h"
#include "base/util/check.h"
#include "tools/admin/backup/restore_plan.h"
#include "tools/admin/manage/quantities.h"

namespace weir::backup {
namespace {

auth::Acl moved_to_topic(auth::Acl acl, const std::string& topic) {
  acl.pattern = auth::Pattern::literal;
  acl.name = topic;
  return acl;
}

/// Whether `wide` allows all that `acl` allows, if both are about the same topic.
bool includes_right(const auth::Acl& wide, const auth::Acl& acl) {
  return wide.effect == auth::Effect::allow && (wide.principal == acl.principal || wide.principal == "User:*") &&
         (wide.operation == acl.operation || wide.operation == auth::Operation::all) && wide.covers_host(acl.host);
}

class RestoredRights {
 public:
  RestoredRights(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan)
      : facts_(facts), options_(options), plan_(plan), saved_(facts.catalog.access) {
    if (plan.is_origin && !saved_.open_by_default)  // release 0.3.0 did not store that
      saved_.open_by_default = facts.access.open_by_default;
    for (const auto& [from, to] : options.renames)
      if (plan.catalog.topics.contains(to) && from != to) old_names_[to] = from;
  }

  void run() {
    const copy::AccessRules rules = access_rules();
    note_unknown();
    plan_.access = copy::plan_access(saved_, facts_.access, rules, notes_);
    std::set<std::string> guarded = rules.topics;  // a subject follows the ACLs of its topic, which need not exist
    for (const auto& [name, subject] : plan_.catalog.schemas) {
      const std::string topic(service::topic_of_subject(name));
      if (options_.is_whole() && !topic.empty() && !subject.versions.empty() && !old_names_.contains(topic))
        guarded.insert(topic);
    }
    for (const std::string& topic : guarded)
      if (const auto cause = plan_.access.exposure.of(topic)) exposed_[*cause].push_back(topic);
    for (const auto& [name, old_name] : old_names_) plan_renamed(old_name, name);
    judge();
    CHECK(exposed_.empty() || options_.allow_public || !plan_.review.allows(), "only --allow-public exposes a topic");
  }

 private:
  bool has_had_rights(const std::string& topic) const {
    return plan_.mark.ends_with(kAfterAllRights) ||
           (plan_.mark.ends_with(kAfterOwnRights) && plan_.begun.contains(topic));
  }

  copy::AccessRules access_rules() const {
    copy::AccessRules rules{.whole = options_.is_whole(),
                            .had_all = plan_.is_origin || plan_.mark.ends_with(kAfterAllRights)};
    for (const auto& [name, topic] : plan_.catalog.topics) {
      (old_names_.contains(name) ? rules.others : rules.topics).insert(name);
      if (has_had_rights(name)) rules.had_topics.insert(name);
    }
    for (const auto& [name, topic] : facts_.topics)
      if (!rules.topics.contains(name) && name != kFinishingTopic) rules.others.insert(name);
    return rules;
  }

  void note_unknown() {
    using Level = copy::Note::Level;
    const bool has_acls = saved_.acls && !saved_.acls->empty();
    if (has_acls && plan_.is_origin && plan_.maker == Maker::perhaps && facts_.access.acls &&
        !std::ranges::includes(*facts_.access.acls, *saved_.acls))
      plan_.review.warnings.emplace_back(
          "this cluster may have made the backup, so the ACLs that it lacks count as removed. If it has lost its "
          "disks instead, add them with `weir acl`");
    if (has_acls && facts_.access.acls_hidden) {
      notes_.push_back({Level::missing, "acl", "", "the cluster's ACLs cannot be read; allow Describe on it"});
    } else if (has_acls && !facts_.access.acls) {
      notes_.push_back({Level::differs, "acl", "",
                        fmt::format("the backup has {}, but this cluster has no authorizer, so everybody may do "
                                    "everything here; see docs/operate/acls.md",
                                    manage::count_text(std::ssize(*saved_.acls), "ACL"))});
    }
    if (options_.is_whole() && saved_.quotas && !saved_.quotas->empty() && !facts_.access.quotas)
      notes_.push_back(
          {Level::missing, "quota", "", "the cluster's quotas cannot be read; allow DescribeConfigs on it"});
  }

  /// The new name gets the rights and the denials of the old one. The cluster that made the backup has newer ones.
  void plan_renamed(const std::string& old_name, const std::string& name) {
    CHECK(plan_.catalog.topics.contains(name), "only a restored topic gets the rights of another", name);
    const copy::Access& holder = plan_.is_origin ? facts_.access : saved_;
    const copy::TopicAcls of_holder(holder.acls), of_backup(saved_.acls);
    const std::vector<const auth::Acl*> before = of_holder.covering(old_name);
    copy::Access after = facts_.access, original{.open_by_default = saved_.open_by_default};
    if (after.acls) {
      after.acls->insert(plan_.access.add.begin(), plan_.access.add.end());
      if (!before.empty() || (holder.acls && !holder.open_by_default.value_or(false)))
        find_gained_rights(*after.acls, before, old_name, name);
      for (const auth::Acl* acl : before) {
        if (has_had_rights(name) || (acl->covers(name) && after.acls->contains(*acl))) continue;
        if (const auth::Acl moved = moved_to_topic(*acl, name); after.acls->insert(moved).second)
          plan_.access.add.insert(moved);
      }
    }
    if (saved_.acls) original.acls.emplace();
    for (const auth::Acl* acl : of_backup.covering(old_name)) original.acls->insert(moved_to_topic(*acl, name));
    if (const auto cause = copy::Exposure(original, after).of(name)) exposed_[*cause].push_back(name);
  }

  void find_gained_rights(const std::set<auth::Acl>& acls, const std::vector<const auth::Acl*>& before,
                          const std::string& old_name, const std::string& name) {
    for (const auth::Acl& acl : acls) {
      if (acl.type != auth::ResourceType::topic || acl.effect != auth::Effect::allow || !acl.covers(name)) continue;
      // It would have covered the topic under its old name, too.
      if (acl.covers(old_name) && facts_.access.acls->contains(acl)) continue;
      if (std::ranges::none_of(before, [&](const auth::Acl* held) { return includes_right(*held, acl); }))
        exposed_[fmt::format("the ACL \"{}\" covers the new name, but not {}; choose another name", acl.text(),
                             old_name)]
            .push_back(name);
    }
  }

  void judge() {
    for (const auto& [cause, topics] : exposed_)
      plan_.review.object(
          fmt::format("{} would be more open than in the backup, because {}.", some_names(topics), cause),
          "--allow-public");
    copy::Notes others;
    for (const copy::Note& note : notes_) {
      plan_.lacks_rights |= note.level != copy::Note::Level::differs;
      if (note.level == copy::Note::Level::differs)
        others.push_back(note);
      else
        plan_.review.object(note.line() + ".",
                            note.level == copy::Note::Level::missing ? copy::accept_option(kMissingRights) : "");
    }
    for (std::string& line : lines_of_notes(others)) plan_.review.warnings.push_back(std::move(line));
  }

  const RestoreFacts& facts_;
  const RestoreOptions& options_;
  RestorePlan& plan_;
  copy::Access saved_;
  std::map<std::string, std::string> old_names_;             // Maps a renamed topic's new name to its old one.
  std::map<std::string, std::vector<std::string>> exposed_;  // topics, by cause
  copy::Notes notes_;
};

}  // namespace

void plan_restored_rights(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan) {
  RestoredRights(facts, options, plan).run();
}

}  // namespace weir::backup
