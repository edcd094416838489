#include "replication/metadata/image_records.h"

#include <set>

#include <gtest/gtest.h>

#include "base/cluster/version_levels.h"
#include "base/util/rng.h"
#include "replication/metadata/history.h"
#include "replication/metadata/publisher.h"

namespace weir::replication {
namespace {

/// Everything that records bring.
void expect_same(const MetadataImage& a, const MetadataImage& b) {
  const MetadataDelta delta = difference(a, b);
  EXPECT_EQ(delta.changed_topics, std::vector<std::string>());
  EXPECT_TRUE(delta.deleted_topics.empty());
  EXPECT_TRUE(delta.changed_brokers.empty());
  EXPECT_TRUE(delta.changed_configs.empty());
  EXPECT_EQ(a.topics_by_id.size(), b.topics_by_id.size());
  EXPECT_EQ(a.features, b.features);
  EXPECT_TRUE(*a.acls == *b.acls && *a.users == *b.users && *a.quotas == *b.quotas);
  EXPECT_EQ(a.next_producer_id, b.next_producer_id);
  EXPECT_TRUE(all_histories(a) == all_histories(b));
  EXPECT_TRUE(delta.changed_tiers.empty());
  EXPECT_EQ(a.deleted_tiers.size(), b.deleted_tiers.size());
  EXPECT_EQ(a.store, b.store);
}

/// The image of its own snapshot, through the bytes of the records.
MetadataImage rebuilt(const MetadataImage& image, size_t step) {
  ImageRecords records(std::make_shared<MetadataImage>(image));
  ImageBuilder builder("c");
  for (auto part = records.next(step); !part.empty(); part = records.next(step)) {
    for (const wire::MetadataRecord& r : part) {
      auto read = wire::decode_metadata_record(wire::encode_metadata_record(r).bytes());
      EXPECT_TRUE(read.ok());
      if (read) builder.replay(*read);
    }
  }
  return builder.state();
}

/// Makes records of every kind about a few topics and brokers, so that most of them hit something.
class History {
 public:
  explicit History(uint64_t seed) : random_(seed) {}

  wire::MetadataRecord record(size_t kind) {
    return make(kind, std::make_index_sequence<std::variant_size_v<wire::MetadataRecord>>());
  }
  wire::MetadataRecord any() { return record(random_.below(std::variant_size_v<wire::MetadataRecord>)); }

 private:
  template <size_t... I>
  wire::MetadataRecord make(size_t kind, std::index_sequence<I...>) {
    wire::MetadataRecord out;
    (void)((kind == I && (out = filled(std::variant_alternative_t<I, wire::MetadataRecord>()), true)) || ...);
    return out;
  }

  uint64_t below(uint64_t n) { return random_.below(n); }
  Uuid topic_id() { return Uuid::from_random(1, below(6)); }
  std::string name() { return "t" + std::to_string(below(4)); }
  std::vector<BrokerId> ids() {
    std::vector<BrokerId> out;
    for (BrokerId id = 1; id <= 4; ++id)
      if (below(2)) out.push_back(id);
    return out;
  }
  std::optional<std::vector<BrokerId>> maybe_ids() {
    if (below(2)) return std::nullopt;
    return ids();
  }

