#include "processor/monitor/host/series_note.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir::processor::monitor {
namespace {

const service::ReadPartition kNotedTarget({"metrics", 0});

/// It has read up to offset 100, but for these ranges.
SeriesNote note_without(const std::vector<std::pair<Offset, Offset>>& ranges) {
  SeriesNote note;
  note.retention_ms = 1000;
  for (const auto& [from, end] : ranges) {
    note.progress.insert_or_assign(kNotedTarget, SeriesNote::Progress{kNotedTarget, 0, from});
    note.note_deleted(kNotedTarget, end, 0);
  }
  note.progress.insert_or_assign(kNotedTarget, SeriesNote::Progress{kNotedTarget, 0, 100});
  return note;
}

TEST(SeriesNote, ACopyMustFillAGapAndOpenNone) {
  const SeriesNote own = note_without({{10, 20}, {20, 30}});
  EXPECT_TRUE(own.gains_from(note_without({}), 0));
  EXPECT_TRUE(own.gains_from(note_without({{15, 25}}), 0));
  EXPECT_FALSE(own.gains_from(own, 0));
  EXPECT_FALSE(own.gains_from(note_without({{40, 41}}), 0));
  EXPECT_FALSE(note_without({{kNoOffset, 5}}).gains_from(note_without({{0, 5}}), 0));
  SeriesNote behind = note_without({}), shorter = behind, other = behind, cut = behind, damaged = behind;
  behind.progress.begin()->second.next = 10;
  shorter.oldest_ms = cut.cut_before_ms = 100;
  damaged.gaps = {SeriesNote::Gap::of_damage(5, 9)};
  other.topics = {"other"};
  for (const SeriesNote& note : {behind, shorter, other, cut, damaged}) EXPECT_FALSE(own.gains_from(note, 500));
  EXPECT_TRUE(damaged.gains_from(note_without({}), 500));
  EXPECT_FALSE(damaged.gains_from(own, 500));
  SeriesNote fresh = note_without({{kNoOffset, 90}});
  fresh.oldest_ms = 400;
  for (const SeriesNote& note : {own, shorter, cut, damaged}) EXPECT_TRUE(fresh.gains_from(note, 500));
}

TEST(SeriesNote, ItsTextIsReadBackAndAnyOtherIsRefusedOrStable) {
  for (uint64_t seed = 0; seed < 500; ++seed) {
    SplitMix64 random(seed);
    std::vector<std::pair<Offset, Offset>> ranges;
    for (Offset at = -1; random.below(20) > 0; at += 3) ranges.emplace_back(at, at + random.below(4));
    SeriesNote note = note_without(ranges);
    note.topics = {"a", "b"};
    EXPECT_LE(note.gaps.size(), SeriesNote::kGapsMax);
    std::string text = note.text();
    ASSERT_EQ(SeriesNote::parse(text)->text(), text) << seed;
    text[1 + random.below(text.size() - 1)] = static_cast<char>(random.below(256));
    if (const auto changed = SeriesNote::parse(text)) {
      EXPECT_EQ(SeriesNote::parse(changed->text())->text(), changed->text()) << seed;
    }
  }
}

}  // namespace
}  // namespace weir::processor::monitor
