#include "replication/partition/fetcher.h"

#include <gtest/gtest.h>

#include "base/util/flatten.h"
#include "base/wire/frame.h"
#include "replication/partition/replica.h"
#include "tests/broker/fetch/fake_log.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::replication {
namespace {

constexpr BrokerId kSelf = 1, kLeader = 2;
constexpr LeaderEpoch kEpoch = 3;
constexpr int16_t kVersion = 17;

/// The leader node: keeps the fetches until the test answers them.
struct Leader final : Transport {
  struct Asked {
    wire::FetchRequest request;
    std::function<void(Result<Buffer>)> done;
    Duration timeout;
  };
  void set_endpoint(BrokerId, const io::Endpoint&) override {}
  void send(BrokerId to, Lane, int16_t, int16_t version, std::function<BufferChain(int32_t)> encode, Duration timeout,
            std::function<void(Result<Buffer>)> done) override {
    EXPECT_EQ(to, kLeader);
    EXPECT_EQ(version, kVersion);
    auto parsed = wire::parse_request(flatten(encode(1)).slice(4));
    asked.push_back({std::move(*wire::decode<wire::FetchRequest>(parsed->body, version)), std::move(done), timeout});
  }
  void on_disconnect(std::function<void(BrokerId)>) override {}
  void probe(BrokerId, Duration, std::function<void(bool)>) override {}
  std::vector<Asked> asked;
};
struct NoController final : IsrChanger {
  void change_isr(Change, std::function<void(Outcome)>) override {}
  void give_up(const TopicPartition&, const Uuid&, std::function<void(ErrorCode)>) override {}
};

using Data = wire::FetchResponse::PartitionData;

Data about(PartitionId partition, Offset high_watermark = 0, ErrorCode error = ErrorCode::none) {
  Data d;
  d.partition_index = partition;
  d.high_watermark = high_watermark;
  d.log_start_offset = 0;
  d.error_code = static_cast<int16_t>(error);
  d.records.emplace();
  return d;
}
Data records(PartitionId partition, Offset base, int32_t count, Offset high_watermark = 0) {
  Data d = about(partition, high_watermark);
  d.records = BufferChain{broker::encode_batches({{base, kEpoch, count, 1}})};
  return d;
}

/// Follows partitions 0 and 1 of a topic. A write takes 10 ms to become durable.
struct FetcherTest : testing::Test {
  FetcherTest() {
    logs.commit_min = 10ms;
    logs.commit_spread = 0ms;
    env.on_follower_durable = [this](Replica& r) { fetcher.durable(r); };
    for (PartitionId p : {0, 1}) {
      replicas.push_back(std::make_shared<Replica>(env, **logs.create({"t", p}, kTopic, {})));
      PartitionImage image;
      image.replicas = image.isr = {kSelf, kLeader};
      image.leader = kLeader;
      image.leader_epoch = kEpoch;
      replicas.back()->follow(image);
      fetcher.add(*replicas.back());
    }
    run(1ms);
  }
  ~FetcherTest() override {
    for (auto& r : replicas) r->detach();
  }
  void run(Duration time) { world->run_for(time); }
  const wire::FetchRequest& request(size_t i) { return leader.asked.at(i).request; }
  /// Which partitions a fetch names, and from where: "0@5 1@0".
  std::string named(size_t i) {
    std::map<PartitionId, Offset> all;
    for (const auto& t : request(i).topics)
      for (const auto& p : t.partitions) all[p.partition] = p.fetch_offset;
    std::string out;
    for (const auto& [id, from] : all)
      out += (out.empty() ? "" : " ") + std::to_string(id) + "@" + std::to_string(from);
    return out;
  }
  std::vector<PartitionId> forgotten(size_t i) {
    std::vector<PartitionId> out;
    for (const auto& t : request(i).forgotten_topics_data)
      out.insert(out.end(), t.partitions.begin(), t.partitions.end());
    return out;
  }
  void answer(size_t i, std::vector<Data> partitions, int32_t session = 7, ErrorCode error = ErrorCode::none) {
    wire::FetchResponse r;
    r.session_id = session;
    r.error_code = static_cast<int16_t>(error);
    if (!partitions.empty()) {
      r.responses.emplace_back().topic_id = kTopic;
      r.responses[0].partitions = std::move(partitions);
    }
    world->runtime().post([done = leader.asked.at(i).done, body = wire::encode_flat(r, kVersion)] { done(body); });
    run(100us);
  }
  void fail(size_t i) {
    world->runtime().post([done = leader.asked.at(i).done] { done(ErrorCode::connection_failed); });
    run(100us);
  }
  size_t count() const { return leader.asked.size(); }
  /// Partition 0 then gets no stream.
  void leave_isr() {
    PartitionImage without_self;
    without_self.isr = {kLeader};
    without_self.leader = kLeader;
    without_self.leader_epoch = kEpoch;
    replicas[0]->follow(without_self);
  }

