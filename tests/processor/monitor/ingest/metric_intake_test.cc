#include "processor/monitor/ingest/metric_intake.h"

#include <optional>

#include "processor/monitor/ingest/protobuf_message.h"
#include "tests/processor/monitor/host/monitor_world.h"

namespace weir::processor::monitor {
namespace {

using Format = MetricPush::Format;
using M = processor::ProtobufMessage;

struct MetricIntakeTest : ::testing::Test {
  Result<size_t> push(MetricPush metrics) {
    std::optional<Result<size_t>> result;
    intake.push(std::move(metrics), [&](Result<size_t> r) { result = std::move(r); });
    EXPECT_TRUE(w.nodes.world.run_until([&] { return result.has_value(); }));
    return *result;
  }
  MonitorWorld w;
  service::Node& node = *w.local;
  MetricWriter writer{node, node.runtime, "metrics"};
  MetricIntake intake{node, node.runtime, writer};
};

TEST_F(MetricIntakeTest, MetricsBecomeSeries) {
  auto written = push({Format::json, "", R"([{"name":"a","value":1},{"name":"b","value":2}])"});
  ASSERT_TRUE(written) << written.error().message();
  EXPECT_EQ(*written, 2u);
  EXPECT_TRUE(w.wait_for("a", {1}));
  EXPECT_TRUE(w.wait_for("b", {2}));
}

TEST_F(MetricIntakeTest, SeriesStayInTheirPartition) {
  ASSERT_EQ(w.nodes.create("metrics", 3), 0);
  for (int round = 0; round < 3; ++round) {
    std::string body;
    for (int i = 0; i < 30; ++i)
      body += "{\"name\":\"m\",\"i\":\"" + std::to_string(i) + "\",\"value\":" + std::to_string(round) + "}\n";
    ASSERT_EQ(*push({Format::json, "", body}), 30u);
  }
  for (PartitionId p = 0; p < 3; ++p) {
    const Offset end = w.local->services().replicas.find({"metrics", p})->high_watermark();
    EXPECT_GT(end, 0);
    EXPECT_EQ(end % 3, 0) << "each series has a record of each round";
  }
}

TEST_F(MetricIntakeTest, BodiesAreDecompressedWithinLimits) {
  const std::string body = M().message(1, M().message(1, M().bytes(1, "__name__").bytes(2, "up"))
                                              .message(2, M().real(1, 1).number(
                                                              2, static_cast<uint64_t>(w.nodes.node_wall_now()))))
                               .text();
  const Buffer snappy = *wire::compress(wire::Compression::snappy, as_bytes(body));
  EXPECT_EQ(*push({Format::remote_write, "snappy", std::string(as_string(snappy.bytes()))}), 1u);
  EXPECT_TRUE(w.wait_for("up", {1}));

  const Buffer bomb = *wire::compress(wire::Compression::gzip, as_bytes(std::string(100 << 20, ' ')));
  ASSERT_LT(bomb.size(), 1u << 20);
  EXPECT_EQ(push({Format::json, "gzip", std::string(as_string(bomb.bytes()))}).code(), ErrorCode::message_too_large);
  EXPECT_EQ(push({Format::remote_write, "snappy", "hello"}).code(), ErrorCode::malformed);
  EXPECT_EQ(push({Format::json, "br", "hello"}).code(), ErrorCode::invalid_request);
}

TEST_F(MetricIntakeTest, WhatIsRefusedKeepsNothingElseOut) {
  const std::string longer(5000, 'x');
  auto result = push({Format::json, "", R"([{"name":"a","value":1},{"name":"b","value":2,"l":")" + longer + "\"}]"});
  ASSERT_FALSE(result);
  EXPECT_EQ(result.code(), ErrorCode::invalid_request);
  EXPECT_NE(result.error().detail.find("1 of 2 samples"), std::string::npos) << result.error().detail;
  EXPECT_TRUE(w.wait_for("a", {1}));
  EXPECT_EQ(push({Format::json, "", "{\"name\":\"a\"}"}).code(), ErrorCode::malformed);
  const auto ahead = push({Format::json, "", R"({"name":"a","value":2,"timestamp":"2999-01-01T00:00:00Z"})"});
  ASSERT_FALSE(ahead);
  EXPECT_NE(ahead.error().detail.find("ahead of this node's clock"), std::string::npos) << ahead.error().detail;
}

TEST_F(MetricIntakeTest, LargePushesBecomeBatchesOfModestSize) {
  std::string body;
  for (int i = 0; i < 20'000; ++i) body += "{\"name\":\"m\",\"i\":\"" + std::to_string(i) + "\",\"value\":1}\n";
  ASSERT_EQ(*push({Format::json, "", body}), 20'000u);
  replication::Partition* partition = w.local->services().replicas.find({"metrics", 0});
  EXPECT_EQ(partition->high_watermark(), 20'000);
  size_t batches = 0;
  partition->read(0, 64 << 20, true, replication::Isolation::read_uncommitted, [&](Result<log::ReadResult> read) {
    for (const Buffer& b : read->batches) {
      wire::BatchIterator iterator(b);
      while (iterator.next()) ++batches;
    }
  });
  ASSERT_TRUE(w.nodes.world.run_until([&] { return batches > 0; }));
  EXPECT_GT(batches, 1u);
}

}  // namespace
}  // namespace weir::processor::monitor
