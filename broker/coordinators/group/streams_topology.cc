#include "broker/coordinators/group/streams_topology.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/own_topics.h"
#include "broker/coordinators/assignment.h"
#include "replication/controller/topics.h"

namespace weir::broker {
namespace {

using Counts = std::map<std::string, int32_t>;  // of partitions, by topic
using Problem = ConfiguredTopology::Problem;

// Limits on the work that one heartbeat can cause.
constexpr size_t kSubtopologiesMax = 1000, kTopicsMax = 10'000;
constexpr int64_t kTasksMax = 100'000;
constexpr size_t kSubtopologyIdMax = 64;  // each task has a copy; Kafka Streams uses numbers

Error invalid(std::string why) { return {ErrorCode::streams_invalid_topology, "topology", std::move(why)}; }

/// The first few of the names.
std::string summary(const std::set<std::string>& names) {
  constexpr size_t kShown = 3;
  if (names.size() <= kShown) return fmt::format("{}", fmt::join(names, ", "));
  return fmt::format("{} and {} more", fmt::join(names.begin(), std::next(names.begin(), kShown), ", "),
                     names.size() - kShown);
}

template <class F>
void each_internal_topic(const Subtopologies& subtopologies, F&& f) {
  for (const auto& s : subtopologies)
    for (const auto* topics : {&s.repartition_source_topics, &s.state_changelog_topics})
      for (const wire::StreamsTopicInfo& topic : *topics) f(topic);
}

/// The most partitions of those inputs whose number is known; 0 if there are none.
int32_t widest_input(const wire::StreamsSubtopology& subtopology, const Counts& counts) {
  int32_t widest = 0;
  for (const std::string& topic : input_topics(subtopology))
    if (const auto it = counts.find(topic); it != counts.end()) widest = std::max(widest, it->second);
  return widest;
}

/// Adds the repartition topics to the counts of the source topics. Unless the application has fixed its size, a topic
/// gets a partition for each task that writes to it. Topics that no source feeds are left out.
void size_repartition_topics(const Subtopologies& subtopologies, Counts& counts) {
  for (const auto& s : subtopologies)
    for (const auto& topic : s.repartition_source_topics)
      if (topic.partitions > 0) counts[topic.name] = topic.partitions;
  std::multimap<std::string_view, size_t> readers;  // of repartition topics
  std::vector<size_t> to_visit;
  for (size_t i = 0; i < subtopologies.size(); ++i) {
    for (const auto& topic : subtopologies[i].repartition_source_topics) readers.emplace(topic.name, i);
    if (widest_input(subtopologies[i], counts) > 0) to_visit.push_back(i);
  }
  std::vector<bool> visited(subtopologies.size());
  for (size_t next = 0; next < to_visit.size(); ++next) {
    if (visited[to_visit[next]]) continue;
    visited[to_visit[next]] = true;
    const wire::StreamsSubtopology& s = subtopologies[to_visit[next]];
    const int32_t tasks = widest_input(s, counts);
    for (const std::string& sink : s.repartition_sink_topics)
      if (counts.try_emplace(sink, tasks).second)
        for (auto [it, end] = readers.equal_range(sink); it != end; ++it) to_visit.push_back(it->second);
  }
}

/// Gives the repartition topics of the group the size of its other topics, which must all be the same.
std::optional<Problem> copartition(const wire::StreamsSubtopology& s,
                                   const wire::StreamsSubtopology::CopartitionGroup& group, Counts& counts,
                                   const replication::MetadataImage& image) {
  Counts fixed;
  int32_t widest = 0;
  for (int16_t i : group.source_topics) {
    const std::string& name = s.source_topics[static_cast<size_t>(i)];
    fixed[name] = counts.at(name);
  }
  for (int16_t i : group.repartition_source_topics) {
    const auto& topic = s.repartition_source_topics[static_cast<size_t>(i)];
    const replication::TopicImage* existing = image.topic(topic.name);
    if (topic.partitions > 0) fixed[topic.name] = topic.partitions;
    widest = std::max(widest, existing ? static_cast<int32_t>(existing->partitions.size()) : counts.at(topic.name));
  }
  for (const auto& [name, count] : fixed) {
    const auto& [first_name, first_count] = *fixed.begin();
    if (count != first_count)
      return Problem{StreamsStatus::incorrectly_partitioned_topics,
                     fmt::format("Topics {} and {} must have the same number of partitions, but have {} and {}.",
                                 first_name, name, first_count, count)};
  }
  for (int16_t i : group.repartition_source_topics)
    counts[s.repartition_source_topics[static_cast<size_t>(i)].name] = fixed.empty() ? widest : fixed.begin()->second;
  return std::nullopt;
}

/// Fills `counts` for all topics of the topology.
std::optional<Problem> size_topics(const Subtopologies& subtopologies, const replication::MetadataImage& image,
                                   Counts& counts) {
  std::set<std::string> missing;
  for (const auto& s : subtopologies) {
    for (const std::string& name : s.source_topics) {
      if (const replication::TopicImage* topic = image.topic(name))
        counts[name] = static_cast<int32_t>(topic->partitions.size());
      else
        missing.insert(name);
    }
  }
  if (!missing.empty())
    return Problem{StreamsStatus::missing_source_topics, "Source topics " + summary(missing) + " are missing."};
  size_repartition_topics(subtopologies, counts);
  for (const auto& s : subtopologies)
    for (const auto& group : s.copartition_groups)
      if (auto problem = copartition(s, group, counts, image)) return problem;
  int64_t all_tasks = 0;
  for (const auto& s : subtopologies) {
    const int32_t tasks = widest_input(s, counts);
    for (const auto& changelog : s.state_changelog_topics) counts[changelog.name] = tasks;
    all_tasks += tasks;
  }
  if (all_tasks <= kTasksMax) return std::nullopt;
  return Problem{StreamsStatus::incorrectly_partitioned_topics,
                 fmt::format("The topics make {} tasks, but a group may have at most {}.", all_tasks, kTasksMax)};
}

std::optional<Problem> check_internal_topics(const Subtopologies& subtopologies,
                                             const replication::MetadataImage& image, ConfiguredTopology& configured) {
  std::set<std::string> missing;
  for (const auto& [name, count] : configured.partitions) {
    const replication::TopicImage* topic = image.topic(name);
    if (!topic) missing.insert(name);
    if (topic && std::cmp_not_equal(topic->partitions.size(), count))
      return Problem{StreamsStatus::incorrectly_partitioned_topics,
                     fmt::format("Internal topic {} needs {} partitions, but has {}. Reset the application with "
                                 "kafka-streams-application-reset.",
                                 name, count, topic->partitions.size())};
  }
  if (missing.empty()) return std::nullopt;
  const Problem problem{StreamsStatus::missing_internal_topics, "Internal topics are missing: " + summary(missing)};
  each_internal_topic(subtopologies, [&](const wire::StreamsTopicInfo& topic) {
    if (missing.erase(topic.name) > 0)
      configured.missing.emplace_back(topic).partitions = configured.partitions[topic.name];
  });
  return problem;
}

Status check_subtopology(const wire::StreamsSubtopology& s) {
  if (s.subtopology_id.size() > kSubtopologyIdMax)
    return invalid(fmt::format("The id of a subtopology is longer than {} bytes.", kSubtopologyIdMax));
  if (!s.source_topic_regex.empty())
    return Error(ErrorCode::invalid_request, "topology", "Regular expressions for source topics are not supported.");
  std::set<std::string> topics = input_topics(s);
  if (topics.empty()) return invalid("Subtopology " + s.subtopology_id + " has no source topics.");
  for (const auto& changelog : s.state_changelog_topics) {
    if (changelog.partitions != 0) return invalid("Changelog topic " + changelog.name + " has a number of partitions.");
    topics.insert(changelog.name);
  }
  topics.insert(s.repartition_sink_topics.begin(), s.repartition_sink_topics.end());
  for (const std::string& name : topics)
    if (is_coordinator_topic(name) || replication::check_topic_name(name).code != ErrorCode::none)
      return invalid("A topology cannot use the topic " + name + ".");
  auto within = [](const std::vector<int16_t>& indexes, const auto& list) {
    return std::ranges::all_of(indexes, [&](int16_t i) { return i >= 0 && i < std::ssize(list); });
  };
  for (const auto& group : s.copartition_groups)
    if (!within(group.source_topics, s.source_topics) ||
        !within(group.repartition_source_topics, s.repartition_source_topics))
      return invalid("A copartition group of subtopology " + s.subtopology_id + " refers to no topic.");
  return {};
}

}  // namespace

std::set<std::string> input_topics(const wire::StreamsSubtopology& subtopology) {
  std::set<std::string> topics(subtopology.source_topics.begin(), subtopology.source_topics.end());
  for (const auto& topic : subtopology.repartition_source_topics) topics.insert(topic.name);
  return topics;
}

Status check_topology(const Subtopologies& subtopologies) {
  size_t topics = 0;
  for (const auto& s : subtopologies)
    topics += s.source_topics.size() + s.repartition_source_topics.size() + s.repartition_sink_topics.size() +
              s.state_changelog_topics.size();
  if (subtopologies.size() > kSubtopologiesMax || topics > kTopicsMax)
    return invalid(
        fmt::format("A topology may have at most {} subtopologies and {} topics.", kSubtopologiesMax, kTopicsMax));
  std::set<std::string> ids;
  Counts counts;
  for (const auto& s : subtopologies) {
    if (!ids.insert(s.subtopology_id).second) return invalid("Subtopology " + s.subtopology_id + " appears twice.");
    TRY(check_subtopology(s));
    for (const std::string& name : s.source_topics) counts[name] = 1;
  }
  size_repartition_topics(subtopologies, counts);
  for (const auto& s : subtopologies)
    for (const auto& topic : s.repartition_source_topics)
      if (!counts.contains(topic.name)) return invalid("No source topic feeds repartition topic " + topic.name + ".");
  return {};
}

ConfiguredTopology configure_topology(const Subtopologies& subtopologies, const replication::MetadataImage& image) {
  ConfiguredTopology configured;
  SubscribedTopics used;
  for (const auto& s : subtopologies)
    for (const std::string& name : s.source_topics) subscribe(used, image.topic(name), 0);
  each_internal_topic(subtopologies, [&](const auto& topic) { subscribe(used, image.topic(topic.name), 0); });
  configured.metadata_hash = metadata_hash(used);
  Counts counts;
  if ((configured.problem = size_topics(subtopologies, image, counts))) return configured;
  each_internal_topic(subtopologies,
                      [&](const auto& topic) { configured.partitions[topic.name] = counts.at(topic.name); });
  if ((configured.problem = check_internal_topics(subtopologies, image, configured))) return configured;
  for (const auto& s : subtopologies) configured.task_counts[s.subtopology_id] = widest_input(s, counts);
  return configured;
}

}  // namespace weir::broker