  const Uuid kTopic = Uuid::from_random(1, 2);
  std::unique_ptr<sim::SimWorld> world = sim::SimWorld::single();
  broker::FakeDisk disk;
  broker::FakeLogSet logs{world->runtime(), disk};
  Leader leader;
  NoController controller;
  ReplicaEnv env{world->runtime(), controller, kSelf, 10s, 5, false, {}, {}};
  Fetcher fetcher{world->runtime(), leader, env, {.self = kSelf, .leader = kLeader}};
  std::vector<std::shared_ptr<Replica>> replicas;
};

/// Partition 0 is writing the offsets up to 5, and fetch 1 has asked for its stream.
struct StreamingFetcherTest : FetcherTest {
  StreamingFetcherTest() { answer(0, {records(0, 0, 5), about(1)}); }
  static Data streamed(Offset base, int32_t count) {
    Data d = records(0, base, count);
    d.stream_offset = base;
    return d;
  }
  /// What the last fetch says about partition 0: its durable and its received offset.
  std::pair<Offset, Offset> reported() {
    for (const auto& topic : request(count() - 1).topics)
      for (const auto& p : topic.partitions)
        if (p.partition == 0) return {p.fetch_offset, p.received_offset};
    return {kNoOffset, kNoOffset};
  }
  using Offsets = std::pair<Offset, Offset>;
};

}  // namespace

TEST_F(FetcherTest, ItAsksForNoRecordsWhileItsBudgetWaitsForTheDisk) {
  env.fetch_budget.bytes = broker::kFakeBatchBytes;
  answer(0, {records(0, 0, 1), about(1)});
  run(2ms);
  ASSERT_EQ(count(), 2u);
  EXPECT_EQ(request(1).max_bytes, kFetchNoRecords);
  run(10ms);
  ASSERT_EQ(count(), 3u);
  EXPECT_EQ(request(2).max_bytes, static_cast<int32_t>((broker::kFakeBatchBytes + 1) / 2));
}

TEST_F(StreamingFetcherTest, ItReceivesWhileItWritesAndReportsEachDurableOffset) {
  EXPECT_EQ(reported(), Offsets(0, 5));
  answer(1, {streamed(5, 2)});
  run(2ms);
  answer(2, {streamed(7, 1)});
  EXPECT_EQ(replicas[0]->log_end_offset(), 8);
  run(9ms);
  EXPECT_EQ(reported(), Offsets(5, 8));
  answer(3, {streamed(8, 1)});
  EXPECT_EQ(replicas[0]->log_end_offset(), 9) << "a report does not outdate the responses before it";
  run(20ms);
  EXPECT_EQ(reported(), Offsets(9, 9));
}

TEST_F(StreamingFetcherTest, AGapEndsTheStream) {
  answer(1, {streamed(6, 1)});
  EXPECT_EQ(replicas[0]->log_end_offset(), 5);
  EXPECT_EQ(forgotten(2), std::vector<PartitionId>{0});
  run(10ms);
  EXPECT_EQ(reported(), Offsets(5, kNoOffset));
}

TEST_F(StreamingFetcherTest, AStreamTruncatesNothing) {
  Data differs = about(0);
  differs.diverging_epoch = {kEpoch, 0};
  answer(1, {differs});
  run(10ms);
  EXPECT_EQ(reported(), Offsets(5, kNoOffset));
}

TEST_F(StreamingFetcherTest, ANewSessionContinuesTheStream) {
  answer(1, {}, 0, ErrorCode::fetch_session_id_not_found);
  EXPECT_EQ(request(2).session_epoch, 0);
  EXPECT_EQ(reported(), Offsets(0, 5));
}

