#include "tools/services/mirror/tasks/group_sync.h"

#include <algorithm>
#include <utility>

namespace weir::mirror {
namespace {

using OffsetsByTopic = std::map<GroupAndTopic, PartitionOffsets>;

copy::NameFilter topics_of(const GroupSync::Scope& scope) {
  return [&scope](const std::string& topic) { return scope.partitions.contains(topic); };
}

void narrow_to(const GroupSync::Scope& scope, copy::Groups& groups) {
  for (auto& [name, group] : groups) {
    std::erase_if(group.offsets, [&](const auto& entry) {
      const auto topic = scope.partitions.find(entry.first.topic);
      return topic == scope.partitions.end() || entry.first.partition >= topic->second;
    });
  }
}

std::set<std::string> groups_noted(const copy::Notes& notes, copy::Note::Level from) {
  std::set<std::string> out;
  for (const copy::Note& note : notes)
    if (note.kind == "group" && note.level >= from) out.insert(note.name);
  return out;
}

/// Stores the claims as they are now, and gives the offsets here. A group that a side cannot read keeps its claims.
Result<OffsetsByTopic> update_claims(Task& task, const GroupSync::Scope& scope, const copy::Groups& source,
                                     const Sightings& sightings) {
  copy::Notes unused;
  TRY_ASSIGN(copy::Groups local,
             copy::read_groups(task.local(), {.topics = topics_of(scope), .known = &source}, unused));
  narrow_to(scope, local);
  OffsetsByTopic here = offsets_by_topic(local), there = offsets_by_topic(source);
  GroupClaims claims = stored_claims(task.state());
  std::erase_if(claims, [&](const auto& entry) {
    const auto topic = task.state().topics.find(entry.first.second);
    return topic == task.state().topics.end() || topic->second.phase > Phase::cutting;
  });
  for (const auto& [of, claim] : claims)
    if (scope.partitions.contains(of.second)) there.try_emplace(of);
  for (const auto& [of, offsets] : there) {
    if (!local.contains(of.first)) continue;
    const auto known = claims.extract(of);
    const auto claim = next_claim(known ? std::optional(known.mapped()) : std::nullopt,
                                  sightings.contains(of) ? &sightings.at(of) : nullptr, offsets, here[of]);
    if (claim) claims[of] = *claim;
  }
  if (const Change change = claims_change(task.state(), claims); !change.notes.empty()) TRY(task.save(change));
  return here;
}

}  // namespace

void GroupSync::delay_removals(copy::Groups& wanted) {
  const auto overdue = std::exchange(vanished_, {});
  for (const auto& [name, group] : *applied_) {
    for (const auto& [tp, at] : group.offsets)
      if (wanted.contains(name) && !overdue.contains({name, tp}) && wanted[name].offsets.emplace(tp, at).second)
        vanished_.emplace(name, tp);
  }
}

Result<copy::Groups> GroupSync::read_source(Task& task, const Scope& scope, copy::Notes& notes) {
  if (!applied_) {
    // The coordinators know which of these offsets were copied. Nobody knows that of settings and share groups.
    copy::Notes unread;
    TRY_ASSIGN(applied_, copy::read_groups(task.local(), {topics_of(scope)}, unread));
    for (auto& [name, group] : *applied_) group.settings.clear();
    std::erase_if(*applied_, [](const auto& entry) { return entry.second.type == "share"; });
  }
  narrow_to(scope, *applied_);
  std::erase_if(*applied_,
                [](const auto& entry) { return entry.second.offsets.empty() && entry.second.settings.empty(); });
  TRY_ASSIGN(
      copy::Groups source,
      copy::read_groups(task.source(), {topics_of(scope), scope.is_last, &*applied_, !scope.has_all_topics}, notes));
  narrow_to(scope, source);
  // If only some of the topics move, so do only the groups that read them.
  std::erase_if(source, [&](const auto& entry) {
    return (scope.is_last || !scope.has_all_topics) && entry.second.offsets.empty() && !applied_->contains(entry.first);
  });
  return source;
}

Result<int64_t> GroupSync::follow(Task& task, const Scope& scope, Sightings& sightings, copy::Notes& notes) {
  TRY_ASSIGN(const copy::Groups source, read_source(task, scope, notes));
  const std::set<std::string> unread = groups_noted(notes, copy::Note::Level::missing);
  TRY_ASSIGN(const OffsetsByTopic here, update_claims(task, scope, source, sightings));
  const GroupClaims claims = stored_claims(task.state());
  copy::Groups wanted = source, written;
  if (!scope.is_last) delay_removals(wanted);
  copy::Groups sent = wanted;
  leave_out_claimed(sent, claims);
  leave_out_claimed(*applied_, claims);

  Sightings fresh;
  for (const auto& [of, offsets] : here) fresh[of].inherited = sightings.contains(of) ? PartitionOffsets() : offsets;
  // A write that fails may still have arrived, and must not pass for a group's own commit.
  std::erase_if(sightings, [&](const auto& entry) {
    const std::string& topic = entry.first.second;
    return scope.partitions.contains(topic) || !task.state().topics.contains(topic);
  });
  const std::string mark = scope.is_last ? "" : mirror_mark(task.state().definition.name);
  TRY(copy::apply_groups(task.local(), sent, copy::Commit::copied, notes, *applied_, mark, &written));
  const std::set<std::string> failed = groups_noted(notes, copy::Note::Level::blocks);
  for (const auto& [of, offsets] : offsets_by_topic(source)) fresh[of].source = offsets;
  for (const auto& [of, offsets] : offsets_by_topic(written)) fresh[of].written = offsets;
  std::erase_if(fresh, [&](const auto& entry) {
    const std::string& group = entry.first.first;
    return failed.contains(group) || (unread.contains(group) && !source.contains(group));
  });
  sightings.merge(fresh);
  // The coordinators have just decided the contests.
  if (scope.is_last || std::ranges::any_of(claims, [](const auto& entry) { return entry.second.contested; }))
    TRY(update_claims(task, scope, source, sightings));

  for (const std::string& name : failed) wanted.erase(name);
  const int64_t count = std::ranges::count_if(wanted, [](const auto& entry) { return !entry.second.offsets.empty(); });
  wanted.merge(*applied_);  // those that have failed
  applied_ = std::move(wanted);
  return count;
}

}  // namespace weir::mirror
