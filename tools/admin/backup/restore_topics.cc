// The part of a restore's plan that chooses the topics and their names.
#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/topic_lineage.h"
#include "base/util/check.h"
#include "base/util/crc32c.h"
#include "tools/admin/backup/restore_plan.h"

namespace weir::backup {
namespace {

/// A run continues only the topics that it would fill with the same records.
std::string restore_mark_of(const Manifest& manifest, const RestoreOptions& options) {
  std::string mark = fmt::format("{}{}-{}", kRestoreMark, manifest.number, manifest.time_ms), renames;
  if (options.until) mark += fmt::format("{}{}", kUntilInMark, *options.until);
  for (const auto& [from, to] : options.renames) renames += fmt::format("{}={},", from, to);
  return renames.empty() ? mark : fmt::format("{}-renamed-{:08x}", mark, crc32c(as_bytes(renames)));
}

/// A cluster takes only one of the names that differ in dots and underscores.
std::string without_dots(std::string name) {
  std::ranges::replace(name, '.', '_');
  return name;
}

class RestoredTopics {
 public:
  RestoredTopics(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan)
      : facts_(facts), options_(options), plan_(plan) {}

  void run() {
    choose();
    plan_.mark = restore_mark_of(facts_.manifest, options_);
    look_at_marks();
    look_at_names();
    plan_.is_origin = plan_.maker != Maker::no && (!options_.is_whole() || keeps_an_original_);
    judge_taken();
    take_manifest();
  }

 private:
  void choose() {
    for (const auto& [from, to] : options_.renames) {
      if (!facts_.catalog.topics.contains(from) || !options_.topics.matches(from))
        plan_.review.object(fmt::format("--rename names {}, which is not among the topics to restore from backup {}.",
                                        from, facts_.manifest.number));
    }
    for (const auto& [old_name, topic] : facts_.catalog.topics) {
      if (!options_.topics.matches(old_name)) continue;
      const std::string& name = options_.renames.contains(old_name) ? options_.renames.at(old_name) : old_name;
      if (const auto [other, is_new] = old_names_.try_emplace(name, old_name); !is_new) {
        plan_.review.object(fmt::format("Both {} and {} would get the name {}. Give --rename another one.",
                                        other->second, old_name, name));
        continue;
      }
      plan_.catalog.topics[name] = topic;
      if (name == old_name) continue;
      plan_.catalog.topics[name].id = {};
      plan_.altered[topic.id] = service::Altered::by_choice;
    }
    for (const auto& [name, settings] : options_.topic_settings) {
      if (!old_names_.contains(name))
        plan_.review.object(fmt::format(
            "--config names {}, which is not among the topics to restore from backup {}. Give the name that it has "
            "after the restore.",
            name, facts_.manifest.number));
    }
  }

  void look_at_marks() {
    copy::Topics needed = facts_.topics;
    std::erase_if(needed, [&](const auto& topic) {
      return !old_names_.contains(topic.first) && !(options_.is_whole() && topic.first == kFinishingTopic);
    });
    for (const char* ending : {kAfterAllRights, kAfterOwnRights})
      if (std::ranges::any_of(needed, [&](const auto& topic) { return topic.second.mark == plan_.mark + ending; }))
        plan_.mark += ending;
    plan_.finishing = needed.contains(kFinishingTopic) && needed.at(kFinishingTopic).mark == plan_.mark;
    std::map<std::string, std::vector<std::string>> unfinished;
    for (const auto& [name, topic] : needed) {
      if (topic.mark == plan_.mark)
        plan_.begun[name] = topic;
      else if (topic.mark.starts_with(kRestoreMark))
        unfinished[topic.mark].push_back(name);
      else if (!plan_.finishing || !topic.mark.empty())
        taken_.push_back(name);
    }
    for (const auto& [mark, names] : unfinished) {
      plan_.review.object(
          fmt::format("An unfinished restore with another --backup, --until or --rename ({}) has these topics: {}. "
                      "Finish that one, or delete its topics.",
                      mark, some_names(names)));
      for (const std::string& name : names) plan_.catalog.topics.erase(name);
    }
  }

