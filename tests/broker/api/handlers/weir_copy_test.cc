#include "base/cluster/era.h"
#include "broker/api/handlers.h"
#include "replication/call.h"
#include "tests/broker/group_client.h"
#include "tests/log/log_test_util.h"

namespace weir::broker {
namespace {

/// A cluster with a copy `t` of one partition, on all nodes.
struct CopyWorld : NodeWorld {
  using Topics = wire::WeirCopyTopicsRequest;
  using Step = wire::WeirCopyRecordsRequest::Partition;

  explicit CopyWorld(int nodes = 1, std::vector<Topics::Setting> settings = {}, const char* first_mark = "mirror:m")
      : NodeWorld({{"offsets.retention.minutes", "1"},
                   {"auto.leader.rebalance.enable", "false"},
                   {"offsets.retention.check.interval.ms", "1000"},

                   {"log.cleaner.backoff.ms", "1000"},
                   {"log.retention.check.interval.ms", "1000"}},
                  nodes),
        mark(first_mark) {
    world.run_for(1s);
    change({Topics::kBegin, mark, {{"t", {}, 1, static_cast<int16_t>(nodes), std::move(settings)}}});
  }
  void change(const Topics& request) {
    EXPECT_EQ(call<wire::WeirCopyTopicsResponse>(request, 0).error_message, "");
    find_leader();
  }
  void release(ProducerId highest = kNoProducerId) { change({Topics::kRelease, mark, {{"t"}}, highest}); }
  void find_leader() {
    world.run_for(3s);
    for (int i = 0; i < cluster.size(); ++i)
      if (cluster.up(i) && on(i).leads()) target = i + 1;
  }
  void revive() {
    cluster.start_all();
    world.run_for(3s);
    find_leader();
  }
  replication::Partition& on(int index) { return *cluster.node(index)->services().replicas.find({"t", 0}); }
  replication::Partition& led() { return on(target - 1); }
  ErrorCode write(Step step) {
    step.topic = "t";
    const auto response = call<wire::WeirCopyRecordsResponse>(wire::WeirCopyRecordsRequest{mark, {step}}, 0);
    return static_cast<ErrorCode>(response.partitions.at(0).error_code);
  }
  ErrorCode copy(BufferChain batches) {
    return write({.expected_end = led().log_end_offset(), .batches = std::move(batches)});
  }
  std::string content(int index) {
    std::string all;
    for (Offset at = led().log_start_offset(); at < on(index).log_end_offset();) {
      std::optional<Result<log::ReadResult>> read;
      on(index).log().read({std::max(at, on(index).log_start_offset())},
                           [&](Result<log::ReadResult> r) { read = std::move(r); });
      world.run_until([&] { return read.has_value(); });
      if (!*read || (*read)->next_offset <= at) return "unreadable at " + std::to_string(at);
      all += as_string(flatten((*read)->batches).bytes());
      at = (*read)->next_offset;
    }
    return all;
  }
  int16_t abort(ProducerId id) {
    const wire::WriteTxnMarkersRequest request{{{id, 0, false, {{"t", {0}}}}}};
    return call<wire::WriteTxnMarkersResponse>(request, 1).markers.at(0).topics.at(0).partitions.at(0).error_code;
  }
  ErrorCode copy_offset(Offset offset) {
    const wire::WeirCopyOffsetsRequest request{mark, "g", {{"t", 0, offset}}};
    return static_cast<ErrorCode>(call<wire::WeirCopyOffsetsResponse>(request, 0).outcomes.at(0));
  }

