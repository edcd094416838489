#include "tools/admin/backup/restore_choice.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/util/topic_lineage.h"
#include "tools/admin/backup/restore_plan.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

std::vector<std::string> patterns_missing_in(const Manifest& manifest, const copy::TopicPattern& pattern) {
  std::set<std::string> topics;
  for (const auto& [tp, saved] : manifest.partitions) topics.insert(tp.topic);
  return pattern.unmatched(topics);
}

/// Senders of metrics fill their topic in any cluster, so it counts only if it is named.
std::set<std::string> topics_with_records(const Manifest& manifest, const copy::TopicPattern& pattern) {
  std::set<std::string> topics;
  for (const auto& [tp, saved] : manifest.partitions)
    if (!saved.extents.empty() && pattern.matches(tp.topic) && (tp.topic != "metrics" || pattern.names(tp.topic)))
      topics.insert(tp.topic);
  return topics;
}

bool is_same_in_both(const std::string& topic, const Manifest& a, const Manifest& b) {
  const auto in_a = a.partitions.find({topic, 0}), in_b = b.partitions.find({topic, 0});
  return in_a != a.partitions.end() && in_b != b.partitions.end() &&
         same_lineage(in_a->second.topic_id, in_b->second.topic_id);
}

/// After a loss, clients create their topics again, and a timer backs up what is yet to be filled.
Status doubt_empty(Repository& repository, const Manifest& chosen, const copy::TopicPattern& pattern) {
  const std::set<std::string> filled = topics_with_records(chosen, pattern);
  const auto is_doubted = [&](const std::string& topic) {
    return filled.empty() || (pattern.names(topic) && !filled.contains(topic));
  };
  if (!filled.empty() &&
      std::ranges::none_of(chosen.partitions, [&](auto& entry) { return is_doubted(entry.first.topic); }))
    return {};
  for (auto at = repository.numbers().rbegin(); at != repository.numbers().rend(); ++at) {
    if (*at >= chosen.number) continue;
    const auto earlier = repository.manifest(*at);
    if (!earlier && chosen.partitions.empty()) return earlier.error();
    if (!earlier) continue;
    if (chosen.partitions.empty() && !earlier->partitions.empty())
      return manage::failed(fmt::format(
          "backup {} is the newest, but has no topics; backup {} is the last with some. Choose one with --backup",
          chosen.number, *at));
    std::set<std::string> had = topics_with_records(*earlier, pattern);
    std::erase_if(had, [&](const std::string& topic) { return !is_doubted(topic); });
    if (had.empty()) continue;
    // In a topic that is still the same, the records were deleted in the ordinary way.
    std::erase_if(had, [&](const std::string& topic) { return is_same_in_both(topic, chosen, *earlier); });
    if (had.empty()) return {};
    return manage::failed(
        fmt::format("backup {} has no records of {}, but backup {} has some from before the topic was deleted or lost. "
                    "Choose one with --backup",
                    chosen.number, some_names({had.begin(), had.end()}), *at));
  }
  return {};
}

/// A producer has created a deleted topic again, and a timer has backed up the new one. A user who restores that
/// next to itself is likely to mean the deleted one.
Status doubt_recreated(Repository& repository, const Manifest& chosen, const RestoreOptions& options,
                       const copy::Topics& present, std::vector<std::string>& warnings) {
  std::set<std::string> named = topics_with_records(chosen, options.topics);
  std::erase_if(named, [&](auto& topic) { return !options.topics.names(topic) && !options.renames.contains(topic); });
  for (auto at = repository.numbers().rbegin(); !named.empty() && at != repository.numbers().rend(); ++at) {
    if (*at >= chosen.number) continue;
    const auto earlier = repository.manifest(*at);
    if (!earlier) continue;
    for (const std::string& topic : topics_with_records(*earlier, options.topics)) {
      if (is_same_in_both(topic, chosen, *earlier) || named.erase(topic) == 0) continue;
      std::string text = fmt::format(
          "backup {} has {} as it was created again; backup {} has the records from before it was deleted or lost",
          chosen.number, topic, *at);
      if (options.renames.contains(topic) && present.contains(topic) &&
          same_lineage(present.at(topic).id, chosen.partitions.at({topic, 0}).topic_id))
        return manage::failed(text + ". Choose one with --backup");
      warnings.push_back(std::move(text));
    }
  }
  return {};
}

std::vector<std::string> internal_topic_ids_in(const Manifest& manifest) {
  const auto catalog = catalog_of(manifest);
  return catalog ? catalog->internal_topic_ids : std::vector<std::string>();
}

