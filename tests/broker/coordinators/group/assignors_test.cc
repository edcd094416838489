#include "broker/coordinators/group/assignors.h"

#include <gtest/gtest.h>

#include <numeric>
#include <random>

namespace weir::broker {
namespace {

Uuid id(size_t topic) { return Uuid::from_random(0, topic); }

/// Topics of these sizes, to which all members subscribe.
SubscribedTopics topics_of(const std::vector<size_t>& sizes, size_t members) {
  std::vector<size_t> all(members);
  std::iota(all.begin(), all.end(), size_t{0});
  SubscribedTopics topics;
  for (size_t t = 0; t < sizes.size(); ++t) topics[std::to_string(t)] = {id(t), sizes[t], all};
  return topics;
}

TEST(UniformAssignor, ANewMemberGetsItsShareAndNothingElseMoves) {
  std::vector<Assignment> before;
  for (size_t members = 1; members <= 40; ++members) {
    before.emplace_back();
    const std::vector<Assignment> after = assign_uniform(topics_of({7, 12, 1, 13}, members), before);
    EXPECT_EQ(after.back().size(), 33 / members);
    for (size_t m = 0; m + 1 < members; ++m) {
      EXPECT_TRUE(std::ranges::includes(before[m], after[m])) << members << " members";
      EXPECT_LE(after[m].size() - 33 / members, 1u);
    }
    before = after;
  }
}

TEST(UniformAssignor, AnOwnerKeepsItsFirstPartitions) {
  std::vector<Assignment> assigned;
  for (size_t members = 1; members <= 3; ++members) {
    assigned.emplace_back();
    assigned = assign_uniform(topics_of({6}, members), assigned);
  }
  EXPECT_EQ(assigned[0], (Assignment{{id(0), 0}, {id(0), 1}}));
  EXPECT_EQ(assigned[1], (Assignment{{id(0), 3}, {id(0), 4}}));
  EXPECT_EQ(assigned[2], (Assignment{{id(0), 2}, {id(0), 5}}));
}

TEST(UniformAssignor, BalancesAnySubscriptions) {
  std::mt19937 random(1);
  std::vector<Assignment> assigned;
  for (int round = 0; round < 500; ++round) {
    const size_t members = 1 + random() % 8;
    SubscribedTopics topics = topics_of({random() % 20, random() % 20, random() % 5}, members);
    for (auto& [name, topic] : topics) std::erase_if(topic.members, [&](size_t) { return random() % 3 == 0; });
    std::erase_if(topics, [](const auto& entry) { return entry.second.members.empty(); });
    assigned.resize(members);
    assigned = assign_uniform(topics, assigned);
    size_t left = 0;
    for (const Assignment& partitions : assigned) left += partitions.size();
    for (const auto& [name, topic] : topics) {
      left -= topic.partitions;
      for (size_t p = 0; p < topic.partitions; ++p) {
        const auto owner = std::ranges::find_if(topic.members, [&](size_t m) {
          return assigned[m].contains({topic.id, static_cast<PartitionId>(p)});
        });
        ASSERT_NE(owner, topic.members.end()) << round;
        for (size_t other : topic.members) EXPECT_LE(assigned[*owner].size(), assigned[other].size() + 1) << round;
      }
    }
    EXPECT_EQ(left, 0u) << round;
    EXPECT_EQ(assign_uniform(topics, assigned), assigned) << round;
  }
}

TEST(RangeAssignor, CopartitionsTopicsOfOneSize) {
  const auto assigned = assign_range(topics_of({3, 3}, 2), 2);
  EXPECT_EQ(assigned[0], (Assignment{{id(0), 0}, {id(0), 1}, {id(1), 0}, {id(1), 1}}));
  EXPECT_EQ(assigned[1], (Assignment{{id(0), 2}, {id(1), 2}}));
}

TEST(ShareAssignor, EveryMemberGetsAPartition) {
  const auto assigned = assign_shared(topics_of({2}, 3), 3);
  EXPECT_EQ(assigned, (std::vector<Assignment>{{{id(0), 0}}, {{id(0), 1}}, {{id(0), 0}}}));
}

}  // namespace
}  // namespace weir::broker