TEST_F(StreamingFetcherTest, AReplicaThatHasLeftTheIsrEndsItsStream) {
  leave_isr();
  answer(1, {streamed(5, 1)});
  EXPECT_EQ(forgotten(2), std::vector<PartitionId>{0});
  run(20ms);
  EXPECT_EQ(reported(), Offsets(6, kNoOffset));
}

TEST_F(FetcherTest, ItsSignOfLifeLeavesTheSessionAlone) {
  fetcher.show_life();
  ASSERT_EQ(count(), 2u);
  EXPECT_EQ(std::tuple(request(1).replica_state.replica_id, request(1).session_epoch, named(1)),
            std::tuple(kSelf, -1, std::string()));
  answer(0, {about(0), about(1)});
  answer(1, {}, 0);
  ASSERT_EQ(count(), 3u);
  EXPECT_EQ(request(2).session_id, 7);
}

TEST_F(FetcherTest, TheFirstFetchNamesEverythingAndTheNextOnesWhatChanged) {
  ASSERT_EQ(count(), 1u);
  EXPECT_EQ(named(0), "0@0 1@0");
  EXPECT_EQ(request(0).session_epoch, 0);
  EXPECT_EQ(request(0).max_wait_ms, 0) << "it creates the session and waits for nothing";
  EXPECT_EQ(request(0).replica_state.replica_id, kSelf);
  EXPECT_EQ(request(0).replica_state.replica_epoch, 5);
  EXPECT_EQ(request(0).topics.at(0).partitions.at(0).last_fetched_epoch, kNoLeaderEpoch) << "there is no record";
  run(100ms);
  EXPECT_EQ(count(), 1u) << "there is no session to continue yet";
  answer(0, {about(0), about(1)});
  ASSERT_EQ(count(), 2u);
  EXPECT_EQ(named(1), "");
  EXPECT_EQ(request(1).session_id, 7);
  EXPECT_EQ(request(1).session_epoch, 1);
  EXPECT_EQ(request(1).max_wait_ms, 500);
  run(100ms);
  EXPECT_EQ(count(), 2u) << "one long poll";
}

TEST_F(FetcherTest, AFetchTellsTheLeaderWhereTheFollowerIs) {
  EXPECT_EQ(request(0).max_bytes, flow::kDisk.first_bytes / 4) << "the disk has not shown its rate yet";
  ASSERT_EQ(request(0).topics.size(), 1u);
  EXPECT_EQ(request(0).topics[0].topic_id, kTopic);
  for (const auto& p : request(0).topics[0].partitions) {
    EXPECT_EQ(p.current_leader_epoch, kEpoch);
    EXPECT_EQ(p.partition_max_bytes, 1 << 20);
  }
  answer(0, {records(0, 0, 5), about(1)});
  run(12ms);
  ASSERT_EQ(count(), 3u);
  ASSERT_EQ(named(2), "0@5");
  EXPECT_EQ(request(2).topics[0].topic_id, kTopic);
  EXPECT_EQ(request(2).topics[0].partitions[0].last_fetched_epoch, kEpoch) << "the leader compares its history";
  EXPECT_EQ(request(1).session_epoch, 1);
  EXPECT_EQ(request(2).session_epoch, 2);
}

TEST_F(FetcherTest, AFollowerTruncatesWhereTheLeaderDiffersAndFetchesAgain) {
  leave_isr();
  Data three = about(0);
  three.records = BufferChain{broker::encode_batches({{0, kEpoch, 1, 1}, {1, kEpoch, 1, 2}, {2, kEpoch, 1, 3}})};
  answer(0, {three, about(1)});
  run(12ms);
  const size_t last = count() - 1;
  ASSERT_EQ(named(last), "0@3");
  Data differs = about(0);
  differs.diverging_epoch = {kEpoch, 1};
  answer(last, {differs});
  EXPECT_EQ(replicas[0]->log_end_offset(), 1);
  EXPECT_EQ(named(count() - 1), "0@1");
}

TEST_F(FetcherTest, RecordsAreAcknowledgedWhenTheyAreDurable) {
  leave_isr();
  answer(0, {records(0, 0, 5, 2), about(1)});
  EXPECT_EQ(replicas[0]->log_end_offset(), 5);
  EXPECT_EQ(replicas[0]->high_watermark(), 2);
  EXPECT_EQ(count(), 1u) << "the fetch that acknowledges them may be due soon";
  run(2ms);
  ASSERT_EQ(count(), 2u);
  EXPECT_EQ(named(1), "") << "the other partition goes on without the one that is being written";
  answer(1, {about(0, 4)});
  EXPECT_EQ(replicas[0]->high_watermark(), 4) << "a higher high watermark counts at once";
  run(10ms);
  EXPECT_EQ(named(count() - 1), "0@5");
}

