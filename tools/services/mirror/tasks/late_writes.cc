#include "tools/services/mirror/tasks/late_writes.h"

#include <algorithm>

#include <fmt/format.h>

#include "tools/services/mirror/tasks/late_commits.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {
namespace {

/// While a topic is being copied, the sync takes the source's new ones. After a return, the source is in use again.
bool is_source_retired(const State& state) {
  const auto is_cut = [](const auto& entry) { return entry.second.phase == Phase::cut; };
  return !state.topics.empty() && std::ranges::all_of(state.topics, is_cut);
}

/// The source's topics that should get no records.
Result<copy::Topics> retired_topics(const Task& task, client::Client& source) {
  const State& state = task.state();
  // The source's address may lead to this cluster by now.
  TRY_ASSIGN(const auto cluster, source.metadata(std::vector<std::string>()));
  if (cluster.cluster_id.value_or("") != state.definition.source_cluster_id) return ErrorCode::inconsistent_cluster_id;
  TRY_ASSIGN(const auto pattern, copy::TopicPattern::parse(state.definition.topics));
  TRY_ASSIGN(copy::Topics topics, copy::list_topics(source));
  const bool is_retired = is_source_retired(state);
  const std::string left_out = state.notes.contains(kLeftOutKey) ? "," + state.notes.at(kLeftOutKey) + "," : "";
  std::erase_if(topics, [&](const auto& entry) {
    const std::string& name = entry.first;
    if (state.topics.contains(name)) return state.topics.at(name).phase != Phase::cut;
    return !is_retired || !takes_in(pattern, name) || task.of_another_mirror(name) ||
           left_out.find("," + name + ",") != std::string::npos;
  });
  return topics;
}

/// The first record below `end` that is neither a copy's original nor written by a return that was cancelled.
Result<std::optional<Offset>> first_late_write(const State& state, client::Client& source, const TopicPartition& tp,
                                               const Uuid& source_id, Offset from, Offset end) {
  if (!state.topics.contains(tp.topic)) return std::optional(from);
  const TopicState& topic = state.topics.at(tp.topic);
  TRY_ASSIGN(const auto returned, read_note<ReturnProgress>(state, return_key(tp)));
  if (tp.partition < std::ssize(topic.forks) && topic.is_copy_of(source_id))
    from = std::max({from, returned.at.source, topic.forks[static_cast<size_t>(tp.partition)].source_end});
  ClientLog log(source, tp, kAtSource);
  for (LogCursor cursor(log, from, end);;) {
    TRY(cursor.next_batch());
    if (cursor.done()) return std::optional<Offset>();
    const bool is_returned = returned.producer != kNoProducerId && cursor.batch().producer_id() == returned.producer;
    if (!is_returned && adds_records(cursor.batch(), cursor.fate()))
      return std::optional(std::max(from, cursor.batch().base_offset()));
  }
}

Result<LateWrites> search_topics(const State& state, client::Client& source, const copy::Topics& topics, bool committed,
                                 std::map<TopicPartition, Offset>& read_to) {
  LateWrites out;
  auto partitions = partitions_in(topics);
  out.is_complete = std::erase_if(partitions, [&](const TopicPartition& tp) { return !source.leader(tp); }) == 0;
  TRY_ASSIGN(auto starts, source.list_offsets(partitions, -2));
  TRY_ASSIGN(auto ends, source.list_offsets(partitions, -1, committed));
  for (const TopicPartition& tp : partitions) {
    // An end that has fallen belongs to a topic that was created again.
    const Offset from = std::max(starts[tp], read_to[tp] > ends[tp] ? 0 : read_to[tp]);
    if (from >= ends[tp] || (!out.found.empty() && out.found.back().topic == tp.topic)) continue;
    TRY_ASSIGN(const auto first, first_late_write(state, source, tp, topics.at(tp.topic).id, from, ends[tp]));
    if (first)
      out.found.push_back({"written", tp.topic, "", tp.partition, *first, *first + 1});
    else
      read_to[tp] = ends[tp];
  }
  return out;
}

}  // namespace

Result<LateWrites> look_for_late_writes(Task& task, client::Client& source) {
  TRY_ASSIGN(const copy::Topics topics, retired_topics(task, source));
  std::map<TopicPartition, Offset> read_to;
  TRY_ASSIGN(LateWrites late, search_topics(task.state(), source, topics, false, read_to));
  const auto commits = look_for_late_commits(task, source);
  if (commits) late.found.insert(late.found.end(), commits->begin(), commits->end());
  late.is_complete &= commits.ok();
  return late;
}

Status find_late_writes(Task& task, std::map<TopicPartition, Offset>& read_to) {
  const State& state = task.state();
  if (std::ranges::none_of(state.topics, [](const auto& entry) { return entry.second.phase == Phase::cut; })) return {};
  auto topics = retired_topics(task, task.source());
  if (!topics) return topics.code() == ErrorCode::inconsistent_cluster_id ? Status() : topics.error();
  const auto commits = look_for_late_commits(task, task.source());
  Change change = commits ? late_commits_change(state, *commits) : Change();
  for (const Incident& known : incidents_of(state, "written")) {
    // A topic that has never moved is reported only while the source has it, and the pattern takes it in.
    if (topics->erase(known.topic) == 0 && !state.topics.contains(known.topic))
      change.notes[known.key()] = std::nullopt;
  }
  TRY_ASSIGN(const LateWrites late, search_topics(state, task.source(), *topics, true, read_to));
  for (const Incident& incident : late.found) note_incident(state, incident, change);
  return change.notes.empty() ? Status() : task.save(change);
}

std::vector<Incident> known_late_writes(const State& state) {
  std::vector<Incident> out = incidents_of(state, "written");
  std::ranges::move(incidents_of(state, kLateCommit), std::back_inserter(out));
  std::erase_if(out, [&](const Incident& i) {
    return state.topics.contains(i.topic) && state.topics.at(i.topic).phase != Phase::cut;
  });
  return out;
}

std::string late_write_text(const Incident& written) {
  if (written.kind == kLateCommit) return late_commit_text(written);
  return fmt::format(
      "The source has records of {} from offset {} on that are not here. Move their producer to this cluster, and send "
      "them again.",
      written.partition_name(), written.from);
}

}  // namespace weir::mirror
