#include "replication/controller/tiers.h"

#include "base/cluster/version_levels.h"
#include "replication/metadata/image_records.h"
#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

struct ControlledTiers : testing::Test, ControllerWorld {
  using Request = wire::WeirTiersRequest;

  ControlledTiers() {
    topic_id = create("t", -1, -1, {{1, 2, 3}}).topic_id;
    set({{"remote.storage.enable", "true"}});
    ask(1, {.new_store = marker});
  }
  const MetadataImage& image() { return builder.state(); }
  TierPtr tier() { return image().tier({topic_id, 0}); }
  ErrorCode ask(BrokerId from, Request r) {
    r.broker_id = from;
    r.broker_epoch = image().broker(from)->epoch;
    return static_cast<ErrorCode>(did(decide(context(), r)).error_code);
  }
  void propose(const wire::Tier& next, BrokerId from = 1, LeaderEpoch epoch = 0) {
    EXPECT_EQ(ask(from, {.changes = {{epoch, next}}}), ErrorCode::none);
  }
  void begin() {
    for (const BrokerId id : {1, 2, 3}) ask(id, {.read_store = marker});
    propose({.topic_id = topic_id, .start = 5, .end = 5});
  }
  wire::Tier with(Offset start, Offset new_end) {
    wire::Tier next = *tier();
    ++next.version;
    next.start = start;
    next.end = new_end;
    return next;
  }
  ErrorCode set(const ConfigMap& values, ConfigType type = ConfigType::topic, bool validate_only = false) {
    wire::IncrementalAlterConfigsRequest r;
    r.validate_only = validate_only;
    r.resources.push_back({static_cast<int8_t>(type), type == ConfigType::topic ? "t" : "", {}});
    for (const auto& [name, value] : values) r.resources[0].configs.push_back({name, 0, value});
    return static_cast<ErrorCode>(did(decide(context(), r)).responses.at(0).error_code);
  }

  const Uuid marker = Uuid::from_random(7, 7);
  Uuid topic_id;
};

TEST_F(ControlledTiers, BeginOnlyWhenAllRunningBrokersHaveReadTheMarker) {
  for (const BrokerId id : {1, 2}) ask(id, {.read_store = marker});
  ask(3, {.read_store = Uuid::from_random(8, 8)});
  propose({.topic_id = topic_id});
  EXPECT_EQ(tier(), nullptr);
  EXPECT_EQ(image().brokers_without_store(), Ids{3});
  fence(3);
  propose({.topic_id = topic_id});
  ASSERT_NE(tier(), nullptr);
  EXPECT_FALSE(tier()->id.is_zero());
}

TEST_F(ControlledTiers, NeedTheSettingAndNoCompaction) {
  set({{"cleanup.policy", "compact,delete"}});
  begin();
  EXPECT_EQ(tier(), nullptr);
  set({{"cleanup.policy", "delete"}, {"remote.storage.enable", "false"}});
  begin();
  EXPECT_EQ(tier(), nullptr);
}

TEST_F(ControlledTiers, ChangeOnlyByThePresentLeaderAndFromThePresentVersion) {
  begin();
  const wire::Tier first = with(5, 10), rival = with(5, 20);
  propose(first, 2);
  propose(first, 1, 1);
  EXPECT_EQ(tier()->end, 5);
  for (const wire::Tier& next : {first, first, rival}) propose(next);
  EXPECT_EQ(*tier(), first);
  fence(1);
  propose(with(5, 30));
  EXPECT_EQ(tier()->end, 10);
  propose(with(5, 30), p("t").leader, p("t").leader_epoch);
  EXPECT_EQ(tier()->end, 30);
}

TEST_F(ControlledTiers, NeitherEndEverFalls) {
  begin();
  propose(with(7, 10));
  for (const wire::Tier& wrong : {with(6, 10), with(7, 9), with(12, 11)}) propose(wrong);
  EXPECT_EQ(std::pair(tier()->start, tier()->end), (std::pair<Offset, Offset>(7, 10)));
}

TEST_F(ControlledTiers, AreTurnedOffOnlyWithConsentAndComeBackAsNewOnes) {
  begin();
  const wire::Tier old = *tier(), late = with(5, 10);
  EXPECT_EQ(set({{"remote.storage.enable", "false"}}), ErrorCode::invalid_config);
  const ConfigMap off{{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}};
  EXPECT_EQ(set(off, ConfigType::topic, true), ErrorCode::none);
  EXPECT_NE(tier(), nullptr);
  EXPECT_EQ(set(off), ErrorCode::none);
  EXPECT_EQ(tier(), nullptr);
  set({{"remote.storage.enable", "true"}});
  propose(old);
  EXPECT_EQ(tier(), nullptr);
  begin();
  propose(late);
  EXPECT_NE(tier()->id, old.id);
  EXPECT_EQ(tier()->end, 5);
  ask(2, {.emptied = {tier()->id}});
  EXPECT_TRUE(tier() && image().deleted_tiers.contains(old.id));
  ask(2, {.emptied = {old.id}});
  EXPECT_TRUE(image().deleted_tiers.empty());
}

TEST_F(ControlledTiers, AreNeverCompacted) {
  begin();
  EXPECT_EQ(set({{"cleanup.policy", "compact"}}), ErrorCode::invalid_config);
  EXPECT_EQ(set({{"log.cleanup.policy", "compact"}}, ConfigType::broker), ErrorCode::invalid_config);
  set({{"cleanup.policy", "delete"}});
  EXPECT_EQ(set({{"log.cleanup.policy", "compact"}}, ConfigType::broker), ErrorCode::none);
}

TEST_F(ControlledTiers, KeepTheirMarkerUntilTheLastIsForgotten) {
  const Uuid other = Uuid::from_random(9, 9);
  begin();
  const Uuid id = tier()->id;
  ask(1, {.new_store = other});
  EXPECT_EQ(did(decide(context(), wire::DeleteTopicsRequest{{{"t", {}}}}, 6)).responses.at(0).error_code, 0);
  EXPECT_TRUE(image().tiers.empty() && image().deleted_tiers.contains(id));
  ask(1, {.new_store = other});
  EXPECT_EQ(image().store.id, marker);
  ask(1, {.emptied = {id}});
  ask(1, {.new_store = other});
  EXPECT_EQ(image().store, (wire::StoreRecord{other, {}}));
}

TEST_F(ControlledTiers, SurviveASnapshot) {
  begin();
  const Uuid deleted = tier()->id;
  set({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}});
  set({{"remote.storage.enable", "true"}});
  begin();
  ImageRecords records(std::make_shared<MetadataImage>(image()));
  ImageBuilder loaded("c"), follower("c");
  for (auto part = records.next(1); !part.empty(); part = records.next(1))
    for (const auto& r : part) loaded.replay(*wire::decode_metadata_record(wire::encode_metadata_record(r)));
  follower.become(loaded.state());
  MetadataDelta delta;
  const ImagePtr got = follower.take(1, delta);
  EXPECT_EQ(delta.changed_tiers, (std::vector<TierKey>{{topic_id, 0}}));
  EXPECT_EQ(*got->tier({topic_id, 0}), *tier());
  EXPECT_TRUE(got->deleted_tiers.contains(deleted));
  EXPECT_EQ(got->store, image().store);
}

}  // namespace
}  // namespace weir::replication