  /// A record that needs more than its defaults to mean something has an overload below.
  template <class R>
  R filled(R r) {
    return r;
  }
  wire::RegisterBrokerRecord filled(wire::RegisterBrokerRecord r) {
    r.broker_id = static_cast<BrokerId>(below(4));
    r.broker_epoch = static_cast<BrokerEpoch>(below(2));
    r.incarnation_id = Uuid::from_random(below(9), 2);
    r.end_points.push_back({"PLAINTEXT", "host" + std::to_string(below(3)), 9092, 0});
    r.rack = below(2) ? std::optional<std::string>("rack") : std::nullopt;
    r.log_dirs = {Uuid::from_random(below(3), 3)};
    r.fenced = below(2);
    r.in_controlled_shutdown = below(2);
    return r;
  }
  wire::UnregisterBrokerRecord filled(wire::UnregisterBrokerRecord r) {
    r.broker_id = static_cast<BrokerId>(below(4));
    r.broker_epoch = static_cast<BrokerEpoch>(below(4));
    return r;
  }
  wire::TopicRecord filled(wire::TopicRecord r) {
    // As from the controller: a name belongs to one topic at a time.
    const uint64_t n = next_topic_++;
    r.name = "t" + std::to_string(n % 50);
    r.topic_id = Uuid::from_random(1, n);
    if (n % 3 == 0) r.restored_from = "restore:1-2";
    return r;
  }
  wire::PartitionRecord filled(wire::PartitionRecord r) {
    r.topic_id = topic_id();
    r.partition_id = static_cast<PartitionId>(below(3));
    r.replicas = ids();
    r.isr = ids();
    r.eligible_leader_replicas = maybe_ids();
    r.last_known_elr = maybe_ids();
    r.adding_replicas = ids();
    r.removing_replicas = ids();
    r.leader = static_cast<BrokerId>(below(4));
    r.leader_epoch = static_cast<LeaderEpoch>(below(9));
    r.partition_epoch = static_cast<PartitionEpoch>(below(9));
    return r;
  }
  wire::PartitionChangeRecord filled(wire::PartitionChangeRecord r) {
    r.topic_id = topic_id();
    r.partition_id = static_cast<PartitionId>(below(3));
    r.isr = maybe_ids();
    r.replicas = maybe_ids();
    r.eligible_leader_replicas = maybe_ids();
    r.last_known_elr = maybe_ids();
    r.leader = static_cast<BrokerId>(below(4)) - 2;
    if (below(3) == 0) r.leader_recovery_state = 1;
    return r;
  }
  wire::RemoveTopicRecord filled(wire::RemoveTopicRecord r) {
    r.topic_id = topic_id();
    if (below(2)) r.partitions = {{.reporter = 1, .end = static_cast<Offset>(below(9))}};
    return r;
  }
  wire::ConfigRecord filled(wire::ConfigRecord r) {
    r.resource_type = below(2) ? 2 : 4;
    r.resource_name = name();
    r.name = "key" + std::to_string(below(3));
    r.value = below(3) ? std::optional<std::string>("v" + std::to_string(below(9))) : std::nullopt;
    return r;
  }
  template <class R>
  R of_broker(R r) {
    r.id = static_cast<BrokerId>(below(4));
    r.epoch = static_cast<BrokerEpoch>(below(2));
    return r;
  }
  wire::FenceBrokerRecord filled(wire::FenceBrokerRecord r) { return of_broker(r); }
  wire::UnfenceBrokerRecord filled(wire::UnfenceBrokerRecord r) { return of_broker(r); }
  wire::BrokerRegistrationChangeRecord filled(wire::BrokerRegistrationChangeRecord r) {
    r.broker_id = static_cast<BrokerId>(below(4));
    r.broker_epoch = static_cast<BrokerEpoch>(below(2));
    r.fenced = static_cast<int8_t>(below(3)) - 1;
    r.in_controlled_shutdown = static_cast<int8_t>(below(3)) - 1;
    if (below(2)) r.log_dirs = {below(2) ? kLostDirectory : Uuid::from_random(1, 3)};
    return r;
  }
  wire::FeatureLevelRecord filled(wire::FeatureLevelRecord r) {
    r.name = name();
    r.feature_level = static_cast<int16_t>(below(3));
    return r;
  }
  wire::ProducerIdsRecord filled(wire::ProducerIdsRecord r) {
    r.next_producer_id = static_cast<ProducerId>(below(1000));
    return r;
  }
  wire::AccessControlEntryRecord filled(wire::AccessControlEntryRecord r) {
    r.id = Uuid::from_random(4, next_acl_++);
    r.resource_type = r.operation = r.permission_type = 2;
    r.pattern_type = static_cast<int8_t>(3 + below(2));
    r.resource_name = name();
    r.principal = "User:" + name();
    r.host = "*";
    return r;
  }
  wire::RemoveAccessControlEntryRecord filled(wire::RemoveAccessControlEntryRecord r) {
    r.id = Uuid::from_random(4, below(next_acl_ + 1));
    return r;
  }
  wire::UserScramCredentialRecord filled(wire::UserScramCredentialRecord r) {
    r.name = name();
    r.mechanism = static_cast<int8_t>(1 + below(2));
    for (auto* bytes : {&r.salt, &r.stored_key, &r.server_key}) *bytes = {0, static_cast<uint8_t>(below(256))};
    r.iterations = static_cast<int32_t>(4096 + below(9));
    return r;
  }
  wire::RemoveUserScramCredentialRecord filled(wire::RemoveUserScramCredentialRecord r) {
    r.name = name();
    r.mechanism = static_cast<int8_t>(1 + below(2));
    return r;
  }
  wire::ClientQuotaRecord filled(wire::ClientQuotaRecord r) {
    r.entity.push_back({"user", below(2) ? std::optional(name()) : std::nullopt});
    r.key = name();
    r.value = static_cast<double>(below(9));
    r.remove = below(3) == 0;
    return r;
  }
  wire::TierRecord filled(wire::TierRecord r) {
    r.state = static_cast<int8_t>(below(3));
    // As from the controller: the id of a deleted tier is never live again.
    const uint64_t n = r.state == wire::TierRecord::kLive ? next_tier_++ : below(next_tier_);
    r.tier = {Uuid::from_random(5, n), Uuid::from_random(1, n % 6), static_cast<PartitionId>(n % 2)};
    return r;
  }
  wire::StoreRecord filled(const wire::StoreRecord&) { return {Uuid::from_random(6, below(3)), ids()}; }

