#pragma once
#include <set>

#include "tools/services/mirror/state/task.h"

/// What the nodes' copiers tell the leader of `__weir_mirrors`. Pure.
namespace weir::mirror {

inline constexpr const char* kReportsPath = "/v1/mirror-reports";

struct PartitionReport : CopyReport {
  std::string mirror{}, topic{}, topic_id{};
  PartitionId partition = 0;
  Offset source_start = 0;
  int64_t behind_ms = 0, bytes = 0;
  bool general = false;  // the trouble concerns the source as a whole, and its text names no topic

  void fields(auto& v) const {
    v.field("mirror", mirror)
        .field("topic", topic)
        .field("topic_id", topic_id)
        .field("partition", partition)
        .field("copied", copied);
    v.field("source_start", source_start)
        .field("source_end", source_end)
        .field("behind_ms", behind_ms)
        .field("bytes", bytes);
    v.field("trouble", trouble).field("halted", halted).field("refused", refused).field("general", general);
  }
};

struct NodeReport {
  std::vector<PartitionReport> partitions{};
  void fields(auto& v) const { v.field("partitions", partitions); }
};

/// Something that the logs will not show later. A partition has one note for each kind.
struct Incident {
  /// "deleted", "diverged" and "doubt" as in broker/services/mirror/copier.h; "written" or "committed" at the
  /// source after the cut.
  std::string kind{};
  std::string topic{}, topic_id{};  // the id is the copy's
  PartitionId partition = 0;
  Offset from = 0, end = 0;
  int64_t count = 0;    // Counts all offsets so far.
  std::string group{};  // that has committed; each has its own note

  std::string key() const;
  std::string partition_name() const { return TopicPartition{topic, partition}.to_string(); }
  void fields(auto& v) const {
    v.field("kind", kind).field("topic", topic).field("topic_id", topic_id).field("partition", partition);
    v.field("from", from).field("end", end).field("count", count).field("group", group);
  }
};
std::vector<Incident> incidents_of(const State& state, const std::string& kind);
/// Those of the topics whose copy may have missed tombstones.
std::set<std::string> doubted_among(const State& state, const std::set<std::string>& topics);
/// Adds it to what is stored. Offsets that were reported before count once.
void note_incident(const State& state, Incident incident, Change& change);

/// The reports on the topics that the mirror copies, from each node's NodeReport. A stored divergence stays a trouble.
std::map<TopicPartition, PartitionReport> reports_on(const State& state, const std::vector<std::string>& of_nodes);

inline constexpr const char*
    kCopyAfresh = "To copy the topic afresh, delete it here. To keep it as it is, cut it over with --force.";

}  // namespace weir::mirror
