#include "tools/admin/backup/prune_plan.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/cluster/topic_lineage.h"
#include "base/util/check.h"

namespace weir::backup {
namespace {

using FoundBackup = PruneFacts::Backup;
/// The backups of a cluster between two losses, the newest first. A restore of what was lost continues the history.
using BackupHistory = std::vector<const FoundBackup*>;

/// The losses after which the history lacks something that the next older backup has.
copy::Breaks losses_between(const FoundBackup& older, const BackupHistory& history, const PruneFacts& facts) {
  const auto has_its_names = [&](const FoundBackup* newer) { return std::ranges::includes(newer->names, older.names); };
  copy::Breaks losses;
  for (const copy::Break& at : facts.losses) {
    if (at.backup < older.number || at.backup >= history.back()->number) continue;
    if (at.is_of_cluster() ? std::ranges::none_of(history, has_its_names) : older.topics.contains(at.topic_id))
      losses.push_back(at);
  }
  return losses;
}

std::string why_it_stays(int64_t number, const copy::Breaks& losses, const PruneFacts& facts) {
  const bool has_lost_all = std::ranges::any_of(
      facts.losses, [&](const copy::Break& at) { return at.is_of_cluster() && at.backup == losses.front().backup; });
  if (has_lost_all) {
    return fmt::format(
        "backup {0} stays, because the cluster seems to have lost its data after it. Restore it with `weir restore "
        "--backup {0}`, or remove it with `weir backup prune --backup {0}`",
        number);
  }
  const copy::Break& first = losses.front();
  const std::string which = first.tp.to_string() +
                            (losses.size() > 1 ? fmt::format(" and {} more", losses.size() - 1) : "");
  const std::string why = first.kind == copy::Break::Kind::doubt
                              ? fmt::format("it has records of {}, {}", which, copy::Break::kWhyInDoubt)
                              : fmt::format("the cluster has lost records of {} after it", which);
  return fmt::format(
      "backup {0} stays, because {1}. Restore them with `weir restore --backup {0} --topics {2} --rename {2}=NEW`, or "
      "remove it with `weir backup prune --backup {0}`",
      number, why, first.tp.topic);
}

std::vector<BackupHistory> histories_of(const PruneFacts& facts, copy::Review& review) {
  std::vector<BackupHistory> histories;
  std::map<std::string, size_t> oldest;  // by cluster id
  for (auto older = facts.backups.rbegin(); older != facts.backups.rend(); ++older) {
    if (!older->has_manifest) continue;
    const auto [place, is_new] = oldest.try_emplace(older->cluster_id);
    const copy::Breaks losses = is_new ? copy::Breaks() : losses_between(*older, histories[place->second], facts);
    if (!losses.empty()) review.warnings.push_back(why_it_stays(older->number, losses, facts));
    if (is_new || !losses.empty()) {
      place->second = histories.size();
      histories.emplace_back();
    }
    histories[place->second].push_back(&*older);
  }
  return histories;
}

/// The lowest age that the clocks of this machine, the store and the cluster give, so that one wrong clock removes
/// nothing. The cluster's is known only as of its newest backup.
int64_t age_of(const FoundBackup& backup, const FoundBackup& newest, const PruneFacts& facts) {
  const int64_t by_cluster = newest.time_ms - backup.time_ms + facts.store_now_ms - newest.stored_ms;
  return std::max<int64_t>(
      0, std::min({facts.now_ms - backup.time_ms, facts.store_now_ms - backup.stored_ms, by_cluster}));
}

/// Topics count for more than none, and records for more than empty topics.
int value_of(const FoundBackup& backup) { return backup.has_records ? 2 : backup.topics.empty() ? 0 : 1; }

void choose_by_rule(const BackupHistory& history, const PruneFacts& facts, const PruneOptions& options,
                    PrunePlan& plan) {
  std::vector<const FoundBackup*> needed;  // the newest whole one, and those with more value than any newer
  const size_t removed_before = plan.removed.size();
  int whole = 0;
  for (const FoundBackup* backup : history) {
    const bool is_whole = backup->damage.empty();
    const bool is_due = whole >= options.keep &&
                        age_of(*backup, *history.front(), facts) >= options.older_than_ms.value_or(0);
    // Even a damaged backup may be the last one from which topics can be salvaged.
    const bool has_last_topics = value_of(*backup) > (needed.empty() ? 0 : value_of(*needed.back()));
    if (is_whole && (needed.empty() || has_last_topics)) needed.push_back(backup);
    if (is_whole) ++whole;
    if (is_due && has_last_topics) {
      plan.review.warnings.push_back(
          fmt::format("backup {0} stays, because no newer one is whole and has {1}. --backup {0} removes it",
                      backup->number, backup->has_records ? "records" : "topics"));
    } else if (is_due) {
      plan.removed.push_back(backup->number);
    }
  }
  if (plan.removed.size() == removed_before) return;
  CHECK(!needed.empty(), "a whole backup stays");
  for (const FoundBackup* backup : needed)
    if (!backup->was_read) plan.unread.push_back(backup->number);
}

void review_damage(const FoundBackup& backup, bool is_newest_by_rule, copy::Review& review) {
  if (!backup.has_manifest) {
    review.object(
        fmt::format("{}, so it is unknown which objects its backup needs. Put it back, or remove that "
                    "backup with --backup {}.",
                    backup.damage, backup.number));
  } else if (is_newest_by_rule) {
    review.object(
        fmt::format("The newest backup is not whole: {}. Make another with `weir backup create TARGET "
                    "--full`, or remove it with --backup {}.",
                    backup.damage, backup.number));
  } else {
    review.warnings.push_back(fmt::format("backup {}: {}", backup.number, backup.damage));
  }
}

/// Names what goes for good with a backup. A restore keeps the lineage of a topic, and its offsets.
void name_last_copies(const FoundBackup& removed, const std::vector<const FoundBackup*>& kept, PrunePlan& plan) {
  for (const auto& [name, topic] : removed.filled) {
    bool has_topic = false, has_records = false;
    for (const FoundBackup* other : kept) {
      const auto same = other->filled.find(name);
      const bool is_filled = same != other->filled.end() && same_lineage(same->second.id, topic.id);
      has_topic |= is_filled || other->topics.contains(topic.id);
      has_records |= is_filled && other->number > removed.number && same->second.starts <= topic.starts;
    }
    if (!has_records) (has_topic ? plan.last_of_records : plan.last_of_topics).insert(name);
  }
}

}  // namespace

bool spans_a_loss(const PruneFacts& facts) { return std::ranges::any_of(facts.losses, &copy::Break::is_of_cluster); }

PrunePlan plan_prune(const PruneFacts& facts, const PruneOptions& options) {
  PrunePlan plan{.removed = options.numbers};
  const bool by_rule = options.numbers.empty();
  if (by_rule) {
    for (const BackupHistory& history : histories_of(facts, plan.review)) choose_by_rule(history, facts, options, plan);
  }
  const std::set<int64_t> removed(plan.removed.begin(), plan.removed.end());
  plan.removed.assign(removed.begin(), removed.end());
  std::vector<const FoundBackup*> kept;
  for (const FoundBackup& backup : facts.backups) {
    if (removed.contains(backup.number)) {
      plan.review.steps.push_back(fmt::format("Remove backup {}.", backup.number));
      continue;
    }
    plan.kept.push_back(backup.number);
    kept.push_back(&backup);
    if (!backup.damage.empty()) review_damage(backup, by_rule && &backup == &facts.backups.back(), plan.review);
  }
  for (const FoundBackup& backup : facts.backups)
    if (removed.contains(backup.number)) name_last_copies(backup, kept, plan);
  return plan;
}

}  // namespace weir::backup
