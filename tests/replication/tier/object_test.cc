#include "replication/tier/object.h"

#include <map>

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir::replication {
namespace {

wire::TierEntry entry_of(Offset base, Offset end, WallMillis timestamp = 1) {
  return {{base, end, 3, 100, -5}, 0, base, end * 10, timestamp, timestamp};
}

wire::TierTrailer sample_trailer() {
  return {Uuid::from_random(1, 2),
          0,
          3,
          {{15, 60, 1, 1}, {20, 40, 2, 1}},
          {{9, 4, 16}},
          {entry_of(0, 10), entry_of(10, 20)}};
}

TEST(TierObject, HasTheSpecifiedName) {
  EXPECT_EQ(object_name({10, 20, 3, 100, -5}), "00000000000000000020-00000000000000000010-3-100-fffffffffffffffb");
}

TEST(TierObject, NamesAreReadBackAndSortByTheirEnds) {
  SplitMix64 random(1);
  for (int i = 0; i < 2000; ++i) {
    const auto base = static_cast<Offset>(random.next() >> (2 + random.below(62)));
    const wire::TierObject object{base, base + 1 + static_cast<Offset>(random.below(99)), i, 1 + i,
                                  static_cast<int64_t>(random.next())};
    std::string name = object_name(object);
    EXPECT_EQ(parse_object_name(name), object);
    EXPECT_EQ(parse_object_name(name + ".0a1b2c"), object);
    EXPECT_TRUE(names_above(object.end - 1) < name && name < names_above(object.end));
    name[random.below(name.size())] = static_cast<char>(random.below(256));
    name.resize(name.size() - random.below(2));
    if (const auto other = parse_object_name(name)) {
      EXPECT_TRUE(name.starts_with(object_name(*other))) << name;
    }
  }
  for (const char* name : {"", "notes.txt", "20-10-3-100-fffffffffffffffb"}) EXPECT_FALSE(parse_object_name(name));
}

TEST(TierTrailerBytes, AnyDamageIsNoticed) {
  const wire::TierTrailer trailer = sample_trailer();
  const wire::TierObject object = trailer.index.back().last;
  const Buffer bytes = encode_trailer(trailer);
  EXPECT_EQ(*decode_trailer(bytes, trailer.tier_id, object), trailer);
  for (size_t at = 0; at < bytes.size(); ++at) {
    Buffer flipped = Buffer::copy_of(bytes);
    flipped.data()[at] ^= 1 << at % 8;
    EXPECT_EQ(decode_trailer(flipped, trailer.tier_id, object).code(), ErrorCode::corrupt_message);
    EXPECT_EQ(decode_trailer(bytes.slice(0, at), trailer.tier_id, object).code(), ErrorCode::corrupt_message);
  }
}

TEST(TierTrailerBytes, MustDescribeTheirOwnObject) {
  const wire::TierTrailer sound = sample_trailer();
  std::vector<wire::TierTrailer> wrong(6, sound);
  wrong[0].tier_id = Uuid::from_random(2, 2);
  wrong[1].index.back().last.random = 1;
  wrong[2].chunks.back().bytes = 41;
  wrong[3].chunks.back().end = 19;
  wrong[4].index.front().last.end = 11;
  wrong[5].index.back().level = 1;
  for (const wire::TierTrailer& trailer : wrong)
    EXPECT_FALSE(decode_trailer(encode_trailer(trailer), sound.tier_id, sound.index.back().last));
}

TEST(TierEntriesIndex, StaysSmallAndLeadsToEveryObject) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SplitMix64 random(seed);
    const size_t fanout = 2 + random.below(4);
    std::map<Offset, TierEntries> trailers;  // by the ends of their objects
    std::map<Offset, WallMillis> times;
    TierEntries index;
    Offset start = 0;
    for (Offset end = 1; end <= 500; ++end) {
      if (random.chance(1, 100)) start += static_cast<Offset>(random.below(end - start));
      times[end] = static_cast<WallMillis>(random.below(1000));
      index = trailers[end] = extend_index(index, entry_of(end - 1, end, times[end]), start, fanout);
      ASSERT_LE(index.size(), 9 * fanout);
      ASSERT_GT(index.front().last.end, start);
    }
    for (Offset wanted = start; wanted < 500; ++wanted) {
      wire::TierEntry at{.last = index.back().last, .level = 1};
      for (int reads = 0; at.level > 0; ++reads) {
        ASSERT_LT(reads, 10);
        at = *std::ranges::upper_bound(trailers.at(at.last.end), wanted, {}, [](const auto& e) { return e.last.end; });
        ASSERT_TRUE(at.from <= wanted && at.max_timestamp >= times[wanted + 1] && at.kept_from_ms >= times[wanted + 1]);
      }
      EXPECT_EQ(at.last.base, wanted);
    }
  }
}

TEST(TierRecordChange, GrowsByATrailerAndIsEmptiedByItsStart) {
  wire::TierTrailer trailer = sample_trailer();
  trailer.tier_start = 4;
  trailer.index.front().max_timestamp = 50;
  wire::Tier tier;
  extend_tier(tier, trailer);
  EXPECT_EQ(root_of(tier), (wire::TierEntry{trailer.index.back().last, INT8_MAX, 4, 200, 50, 1}));
  EXPECT_EQ(tier.last_epoch, 3);
  cut_tier(tier, 2);
  EXPECT_EQ(tier.start, 4);
  cut_tier(tier, 25);
  EXPECT_EQ(tier, (wire::Tier{.start = 25, .end = 25, .start_position = 200, .end_position = 200}));
}

}  // namespace
}  // namespace weir::replication
