// Real nodes with two network threads each. tools/sanitize runs this with ThreadSanitizer.
#include <gtest/gtest.h>

#include <deque>
#include <tuple>

#include "base/util/flatten.h"
#include "base/util/rng.h"
#include "tests/base/tls/test_ca.h"
#include "tests/broker/real/real_cluster.h"

namespace weir::broker {
namespace {

class NodesWithNetworkThreads : public testing::TestWithParam<std::tuple<io::IoChoice, bool>> {
 protected:
  static bool encrypted() { return std::get<bool>(GetParam()); }
  PeerClient& connect() {
    PeerClient& client = clients_.emplace_back(cluster_.loop());
    client.set_endpoint(1, {RealCluster::host(1), RealCluster::kPort});
    if (!encrypted()) return client;
    const PeerWay way{.listener = "CLIENT", .tls = tls::Context::load(settings_, tls::Context::Side::client).value()};
    client.set_security([way](BrokerId, const io::Endpoint&) { return std::vector{way}; });
    return client;
  }
  std::string read(PeerClient& client, Offset offset) {
    const auto response = cluster_.call<wire::FetchResponse>(client, RealCluster::fetch_request(offset), 12);
    const Buffer bytes = flatten(response.responses.at(0).partitions.at(0).records.value_or(BufferChain()));
    auto records = wire::RecordIterator::open(wire::RecordBatchView::parse(bytes).value(), SIZE_MAX).value();
    const auto record = records.next();
    return record && record->value ? std::string(as_string(*record->value)) : "";
  }

  const config::Values settings_ = encrypted()
                                       ? tls::TestCa().settings_of("node", {RealCluster::host(1), RealCluster::host(2)})
                                       : config::Values();
  RealCluster cluster_{{.nodes = 2,
                        .network_threads = 2,
                        .io = std::get<io::IoChoice>(GetParam()),
                        .protocol = encrypted() ? "SSL" : "PLAINTEXT",
                        .settings = settings_}};
  std::deque<PeerClient> clients_;
};

TEST_P(NodesWithNetworkThreads, KeepTheOrderOfEachConnectionWhileOthersBreak) {
  constexpr int kClients = 4, kRequests = 40;
  cluster_.create_topic(connect());
  SplitMix64 random(1);
  std::map<Offset, std::string> acknowledged;
  std::vector<Offset> last(kClients, kNoOffset);
  int open = kClients * kRequests;
  for (Offset& own_last : last) {
    PeerClient& client = connect();
    for (int i = 0; i < kRequests; ++i) {
      const std::string value = std::to_string(random.next()) + std::string(random.below(2 << random.below(19)), 'x');
      RealCluster::send<wire::ProduceResponse>(
          client, RealCluster::produce_request(value), 12, [&, value](const Result<wire::ProduceResponse>& response) {
            --open;
            ASSERT_TRUE(response.ok()) << response.error().message();
            const auto& outcome = response->responses.at(0).partition_responses.at(0);
            ASSERT_EQ(outcome.error_code, 0);
            EXPECT_GT(outcome.base_offset, std::exchange(own_last, outcome.base_offset));
            acknowledged[outcome.base_offset] = value;
          });
    }
  }
  // These close at any moment: in their handshake, with a request under way, or while its response is being sent.
  for (int i = 0; i < 20; ++i) {
    PeerClient& leaving = connect();
    RealCluster::send<wire::FetchResponse>(leaving, RealCluster::fetch_request(0), 12, [](const auto&) {});
    cluster_.run_until([turns = std::make_shared<uint64_t>(random.below(12))] { return (*turns)-- == 0; });
    leaving.close();
  }
  cluster_.run_until([&] { return open == 0; });

  ASSERT_EQ(acknowledged.size(), size_t{kClients} * kRequests);
  // On a busy machine the follower may fall silent for a second. It then leaves the ISR, and catches up afterwards.
  if (cluster_.node(1).services().image().partition({RealCluster::kTopic, 0})->partition_epoch > 0)
    cluster_.run_until([&] { return cluster_.replica(2)->log_end_offset() >= kClients * kRequests; });
  EXPECT_EQ(cluster_.replica(2)->log_end_offset(), kClients * kRequests);
  for (const auto& [offset, value] : acknowledged) ASSERT_EQ(read(clients_.front(), offset), value) << offset;
}

TEST_P(NodesWithNetworkThreads, RefuseALongBatchWithAWrongCrc) {
  PeerClient& client = connect();
  cluster_.create_topic(client);
  auto request = RealCluster::produce_request(std::string(100'000, 'x'));
  const auto produce = [&] {
    const auto response = cluster_.call<wire::ProduceResponse>(client, request, 12);
    return static_cast<ErrorCode>(response.responses.at(0).partition_responses.at(0).error_code);
  };
  EXPECT_EQ(produce(), ErrorCode::none);
  request.topic_data[0].partition_data[0].records.value().front().data()[50'000] ^= 1;
  EXPECT_EQ(produce(), ErrorCode::corrupt_message);
  EXPECT_EQ(cluster_.replica(1)->log_end_offset(), 1);
}

INSTANTIATE_TEST_SUITE_P(All, NodesWithNetworkThreads,
                         testing::Combine(testing::Values(io::IoChoice::auto_, io::IoChoice::posix), testing::Bool()),
                         [](const auto& info) {
                           const bool posix = std::get<io::IoChoice>(info.param) == io::IoChoice::posix;
                           return std::string(posix ? "posix" : "best") + (std::get<bool>(info.param) ? "_tls" : "");
                         });

}  // namespace
}  // namespace weir::broker
