#include "broker/api/metering.h"

#include "base/util/flatten.h"
#include "replication/call.h"
#include "tests/broker/group_client.h"
#include "tests/broker/quota_world.h"

namespace weir::broker {
namespace {

using auth::kConsumerByteRate;
using auth::kControllerMutationRate;
using auth::kProducerByteRate;
using auth::kRequestPercentage;

const int16_t kOverQuota = number(ErrorCode::throttling_quota_exceeded);

struct Metered : testing::Test {
  explicit Metered(Settings config = {}, int nodes = 1) : w(std::move(config), nodes) { EXPECT_EQ(w.create("t"), 0); }
  Offset log_end() { return w.node().services().replicas.find({"t", 0})->log_end_offset(); }
  int32_t metadata_delay(QuotaCaller& who) {
    return who.call<wire::MetadataResponse>(wire::MetadataRequest{}, 12).throttle_time_ms;
  }

  /// The next fetch of one session, from where the last one ended. Gives the bytes of records.
  size_t fetch(QuotaCaller& who, BrokerId replica = -1) {
    wire::FetchRequest request{.replica_id = replica, .max_wait_ms = 500, .min_bytes = 1};
    request.session_id = session;
    request.session_epoch = epoch++;
    if (std::exchange(moved, false))
      request.topics.push_back({"t", {}, {{.fetch_offset = next, .partition_max_bytes = 1 << 20}}});
    const auto response = who.call<wire::FetchResponse>(request, 12);
    EXPECT_EQ(response.error_code, 0);
    session = response.session_id;
    delay_ms = response.throttle_time_ms;
    if (response.responses.empty()) return 0;
    const Buffer records = flatten(*response.responses[0].partitions.at(0).records);
    wire::BatchIterator batches(records);
    while (const auto batch = batches.next()) {
      EXPECT_EQ(batch->base_offset(), next++);
      moved = true;
    }
    return records.size();
  }

  wire::CreateTopicsResponse create(QuotaCaller& who, const std::map<std::string, int32_t>& topics, int16_t version) {
    wire::CreateTopicsRequest request;
    for (const auto& [name, partitions] : topics) request.topics.push_back({name, partitions, 1});
    return who.call<wire::CreateTopicsResponse>(request, version);
  }

