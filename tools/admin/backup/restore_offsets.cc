// The part of a restore's plan that goes by the partitions' histories: which offsets were given out, and which records
// the backup could not read.
#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/topic_lineage.h"
#include "tools/admin/backup/restore_plan.h"
#include "tools/admin/copy/faults.h"

namespace weir::backup {
namespace {

bool has_running_group(const RestoreFacts& facts, const TopicPartition& tp) {
  return std::ranges::any_of(facts.catalog.groups, [&](const auto& saved) {
    return saved.second.offsets.contains(tp) && facts.groups.contains(saved.first) &&
           facts.groups.at(saved.first).active;
  });
}

/// A consumer knows a partition by its name, and keeps the position that it had last.
void plan_given_offsets(const RestoreFacts& facts, RestorePlan& plan) {
  std::vector<std::string> unknown;
  bool has_reader = false;
  for (const GivenOffsets& given : facts.given) {
    const auto saved = plan.manifest.partitions.find(given.tp);
    if (saved == plan.manifest.partitions.end()) continue;
    if (!given.is_last && !same_lineage(given.topic_id, saved->second.topic_id)) continue;
    plan.given_ends[given.tp] = std::max(plan.given_ends[given.tp], given.end);
    if (given.end >= 0 || !given.is_last) continue;
    unknown.push_back(given.tp.to_string());
    has_reader |= has_running_group(facts, given.tp);
  }
  if (unknown.empty()) return;
  std::string text = fmt::format(
      "No node has told where {} ended before the deletion. A consumer that has read beyond the backup may start over, "
      "or "
      "skip new records. Start the nodes that are down, or stop the consumers.",
      some_names(unknown));
  if (has_reader)
    plan.review.object(std::move(text), copy::accept_option(kRepeatedRecords));
  else
    plan.review.warnings.push_back(std::move(text));
}

void judge_unread(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan) {
  std::vector<std::string> unread;
  for (const copy::Break& at : facts.catalog.breaks.value_or(copy::Breaks())) {
    const std::string& name = options.renames.contains(at.tp.topic) ? options.renames.at(at.tp.topic) : at.tp.topic;
    if (at.kind != copy::Break::Kind::unread || !options.topics.matches(at.tp.topic) ||
        !plan.catalog.topics.contains(name))
      continue;
    unread.push_back(fmt::format("{} from offset {} on", at.tp.to_string(), facts.manifest.partitions.at(at.tp).end));
  }
  if (unread.empty()) return;
  plan.review.object(fmt::format("Backup {} lacks the records of {}, because the cluster could not serve them.",
                                 facts.manifest.number, some_names(unread)),
                     copy::accept_option(kMissingRecords));
}

}  // namespace

void plan_restored_offsets(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan) {
  if (plan.finishing) return;
  if (!copy::faults().offsets_given_again) plan_given_offsets(facts, plan);
  judge_unread(facts, options, plan);
}

}  // namespace weir::backup
