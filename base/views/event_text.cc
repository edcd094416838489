#include "base/views/event_text.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::service {
namespace {

constexpr size_t kTopicsNamed = 3;

std::string topics_of(const EventView& e) {
  const bool counted = is_about_topics(e.kind);
  const size_t all = counted ? std::max(e.topics.size(), static_cast<size_t>(e.count)) : e.topics.size();
  const size_t named = std::min(e.topics.size(), all > kTopicsNamed + 1 ? kTopicsNamed : all);
  std::string out;
  for (size_t i = 0; i < named; ++i) out += (i == 0 ? "" : i + 1 == all ? " and " : ", ") + e.topics[i];
  if (named == all) return out;
  if (counted) return fmt::format("{} and {} more", out, all - named);
  return fmt::format("{} and {}{} more topics", out, all == kEventTopicsMax ? "at least " : "", all - named);
}

std::string node_or_none(const std::optional<BrokerId>& id) { return id ? std::to_string(*id) : "none"; }

std::string partitions_text(const EventView& e) {
  const std::string which = e.topic && e.partition ? fmt::format("{}-{}", *e.topic, *e.partition)
                            : e.count == 0         ? "partitions of " + topics_of(e)
                                                   : fmt::format("{} partitions of {}", e.count, topics_of(e));
  const std::string node = node_or_none(e.node);
  switch (e.kind) {
    case EventKind::leader_change:
      return fmt::format("{}: leader {} → {}", which, node_or_none(e.former_node), node);
    case EventKind::isr_shrink:
      return fmt::format("{}: node {} left the ISR", which, node);
    case EventKind::isr_expand:
      return fmt::format("{}: node {} is in the ISR again", which, node);
    case EventKind::replica_moved:
      return fmt::format("{}: the replica on node {} was {}", which, node, e.state);
    default:
      return fmt::format("{}: records were damaged on the disk of node {}", which, node);
  }
}

std::string topics_text(const EventView& e) {
  const bool grew = e.state == "partitions";
  if (e.count > 1) {
    const char* what = e.kind == EventKind::topic_created   ? "were created"
                       : e.kind == EventKind::topic_deleted ? "were deleted"
                       : grew                               ? "have more partitions"
                                                            : "have new settings";
    return fmt::format("{} topics {}: {}", e.count, what, topics_of(e));
  }
  const std::string topic = "topic " + topics_of(e);
  const int32_t partitions = e.partitions.value_or(0);
  if (!e.partitions && e.kind == EventKind::topic_created) return topic + " was created";
  if (!e.partitions && grew) return topic + " has more partitions";
  if (e.kind == EventKind::topic_created)
    return fmt::format("{} was created with {} partition{}", topic, partitions, partitions == 1 ? "" : "s");
  if (e.kind == EventKind::topic_deleted) return topic + " was deleted";
  return grew ? fmt::format("{} has grown to {} partitions", topic, partitions) : topic + " has new settings";
}

}  // namespace

bool is_about_partitions(EventKind kind) {
  return kind == EventKind::leader_change || kind == EventKind::isr_shrink || kind == EventKind::isr_expand ||
         kind == EventKind::replica_damaged || kind == EventKind::replica_moved;
}

bool is_about_topics(EventKind kind) {
  return kind == EventKind::topic_created || kind == EventKind::topic_deleted || kind == EventKind::topic_changed;
}

std::string sentence_of(const EventView& e) {
  if (is_about_partitions(e.kind)) return partitions_text(e);
  if (is_about_topics(e.kind)) return topics_text(e);
  const std::string node = "node " + node_or_none(e.node), job = "job " + e.job.value_or("");
  switch (e.kind) {
    case EventKind::node_up:
      return node + " is up";
    case EventKind::node_down:
      return node + (e.state == "stopped"     ? " is down: it was stopped"
                     : e.state == "restarted" ? " was down and has restarted"
                     : e.state == "removed"   ? " was removed from the cluster"
                                              : " is down");
    case EventKind::controller_change:
      return node + " is the controller";
    case EventKind::quorum_lost:
      return node + " finds no controller: the quorum is lost, or the node is cut off";
    case EventKind::log_dir_offline:
      return node + (e.state == "recovered" ? " can write again" : " cannot write to its log directory");
    case EventKind::job_state:
      if (e.state == "handed_over") return job + " was handed over to Flink at " + e.reason.value_or("");
      if (e.state == "failed") return job + " has failed: " + e.reason.value_or("no reason given");
      return job + (e.state == "created" || e.state == "dropped" ? " was " : " is ") + e.state;
    case EventKind::problem:
      return (e.state == "ended" ? "over" : e.severity.value_or("warning")) + ": " + e.reason.value_or("");
    case EventKind::alert:
      return "alert " + e.subject.value_or("") + (e.state == "firing" ? " is firing" : " is resolved or silenced");
    case EventKind::drill:
      return fmt::format("drill {} {}", e.subject.value_or(""), e.state);
    default:
      return e.state;
  }
}

}  // namespace weir::service