  SplitMix64 random_;
  uint64_t next_topic_ = 0, next_acl_ = 0, next_tier_ = 1;
};

}  // namespace

TEST(ImageRecords, RebuildTheImageOfAnyHistory) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    History history(seed);
    ImageBuilder builder("c");
    if (seed % 2 == 0) builder.replay(wire::FeatureLevelRecord{kWeirVersionFeature, kOldestLevel});
    for (uint64_t i = 0; i < seed; ++i) builder.replay(history.any());
    expect_same(builder.state(), rebuilt(builder.state(), 1 + seed % 7));
    if (HasFailure()) return;
  }
}

/// Fails for a new kind of record that changes the image in a way that a snapshot does not keep, and for one that this
/// test cannot fill: whoever adds it says above what it looks like, or here that it means nothing.
TEST(ImageRecords, EveryKindOfRecordIsKeptOrMeansNothing) {
  const std::set<std::string_view> meaningless{"RegisterControllerRecord", "NoOpRecord", "BeginTransactionRecord",
                                               "EndTransactionRecord", "AbortTransactionRecord"};
  for (size_t kind = 0; kind < std::variant_size_v<wire::MetadataRecord>; ++kind) {
    bool matters = false;
    std::string_view name;
    for (uint64_t seed = 1; seed <= 200 && !matters; ++seed) {
      History history(seed);
      ImageBuilder builder("c");
      for (int i = 0; i < 100; ++i) builder.replay(history.any());
      MetadataDelta none;
      const ImagePtr taken = builder.take(100, none);
      const MetadataImage& before = *taken;
      const wire::MetadataRecord record = history.record(kind);
      name = wire::metadata_record_name(record);
      builder.replay(record);
      const MetadataDelta delta = difference(before, builder.state());
      matters = !delta.changed_topics.empty() || !delta.deleted_topics.empty() || !delta.changed_brokers.empty() ||
                !delta.changed_configs.empty() || before.features != builder.state().features ||
                before.next_producer_id != builder.state().next_producer_id || *before.acls != *builder.state().acls ||
                *before.users != *builder.state().users || *before.quotas != *builder.state().quotas ||
                !delta.changed_tiers.empty() || before.store != builder.state().store;
      expect_same(builder.state(), rebuilt(builder.state(), 10));
    }
    EXPECT_EQ(matters, !meaningless.contains(name)) << name;
  }
}

TEST(Publisher, ASnapshotReplacesWhatWasThereBefore) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE(seed);
    History history(seed);
    ImageBuilder leader("c");
    Publisher follower("c");
    for (int i = 0; i < 60; ++i) {
      const wire::MetadataRecord r = history.any();
      leader.replay(r);
      follower.replay({r});
    }
    follower.publish(60);
    const ImagePtr old = follower.image();
    for (int i = 0; i < 60; ++i) leader.replay(history.any());

    struct Listener : MetadataListener {
      MetadataDelta delta;
      void on_metadata(const ImagePtr&, const MetadataDelta& d) override { delta = d; }
    } listener;
    follower.add_listener(listener);
    follower.start_over();
    ImageRecords records(std::make_shared<MetadataImage>(leader.state()));
    for (auto part = records.next(10); !part.empty(); part = records.next(10)) follower.replay(part);
    EXPECT_EQ(follower.image(), old) << "nobody sees half a snapshot";
    follower.publish(120);

    expect_same(leader.state(), *follower.image());
    const auto sorted = [](auto list) { return std::set(list.begin(), list.end()); };
    const MetadataDelta expected = difference(*old, leader.state());
    EXPECT_EQ(sorted(listener.delta.changed_topics), sorted(expected.changed_topics));
    EXPECT_EQ(listener.delta.deleted_topics.size(), expected.deleted_topics.size());
    EXPECT_EQ(sorted(listener.delta.changed_brokers), sorted(expected.changed_brokers));
    EXPECT_EQ(sorted(listener.delta.changed_configs), sorted(expected.changed_configs));
    EXPECT_EQ(follower.image()->cluster_id, "c");
  }
}

}  // namespace weir::replication
