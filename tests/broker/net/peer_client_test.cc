#include "broker/net/peer_client.h"

#include "base/wire/messages/fetch.h"
#include "tests/broker/node_world.h"
#include "tests/sim/sim_net.h"

namespace weir::broker {
namespace {

/// A client whose link to a node carries 200 kB a second, and whose requests allow 2 s of silence.
struct ThinLink : testing::Test {
  ThinLink() {
    EXPECT_EQ(w.create("t"), 0);
    client.set_endpoint(1, {sim::SimCluster::host(0), sim::SimCluster::kPort});
    client.on_arriving(replication::Lane::read, [this](BrokerId) { ++signs_of_life; });
    w.world.network().link(0, machine.index()).rate = w.world.network().link(machine.index(), 0).rate = {200'000};
  }
  ~ThinLink() override { machine.kill(); }

  Buffer large_batch() {
    wire::RecordBatchBuilder batch;
    const std::vector<uint8_t> value(1'000'000);
    batch.append(w.node().services().runtime.wall_now(), std::nullopt, ConstBytes(value));
    return batch.build();
  }
  template <class Request>
  void send(const Request& request, int16_t version, replication::Lane lane = replication::Lane::read) {
    client.send(
        1, lane, Request::kApiKey, version,
        [&](int32_t correlation) { return wire::encode_request(request, version, correlation, "test"); }, 2s,
        [this](Result<Buffer> body) { outcomes.push_back(std::move(body)); });
  }
  void fetch() { send(wire::FetchRequest{.topics = {{.topic = "t", .partitions = {{.partition_max_bytes = 1}}}}}, 12); }
  ErrorCode await() {
    EXPECT_TRUE(w.world.run_until([&] { return !outcomes.empty(); }));
    return outcomes.at(0).code();
  }

  NodeWorld w;
  sim::SimNode& machine = w.world.add_node("far");
  io::Runtime& runtime = machine.start_shard();
  PeerClient client{runtime};
  std::vector<Result<Buffer>> outcomes;
  int signs_of_life = 0;
};

TEST_F(ThinLink, AResponseMayTakeAnyTimeWhileItArrives) {
  ASSERT_EQ(w.produce("t", large_batch()).error_code, 0);
  fetch();
  ASSERT_EQ(await(), ErrorCode::none);
  EXPECT_GT(outcomes[0]->size(), 1'000'000U);
  EXPECT_GE(signs_of_life, 10);
  EXPECT_EQ(client.request_bytes(1, replication::Lane::read, 10 << 20), int32_t{flow::kWindowMin});
}

TEST_F(ThinLink, AllLanesShareTheWindowThatTheLinkHasShown) {
  using replication::Lane;
  w.world.network().link(0, machine.index()).rate = {10'000'000};
  ASSERT_EQ(w.produce("t", large_batch()).error_code, 0);
  for (int i = 0; i < 12; ++i) fetch();
  ASSERT_TRUE(w.world.run_until([&] { return outcomes.size() == 9; }));
  EXPECT_NEAR(static_cast<double>(client.link(1).figures().bytes_per_second), 10e6, 1e6);
  const auto window = static_cast<int32_t>(client.link(1).window());
  EXPECT_EQ(client.request_bytes(1, Lane::fetch, INT32_MAX), window / 4);
  EXPECT_EQ(client.request_bytes(1, Lane::fetch, 1000), 1000);
  EXPECT_EQ(client.request_bytes(2, Lane::fetch, INT32_MAX), int32_t{flow::kWindowMin}) << "another node's link";
}

TEST_F(ThinLink, SoMayARequestWhileItIsSent) {
  w.world.network().link(machine.index(), 0).rate = {300'000};
  send(
      wire::ProduceRequest{.acks = 1, .timeout_ms = 1000, .topic_data = {{"t", {}, {{0, BufferChain{large_batch()}}}}}},
      9);
  EXPECT_EQ(await(), ErrorCode::none);
}

TEST_F(ThinLink, SilenceWithinAResponseIsAFailure) {
  ASSERT_EQ(w.produce("t", large_batch()).error_code, 0);
  fetch();
  w.world.run_for(3s);
  w.world.network().cut(0, machine.index());
  const MonoTime cut_at = w.world.now();
  EXPECT_EQ(await(), ErrorCode::request_timed_out);
  EXPECT_LE(w.world.now() - cut_at, 2s);
}

TEST_F(ThinLink, AResponseThatBrokeOffDoesNotKeepTheLinkBusy) {
  ASSERT_EQ(w.produce("t", large_batch()).error_code, 0);
  fetch();
  w.world.run_for(3s);
  ASSERT_TRUE(client.link(1).is_saturated(runtime.now()));
  w.world.network().cut(0, machine.index());
  ASSERT_EQ(await(), ErrorCode::request_timed_out);
  w.world.network().heal_all();
  for (int i = 0; i < 50; ++i) {
    send(wire::FetchRequest{}, 12, replication::Lane::view);
    w.world.run_for(flow::kKeptFor / 10);
  }
  ASSERT_EQ(outcomes.back().code(), ErrorCode::none);
  EXPECT_FALSE(client.link(1).is_saturated(runtime.now())) << "a follower would be paced at the rate of a trickle";
}

TEST_F(ThinLink, FurtherRequestsToAFrozenNodeDoNotKeepTheFirstAlive) {
  fetch();
  ASSERT_EQ(await(), ErrorCode::none);
  outcomes.clear();
  w.cluster.machine(0).pause();
  for (int i = 0; i < 5; ++i) {
    fetch();
    w.world.run_for(500ms);
  }
  ASSERT_FALSE(outcomes.empty());
  EXPECT_EQ(outcomes[0].code(), ErrorCode::request_timed_out);
  w.cluster.machine(0).resume();
}

}  // namespace
}  // namespace weir::broker
