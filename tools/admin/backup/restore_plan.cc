#include "tools/admin/backup/restore_plan.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/topic_lineage.h"
#include "base/service/registry_form.h"
#include "base/util/check.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"

namespace weir::backup {
namespace {

std::set<std::string> accepting_options(const RestoreOptions& options) {
  std::set<std::string> given;
  for (const std::string& kind : options.accepted) given.insert(copy::accept_option(kind));
  if (options.skip_existing) given.insert("--skip-existing");
  if (options.allow_public) given.insert("--allow-public");
  if (options.salvage) given.insert("--salvage");
  return given;
}

/// Only the id of an internal topic is proof, because no restore copies one. Release 0.3.0 did not store these ids.
Maker maker_of_backup(const RestoreFacts& facts) {
  if (facts.cluster_id != facts.manifest.cluster_id) return Maker::no;
  const std::vector<std::string>& saved = facts.catalog.internal_topic_ids;
  if (std::ranges::find_first_of(saved, facts.internal_topic_ids) != saved.end()) return Maker::yes;
  if (!saved.empty() && !facts.hides_internal_topics) return Maker::no;
  const bool has_topic = std::ranges::any_of(facts.catalog.topics, [&](const auto& topic) {
    return facts.topics.contains(topic.first) && same_lineage(facts.topics.at(topic.first).id, topic.second.id);
  });
  const bool has_acls = facts.access.acls && !facts.access.acls->empty();
  return facts.remembers_a_backup || has_topic || has_acls ? Maker::perhaps : Maker::no;
}

/// A renamed topic's subjects also appear under its new name, with the same ids. Other schemas may refer to the old.
copy::Schemas with_renamed_subjects(const copy::Schemas& saved, const Renames& renames) {
  copy::Schemas renamed;
  for (const auto& [name, subject] : saved) {
    const auto rename = renames.find(std::string(service::topic_of_subject(name)));
    if (rename == renames.end()) continue;
    const std::string new_name = rename->second + name.substr(rename->first.size());
    renamed[new_name] = subject;
    for (auto& [number, version] : renamed[new_name].versions) version.document.subject = new_name;
  }
  renamed.insert(saved.begin(), saved.end());
  return renamed;
}

/// A level or a mode that a subject has here stays.
void keep_present_settings(const copy::Schemas& present, RestorePlan& plan, copy::Notes& notes) {
  for (auto& [name, subject] : plan.catalog.schemas) {
    if (name.empty() || !present.contains(name)) continue;
    const copy::Subject& here = present.at(name);
    if (plan.is_origin || (!here.mode.empty() && here.mode != "IMPORT")) subject.mode.clear();
    if (here.compatibility.empty()) continue;
    if (here.compatibility != subject.compatibility && !subject.compatibility.empty())
      notes.push_back(
          {copy::Note::Level::differs, "schema", name, "the compatibility level stays " + here.compatibility});
    subject.compatibility = here.compatibility;
    subject.normalize = here.normalize;
  }
}

void plan_restored_schemas(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan) {
  copy::Schemas& schemas = plan.catalog.schemas = with_renamed_subjects(facts.catalog.schemas, options.renames);
  if (!options.is_whole()) {
    copy::keep_schemas_of(schemas, [&](const std::string& topic) { return plan.catalog.topics.contains(topic); });
    schemas.erase("");
  }
  if (plan.maker != Maker::yes) plan.highest_schema_id = facts.highest_schema_id;
  if (plan.finishing) return;
  if (plan.is_origin && schemas.contains("")) schemas[""].mode.clear();
  copy::Notes unfit, notes;
  copy::drop_unfit_schemas(schemas, facts.schemas, unfit);
  if (options.skip_existing) {
    for (const copy::Note& note : unfit) plan.review.warnings.push_back(note.line());
  } else if (const Status fit = copy::refuse_notes(unfit); !fit) {
    plan.review.object(manage::explain(fit.error()) + "\nThe records can be restored without these schemas.",
                       "--skip-existing");
  }
  keep_present_settings(facts.schemas, plan, notes);
  for (std::string& line : lines_of_notes(notes)) plan.review.warnings.push_back(std::move(line));
}

void plan_restored_groups(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan) {
  for (const auto& [name, saved] : facts.catalog.groups) {
    copy::Group group{.type = saved.type, .settings = saved.settings};
    for (const auto& [old, position] : saved.offsets) {
      if (!options.topics.matches(old.topic)) continue;
      const TopicPartition tp{options.renames.contains(old.topic) ? options.renames.at(old.topic) : old.topic,
                              old.partition};
      if (plan.manifest.partitions.contains(tp))
        group.offsets[tp] = {std::min(position.offset, plan.manifest.partitions.at(tp).end), position.metadata};
    }
    const auto here = facts.groups.find(name);
    if (here != facts.groups.end() && (!options.is_whole() || !here->second.settings.empty()))
      group.settings = here->second.settings;
    if (here != facts.groups.end() && !group.offsets.empty() && !plan.finishing && !here->second.type.empty() &&
        (here->second.type == "share") != (group.type == "share") &&
        (here->second.active || here->second.type == "share" || !here->second.offsets.empty()))
      plan.review.object(fmt::format(
          "The cluster has a group {} of another type, which cannot take the backup's offsets. Delete it.", name));
    if (options.is_whole() || !group.offsets.empty()) plan.catalog.groups[name] = std::move(group);
  }
}

void describe_restore_steps(const RestoreOptions& options, RestorePlan& plan) {
  using manage::count_text;
  std::vector<std::string>& steps = plan.review.steps;
  const std::string topics = count_text(std::ssize(plan.catalog.topics), "topic");
  if (!plan.access.add.empty()) steps.push_back(fmt::format("Add {}.", count_text(std::ssize(plan.access.add), "ACL")));
  if (!plan.access.quotas.empty())
    steps.push_back(fmt::format("Set {}.", count_text(std::ssize(plan.access.quotas), "quota")));
  if (!plan.finishing) {
    if (plan.highest_schema_id) steps.emplace_back("Leave room for the schema ids that the old cluster has given out.");
    if (const auto subjects = std::ssize(plan.catalog.schemas) - plan.catalog.schemas.contains(""); subjects > 0)
      steps.push_back(fmt::format("Restore the schemas of {}.", count_text(subjects, "subject")));
    if (!plan.catalog.topics.empty())
      steps.push_back(fmt::format("{} {} from backup {}: {}.", plan.begun.empty() ? "Create and fill" : "Go on filling",
                                  topics, plan.manifest.number, some_names(plan.topic_names())));
    if (!plan.catalog.groups.empty())
      steps.push_back(fmt::format("Restore {}.", count_text(std::ssize(plan.catalog.groups), "group")));
  }
  if (!plan.catalog.topics.empty()) steps.push_back(fmt::format("Open {} for groups and for writes.", topics));
  if (options.is_whole()) steps.emplace_back("Restore users, jobs and rules.");
}

void check_restore_plan(const RestoreFacts& facts, const RestorePlan& plan) {
  CHECK(plan.access.remove.empty(), "a restore removes no ACL");
  for (const auto& [name, topic] : plan.catalog.topics) {
    CHECK(!facts.topics.contains(name) || plan.finishing || facts.topics.at(name).mark == plan.mark,
          "a restore overwrites nothing", name);
    for (PartitionId p = 0; p < topic.partitions; ++p)
      CHECK(plan.manifest.partitions.contains({name, p}), "a topic is restored with all its partitions", name);
  }
  for (const auto& [name, group] : plan.catalog.groups) {
    for (const auto& [tp, position] : group.offsets)
      CHECK(position.offset <= plan.manifest.partitions.at(tp).end, "no group is ahead of its records", name);
  }
}

}  // namespace

std::vector<std::string> RestorePlan::topic_names() const {
  std::vector<std::string> names;
  names.reserve(catalog.topics.size());
  for (const auto& [name, topic] : catalog.topics) names.push_back(name);
  return names;
}

RestorePlan plan_restore(const RestoreFacts& facts, const RestoreOptions& options) {
  RestorePlan plan{.review = {.given = accepting_options(options), .warnings = facts.warnings},
                   .maker = maker_of_backup(facts),
                   .highest = facts.highest};
  plan_restored_topics(facts, options, plan);
  plan_restored_schemas(facts, options, plan);
  plan_restored_rights(facts, options, plan);
  plan_restored_records(facts, options, plan);
  plan_restored_offsets(facts, options, plan);
  plan_restored_groups(facts, options, plan);
  plan_restored_jobs(facts, options, plan);
  describe_restore_steps(options, plan);
  check_restore_plan(facts, plan);
  return plan;
}

std::vector<copy::NewCopy> topics_to_create(const RestorePlan& plan, const RestoreOptions& options,
                                            const copy::Destination& destination, copy::Notes& notes) {
  std::vector<copy::NewCopy> topics;
  for (const auto& [name, original] : plan.catalog.topics) {
    copy::Topic topic = copy::adapt_topic(name, original, destination, notes);
    options.apply_settings(name, topic.settings);
    topics.push_back(
        {name, original.id, original.partitions, static_cast<int16_t>(topic.replication_factor), topic.settings});
  }
  return topics;
}

std::string some_names(const std::vector<std::string>& names) {
  const size_t shown = std::min<size_t>(names.size(), 10);
  return fmt::format("{}{}", fmt::join(std::span(names).first(shown), ", "),
                     shown < names.size() ? fmt::format(" and {} more", names.size() - shown) : "");
}

std::vector<std::string> lines_of_notes(const copy::Notes& notes) {
  std::map<copy::Note, std::vector<std::string>> alike;  // thousands of topics may have the same note
  for (const copy::Note& note : notes) {
    // No other command lists the ACLs of a backup.
    if (note.level != copy::Note::Level::blocks)
      alike[{note.level, note.kind, note.kind == "acl" ? note.name : "", note.text}].push_back(note.name);
  }
  std::vector<std::string> lines;
  lines.reserve(alike.size());
  for (const auto& [note, names] : alike)
    lines.push_back(copy::Note{note.level, note.kind, some_names(names), note.text}.line());
  return lines;
}

}  // namespace weir::backup