  std::string mark;
};

Buffer with_byte(const Buffer& batch, size_t at, uint8_t value) {
  Buffer changed = Buffer::copy_of(batch);
  changed.data()[at] = value;
  store_be(changed.data() + wire::batch_layout::kCrc, log::batch_crc(log::BatchHeader(changed.data())));
  return changed;
}

Buffer open_txn_at(Offset offset, ProducerId id) {
  return log::make_batch({.producer_id = id, .sequence = 0, .transactional = true}, offset);
}

TEST(Copies, KeepBatchesVerbatimWhateverTheTopicAsksOfProducers) {
  CopyWorld w(3, {{"max.message.bytes", "100"},
                  {"segment.bytes", "1048576"},
                  {"compression.type", "gzip"},
                  {"message.timestamp.type", "LogAppendTime"}});
  wire::RecordBatchBuilder emptied_marker(
      {.base_offset = 40, .producer_id = 4, .transactional = true, .control = true});
  emptied_marker.extend_to(40);
  BufferChain batches{log::make_batch({.records = 3, .producer_id = 4, .producer_epoch = 9, .sequence = 70}, 5, 17),
                      log::make_batch({.producer_id = 4, .sequence = 3, .value_size = 1'100'000}, 20),
                      // with a delete horizon
                      with_byte(log::make_batch({}, 30), wire::batch_layout::kAttributes + 1, 0x40),
                      emptied_marker.build()};
  ASSERT_EQ(w.copy(batches), ErrorCode::none);
  EXPECT_EQ(w.led().last_stable_offset(), 41);
  for (Buffer& batch : batches) wire::set_leader_epoch(batch.mutable_bytes(), 0);
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(w.content(i) == as_string(flatten(batches).bytes())) << i;
}

TEST(Copies, RefuseBytesThatDoNotFit) {
  CopyWorld w;
  const Buffer good = log::make_batch({.records = 3}, 10);
  Buffer damaged = Buffer::copy_of(good);
  damaged.data()[70] ^= 1;
  EXPECT_EQ(w.copy({damaged}), ErrorCode::corrupt_message);
  EXPECT_EQ(w.copy({good.slice(0, 70)}), ErrorCode::corrupt_message);
  EXPECT_EQ(w.copy({with_byte(good, wire::batch_layout::kMagic, 1)}), ErrorCode::unsupported_for_message_format);
  EXPECT_EQ(w.copy({log::make_batch({}, INT64_MAX - 1)}), ErrorCode::corrupt_message);
  EXPECT_EQ(w.copy({good, log::make_batch({}, 12)}), ErrorCode::offset_out_of_range);
  EXPECT_EQ(w.write({.expected_end = 10, .batches = {{good}}}), ErrorCode::offset_out_of_range);
  w.mark = "mirror:other";
  EXPECT_EQ(w.copy({good}), ErrorCode::policy_violation);
  EXPECT_EQ(w.led().log_end_offset(), 0);
}

TEST(Copies, SurviveAnyBytesWithARightCrc) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    CopyWorld w(1, {{"cleanup.policy", "compact"}, {"segment.ms", "1000"}});
    SplitMix64 random(seed + 4 * GTEST_FLAG_GET(random_seed));
    for (int i = 0; i < 100; ++i) {
      Buffer batch = i % 3 == 0
                         ? log::make_marker(1, 0, i % 2 == 0)
                         : log::make_batch({.records = 2, .producer_id = 1, .transactional = true, .value_size = 1});
      wire::set_base_offset(batch.mutable_bytes(), w.led().log_end_offset());
      const size_t from = wire::batch_layout::kAttributes;
      w.copy({with_byte(batch, from + random.below(batch.size() - from), static_cast<uint8_t>(random.next()))});
    }
    w.release();
    w.world.run_for(10s);
    w.restart();
    EXPECT_FALSE(w.content(0).starts_with("unreadable")) << seed;
    EXPECT_FALSE(w.led().log().damaged());
    EXPECT_EQ(w.led().last_stable_offset(), w.led().log_end_offset());
  }
}

TEST(Copies, HaveGapsOfAnySizeOnAllReplicas) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    CopyWorld w(3, {{"segment.ms", "2000"}});
    SplitMix64 random(seed + 4 * GTEST_FLAG_GET(random_seed));
    for (int i = 0; i < 12; ++i) {
      constexpr Offset kGaps[] = {Offset{1} << 40, 1, 1000, INT32_MAX / 2, INT32_MAX};
      const bool fails = random.below(3) == 0;
      if (fails) w.cluster.kill(static_cast<int>(random.below(3)));
      if (fails || random.below(2) == 0) w.find_leader();
      const Offset end = w.led().log_end_offset(), next = end + kGaps[i == 0 ? 0 : random.below(5)];
      CopyWorld::Step step{.expected_end = end, .skip_to = next};
      if (random.below(2) == 0) step.batches = {log::make_batch({.records = 3}, next)};
      if (random.below(3) == 0) step.start = random.below(2) == 0 ? next + 1 : (end + next) / 2;
      ASSERT_EQ(w.write(step), ErrorCode::none) << i;
      ASSERT_EQ(w.led().high_watermark(), step.batches ? next + 3 : next);
      if (fails) w.revive();
    }
    const std::string before = w.content(w.target - 1);
    ASSERT_FALSE(before.starts_with("unreadable")) << before;
    for (int i = 0; i < 3; ++i) w.cluster.kill(i);
    w.revive();
    for (int i = 0; i < 3; ++i) {
      EXPECT_TRUE(w.content(i) == before) << i;
      EXPECT_FALSE(w.on(i).log().damaged());
    }
  }
}

