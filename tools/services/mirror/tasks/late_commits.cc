#include "tools/services/mirror/tasks/late_commits.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/shell_word.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {
namespace {

constexpr size_t kLateCommitsMax = 100;

bool is_cut_over(const State& state, const std::string& topic) {
  const auto found = state.topics.find(topic);
  return found != state.topics.end() && found->second.phase == Phase::cut;
}

/// The offsets in those topics in which a group no longer stands where it stood at the cutover.
Result<copy::Groups> moved_since_cut(const State& state, const copy::Groups& source) {
  std::map<std::string, CutoverNote> cuts;
  copy::Groups out;
  for (const auto& [name, group] : source) {
    if (name.starts_with("console-consumer-")) continue;  // it is made up for one run
    const auto hashes = position_hashes(name, group);
    for (const auto& [tp, position] : group.offsets) {
      if (!is_cut_over(state, tp.topic)) continue;
      if (!cuts.contains(tp.topic)) {
        TRY_ASSIGN(cuts[tp.topic], read_note<CutoverNote>(state, cut_key(tp.topic)));
      }
      const CutoverNote& cut = cuts[tp.topic];
      if (!cut.topic_id.empty() && !std::ranges::binary_search(cut.positions, hashes.at(tp.topic)))
        out[name].offsets[tp] = position;
    }
  }
  return out;
}

}  // namespace

Result<std::vector<Incident>> late_commits(const State& state, const copy::Groups& source,
                                           const std::function<Result<copy::Groups>()>& here) {
  std::vector<Incident> out;
  TRY_ASSIGN(const copy::Groups moved, moved_since_cut(state, source));
  if (moved.empty()) return out;
  TRY_ASSIGN(copy::Groups ours, here());
  for (const auto& [name, group] : moved) {
    for (const auto& [tp, position] : group.offsets) {
      const auto& forks = state.topics.at(tp.topic).forks;
      if (tp.partition >= std::ssize(forks) || out.size() == kLateCommitsMax) continue;
      // Beyond the cut, the two sides have different records.
      const Offset theirs = std::min(position.offset, forks[static_cast<size_t>(tp.partition)].source_end);
      const Offset own = ours[name].offsets[tp].offset;
      if (own < theirs) out.push_back({kLateCommit, tp.topic, "", tp.partition, own, theirs, theirs - own, name});
    }
  }
  return out;
}

Result<std::vector<Incident>> look_for_late_commits(Task& task, client::Client& source) {
  const State& state = task.state();
  const auto read = [&state](client::Client& side) -> Result<copy::Groups> {
    copy::Notes notes;
    const auto is_wanted = [&state](const std::string& topic) { return is_cut_over(state, topic); };
    TRY_ASSIGN(copy::Groups groups, copy::read_groups(side, {.topics = is_wanted, .allow_hidden = true}, notes));
    TRY(copy::refuse_notes(notes));
    return groups;
  };
  TRY_ASSIGN(const copy::Groups theirs, read(source));
  return late_commits(state, theirs, [&] { return read(task.local()); });
}

Change late_commits_change(const State& state, const std::vector<Incident>& found) {
  Change change;
  for (const Incident& known : incidents_of(state, kLateCommit)) change.notes[known.key()] = std::nullopt;
  for (const Incident& late : found) {
    const std::string note = JsonWriter().value(late).take();
    if (const auto stored = state.notes.find(late.key()); stored != state.notes.end() && stored->second == note)
      change.notes.erase(late.key());
    else
      change.notes[late.key()] = note;
  }
  return change;
}

std::string late_commit_text(const Incident& committed) {
  return fmt::format(
      "Group {} has committed offset {} of {} at the source after the cutover, and would read records again here. "
      "Stop its consumers there, and run `weir group reset {} --topic={} -p {} --to-offset {}` before they start here.",
      committed.group, committed.end, committed.partition_name(), shell_word(committed.group), committed.topic,
      committed.partition, committed.end);
}

}  // namespace weir::mirror
