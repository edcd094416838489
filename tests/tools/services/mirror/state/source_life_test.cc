#include "tools/services/mirror/state/source_life.h"

#include <gtest/gtest.h>

#include "base/text/json_writer.h"

namespace weir::mirror {
namespace {

struct SourceLifeTest : testing::Test {
  using Ids = std::map<std::string, uint8_t>;  // 0: the source has no topic ids

  static Uuid id_of(uint8_t number) {
    Uuid id;
    id.bytes[0] = number;
    return id;
  }
  void copies(const Ids& topics) {
    state.topics.clear();
    for (const auto& [name, number] : topics) state.topics[name].source_id = id_of(number);
  }
  bool is_lost_with(const Ids& topics) {
    wire::MetadataResponse source;
    for (const auto& [name, number] : topics) source.topics.push_back({.name = name, .topic_id = id_of(number)});
    const SourceLife life = next_life(state, source);
    state.notes[kSourceLifeKey] = JsonWriter().value(life).take();
    return !life.lost.empty();
  }

  State state;
};

TEST_F(SourceLifeTest, DeletingEveryTopicIsNoLoss) {
  copies({{"a", 1}});
  EXPECT_FALSE(is_lost_with({{"a", 1}, {"__consumer_offsets", 9}}));
  EXPECT_FALSE(is_lost_with({{"__consumer_offsets", 9}}));
}

TEST_F(SourceLifeTest, ALossLastsWhileTheNewClusterFillsUp) {
  copies({{"a", 1}});
  EXPECT_FALSE(is_lost_with({{"a", 1}, {"__consumer_offsets", 9}}));
  EXPECT_TRUE(is_lost_with({{"a", 2}, {"__consumer_offsets", 8}}));
  copies({{"a", 1}, {"new", 3}});
  EXPECT_TRUE(is_lost_with({{"a", 2}, {"new", 3}, {"__consumer_offsets", 8}}));
  copies({{"new", 3}});
  EXPECT_FALSE(is_lost_with({{"a", 2}, {"new", 3}, {"__consumer_offsets", 8}}));
}

TEST_F(SourceLifeTest, ALossEndsWhenTheTopicsAreBack) {
  copies({{"a", 0}});
  EXPECT_FALSE(is_lost_with({{"a", 0}, {"__consumer_offsets", 0}}));
  EXPECT_TRUE(is_lost_with({{"__consumer_offsets", 0}}));
  EXPECT_FALSE(is_lost_with({{"a", 0}}));
}

TEST_F(SourceLifeTest, AMirrorWithoutCopiesHasNothingToLose) {
  EXPECT_FALSE(is_lost_with({{"other", 1}}));
  EXPECT_FALSE(is_lost_with({}));
}

}  // namespace
}  // namespace weir::mirror
