#include "tools/admin/backup/prune_plan.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/util/check.h"

namespace weir::backup {
namespace {

using FoundBackup = PruneFacts::Backup;
/// The backups of a cluster between two losses of its disks, the newest first. A restore continues the history.
using BackupHistory = std::vector<const FoundBackup*>;

/// Whether the cluster has kept its disks between the two. Its id does not tell, and neither do the names of topics.
bool has_same_disks(const FoundBackup& newer, const FoundBackup& older) {
  if (newer.internal_topic_ids.empty() || older.internal_topic_ids.empty())
    return std::ranges::any_of(older.topics, [&](const auto& topic) { return newer.topics.contains(topic.first); });
  return std::ranges::find_first_of(newer.internal_topic_ids, older.internal_topic_ids) !=
         newer.internal_topic_ids.end();
}

bool has_all_of(const FoundBackup& newer, const FoundBackup& older) {
  return std::ranges::includes(newer.names, older.names) && std::ranges::all_of(older.topics, [&](const auto& topic) {
           const auto same = newer.topics.find(topic.first);
           return same != newer.topics.end() && same->second >= topic.second;
         });
}

std::vector<BackupHistory> histories_of(const std::vector<FoundBackup>& backups) {
  std::vector<BackupHistory> histories;
  for (auto older = backups.rbegin(); older != backups.rend(); ++older) {
    if (!older->has_manifest) continue;
    const auto continues_it = [&](const BackupHistory& history) {
      return history.front()->cluster_id == older->cluster_id &&
             std::any_of(history.rbegin(), history.rend(), [&](const FoundBackup* newer) {
               return has_same_disks(*newer, *older) || has_all_of(*newer, *older);
             });
    };
    const auto known = std::ranges::find_if(histories, continues_it);
    (known == histories.end() ? histories.emplace_back() : *known).push_back(&*older);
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

void choose_by_rule(const PruneFacts& facts, const PruneOptions& options, PrunePlan& plan) {
  std::set<std::string> clusters;
  for (const BackupHistory& history : histories_of(facts.backups)) {
    choose_by_rule(history, facts, options, plan);
    if (clusters.insert(history.front()->cluster_id).second) continue;
    plan.review.warnings.push_back(fmt::format(
        "backup {0} stays, because the cluster seems to have lost its data after it. Restore it with `weir restore "
        "--backup {0}`, or remove it with `weir backup prune --backup {0}`",
        history.front()->number));
  }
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

}  // namespace

bool spans_a_loss(const PruneFacts& facts) {
  const auto is_break = [](const FoundBackup& older, const FoundBackup& newer) {
    return !has_same_disks(newer, older);
  };
  return std::ranges::adjacent_find(facts.backups, is_break) != facts.backups.end();
}

PrunePlan plan_prune(const PruneFacts& facts, const PruneOptions& options) {
  PrunePlan plan{.removed = options.numbers};
  const bool by_rule = options.numbers.empty();
  if (by_rule) choose_by_rule(facts, options, plan);
  const std::set<int64_t> removed(plan.removed.begin(), plan.removed.end());
  plan.removed.assign(removed.begin(), removed.end());
  for (const FoundBackup& backup : facts.backups) {
    if (removed.contains(backup.number)) {
      plan.review.steps.push_back(fmt::format("Remove backup {}.", backup.number));
      continue;
    }
    plan.kept.push_back(backup.number);
    if (!backup.damage.empty()) review_damage(backup, by_rule && &backup == &facts.backups.back(), plan.review);
  }
  return plan;
}

}  // namespace weir::backup
