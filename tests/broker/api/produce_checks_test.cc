#include "base/wire/messages/list_offsets.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

/// 500 records that gzip hardly shrinks: far more than the event loop checks by itself.
Buffer heavy_batch(NodeWorld& w, int keyless = -1) {
  SplitMix64 random(7);
  wire::RecordBatchBuilder batch({.compression = wire::Compression::gzip});
  for (int i = 0; i < 500; ++i) {
    const std::string text = std::to_string(random.next()) + std::to_string(random.next());
    batch.append(w.node_wall_now(), i == keyless ? std::nullopt : std::optional(as_bytes(text)), as_bytes(text));
  }
  return batch.build();
}

wire::ProduceRequest request_with(Buffer batch) {
  wire::ProduceRequest request{.acks = 1, .timeout_ms = 5000};
  request.topic_data.push_back({"t", {}, {{0, BufferChain{std::move(batch)}}}});
  return request;
}

TEST(ProduceChecks, RequestsOfAConnectionTakeEffectInOrder) {
  NodeWorld w;
  w.create("t", 1, {{"weir.flush", "os"}});  // so that the high watermark moves with the append
  wire::RecordBatchBuilder one;
  one.append(w.node_wall_now(), std::nullopt, as_bytes("small"));
  const Buffer small = one.build(), heavy = heavy_batch(w);
  std::vector<Offset> offsets, expected;
  Offset end = 0;
  for (int i = 0; i < 60; ++i) {
    expected.push_back(std::exchange(end, end + (i % 3 == 2 ? 1 : 500)));
    w.send<wire::ProduceResponse>(request_with(i % 3 == 2 ? small : heavy), 9, replication::Lane::controller,
                                  [&](const Result<wire::ProduceResponse>& r) {
                                    offsets.push_back(r->responses.at(0).partition_responses.at(0).base_offset);
                                  });
  }
  wire::ListOffsetsRequest latest;
  latest.replica_id = -1;
  latest.topics.emplace_back().name = "t";
  latest.topics[0].partitions.emplace_back().timestamp = -1;
  EXPECT_EQ(w.call<wire::ListOffsetsResponse>(latest, 5).topics.at(0).partitions.at(0).offset, end);
  EXPECT_EQ(offsets, expected);
}

TEST(ProduceChecks, AnInvalidBatchGetsTheSameAnswerAsASmallOne) {
  NodeWorld w;
  w.create("t", 1, {{"cleanup.policy", "compact"}});
  const auto refused = w.produce("t", heavy_batch(w, 321));
  EXPECT_EQ(refused.error_code, number(ErrorCode::invalid_record));
  EXPECT_EQ(refused.record_errors.at(0).batch_index, 321);
  Buffer damaged = heavy_batch(w);
  damaged.data()[5000] ^= 1;
  EXPECT_EQ(w.produce("t", damaged).error_code, number(ErrorCode::corrupt_message));
  EXPECT_EQ(w.produce("t", heavy_batch(w)).base_offset, 0);
}

TEST(ProduceChecks, TheTopicsCodecAndAppendTimeApply) {
  NodeWorld w;
  w.create("t", 1, {{"compression.type", "zstd"}, {"message.timestamp.type", "LogAppendTime"}});
  const auto taken = w.produce("t", heavy_batch(w));
  Buffer stored;
  w.node().services().replicas.find({"t", 0})->log().read(
      {}, [&](Result<log::ReadResult> r) { stored = r->batches.at(0); });
  const auto batch = wire::validate_batch(stored, {.crc = true, .records = true});
  ASSERT_TRUE(batch.ok());
  EXPECT_EQ(batch->header.compression(), wire::Compression::zstd);
  EXPECT_EQ(batch->header.max_timestamp(), taken.log_append_time_ms);
}

}  // namespace
}  // namespace weir::broker
