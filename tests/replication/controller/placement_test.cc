#include "replication/controller/placement.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "replication/controller/internal_topic_growth.h"
#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

/// One broker for each letter, which is its rack.
ControllerWorld world_with_racks(std::string_view letters) {
  std::map<BrokerId, std::string> racks;
  for (const char letter : letters) racks.emplace(racks.size() + 1, std::string(1, letter));
  return ControllerWorld(static_cast<int>(letters.size()), racks);
}

size_t racks_used(ControllerWorld& w, const Ids& replicas) {
  std::set<std::string> racks;
  for (const BrokerId id : replicas) racks.insert(w.racks[id]);
  return racks.size();
}

void set_drained(ControllerWorld& w, const char* ids) {
  w.replay({config_record(ConfigType::broker, "", "weir.drained.nodes", ids)});
}

TEST(Placement, UsesAsManyRacksAsPossibleAndTheirBrokersEvenly) {
  for (const std::string_view letters : {"ab", "aab", "aabb", "aabbcc", "abcabc", "aaaabc", "aaabbbccc", "abcde"}) {
    ControllerWorld w = world_with_racks(letters);
    const size_t racks = std::set(letters.begin(), letters.end()).size();
    for (size_t factor = 1; factor <= std::min<size_t>(letters.size(), 4); ++factor) {
      SCOPED_TRACE(testing::Message() << letters << ", factor " << factor);
      const auto placed = place_replicas(w.context(), "t", 4 * letters.size(), factor);
      std::map<BrokerId, int> leaders, replicas;
      for (const Ids& ids : *placed) {
        EXPECT_EQ(std::set(ids.begin(), ids.end()).size(), factor);
        EXPECT_EQ(racks_used(w, ids), std::min(factor, racks));
        leaders[ids[0]]++;
        for (const BrokerId id : ids) replicas[id]++;
      }
      for (const auto& [a, rack] : w.racks) {
        EXPECT_EQ(leaders[a], 4);
        for (const auto& [b, other] : w.racks) EXPECT_TRUE(rack != other || replicas[a] - replicas[b] <= 1) << a << b;
      }
    }
  }
}

TEST(Placement, AppliesToAddedPartitionsAndGrowingInternalTopics) {
  ControllerWorld w = world_with_racks("aabbc");
  w.create("t", 1, 3);
  w.did(decide(w.context(), wire::CreatePartitionsRequest{.topics = {{"t", 6, std::nullopt}}}));
  for (int p = 0; p < 6; ++p) EXPECT_EQ(racks_used(w, w.p("t", p).replicas), 3u);
  w.create("__weir_jobs", -1, -1, {{1}});
  for (const auto& [id, rack] : w.racks) w.sessions.find(id)->internal_topics = {{"__consumer_offsets", 3, 1}};
  set_drained(w, "3");
  w.replay(grow_internal_topics(w.context(), w.sessions).records);
  EXPECT_EQ(w.p("__weir_jobs").replicas, (Ids{1, 4, 5}));
}

TEST(Placement, PrefersAnotherRackToALiveBrokerAndALiveBrokerToAFencedOne) {
  ControllerWorld w = world_with_racks("aabbc");
  for (const BrokerId id : {4, 5}) w.fence(id);
  const auto placed = place_replicas(w.context(), "t", 6, 3);
  for (const Ids& ids : *placed) {
    EXPECT_LE(ids[0], 3);
    EXPECT_THAT(ids, testing::UnorderedElementsAre(testing::AnyOf(1, 2), 3, 5));
  }
}

TEST(Placement, SparesDrainedBrokersUnlessAnInternalTopicNeedsThem) {
  ControllerWorld w(4);
  set_drained(w, "2");
  w.create("t", 8, 3);
  for (int p = 0; p < 8; ++p) EXPECT_THAT(w.p("t", p).replicas, testing::UnorderedElementsAre(1, 3, 4));
  EXPECT_THAT(w.create("wide", 1, 4).error_message.value_or(""), testing::HasSubstr("weir node undrain"));
  EXPECT_EQ(w.create("__consumer_offsets", 1, 4).error_code, 0);
}

}  // namespace
}  // namespace weir::replication