  NodeWorld w;
  QuotaCaller c{w, "c", "app"};
  int32_t session = 0, epoch = 0, delay_ms = 0;
  Offset next = 0;
  bool moved = true;
};

struct MeteredCluster : Metered {
  MeteredCluster() : Metered({}, 3) {}
};

/// KAFKA-16083, KAFKA-17455: the response names the delay at once, and the connection outlives it.
TEST_F(Metered, AProducerIsAnsweredAtOnceAndThenMuted) {
  set_quota(w, kEveryUser, kProducerByteRate, 1000);
  EXPECT_EQ(c.produce(5000), 0);
  const int32_t delay = c.produce(50'000);
  EXPECT_NEAR(delay, 45'000, 500);
  EXPECT_LT(c.took, 100ms);
  EXPECT_EQ(metadata_delay(c), 0);
  EXPECT_NEAR(c.took / 1ms, delay, 100);
  EXPECT_EQ(c.produce(10), 0);
}

/// KAFKA-16083.
TEST_F(Metered, ANewConnectionInheritsTheDebt) {
  set_quota(w, kEveryUser, kProducerByteRate, 1000);
  EXPECT_GT(c.produce(50'000), 39'000);
  w.world.run_for(20s);
  ++c.connection;
  EXPECT_NEAR(c.produce(10), 20'000, 500);
}

TEST_F(Metered, AProducerWithoutAcksIsMutedToo) {
  set_quota(w, kEveryUser, kProducerByteRate, 1000);
  for (int i = 0; i < 10; ++i) c.produce_without_acks(8000);
  w.world.run_for(5s);
  EXPECT_EQ(log_end(), 2);
  w.world.run_for(200s);
  EXPECT_EQ(log_end(), 10);
}

/// KAFKA-9980, KAFKA-9942: defaults are set through the API. KAFKA-9658, KAFKA-19282: removing a quota ends it.
TEST_F(Metered, QuotasComeAndGoThroughTheApi) {
  const auth::QuotaEntity alice{{"user", "alice"}}, every_id{{"client-id", std::nullopt}};
  set_quota(w, alice, kProducerByteRate, 1000);
  set_quota(w, kEveryUser, kProducerByteRate, 2000);
  set_quota(w, every_id, kProducerByteRate, 4000);
  const auto delay_of_alice = [&] {
    ++c.connection;
    c.become("alice");
    return c.produce(100'000);
  };
  EXPECT_NEAR(delay_of_alice(), 90'000, 1000);
  set_quota(w, alice, kProducerByteRate, std::nullopt);
  EXPECT_NEAR(delay_of_alice(), 90'000, 1000) << "twice the bytes at twice the rate";
  set_quota(w, kEveryUser, kProducerByteRate, std::nullopt);
  EXPECT_NEAR(delay_of_alice(), 15'000, 1000);
  set_quota(w, every_id, kProducerByteRate, std::nullopt);
  EXPECT_EQ(delay_of_alice(), 0);
  EXPECT_FALSE(w.node().services().throttles->any());
}

TEST_F(Metered, QuotasOutlastARestart) {
  set_quota(w, kEveryUser, kProducerByteRate, 1000);
  w.restart();
  EXPECT_GT(c.produce(20'000), 9000);
}

TEST_F(Metered, AThrottledFetchHasNoRecordsAndItsSessionContinues) {
  for (int i = 0; i < 100; ++i) c.produce(1000);
  set_quota(w, kEveryUser, kConsumerByteRate, 1000);
  const MonoTime began = w.world.now();
  size_t bytes = 0;
  int throttled = 0;
  while (next < 100 && w.world.now() < began + 200s) {
    const size_t got = fetch(c);
    EXPECT_NE(got > 0, delay_ms > 0);
    EXPECT_LE(got, 12'000U);
    bytes += got;
    throttled += delay_ms > 0;
  }
  EXPECT_EQ(next, 100);
  EXPECT_GT(throttled, 5);
  EXPECT_NEAR(in_seconds(w.world.now() - began), static_cast<double>(bytes) / 1000 - 10, 12);
}

/// KAFKA-9677.
TEST_F(Metered, ABatchLargerThanTheWindowsQuotaPassesAndIsPaidFor) {
  for (int i = 0; i < 2; ++i) c.produce(60'000);
  set_quota(w, kEveryUser, kConsumerByteRate, 1000);
  EXPECT_GT(fetch(c), 60'000U);
  EXPECT_EQ(fetch(c), 0U);
  EXPECT_NEAR(delay_ms, 50'000, 500);
  EXPECT_GT(fetch(c), 60'000U);
  EXPECT_EQ(next, 2);
}

TEST_F(Metered, AThrottledShareFetchAcknowledgesButAcquiresNothing) {
  for (int i = 0; i < 2; ++i) c.produce(15'000);
  GroupClient(w).find();
  const wire::AlterShareGroupOffsetsRequest from_start{"g", {{"t", {{0, 0}}}}};
  ASSERT_EQ(c.call<wire::AlterShareGroupOffsetsResponse>(from_start, 0).responses.at(0).partitions.at(0).error_code, 0);
  set_quota(w, kEveryUser, kConsumerByteRate, 1000);
  wire::ShareFetchRequest request{"g", "m", 0, 500, 1, INT32_MAX, 100};
  request.topics.push_back({w.id_of("t"), {{0, {}}}});
  auto& acknowledged = request.topics[0].partitions[0].acknowledgement_batches;
  std::vector<std::pair<Offset, int>> delivered;
  int throttled = 0;
  for (; delivered.size() < 2 && request.share_session_epoch < 20; ++request.share_session_epoch) {
    const auto response = c.call<wire::ShareFetchResponse>(request, 1);
    ASSERT_EQ(response.error_code, 0);
    acknowledged.clear();
    throttled += response.throttle_time_ms > 0;
    if (response.responses.empty()) continue;
    EXPECT_EQ(response.responses[0].partitions.at(0).acknowledge_error_code, 0);
    for (const auto& range : response.responses[0].partitions.at(0).acquired_records) {
      EXPECT_EQ(response.throttle_time_ms, 0);
      delivered.emplace_back(range.first_offset, range.delivery_count);
      acknowledged.push_back({range.first_offset, range.last_offset, {1}});
    }
  }
  EXPECT_GT(throttled, 0);
  EXPECT_EQ(delivered, (std::vector<std::pair<Offset, int>>{{0, 1}, {1, 1}}));
}

TEST_F(Metered, RequestTimeDelaysAnyApiByAWindowAtMost) {
  set_quota(w, {{"client-id", "app"}}, kRequestPercentage, 0.01);  // 1 ms in the windows
  EXPECT_EQ(metadata_delay(c), 0);
  int32_t longest = 0;
  for (int i = 0; i < 20; ++i) longest = std::max(longest, metadata_delay(c));
  EXPECT_EQ(longest, 1000);
  QuotaCaller other(w, "other", "other");
  for (int i = 0; i < 20; ++i) EXPECT_EQ(metadata_delay(other), 0);
  EXPECT_GT(w.node().services().throttles->totals(auth::Quota::time).requests, 0U);
}

TEST_F(Metered, NewVersionsAreRefusedMutationsBeyondTheBucket) {
  set_quota(w, kEveryUser, kControllerMutationRate, 1);
  EXPECT_EQ(create(c, {{"bad name", 1000}}, 7).throttle_time_ms, 0) << "what fails costs nothing";
  const auto made = create(c, {{"a", 31}, {"b", 1}, {"t", 1}}, 7);
  std::map<std::string, int16_t> codes;
  for (const auto& topic : made.topics) codes[topic.name] = topic.error_code;
  EXPECT_EQ(codes, (std::map<std::string, int16_t>{
                       {"a", 0}, {"b", kOverQuota}, {"t", number(ErrorCode::topic_already_exists)}}));
  EXPECT_EQ(made.throttle_time_ms, 20'000);

  ++c.connection;
  const wire::DeleteTopicsRequest remove{.topics = {{std::nullopt, w.id_of("t")}}};
  EXPECT_EQ(c.call<wire::DeleteTopicsResponse>(remove, 6).responses.at(0).error_code, kOverQuota);
  ++c.connection;
  const wire::CreatePartitionsRequest grow{.topics = {{"t", 2, std::nullopt}}};
  EXPECT_EQ(c.call<wire::CreatePartitionsResponse>(grow, 3).results.at(0).error_code, kOverQuota);
  EXPECT_EQ(c.call<wire::CreatePartitionsResponse>(grow, 3).results.at(0).error_code, 0) << "after the mute";
}

TEST_F(Metered, OldVersionsAndAutomaticCreationAreDelayed) {
  set_quota(w, kEveryUser, kControllerMutationRate, 1);
  const auto made = create(c, {{"a", 20}, {"b", 1}}, 5);
  for (const auto& topic : made.topics) EXPECT_EQ(topic.error_code, 0);
  EXPECT_NEAR(made.throttle_time_ms, 10'000, 200);
  const wire::DeleteTopicsRequest remove{.topic_names = {"a"}};
  EXPECT_NEAR(c.call<wire::DeleteTopicsResponse>(remove, 4).throttle_time_ms, 20'000, 200);
  wire::MetadataRequest ask;
  ask.topics.emplace().emplace_back().name = "automatic";
  ask.allow_auto_topic_creation = true;
  EXPECT_NEAR(c.call<wire::MetadataResponse>(ask, 12).throttle_time_ms, 1000, 200);
}

/// KAFKA-10852: replication and changes of the ISR are not charged.
TEST_F(MeteredCluster, NodesAreNeverThrottled) {
  for (const char* key : {kProducerByteRate, kConsumerByteRate, kRequestPercentage, kControllerMutationRate}) {
    set_quota(w, {{"user", "ANONYMOUS"}, {"client-id", replication::kPeerClientId}}, key,
              key == kRequestPercentage ? 1e-6 : 1);
  }
  w.cluster.kill(2);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(c.produce(50'000), 0);
  w.cluster.start(2);
  EXPECT_TRUE(w.world.run_until([&] { return w.node().services().image().partition({"t", 0})->isr.size() == 3; }));
  for (int i = 0; i < 3; ++i) {
    for (const auth::Quota quota : Throttles::kQuotas)
      EXPECT_EQ(w.cluster.node(i)->services().throttles->totals(quota).requests, 0U);
  }
}

/// KAFKA-14215: of three brokers, at least two forward.
TEST_F(MeteredCluster, ForwardedRequestsAreChargedOnTheFirstBroker) {
  set_quota(w, {{"client-id", "timed"}}, kRequestPercentage, 1e-4);
  set_quota(w, {{"client-id", "app"}}, kControllerMutationRate, 1);
  for (int i = 0; i < 3; ++i) {
    const std::string n = std::to_string(i);
    QuotaCaller timed(w, "timed" + n, "timed", i), app(w, "app" + n, "app", i);
    EXPECT_EQ(create(timed, {{"x" + n, 1}}, 7).throttle_time_ms, 1000);
    EXPECT_EQ(create(app, {{"a" + n, 12}, {"b" + n, 1}}, 7).topics.at(1).error_code, kOverQuota);
  }
}

/// KAFKA-13614.
TEST_F(MeteredCluster, ConsumersDoNotPayTheReplicationQuota) {
  for (int i = 0; i < 5; ++i) c.produce(50'000);
  w.configure(replication::ConfigType::broker, "", {{"leader.replication.throttled.rate", "1"}});
  w.configure(replication::ConfigType::topic, "t", {{"leader.replication.throttled.replicas", "*"}});
  set_quota(w, kEveryUser, kConsumerByteRate, 1'000'000);
  EXPECT_GT(fetch(c), 250'000U);
}

TEST_F(MeteredCluster, AReplicaIdIsNoWayOut) {
  for (int i = 0; i < 2; ++i) c.produce(60'000);
  set_quota(w, kEveryUser, kConsumerByteRate, 1000);
  EXPECT_GT(fetch(c), 0U);
  EXPECT_EQ(fetch(c, 2), 0U);
  EXPECT_GT(delay_ms, 0);
}

TEST(MeteredUsers, TheNodesClientIdIsNoWayOutWithoutClusterAction) {
  NodeWorld w(Settings{{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
                       {"super.users", "User:ANONYMOUS"}});
  w.create("t");
  set_quota(w, kEveryUser, kProducerByteRate, 1000);
  QuotaCaller c(w, "c", replication::kPeerClientId);
  c.become("mallory");
  const auto denied = c.call<wire::ProduceResponse>(c.produce_request(20'000), 9);
  EXPECT_EQ(denied.responses.at(0).partition_responses.at(0).error_code, number(ErrorCode::topic_authorization_failed));
  EXPECT_GT(denied.throttle_time_ms, 9000);
}

}  // namespace
}  // namespace weir::broker
