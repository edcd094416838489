#include "broker/coordinators/group/offset_expiry.h"

#include <gtest/gtest.h>

#include "base/wire/codec.h"
#include "base/wire/messages/consumer_protocol_subscription.h"

namespace weir::broker {
namespace {

constexpr int64_t kRetention = 1000;
const TopicPartition kT{"t", 0}, kU{"u", 0};
using Gone = std::vector<TopicPartition>;

struct World {
  GroupOptions options;
  SplitMix64 random{1};
  ClassicGroup group{
      "g", options, random,
      [](const wire::GroupMetadataValue&, std::function<void(ErrorCode)> done) { done(ErrorCode::none); },
      [] { return WallMillis{0}; }};
  OffsetStore::Offsets offsets{{kT, committed(100)}, {kU, committed(200)}};

  static wire::OffsetCommitValue committed(WallMillis when) {
    wire::OffsetCommitValue v;
    v.commit_timestamp = when;
    return v;
  }
  /// The group as its record says, in its state since `since`.
  void restore(WallMillis since, int members, const std::string& type, std::vector<uint8_t> subscription = {}) {
    wire::GroupMetadataValue value;
    value.protocol_type = type;
    value.generation = 3;
    value.protocol = "range";
    value.leader = std::nullopt;
    value.current_state_timestamp = since;
    for (int i = 0; i < members; ++i) {
      wire::GroupMetadataValue::MemberMetadata m;
      m.member_id = "m" + std::to_string(i);
      m.session_timeout = 10'000;
      m.subscription = subscription;
      value.members.push_back(m);
    }
    group.restore(value, MonoTime{1});
  }
  Gone at(WallMillis now) { return expired_offsets(group, offsets, now, kRetention); }
};

std::vector<uint8_t> subscription_to(const std::string& topic) {
  wire::ConsumerProtocolSubscription s;
  s.topics = {topic};
  const Buffer b = wire::encode_versioned(s, 0);
  return {b.data(), b.data() + b.size()};
}

TEST(OffsetExpiry, WithoutMembersFromTheCommit) {
  World w;
  EXPECT_EQ(w.at(1099), Gone{});
  EXPECT_EQ(w.at(1100), Gone{kT});
  EXPECT_EQ(w.at(1200), (Gone{kT, kU}));
}

TEST(OffsetExpiry, OfAnEmptyGroupFromWhenItBecameEmpty) {
  World w;
  w.restore(150, 0, "consumer");
  EXPECT_EQ(w.at(1149), Gone{});
  EXPECT_EQ(w.at(1150), Gone{kT});
  EXPECT_EQ(w.at(1199), Gone{kT}) << "a later commit counts";
  EXPECT_EQ(w.at(1200), (Gone{kT, kU}));
}

TEST(OffsetExpiry, OfALiveGroupWhereNobodySubscribes) {
  World w;
  w.restore(0, 1, "consumer", subscription_to("t"));
  EXPECT_EQ(w.at(1199), Gone{});
  EXPECT_EQ(w.at(1'000'000), Gone{kU});
}

TEST(OffsetExpiry, NotWhenSubscriptionsCannotBeTold) {
  World w;
  w.restore(0, 1, "connect", subscription_to("t"));
  EXPECT_EQ(w.at(1'000'000), Gone{});
  w.restore(0, 1, "consumer", {1});
  EXPECT_EQ(w.at(1'000'000), Gone{});
}

TEST(OffsetExpiry, NotDuringARebalance) {
  World w;
  w.restore(0, 1, "consumer", subscription_to("t"));
  wire::JoinGroupRequest join;
  join.session_timeout_ms = join.rebalance_timeout_ms = 10'000;
  join.group_instance_id = "new";
  join.protocol_type = "consumer";
  join.protocols.push_back({"range", subscription_to("t")});
  w.group.join(join, {9, "c", "h"}, MonoTime{1}, [](const wire::JoinGroupResponse&) {});
  ASSERT_EQ(w.group.state(), ClassicGroup::State::preparing_rebalance);
  EXPECT_EQ(w.at(1'000'000), Gone{}) << "the new member's topics are not all known yet";
}

TEST(OffsetExpiry, ARetentionOfItsOwnWins) {
  World w;
  w.offsets[kT].expire_timestamp = 5000;
  w.offsets[kU].expire_timestamp = 300;
  EXPECT_EQ(w.at(299), Gone{});
  EXPECT_EQ(w.at(300), Gone{kU});
  EXPECT_EQ(w.at(4999), Gone{kU});
  EXPECT_EQ(w.at(5000), (Gone{kT, kU}));
}

}  // namespace
}  // namespace weir::broker
