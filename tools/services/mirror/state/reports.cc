#include "tools/services/mirror/state/reports.h"

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"

namespace weir::mirror {

std::string Incident::key() const {
  return fmt::format("incident/{}/{}/{}{}", kind, topic, partition, group.empty() ? "" : "/" + group);
}

std::vector<Incident> incidents_of(const State& state, const std::string& kind) {
  const std::string prefix = "incident/" + kind + "/";
  std::vector<Incident> out;
  for (auto note = state.notes.lower_bound(prefix); note != state.notes.end() && note->first.starts_with(prefix);
       ++note)
    if (auto incident = JsonFields::parse<Incident>(note->second)) out.push_back(std::move(*incident));
  return out;
}

std::set<std::string> doubted_among(const State& state, const std::set<std::string>& topics) {
  std::set<std::string> out;
  for (const Incident& doubt : incidents_of(state, "doubt"))
    if (topics.contains(doubt.topic)) out.insert(doubt.topic);
  return out;
}

void note_incident(const State& state, Incident incident, Change& change) {
  Incident before;
  if (const auto note = state.notes.find(incident.key()); note != state.notes.end())
    if (const auto read = JsonFields::parse<Incident>(note->second); read && read->topic_id == incident.topic_id)
      before = *read;
  if (!before.kind.empty() && incident.end <= before.end) return;
  incident.count = before.count + incident.end - std::max(incident.from, before.end);
  change.notes[incident.key()] = JsonWriter().value(incident).take();
}

std::map<TopicPartition, PartitionReport> reports_on(const State& state, const std::vector<std::string>& of_nodes) {
  std::map<TopicPartition, PartitionReport> out;
  for (const std::string& json : of_nodes) {
    const auto node = JsonFields::parse<NodeReport>(json);
    if (!node) continue;
    for (const PartitionReport& p : node->partitions) {
      const auto topic = state.topics.find(p.topic);
      if (p.mirror != state.definition.name || topic == state.topics.end() || topic->second.phase != Phase::copying)
        continue;
      // Two nodes may claim a partition for a moment.
      if (PartitionReport& known = out[{p.topic, p.partition}]; known.topic.empty() || p.copied > known.copied)
        known = p;
    }
  }
  for (const Incident& incident : incidents_of(state, "diverged")) {
    const auto found = out.find({incident.topic, incident.partition});
    if (found == out.end() || found->second.topic_id != incident.topic_id) continue;
    PartitionReport& p = found->second;
    p.halted = true;
    p.general = false;
    p.trouble = fmt::format(
        "The source has truncated {}, and its records differ from the copy's at offset {} or earlier. {}",
        incident.partition_name(), incident.from, kCopyAfresh);
  }
  return out;
}

}  // namespace weir::mirror
