#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/util/types.h"
#include "base/util/uuid.h"
#include "replication/metadata/image.h"

namespace weir::broker {

struct TopicIdPartition {
  Uuid topic_id;
  PartitionId partition = 0;
  auto operator<=>(const TopicIdPartition&) const = default;
};
using Assignment = std::set<TopicIdPartition>;

/// The partitions as messages and records list them: `Topic` has a `topic_id` and `partitions`.
template <class Topic>
std::vector<Topic> by_topic(const Assignment& assignment) {
  std::vector<Topic> topics;
  for (const TopicIdPartition& tp : assignment) {
    if (topics.empty() || topics.back().topic_id != tp.topic_id) topics.emplace_back().topic_id = tp.topic_id;
    topics.back().partitions.push_back(tp.partition);
  }
  return topics;
}

/// The same with a `topic_name`, and without topics that were deleted.
template <class Topic>
std::vector<Topic> by_named_topic(const Assignment& assignment, const replication::MetadataImage& image) {
  std::vector<Topic> topics = by_topic<Topic>(assignment);
  std::erase_if(topics, [&](const Topic& t) { return !image.topic(t.topic_id); });
  for (Topic& t : topics) t.topic_name = image.topic(t.topic_id)->name;
  return topics;
}

template <class Topic>
Assignment assignment_of(const std::vector<Topic>& topics) {
  Assignment assignment;
  for (const Topic& topic : topics)
    for (PartitionId partition : topic.partitions) assignment.insert({topic.topic_id, partition});
  return assignment;
}

/// An existing topic and the members that subscribe to it, as indexes into a list of the group's members.
struct SubscribedTopic {
  Uuid id;
  size_t partitions = 0;
  std::vector<size_t> members;  // ascending
};
using SubscribedTopics = std::map<std::string, SubscribedTopic>;

/// Notes a subscription, if the topic exists. Members must be added in ascending order.
void subscribe(SubscribedTopics& topics, const replication::TopicImage* topic, size_t member);
/// Does that for whole lists of names. The members of a large group usually have the same list, which is looked up
/// once.
class Subscriptions {
 public:
  explicit Subscriptions(const replication::MetadataImage& image) : image_(image) {}
  /// `names` must outlive this object.
  void add(const std::vector<std::string>& names, size_t member);
  SubscribedTopics topics;

 private:
  struct ByNames {
    bool operator()(const std::vector<std::string>* a, const std::vector<std::string>* b) const {
      return a != b && *a < *b;
    }
  };
  const replication::MetadataImage& image_;
  std::map<const std::vector<std::string>*, std::vector<SubscribedTopic*>, ByNames> lists_;
};

/// FNV-1a, for hashes that are stored or sent, and so must not depend on the standard library.
struct StableHash {
  uint64_t value = 0xcbf29ce484222325;
  void add(uint64_t word) { value = (value ^ word) * 0x100000001b3; }
};
/// Changes when one of the topics is created, deleted or enlarged, which needs a new assignment (KIP-1101).
int64_t metadata_hash(const SubscribedTopics& topics);

}  // namespace weir::broker
