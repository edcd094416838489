#include "broker/group/assignment.h"

namespace weir::broker {

void subscribe(SubscribedTopics& topics, const replication::TopicImage* topic, size_t member) {
  if (!topic) return;
  auto& members = topics.try_emplace(topic->name, SubscribedTopic{topic->id, topic->partitions.size(), {}})
                      .first->second.members;
  if (members.empty() || members.back() != member) members.push_back(member);
}

int64_t metadata_hash(const SubscribedTopics& topics) {
  StableHash hash;
  for (const auto& [name, topic] : topics) {
    for (uint8_t byte : topic.id.bytes) hash.add(byte);
    hash.add(topic.partitions);
  }
  return static_cast<int64_t>(hash.value);
}

}  // namespace weir::broker
