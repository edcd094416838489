#include "broker/coordinators/group/assignors.h"

#include <algorithm>
#include <ranges>

namespace weir::broker {
namespace {

class UniformAssignor {
 public:
  /// Starts with those of the current partitions that exist and that their members still subscribe to.
  UniformAssignor(const SubscribedTopics& topics, const std::vector<Assignment>& current) : load_(current.size()) {
    std::map<Uuid, size_t> by_id;
    for (const auto& [name, subscribed] : topics) {
      by_id[subscribed.id] = topics_.size();
      topics_.push_back({&subscribed, std::vector<size_t>(subscribed.partitions, kNobody)});
      total_ += subscribed.partitions;
    }
    for (size_t member = 0; member < current.size(); ++member) {
      for (const TopicIdPartition& tp : current[member]) {
        const auto it = by_id.find(tp.topic_id);
        if (it == by_id.end()) continue;
        Topic& topic = topics_[it->second];
        const auto partition = static_cast<size_t>(tp.partition);
        if (partition < topic.owners.size() && topic.owners[partition] == kNobody &&
            std::ranges::binary_search(topic.subscribed->members, member))
          topic.owners[partition] = member, ++load_[member];
      }
    }
  }

  std::vector<Assignment> assign() {
    if (load_.empty()) return {};
    for (Topic& topic : topics_) hand_out(topic);
    // With equal subscriptions, everybody ends at `least` or one more. Going there directly moves nothing twice.
    const size_t least = total_ / load_.size();
    for (const auto& [above, below] : {std::pair(least + 1, least), {least + 1, least + 1}, {least, least}})
      for (Topic& topic : topics_) move(topic, above, below);
    for (bool moved = true; std::exchange(moved, false);)
      for (Topic& topic : topics_) moved |= move(topic, 0, SIZE_MAX);
    std::vector<Assignment> result(load_.size());
    for (const Topic& topic : topics_)
      for (size_t p = 0; p < topic.owners.size(); ++p)
        result[topic.owners[p]].insert({topic.subscribed->id, static_cast<PartitionId>(p)});
    return result;
  }

 private:
  static constexpr size_t kNobody = SIZE_MAX;
  struct Topic {
    const SubscribedTopic* subscribed;
    std::vector<size_t> owners;  // by partition
  };

  using ByLoad = std::set<std::pair<size_t, size_t>>;  // load, member

  /// Valid until the next call. It is built once for a run of topics that have the same subscribers.
  ByLoad& subscribers(const Topic& topic) {
    const std::vector<size_t>& members = topic.subscribed->members;
    if (ranked_ && *ranked_ == members) return by_load_;
    ranked_ = &members;
    by_load_.clear();
    for (size_t member : members) by_load_.emplace(load_[member], member);
    return by_load_;
  }

  void set_load(ByLoad& by_load, size_t member, size_t load) {
    by_load.erase({load_[member], member});
    by_load.emplace(load_[member] = load, member);
  }

  /// Gives each partition without an owner to the subscriber with the least load.
  void hand_out(Topic& topic) {
    ByLoad& by_load = subscribers(topic);
    for (size_t& owner : topic.owners) {
      if (owner != kNobody) continue;
      owner = by_load.begin()->second;
      set_load(by_load, owner, load_[owner] + 1);
    }
  }

  /// Moves partitions from owners with a load of more than `above` to the subscriber with the least load, while that
  /// is less than `below` and the balance improves. Returns whether anything moved.
  bool move(Topic& topic, size_t above, size_t below) {
    ByLoad& by_load = subscribers(topic);
    bool moved = false;
    for (size_t& owner : std::views::reverse(topic.owners)) {  // as in Kafka, an owner gives up its last partitions
      const auto [least, taker] = *by_load.begin();
      if (load_[owner] <= std::max(above, least + 1) || least >= below) continue;
      set_load(by_load, owner, load_[owner] - 1);
      set_load(by_load, owner = taker, least + 1);
      moved = true;
    }
    return moved;
  }

  std::vector<Topic> topics_;
  std::vector<size_t> load_;  // by member
  size_t total_ = 0;
  const std::vector<size_t>* ranked_ = nullptr;  // the members in by_load_
  ByLoad by_load_;
};

}  // namespace

std::vector<Assignment> assign_uniform(const SubscribedTopics& topics, const std::vector<Assignment>& current) {
  return UniformAssignor(topics, current).assign();
}

std::vector<Assignment> assign_range(const SubscribedTopics& topics, size_t members) {
  std::vector<Assignment> result(members);
  for (const auto& [name, topic] : topics) {
    const size_t count = topic.members.size();
    PartitionId next = 0;
    for (size_t i = 0; i < count; ++i)
      for (size_t n = topic.partitions / count + (i < topic.partitions % count); n > 0; --n)
        result[topic.members[i]].insert({topic.id, next++});
  }
  return result;
}

std::vector<Assignment> assign_shared(const SubscribedTopics& topics, size_t members) {
  std::vector<Assignment> result(members);
  size_t turn = 0;  // carries over, so that the same members do not get the remainder of every topic
  for (const auto& [name, topic] : topics) {
    for (size_t i = 0; topic.partitions > 0 && i < std::max(topic.partitions, topic.members.size()); ++i)
      result[topic.members[turn++ % topic.members.size()]].insert(
          {topic.id, static_cast<PartitionId>(i % topic.partitions)});
  }
  return result;
}

}  // namespace weir::broker
