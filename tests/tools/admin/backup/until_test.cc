#include "tools/admin/backup/until.h"

#include <gtest/gtest.h>

#include <random>
#include <set>

#include "log/txn_marker.h"

namespace weir::backup {
namespace {

struct TimedLog {
  void add(Buffer batch) {
    wire::set_base_offset({batch.data(), batch.size()}, end);
    end = wire::RecordBatchView::parse(batch)->end_offset();
    bytes += as_string(batch);
  }
  std::string bytes;
  Offset end = 0;
};

/// Adds the values that a read_committed consumer gets.
void add_committed_values(const std::string& bytes, std::multiset<std::string>& values) {
  std::map<ProducerId, std::multiset<std::string>> open;
  wire::BatchIterator batches(as_bytes(bytes));
  while (const auto batch = batches.next()) {
    EXPECT_TRUE(batch->crc_matches());
    auto& own = batch->is_transactional() ? open[batch->producer_id()] : values;
    auto records = wire::RecordIterator::open(*batch);
    while (const auto record = records->next()) {
      if (!batch->is_control())
        own.emplace(as_string(*record->value));
      else if (*wire::parse_control_key(*record) == wire::ControlType::commit)
        values.merge(own);
      else
        own.clear();
    }
  }
}

TEST(Until, EndsInsideABatchBeforeTheFirstLaterRecord) {
  wire::RecordBatchBuilder batch({.compression = wire::Compression::zstd, .base_offset = 7});
  for (const WallMillis time : {10, 20, 21, 15}) batch.append(time, std::nullopt, as_bytes(std::to_string(time)));
  const Buffer bytes = batch.build();
  Until until(20), all(21);
  ASSERT_TRUE(until.scan({"t", 0}, bytes).ok() && all.scan({"t", 0}, bytes).ok());
  EXPECT_EQ(until.end({"t", 0}, 11), 9);
  EXPECT_EQ(until.earlier_records_left_out(), 1);
  std::multiset<std::string> values;
  add_committed_values(*until.apply({"t", 0}, bytes), values);
  EXPECT_EQ(values, (std::multiset<std::string>{"10", "20"}));
  EXPECT_TRUE(until.alters({"t", 0}));
  EXPECT_FALSE(all.alters({"t", 0}));
  EXPECT_EQ(*all.apply({"t", 0}, bytes), as_string(bytes));
}

TEST(Until, TellsOfEarlyRecordsWithALateCommit) {
  wire::RecordBatchBuilder batch({.producer_id = 1, .producer_epoch = 0, .transactional = true});
  batch.append(10, std::nullopt, as_bytes("early"));
  TimedLog one;
  one.add(batch.build());
  one.add(log::make_txn_marker(1, 0, {true}, 30));
  for (const WallMillis time : {5, 20, 30}) {
    Until until(time);
    ASSERT_TRUE(until.scan({"t", 0}, as_bytes(one.bytes)).ok());
    EXPECT_EQ(until.has_late_commits(), time == 20);
  }
}

/// Producer 0 has the old protocol. Producer 1 has the new one, and markers with their leaders' times, as in Kafka.
TEST(Until, KeepsTransactionsWholeAtEveryTime) {
  std::mt19937 random(7);
  const auto skewed = [&](WallMillis time) { return time + static_cast<WallMillis>(random() % 30); };
  std::map<TopicPartition, TimedLog> logs;
  std::map<WallMillis, size_t> sizes;
  for (int16_t round = 0; round < 30; ++round) {
    std::vector<std::pair<TimedLog*, Buffer>> markers;
    for (const ProducerId producer : {0, 1}) {
      const WallMillis time = round * 10 + producer;
      const auto epoch = static_cast<ProducerEpoch>(producer * round);
      for (PartitionId p = 0; p < 3; ++p) {
        if (random() % 3 == 0) continue;
        wire::RecordBatchBuilder batch({.producer_id = producer, .producer_epoch = epoch, .transactional = true});
        batch.append(skewed(time - 10), std::nullopt, as_bytes(std::to_string(time)));
        logs[{"t", p}].add(batch.build());
        ++sizes[time];
        markers.emplace_back(&logs[{"t", p}],
                             log::make_txn_marker(producer, static_cast<ProducerEpoch>(epoch + producer), {true},
                                                  producer == 0 ? time : time + 4 * p));
      }
    }
    for (const auto& [to, marker] : markers) to->add(marker);
  }
  for (WallMillis time = 0; time < 340; ++time) {
    Until until(time);
    std::multiset<std::string> values;
    for (const auto& [tp, one] : logs) ASSERT_TRUE(until.scan(tp, as_bytes(one.bytes)).ok());
    for (const auto& [tp, one] : logs) add_committed_values(*until.apply(tp, as_bytes(one.bytes)), values);
    for (const auto& [committed, size] : sizes) {
      const size_t found = values.count(std::to_string(committed));
      ASSERT_TRUE((found == 0 && committed > time - 30) || (found == size && committed <= time))
          << committed << " until " << time;
    }
  }
}

}  // namespace
}  // namespace weir::backup