/// The leader may have answered a long poll before it read the fetch that names the partition again.
TEST_F(FetcherTest, AnswersToEarlierFetchesAreIgnored) {
  leave_isr();
  answer(0, {records(0, 0, 5), about(1)});
  run(12ms);
  ASSERT_EQ(count(), 3u);
  ASSERT_EQ(named(2), "0@5");
  Data truncate = about(0);
  truncate.diverging_epoch = {kEpoch, 2};
  answer(1, {truncate});
  EXPECT_EQ(replicas[0]->log_end_offset(), 5);
  answer(1 + 1, {records(0, 5, 1)});
  EXPECT_EQ(replicas[0]->log_end_offset(), 6);
}

TEST_F(FetcherTest, APartitionWithAnErrorRestsWhileTheOthersGoOn) {
  answer(0, {about(0, 0, ErrorCode::not_leader_or_follower), about(1)});
  ASSERT_EQ(count(), 2u);
  EXPECT_EQ(forgotten(1), std::vector<PartitionId>{0});
  run(5ms);
  EXPECT_EQ(count(), 2u);
  run(6ms);
  ASSERT_EQ(count(), 3u) << "10 ms for the first error";
  EXPECT_EQ(named(2), "0@0");
  answer(2, {about(0, 0, ErrorCode::not_leader_or_follower)});
  run(15ms);
  const size_t before = count();
  run(6ms);
  ASSERT_EQ(count(), before + 1) << "20 ms for the second";
  EXPECT_EQ(named(before), "0@0");
}

TEST_F(FetcherTest, APartitionThatIsNoLongerFollowedIsForgotten) {
  answer(0, {about(0), about(1)});
  fetcher.remove(*replicas[0]);
  run(1ms);
  ASSERT_EQ(count(), 3u);
  EXPECT_EQ(forgotten(2), std::vector<PartitionId>{0});
  EXPECT_EQ(request(2).forgotten_topics_data[0].topic_id, kTopic);
  answer(1, {records(0, 0, 5)});
  EXPECT_EQ(replicas[0]->log_end_offset(), 0);
  // Removed and added in one turn, as with a new leader epoch: named again, not forgotten.
  fetcher.remove(*replicas[1]);
  fetcher.add(*replicas[1]);
  run(1ms);
  EXPECT_EQ(named(count() - 1), "1@0");
  EXPECT_EQ(forgotten(count() - 1), std::vector<PartitionId>{});
}

TEST_F(FetcherTest, ALostSessionIsReplacedAtOnceButNotForever) {
  answer(0, {about(0), about(1)});
  answer(1, {}, 0, ErrorCode::fetch_session_id_not_found);
  ASSERT_EQ(count(), 3u);
  EXPECT_EQ(named(2), "0@0 1@0");
  EXPECT_EQ(request(2).session_epoch, 0);
  EXPECT_EQ(request(2).session_id, 7) << "the leader may close it";
  answer(2, {}, 0, ErrorCode::fetch_session_id_not_found);
  EXPECT_EQ(count(), 3u) << "the second time in a row there is a pause";
  run(21ms);
  ASSERT_EQ(count(), 4u);
  answer(3, {about(0), about(1)}, 8);
  ASSERT_EQ(count(), 5u);
  EXPECT_EQ(request(4).session_id, 8);
  EXPECT_EQ(request(4).session_epoch, 1);
  answer(4, {}, 0, ErrorCode::invalid_fetch_session_epoch);
  EXPECT_EQ(count(), 6u) << "after a success the next one is the first again";
}

TEST_F(FetcherTest, WithoutAConnectionThePausesGrow) {
  size_t asked = 1;
  for (Duration pause : {20ms, 40ms, 80ms, 160ms, 320ms, 500ms, 500ms}) {
    fail(asked - 1);
    run(pause - 1ms);
    EXPECT_EQ(count(), asked) << pause / 1ms;
    run(2ms);
    ASSERT_EQ(count(), ++asked) << pause / 1ms;
    EXPECT_EQ(named(asked - 1), "0@0 1@0");
  }
}

