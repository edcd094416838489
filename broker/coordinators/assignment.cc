#include "broker/coordinators/assignment.h"

namespace weir::broker {

void subscribe(SubscribedTopics& topics, const replication::TopicImage* topic, size_t member) {
  if (!topic) return;
  auto& members = topics.try_emplace(topic->name, SubscribedTopic{topic->id, topic->partitions.size(), {}})
                      .first->second.members;
  if (members.empty() || members.back() != member) members.push_back(member);
}

void Subscriptions::add(const std::vector<std::string>& names, size_t member) {
  const auto [list, is_new] = lists_.try_emplace(&names);
  for (SubscribedTopic* topic : list->second)
    if (topic->members.back() != member) topic->members.push_back(member);
  if (!is_new) return;
  for (const std::string& name : names) {
    subscribe(topics, image_.topic(name), member);
    if (const auto it = topics.find(name); it != topics.end()) list->second.push_back(&it->second);
  }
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
