#include "broker/group/assignment.h"

namespace weir::broker {

void subscribe(SubscribedTopics& topics, const replication::TopicImage* topic, size_t member) {
  if (!topic) return;
  auto& members = topics.try_emplace(topic->name, SubscribedTopic{topic->id, topic->partitions.size(), {}})
                      .first->second.members;
  if (members.empty() || members.back() != member) members.push_back(member);
}

int64_t metadata_hash(const SubscribedTopics& topics) {
  // FNV-1a. The result is stored, so it must not depend on the standard library.
  uint64_t hash = 0xcbf29ce484222325;
  auto add = [&](uint64_t value) { hash = (hash ^ value) * 0x100000001b3; };
  for (const auto& [name, topic] : topics) {
    for (uint8_t byte : topic.id.bytes) add(byte);
    add(topic.partitions);
  }
  return static_cast<int64_t>(hash);
}

}  // namespace weir::broker