TEST(Copies, RefuseOtherWritesUntilTheRelease) {
  CopyWorld w;
  w.copy({open_txn_at(0, 7)});
  const auto refused = w.produce("t", log::make_batch({}));
  EXPECT_EQ(refused.error_code, number(ErrorCode::policy_violation));
  EXPECT_NE(refused.error_message->find("`weir mirror cutover m`"), std::string::npos);
  for (const auto origin : {log::PartitionLog::Origin::client, log::PartitionLog::Origin::coordinator}) {  // services
    ErrorCode code = ErrorCode::none;
    w.led().produce(log::make_batch({}), -1, 1s, origin, [&](const auto& r) { code = r.code(); });
    ASSERT_EQ(code, ErrorCode::policy_violation);
  }
  const wire::DeleteRecordsRequest deletion{{{"t", {{0, 1}}}}};
  EXPECT_EQ(w.call<wire::DeleteRecordsResponse>(deletion, 2).topics.at(0).partitions.at(0).error_code,
            refused.error_code);
  EXPECT_EQ(w.abort(7), refused.error_code);
  w.client_id = replication::kPeerClientId;
  EXPECT_EQ(w.abort(7), 0) << "a coordinator would try for ever";
  EXPECT_EQ(w.led().log_end_offset(), 1);
  const wire::DescribeConfigsRequest describe{{{2, "t", {{"weir.copy"}}}}};
  EXPECT_TRUE(w.call<wire::DescribeConfigsResponse>(describe, 4).results.at(0).configs.at(0).read_only);

  w.release();
  EXPECT_TRUE(w.call<wire::DescribeConfigsResponse>(describe, 4).results.at(0).configs.empty());
  EXPECT_EQ(w.copy({log::make_batch({}, 5)}), ErrorCode::policy_violation);
  EXPECT_EQ(w.produce("t"), 0);

  w.led().produce(open_txn_at(0, 8), 0, 1s, log::PartitionLog::Origin::coordinator, [](const auto&) {});
  w.change({CopyWorld::Topics::kMark, "back:m", {{"t"}}});
  EXPECT_EQ(w.produce("t"), refused.error_code);
  EXPECT_EQ(w.abort(8), 0);
  EXPECT_EQ(w.led().last_stable_offset(), 5);
}

TEST(Copies, LeaveNoTransactionOpen) {
  CopyWorld w;
  ASSERT_EQ(w.write({.batches = {{open_txn_at(0, 9), open_txn_at(1, 8)}}, .end_transactions = true, .commit = {9}}),
            ErrorCode::none);
  EXPECT_EQ(w.led().last_stable_offset(), 4);
  w.copy({open_txn_at(4, 7)});  // by a leader that has not learned of the release
  w.release();
  EXPECT_EQ(w.led().last_stable_offset(), 6);
  const auto aborted = w.led().log().aborted_txns(0, 6);
  ASSERT_EQ(aborted.size(), 2u);
  EXPECT_EQ(aborted[0].producer_id, 8);
  EXPECT_EQ(aborted[1].producer_id, 7);
}

TEST(Copies, RetentionWaitsForTheReleaseAndOnlyMirrorsAreCompacted) {
  for (const char* mark : {"mirror:m", "restore:r"}) {
    CopyWorld w(1, {{"cleanup.policy", "compact,delete"}, {"segment.ms", "1000"}, {"retention.ms", "1000"}}, mark);
    w.copy({log::make_batch({.timestamp = 5}, 0), log::make_batch({.timestamp = 5}, 1)});
    w.world.run_for(40s);
    EXPECT_EQ(w.content(0).size(), log::make_batch({}).size() * (w.mark == "mirror:m" ? 1 : 2)) << mark;
    w.release();
    w.world.run_for(5s);
    EXPECT_EQ(w.led().log_start_offset(), 2);
  }
}

