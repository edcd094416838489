#include "tests/broker/node_world.h"
#include "tests/sim/sim_fs.h"

namespace weir::broker {
namespace {

/// One node whose disk takes 2 MB a second.
class ProduceTurns : public testing::Test {
 protected:
  static constexpr PartitionId kPartitions = 30;
  static constexpr size_t kValueBytes = 900'000;

  void create(const Settings& configs = {}) {
    ASSERT_EQ(w_.create("t", kPartitions, configs), 0);
    w_.cluster.machine(0).fs().device.rate = {2'000'000};
  }
  Buffer batch(const wire::RecordBatchBuilder::Options& options = {}) {
    wire::RecordBatchBuilder builder(options);
    const std::vector<uint8_t> value(kValueBytes);
    builder.append(w_.node().services().runtime.wall_now(), std::nullopt, ConstBytes(value));
    return builder.build();
  }
  /// Sends the batch to each partition from `first` on.
  void send(const Buffer& records, int32_t timeout_ms, PartitionId first = 0) {
    wire::ProduceRequest request{.acks = -1, .timeout_ms = timeout_ms, .topic_data = {{.name = "t"}}};
    for (PartitionId p = first; p < kPartitions; ++p)
      request.topic_data[0].partition_data.push_back({p, BufferChain{records}});
    w_.send<wire::ProduceResponse>(request, 9, replication::Lane::append, [this](Result<wire::ProduceResponse> r) {
      ASSERT_TRUE(r.ok()) << r.error().message();
      answers_.push_back(std::move(r->responses.at(0).partition_responses));
    });
  }
  /// Returns the most batches that have waited for the disk at once.
  Offset await_answers(size_t count) {
    Offset most = 0;
    EXPECT_TRUE(w_.world.run_until([&] {
      Offset waiting = 0;
      for (PartitionId p = 0; p < kPartitions; ++p) waiting += log(p).log_end_offset() - log(p).durable_offset();
      most = std::max(most, waiting);
      return answers_.size() == count;
    }));
    return most;
  }
  const log::PartitionLog& log(PartitionId p) { return w_.node().services().replicas.find({"t", p})->log(); }

  NodeWorld w_{{{"weir.scrub.bytes.per.second", "0"}}};
  std::vector<std::vector<wire::ProduceResponse::PartitionProduceResponse>> answers_;
};

TEST_F(ProduceTurns, ALargeRequestIsAdmittedBatchByBatchAndNotOvertaken) {
  create();
  send(batch(), 60'000);
  send(batch(), 60'000, kPartitions - 1);
  EXPECT_LE(await_answers(2), 3);
  for (const auto& partition : answers_.at(0))
    EXPECT_EQ(std::pair(partition.error_code, partition.base_offset), std::pair(int16_t{0}, Offset{0}));
  EXPECT_EQ(answers_.at(1).at(0).base_offset, 1);
  EXPECT_EQ(w_.node().services().produce_gate.counts().unfinished_bytes, 0U);
}

TEST_F(ProduceTurns, ABatchCountsWithTheSizeThatTheTopicGivesIt) {
  create({{"compression.type", "uncompressed"}});
  const Buffer small = batch({.compression = wire::Compression::zstd});
  ASSERT_LT(small.size(), 1000U);
  send(small, 60'000);
  EXPECT_LE(await_answers(1), 4);
  for (const auto& partition : answers_.at(0)) EXPECT_EQ(partition.error_code, 0);
}

TEST_F(ProduceTurns, ARecompressedBatchThatStaysSmallHoldsUpNoOther) {
  create({{"compression.type", "lz4"}});
  w_.cluster.machine(0).fs().device.latency = 100ms;
  send(batch({.compression = wire::Compression::zstd}), 60'000);
  EXPECT_GT(await_answers(1), 5) << "three would fill the lane with the size that they might have got";
}

TEST_F(ProduceTurns, WhatHasNotHadItsTurnInTimeIsRefusedAndNotOvertaken) {
  create();
  send(batch({.producer_id = 7, .producer_epoch = 0, .base_sequence = 0}), 10'000);
  send(batch({.producer_id = 7, .producer_epoch = 0, .base_sequence = 1}), 10'000, kPartitions - 1);
  await_answers(2);
  EXPECT_EQ(answers_.at(0).front().error_code, 0);
  EXPECT_EQ(answers_.at(0).back().error_code, number(ErrorCode::request_timed_out));
  for (const auto& partition : answers_.at(0))
    EXPECT_EQ(log(partition.index).log_end_offset(), partition.error_code == 0 ? 1 : 0) << partition.index;
  EXPECT_NE(answers_.at(1).at(0).error_code, 0) << "the first batch could never be written in its place";
}

}  // namespace
}  // namespace weir::broker
