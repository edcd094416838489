#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

using wire::Compression;

Buffer stored(NodeWorld& w, const std::string& topic) {
  Buffer batch;
  w.node()
      .services()
      .replicas.find({topic, 0})
      ->read(0, 1 << 20, true, replication::Isolation::log_end,
             [&](Result<log::ReadResult> r) { batch = r->batches.at(0); });
  EXPECT_TRUE(w.world.run_until([&] { return !batch.empty(); }));
  return batch;
}

Buffer batch_of(NodeWorld& w, Compression codec, const std::string& value) {
  wire::RecordBatchBuilder batch({.compression = codec, .producer_id = 7, .producer_epoch = 0, .base_sequence = 0});
  for (int i = 0; i < 3; ++i) batch.append(w.node_wall_now(), as_bytes(std::to_string(i)), as_bytes(value));
  return batch.build();
}

TEST(Produce, BatchesAreStoredInTheTopicsCodec) {
  NodeWorld w;
  const std::string value(1000, 'v');
  const std::map<std::string, Compression> codecs{{"uncompressed", Compression::none},
                                                  {"gzip", Compression::gzip},
                                                  {"snappy", Compression::snappy},
                                                  {"lz4", Compression::lz4},
                                                  {"zstd", Compression::zstd}};
  for (const auto& [name, codec] : codecs) {
    for (const auto& [sent_name, sent] : codecs) {
      const std::string topic = name + "-from-" + sent_name;
      ASSERT_EQ(w.create(topic, 1, {{"compression.type", name}}), 0);
      for (int attempt = 0; attempt < 2; ++attempt)
        EXPECT_EQ(w.produce(topic, batch_of(w, sent, value)).base_offset, 0) << topic;
      const Buffer bytes = stored(w, topic);
      const auto batch = wire::validate_batch(bytes, {.crc = true, .records = true});
      ASSERT_TRUE(batch.ok()) << topic;
      EXPECT_EQ(batch->header.compression(), codec) << topic;
      EXPECT_EQ(as_string(*wire::RecordIterator::open(batch->header)->next()->value), value) << topic;
    }
  }
}

TEST(Produce, HighlyCompressedBatchesShareALimitInEachTurn) {
  NodeWorld w;
  w.create("t", 4);
  const Buffer large = batch_of(w, Compression::zstd, std::string(16 << 20, 'v'));  // 48 MiB
  wire::ProduceRequest request{.acks = 1, .timeout_ms = 5000};
  request.topic_data.push_back({"t", {}, {}});
  for (PartitionId p : {0, 1, 2}) request.topic_data[0].partition_data.push_back({p, BufferChain{large}});
  request.topic_data[0].partition_data.push_back({3, BufferChain{batch_of(w, Compression::zstd, "usual")}});
  const auto response = w.call<wire::ProduceResponse>(request, 9);
  std::vector<int16_t> codes;
  for (const auto& p : response.responses.at(0).partition_responses) codes.push_back(p.error_code);
  EXPECT_EQ(codes, (std::vector<int16_t>{0, 0, number(ErrorCode::request_timed_out), 0}));
  EXPECT_EQ(w.produce("t", large).error_code, 0);
}

TEST(Produce, ABatchThatOutgrowsTheLimitWhenRecompressedIsRefused) {
  NodeWorld w;
  w.create("t", 1, {{"compression.type", "uncompressed"}, {"max.message.bytes", "2000"}});
  EXPECT_EQ(w.produce("t", batch_of(w, Compression::zstd, std::string(1000, 'v'))).error_code,
            number(ErrorCode::message_too_large));
  EXPECT_EQ(w.produce("t", batch_of(w, Compression::zstd, "v")).base_offset, 0);
  w.create("u", 1, {{"compression.type", "gzip"}, {"max.message.bytes", "2000"}});
  EXPECT_EQ(w.produce("u", batch_of(w, Compression::zstd, std::string(20'000, 'v'))).error_code,
            number(ErrorCode::message_too_large));
}

TEST(Produce, NamesTheRecordsThatAreInvalid) {
  NodeWorld w;
  w.create("t", 1, {{"cleanup.policy", "compact"}});
  const WallMillis now = w.node_wall_now();
  wire::RecordBatchBuilder batch({.compression = Compression::lz4});
  batch.append(now, as_bytes("good"), std::nullopt);
  batch.append(now, std::nullopt, as_bytes("without a key"));
  batch.append(now, as_bytes("good"), std::nullopt);
  batch.append(now + 7'200'000, as_bytes("from the future"), std::nullopt);
  const auto refused = w.produce("t", batch.build());
  EXPECT_EQ(refused.error_code, number(ErrorCode::invalid_record));
  ASSERT_EQ(refused.record_errors.size(), 2u);
  EXPECT_EQ(refused.record_errors[0].batch_index, 1);
  EXPECT_EQ(refused.record_errors[1].batch_index, 3);
  EXPECT_NE(refused.record_errors[1].batch_index_error_message->find("too far ahead"), std::string::npos);
}

}  // namespace
}  // namespace weir::broker