  /// Takes out the topics that are not restored, and notes which of them the backup's jobs cannot use.
  void look_at_names() {
    std::map<std::string, std::string> alike;
    for (const auto& [name, topic] : facts_.topics) alike[without_dots(name)] = name;
    std::erase_if(plan_.catalog.topics, [&](const auto& entry) {
      const auto& [name, topic] = entry;
      if (const std::string& other = alike.try_emplace(without_dots(name), name).first->second; other != name)
        plan_.review.object(
            fmt::format("{} and {} differ only in dots and underscores, so a cluster cannot have both. "
                        "--rename OLD=NEW restores a topic under another name.",
                        name, other));
      const auto here = facts_.topics.find(name);
      const bool exists = here != facts_.topics.end(), is_taken = std::ranges::binary_search(taken_, name);
      keeps_an_original_ |= is_taken && here->second.id == topic.id;
      const bool left_out = exists ? is_taken : plan_.finishing;
      if (!topic.id.is_zero() && (left_out || (exists && here->second.id != topic.id)))
        plan_.altered[topic.id] = left_out || (options_.skip_existing && here->second.mark.empty())
                                      ? service::Altered::by_choice
                                      : service::Altered::new_id;
      return left_out;
    });
  }

  /// Whether the topic of this name is the backup's, or was made from it.
  bool is_related(const std::string& name) const {
    return old_names_.contains(name) &&
           same_lineage(facts_.topics.at(name).id, facts_.catalog.topics.at(old_names_.at(name)).id);
  }

  bool was_restored(const std::string& name) const {
    const copy::Topic& here = facts_.topics.at(name);
    return is_related(name) && here.mark.empty() &&
           (plan_.maker == Maker::no || here.id != facts_.catalog.topics.at(old_names_.at(name)).id);
  }

  void judge_taken() {
    if (taken_.empty()) return;
    const std::string names = some_names(taken_);
    const bool is_all = plan_.catalog.topics.empty();
    if (options_.skip_existing) {
      plan_.review.warnings.push_back("these topics exist already, and are left out: " + names);
      if (is_all && !options_.is_whole())
        plan_.review.warnings.emplace_back(
            "nothing is restored. A topic that was deleted before this backup is in an earlier one: give its whole "
            "name "
            "in --topics. If other topics have taken these names, --rename OLD=NEW gives a topic another one");
    } else if (is_all && std::ranges::all_of(taken_, [this](auto& name) { return was_restored(name); })) {
      plan_.review.object(fmt::format(
          "An earlier restore or mirror has already filled these topics, and it has finished: {}. If you are "
          "continuing that restore, nothing is left to do. For another backup or time, --rename OLD=NEW gives a topic "
          "another name.",
          names));
    } else {
      plan_.review.object(
          fmt::format(
              "A restore overwrites nothing, and these topics exist already: {}. Restore them under other names "
              "with --rename OLD=NEW, choose others with --topics, delete them, or leave them out.{}",
              names,
              is_all && !options_.renames.empty() ? " If an earlier run has created them, it has filled them." : ""),
          "--skip-existing");
    }
  }

  void take_manifest() {
    plan_.manifest = facts_.manifest;
    plan_.manifest.partitions.clear();
    for (const auto& [name, topic] : plan_.catalog.topics) {
      CHECK(!std::ranges::binary_search(taken_, name), "a topic whose name is taken is left out", name);
      CHECK(old_names_.at(name) == name || topic.id.is_zero(), "no job takes a renamed topic for the original", name);
      for (PartitionId p = 0; p < topic.partitions; ++p)
        plan_.manifest.partitions[{name, p}] = facts_.manifest.partitions.at({old_names_.at(name), p});
    }
    if (!options_.is_whole()) plan_.manifest.own_state.clear();
  }

  const RestoreFacts& facts_;
  const RestoreOptions& options_;
  RestorePlan& plan_;
  std::map<std::string, std::string> old_names_;  // Maps a chosen topic's new name to its old one.
  std::vector<std::string> taken_;                // sorted
  bool keeps_an_original_ = false;
};

}  // namespace

void plan_restored_topics(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan) {
  RestoredTopics(facts, options, plan).run();
}

}  // namespace weir::backup
