#pragma once
#include <string>
#include <vector>

#include "base/wire/field.h"

/// What the messages and records of streams groups (KIP-1071) have in common.
namespace weir::wire {

struct StreamsKeyValue {
  std::string key;
  std::string value;
  bool operator==(const StreamsKeyValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Key", key);
    v.field("Value", value);
  }
};

/// Where an instance serves interactive queries.
struct StreamsEndpoint {
  std::string host;
  uint16_t port = 0;
  bool operator==(const StreamsEndpoint&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Host", host);
    v.field("Port", port);
  }
};

struct StreamsTaskIds {
  std::string subtopology_id;
  std::vector<int32_t> partitions;
  bool operator==(const StreamsTaskIds&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("SubtopologyId", subtopology_id);
    v.field("Partitions", partitions);
  }
};

struct StreamsTaskOffset {
  std::string subtopology_id;
  int32_t partition = 0;
  int64_t offset = 0;
  bool operator==(const StreamsTaskOffset&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("SubtopologyId", subtopology_id);
    v.field("Partition", partition);
    v.field("Offset", offset);
  }
};

/// An internal topic. A count of 0 is left to the broker.
struct StreamsTopicInfo {
  std::string name;
  int32_t partitions = 0;
  int16_t replication_factor = 0;
  std::vector<StreamsKeyValue> topic_configs;
  bool operator==(const StreamsTopicInfo&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Name", name);
    v.field("Partitions", partitions);
    v.field("ReplicationFactor", replication_factor);
    v.field("TopicConfigs", topic_configs);
  }
};

/// A part of a topology that runs as one task for each partition of its sources.
struct StreamsSubtopology {
  /// Sources that need the same number of partitions, as indexes into the lists below.
  struct CopartitionGroup {
    std::vector<int16_t> source_topics;
    std::vector<int16_t> source_topic_regex;
    std::vector<int16_t> repartition_source_topics;
    bool operator==(const CopartitionGroup&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("SourceTopics", source_topics);
      v.field("SourceTopicRegex", source_topic_regex);
      v.field("RepartitionSourceTopics", repartition_source_topics);
    }
  };

  std::string subtopology_id;
  std::vector<std::string> source_topics;
  std::vector<std::string> source_topic_regex;
  std::vector<StreamsTopicInfo> state_changelog_topics;
  std::vector<std::string> repartition_sink_topics;
  std::vector<StreamsTopicInfo> repartition_source_topics;
  std::vector<CopartitionGroup> copartition_groups;
  bool operator==(const StreamsSubtopology&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("SubtopologyId", subtopology_id);
    v.field("SourceTopics", source_topics);
    v.field("SourceTopicRegex", source_topic_regex);
    v.field("StateChangelogTopics", state_changelog_topics);
    v.field("RepartitionSinkTopics", repartition_sink_topics);
    v.field("RepartitionSourceTopics", repartition_source_topics);
    v.field("CopartitionGroups", copartition_groups);
  }
};

}  // namespace weir::wire
