#include "broker/local/partition_client.h"

#include <gtest/gtest.h>

#include <array>

#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

/// Node 1 leads one partition with batches of one record. Its tail cache holds few of them.
class PartitionReads : public testing::Test {
 protected:
  static constexpr size_t kRecordBytes = 200'000;

  void SetUp() override { ASSERT_EQ(nodes.create("t"), 0); }
  void append(int batches, wire::Compression compression = wire::Compression::none) {
    const std::vector<uint8_t> value(kRecordBytes);
    for (int i = 0; i < batches; ++i) {
      wire::RecordBatchBuilder batch({.compression = compression});
      batch.append(nodes.node_wall_now(), std::nullopt, ConstBytes(value));
      ASSERT_EQ(nodes.produce("t", batch.build()).error_code, 0);
    }
    nodes.world.run_for(5s);
  }
  /// Reads from these offsets at the same time.
  std::vector<service::ReadBatches> read(PartitionClient& client, const std::vector<Offset>& offsets, size_t bytes) {
    std::vector<service::ReadBatches> got(offsets.size());
    size_t open = offsets.size();
    for (size_t i = 0; i < offsets.size(); ++i) {
      client.read({{"t", 0}, nodes.id_of("t")}, offsets[i], bytes, [&, i](Result<service::ReadBatches> result) {
        got[i] = std::move(result).value();
        --open;
      });
    }
    EXPECT_TRUE(nodes.world.run_until([&] { return open == 0; }));
    return got;
  }
  static Offset records(const service::ReadBatches& got) {
    return static_cast<Offset>(chain_size(got.buffers) / kRecordBytes);
  }

  NodeWorld nodes{{{"weir.tail.cache.bytes", "1048576"}}, 2};
  PartitionClient local{nodes.node().services()}, remote{nodes.cluster.node(1)->services()};
};

TEST_F(PartitionReads, ALargeReadTakesSeveralStepsAndEndsAtTheHighWatermark) {
  append(20);
  for (PartitionClient* client : {&local, &remote}) {
    EXPECT_EQ(records(read(*client, {0}, 15 * kRecordBytes)[0]), 15);
    const service::ReadBatches rest = read(*client, {3}, 100 * kRecordBytes)[0];
    EXPECT_EQ(records(rest), 17);
    EXPECT_EQ(rest.high_watermark, 20);
  }
}

TEST_F(PartitionReads, JobsOnOneBacklogShareTheReadsOfTheDisk) {
  constexpr Offset kRecords = 200, kStep = 4;
  append(kRecords);
  const uint64_t before = nodes.cluster.machine(0).fs().bytes_read;
  std::array<Offset, 4> next{};
  for (Offset round = 0; next.back() < kRecords; ++round) {
    // Each job starts a round after the one before it, and never catches up.
    for (size_t job = 0; job < next.size() && static_cast<Offset>(job) <= round; ++job)
      if (next.at(job) < kRecords) next.at(job) += records(read(local, {next.at(job)}, kStep * kRecordBytes)[0]);
  }
  const uint64_t bytes = nodes.cluster.machine(0).fs().bytes_read - before;
  EXPECT_GT(bytes, kRecords * kRecordBytes / 2);
  EXPECT_LT(bytes, kRecords * kRecordBytes * 5 / 4);
}

TEST_F(PartitionReads, JobsShareAFetchFromAnotherNode) {
  append(2);
  const auto got = read(remote, {0, 0, 1}, kRecordBytes);
  EXPECT_EQ(got[0].buffers.at(0).data(), got[1].buffers.at(0).data());
  EXPECT_EQ(wire::BatchIterator(got[2].buffers.at(0).bytes()).next()->base_offset(), 1);
}

TEST_F(PartitionReads, JobsThatWaitForTheSameBatchDecompressItOnce) {
  for (PartitionClient* client : {&local, &remote}) {
    const Offset end = nodes.node().services().replicas.find({"t", 0})->high_watermark();
    std::vector<service::ReadBatches> got;
    for (int job = 0; job < 2; ++job)
      client->read(TopicPartition{"t", 0}, end, 1, [&](const auto& result) { got.push_back(result.value()); });
    append(1, wire::Compression::lz4);
    ASSERT_EQ(got.size(), 2U);
    EXPECT_TRUE(got[0].shared.at(0));
    EXPECT_EQ(got[0].shared, got[1].shared);
    got.clear();
    EXPECT_FALSE(read(*client, {end}, 1)[0].shared.at(0)) << "a lone reader does it by itself";
  }
}

TEST_F(PartitionReads, NothingArrivesAfterClose) {
  append(20);
  for (PartitionClient* client : {&local, &remote}) {
    for (const Offset from : {0, 0, 20})
      client->read(TopicPartition{"t", 0}, from, 100 * kRecordBytes, [](const auto&) { ADD_FAILURE(); });
    client->close();
  }
  append(1);
}

}  // namespace
}  // namespace weir::broker
