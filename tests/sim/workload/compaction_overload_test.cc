// Producers offer a compacted topic more than the disk takes, and compaction keeps up with what is accepted.
#include <gtest/gtest.h>

#include <algorithm>

#include "base/service/partitions.h"
#include "broker/local/partition_client.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

/// The parameter is the number of partitions.
class CompactionInOverload : public testing::TestWithParam<int> {
 protected:
  static constexpr uint64_t kDiskBytesPerSecond = 12'000'000;
  static constexpr int kSeconds = 180;

  /// Keeps one request open for as long as the flood lasts. Its batch has a large record with one of ten keys, and a
  /// few small ones with keys of their own. Now and then a batch is larger than a read or write of compaction, and
  /// stays.
  void flood() {
    auto& random = nodes.world.random();
    const bool is_huge = requests % 1000 == 500;
    const std::vector<uint8_t> value(is_huge ? 3'500'000 : random.below(200'000));
    wire::RecordBatchBuilder batch;
    batch.append(nodes.node_wall_now(), as_bytes(is_huge ? own_key() : std::to_string(random.below(10))),
                 ConstBytes(value));
    for (uint64_t left = random.below(is_huge ? 200 : 10); left > 0; --left)
      batch.append(nodes.node_wall_now(), as_bytes(own_key()), as_bytes("v"));
    wire::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 20'000;
    request.topic_data.emplace_back().name = "t";
    request.topic_data[0].partition_data.push_back({requests++ % GetParam(), BufferChain{batch.build()}});
    const auto answered = [this, bytes = value.size()](const Result<wire::ProduceResponse>& response) {
      ASSERT_EQ(response.value().responses.at(0).partition_responses.at(0).error_code, 0);
      accepted_bytes += bytes;
      if (floods) flood();
    };
    nodes.send<wire::ProduceResponse>(request, 9, replication::Lane::append, answered);
  }
  std::string own_key() { return "own" + std::to_string(own_keys++); }
  log::PartitionLog& log_of(PartitionId p) { return nodes.node().services().replicas.find({"t", p})->log(); }
  uint64_t stored_bytes() {
    uint64_t bytes = 0;
    for (PartitionId p = 0; p < GetParam(); ++p) bytes += log_of(p).size_bytes();
    return bytes;
  }
  size_t stored_own_keys() {
    PartitionClient client(nodes.node().services());
    size_t found = 0, open = 0;
    for (PartitionId p = 0; p < GetParam(); ++p) {
      ++open;
      client.read(TopicPartition{"t", p}, 0, SIZE_MAX, [&](const Result<service::ReadBatches>& read) {
        service::each_record(read.value().buffers, 0, [&](const wire::RecordView& record) {
          if (as_string(*record.key).starts_with("own")) ++found;
        });
        --open;
      });
    }
    EXPECT_TRUE(nodes.world.run_until([&] { return open == 0; }));
    return found;
  }

  bool floods = true;
  int requests = 0;
  size_t own_keys = 0;
  uint64_t accepted_bytes = 0;
  NodeWorld nodes{
      {{"weir.tail.cache.bytes", "4194304"}, {"weir.journal.bytes", "67108864"}, {"log.cleaner.backoff.ms", "100"}}};
};

TEST_P(CompactionInOverload, KeepsUpWithWhatIsAccepted) {
  const Settings topic{{"cleanup.policy", "compact"}, {"segment.bytes", "8388608"}, {"max.message.bytes", "4000000"}};
  ASSERT_EQ(nodes.create("t", GetParam(), topic), 0);
  nodes.cluster.machine(0).fs().device.rate = {kDiskBytesPerSecond, 3000};
  for (int i = 0; i < 40; ++i) flood();
  uint64_t most_bytes = 0;
  for (int second = 0; second < kSeconds; ++second) {
    nodes.world.run_for(1s);
    most_bytes = std::max(most_bytes, stored_bytes());
  }
  // Each byte is written up to twice, and read up to three times.
  EXPECT_GT(accepted_bytes, kSeconds * kDiskBytesPerSecond / 8);
  EXPECT_LT(most_bytes, accepted_bytes / 2);
  RecordProperty("accepted_bytes", std::to_string(accepted_bytes));
  RecordProperty("most_bytes", std::to_string(most_bytes));

  floods = false;
  nodes.cluster.machine(0).fs().device.rate = {};
  nodes.world.run_for(10s);
  EXPECT_EQ(stored_own_keys(), own_keys);
}

INSTANTIATE_TEST_SUITE_P(Partitions, CompactionInOverload, testing::Values(1, 6));

}  // namespace
}  // namespace weir::broker