TEST_F(FetcherTest, OnlySomeFetchesAreOpenAtOnce) {
  fetcher.add(*replicas[0]);
  run(1ms);
  EXPECT_EQ(count(), 1u) << "only one before there is a session";
  answer(0, {about(0), about(1)});
  for (int i = 0; i < 6; ++i) {
    fetcher.remove(*replicas[0]);
    fetcher.add(*replicas[0]);
    run(1ms);
  }
  EXPECT_EQ(fetcher.in_flight(), 4u);
  EXPECT_EQ(count(), 5u);
}

TEST_F(FetcherTest, TheOthersGoOnWhenAPartitionLeavesWhileItIsWritten) {
  leave_isr();
  answer(0, {records(0, 0, 5), about(1)});
  fetcher.remove(*replicas[0]);
  run(2ms);
  ASSERT_EQ(count(), 2u);
  answer(1, {});
  run(2ms);
  EXPECT_EQ(count(), 3u) << "the next long poll";
}

/// What is answered after the session ended belongs to the old one.
TEST_F(FetcherTest, AnswersOfAnEarlierSessionAreIgnored) {
  answer(0, {about(0), about(1)});
  fetcher.remove(*replicas[1]);
  run(1ms);
  ASSERT_EQ(count(), 3u) << "two are open";
  fail(1);
  run(21ms);
  ASSERT_EQ(count(), 4u);
  answer(2, {records(0, 0, 5)});
  EXPECT_EQ(replicas[0]->log_end_offset(), 0);
  EXPECT_EQ(count(), 4u) << "there is no session to continue";
  answer(3, {records(0, 0, 5)}, 9);
  EXPECT_EQ(replicas[0]->log_end_offset(), 5);
}

TEST_F(FetcherTest, WithoutASessionEveryFetchIsAFullOneAfterAPause) {
  answer(0, {about(0), about(1)}, 0);
  run(4ms);
  EXPECT_EQ(count(), 1u);
  run(2ms);
  ASSERT_EQ(count(), 2u);
  EXPECT_EQ(named(1), "0@0 1@0");
  EXPECT_EQ(request(1).session_epoch, 0);
}

/// A client's DeleteRecords request waits for it.
TEST_F(FetcherTest, TheLeaderIsToldWhenDeletedRecordsAreGone) {
  answer(0, {records(0, 0, 5, 5), about(1)});
  run(12ms);
  const size_t last = count() - 1;
  ASSERT_EQ(named(last), "0@5");
  Data deleted = about(0, 5);
  deleted.log_start_offset = 5;
  answer(last, {deleted});
  EXPECT_EQ(replicas[0]->log_start_offset(), 5);
  const auto start_in = [&](size_t i) { return request(i).topics.at(0).partitions.at(0).log_start_offset; };
  EXPECT_EQ(start_in(last), 0);
  EXPECT_EQ(count(), last + 1) << "not durable yet";
  run(12ms);
  ASSERT_EQ(named(count() - 1), "0@5");
  EXPECT_EQ(start_in(count() - 1), 5);
}

TEST_F(FetcherTest, AThrottleDoesNotDelayTheNewsOfAnEmptiedLog) {
  answer(0, {records(0, 0, 5)});
  run(20ms);
  const auto last = [this] { return count() - 1; };
  size_t answered = 1;
  const auto answer_all = [&](const Data& data) {
    for (const size_t end = count(); answered < end;) answer(answered++, {data});
  };
  ASSERT_EQ(named(last()), "0@5");
  leave_isr();
  TopicSettings settings;
  settings.follower_throttled = *ThrottledReplicas::parse({"*"}, kSelf);
  replicas[0]->configure(settings);
  env.follower_throttle.set_rate(1);
  env.follower_throttle.spend(1000, world->now());

  ASSERT_TRUE(replicas[0]->start_again().ok());
  fetcher.add(*replicas[0]);
  run(20ms);
  EXPECT_EQ(named(last()), "0@0");
  answer_all(about(0, kNoOffset, ErrorCode::kafka_storage_error));
  run(1s);
  EXPECT_EQ(named(last()), "0@0") << "after an error the leader may not know it yet";
  answer_all(records(0, 0, 2));
  run(1s);
  EXPECT_EQ(forgotten(last()), std::vector<PartitionId>{0}) << "the copy itself is throttled";
}

}  // namespace weir::replication