uint64_t sum_of_end_offsets(const Manifest& manifest, const std::set<std::string>& topics) {
  uint64_t sum = 0;
  for (const auto& [tp, saved] : manifest.partitions)
    if (topics.contains(tp.topic)) sum += saved.end;
  return sum;
}

/// A cluster has lost its disks, clients have written to the empty one, and a timer has backed that up. Once later
/// backups have outgrown the lost ones, the new beginning counts as intended.
Status doubt_new_history(Repository& repository, const Manifest& chosen, std::vector<std::string>& warnings) {
  const std::vector<std::string> ids = internal_topic_ids_in(chosen);
  bool is_first = true;  // No earlier backup has the same history.
  for (auto at = repository.numbers().rbegin(); at != repository.numbers().rend(); ++at) {
    if (*at >= chosen.number) continue;
    const auto earlier = repository.manifest(*at);
    if (!earlier) continue;
    std::set<std::string> lost = topics_with_records(*earlier, {});
    if (lost.empty()) continue;
    const bool keeps_some = std::erase_if(lost, [&](auto& t) { return is_same_in_both(t, chosen, *earlier); }) > 0;
    const std::vector<std::string> earlier_ids = internal_topic_ids_in(*earlier);
    const bool has_ids = !ids.empty() && !earlier_ids.empty();
    if (has_ids ? std::ranges::find_first_of(ids, earlier_ids) != ids.end() : keeps_some) {
      is_first = false;
      continue;
    }
    const bool is_successor = (has_ids && earlier->cluster_id == chosen.cluster_id) ||
                              std::ranges::any_of(lost, [&](auto& t) {
                                return chosen.partitions.contains({t, 0});
                              });
    if (lost.empty() || !is_successor) return {};
    std::string text = fmt::format("backup {} is of a cluster that has begun anew; backup {} has earlier records of {}",
                                   chosen.number, *at, some_names({lost.begin(), lost.end()}));
    const bool is_smaller = sum_of_end_offsets(chosen, topics_with_records(chosen, {})) <
                            sum_of_end_offsets(*earlier, lost);
    if (!keeps_some && (is_first || is_smaller)) return manage::failed(text + ". Choose one with --backup");
    warnings.push_back(std::move(text));
    return {};
  }
  return {};
}

Result<Manifest> newest_with_topics(Repository& repository, const RestoreOptions& options,
                                    std::vector<std::string>& warnings) {
  TRY_ASSIGN(Manifest chosen, repository.manifest(options.number.value_or(repository.numbers().back())));
  const auto missing = patterns_missing_in(chosen, options.topics);
  if (missing.empty()) return chosen;
  const std::string lack = fmt::format("no topic in backup {} matches {}", chosen.number, some_names(missing));
  // A topic is often missed only after the next backup.
  for (auto at = repository.numbers().rbegin() + 1; !options.number && at != repository.numbers().rend(); ++at) {
    TRY_ASSIGN(Manifest earlier, repository.manifest(*at));
    if (earlier.cluster_id != chosen.cluster_id || !patterns_missing_in(earlier, options.topics).empty()) continue;
    warnings.push_back(fmt::format("{}, so backup {} is used", lack, *at));
    return earlier;
  }
  return manage::failed(fmt::format("{}; `weir backup ls TARGET --backup {}` lists its topics", lack, chosen.number));
}

}  // namespace

Result<Manifest> choose_backup(Repository& repository, const RestoreOptions& options, const copy::Topics& present,
                               std::vector<std::string>& warnings) {
  if (!repository.index_status() && !options.number && !options.salvage) return repository.index_status().error();
  if (!repository.index_status()) warnings.push_back(repository.index_status().error().detail);
  if (repository.numbers().empty()) return manage::failed("no backup in this target is complete");
  TRY_ASSIGN(Manifest chosen, newest_with_topics(repository, options, warnings));
  if (options.number) return chosen;
  TRY(doubt_empty(repository, chosen, options.topics));
  TRY(doubt_recreated(repository, chosen, options, present, warnings));
  if (options.is_whole()) TRY(doubt_new_history(repository, chosen, warnings));
  const auto at = std::ranges::find(repository.numbers(), chosen.number);
  if (!options.until || at == repository.numbers().begin()) return chosen;
  if (const auto earlier = repository.manifest(*std::prev(at)); earlier && earlier->time_ms >= *options.until)
    warnings.push_back(fmt::format(
        "backup {} lacks what was deleted since that time; an earlier --backup is nearer to it", chosen.number));
  return chosen;
}

}  // namespace weir::backup