TEST(Copies, ProducersOfBothClustersDoNotCollide) {
  CopyWorld w(3, {{"segment.ms", "2000"}, {"retention.ms", "-1"}});
  const auto new_id = [&] {
    return w.call<wire::InitProducerIdResponse>(wire::InitProducerIdRequest{std::nullopt}, 4).producer_id;
  };
  const log::BatchSpec first{.timestamp = 5, .producer_id = new_id(), .sequence = 0};
  w.copy({log::make_batch(first), log::make_batch({.producer_id = 500, .producer_epoch = 9}, 1)});
  w.release(500);
  EXPECT_GT(new_id(), 500);
  for (int round = 0; round < 4; ++round) {
    w.cluster.kill(w.target - 1);
    w.find_leader();
    EXPECT_EQ(w.produce("t", log::make_batch(first)).base_offset, 2) << "no duplicate at first, and then always";
    w.revive();
    for (int i = 0; i < 3; ++i) EXPECT_EQ(w.on(i).log().active_producers().size(), 1u);
  }
}

TEST(Copies, AnEpochOfTheSourceEndsAtTheRelease) {
  CopyWorld w(1, {{"retention.ms", "-1"}});
  w.copy({log::make_batch({}, 4)});
  w.restart();
  w.copy({log::make_batch({}, 9)});
  w.release();
  w.produce("t");
  for (const bool deleted : {false, true}) {
    if (deleted) w.call<wire::DeleteRecordsResponse>(wire::DeleteRecordsRequest{{{"t", {{0, 10}}}}}, 2);
    for (const LeaderEpoch epoch : {0, 77, kEraEpochs}) {
      const wire::OffsetForLeaderEpochRequest request{-1, {{"t", {{0, -1, epoch}}}}};
      const auto end = w.call<wire::OffsetForLeaderEpochResponse>(request, 4).topics.at(0).partitions.at(0);
      EXPECT_EQ(end.leader_epoch, epoch);
      EXPECT_EQ(end.end_offset, epoch == kEraEpochs ? 11 : 10);
      wire::FetchRequest fetch;
      fetch.topics.push_back(
          {"t", {}, {{.fetch_offset = 10, .last_fetched_epoch = epoch, .partition_max_bytes = 1000}}});
      EXPECT_GT(chain_size(w.call<wire::FetchResponse>(fetch, 12).responses.at(0).partitions.at(0).records.value()),
                0u);
    }
  }
}

TEST(CopiedOffsets, FollowTheSourceButNeverSetBackAReaderHere) {
  CopyWorld w;
  GroupClient groups(w);
  const auto after_copying = [&](Offset offset) {
    EXPECT_EQ(w.copy_offset(offset), ErrorCode::none);
    return groups.committed("g", {"t", 0});
  };
  EXPECT_EQ(after_copying(9), 9);
  w.restart();
  groups.find();
  auto member = groups.join("g", {"other"});
  EXPECT_EQ(after_copying(4), 4);
  EXPECT_EQ(after_copying(-1), -1);
  groups.leave(member);
  member = groups.join("g", {"t"});
  groups.commit("g", {"t", 0}, 20, member.generation, member.id);
  EXPECT_EQ(after_copying(30), 20);
  groups.leave(member);
  EXPECT_EQ(after_copying(10), 20);
  EXPECT_EQ(after_copying(-1), 20);
  EXPECT_EQ(after_copying(30), 30);
}

TEST(CopiedOffsets, AreFencedAndBeginToExpireAtTheRelease) {
  CopyWorld w;
  GroupClient groups(w);
  w.copy_offset(9);
  w.world.run_for(100s);
  w.release();
  EXPECT_EQ(w.copy_offset(3), ErrorCode::policy_violation);
  w.world.run_for(30s);
  EXPECT_EQ(groups.committed("g", {"t", 0}), 9);
  w.world.run_for(40s);
  EXPECT_EQ(groups.committed("g", {"t", 0}), -1);
}

}  // namespace
}  // namespace weir::broker
