// Consumers of committed records, where objects of a tier meet inside a transaction.
#include "base/wire/messages/alter_partition_reassignments.h"
#include "tests/log/log_test_util.h"
#include "tests/sim/workload/aborted_list.h"
#include "tests/sim/workload/tier_scene.h"

namespace weir::sim {
namespace {

class TierTransactions : public TierScene {
 protected:
  static constexpr ProducerId kAborter = 7, kOther = 8;

  void append(Buffer batch, log::PartitionLog::Origin origin) {
    cluster->machine(leader()->leader() - 1).shard(0).post([this, batch = std::move(batch), origin] {
      leader()->produce(batch, -1, 5s, origin, [](const auto& outcome) { EXPECT_TRUE(outcome.ok()); });
    });
    world.run_for(100ms);
  }
  void write_in_transaction(ProducerId producer) {
    append(log::make_batch({.timestamp = client->machine().wall(),
                            .producer_id = producer,
                            .sequence = sequences_[producer]++,
                            .transactional = true}),
           log::PartitionLog::Origin::checked);
  }
  void end_transaction(ProducerId producer, bool commit) {
    append(log::make_marker(producer, 0, commit), log::PartitionLog::Origin::coordinator);
  }

  /// One node uploads the first batch of an aborted transaction. Another, whose log starts after it, uploads the rest.
  void move_inside_an_aborted_transaction() {
    begin({1}, {{"local.retention.ms", "500"}, {"retention.ms", "-1"}});
    write_in_transaction(kAborter);
    world.run_for(4s);  // the segment ends
    write_in_transaction(kOther);
    write_in_transaction(kAborter);
    end_transaction(kAborter, /*commit=*/false);
    write_in_transaction(kAborter);
    end_transaction(kAborter, /*commit=*/true);
    ASSERT_TRUE(until([&] { return leader()->local_start_offset() == 1; }));
    wire::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({"t", {{0, std::vector<BrokerId>{2}}}});
    ASSERT_EQ(client->ask<wire::AlterPartitionReassignmentsResponse>(1, request, 1)->error_code, 0);
    ASSERT_TRUE(until([&] { return is_led_by(2); }));
    ASSERT_EQ(tier().end, 1);
    end_transaction(kOther, /*commit=*/true);
    ASSERT_TRUE(until([&] { return leader()->local_start_offset() == 7; }));
  }

  /// The offsets that all clients get from one fetch over the whole tier; nothing if they differ.
  std::optional<std::vector<Offset>> committed_offsets() {
    wire::FetchRequest request;
    request.isolation_level = 1;
    request.topics.emplace_back().topic = "t";
    request.topics[0].partitions.push_back({.partition_max_bytes = 1 << 20});
    std::optional<std::vector<Offset>> offsets;
    const auto reads_all = [&] {
      const Fetched data = client->ask<wire::FetchResponse>(2, request, 12)->responses.at(0).partitions.at(0);
      AbortedList aborted(data.aborted_transactions.value_or({}));
      const Buffer bytes = data.records ? flatten(*data.records) : Buffer();
      wire::BatchIterator batches(bytes);
      offsets.emplace();
      Offset end = 0;
      while (const auto batch = batches.next()) {
        const std::optional<bool> is_hidden = aborted.hides(*batch);
        if (!is_hidden) offsets.reset();
        if (offsets && !*is_hidden && !batch->is_control()) offsets->push_back(batch->base_offset());
        end = batch->end_offset();
      }
      fetch(end < 7 ? end : 0);  // the node loads the next object
      return end == 7;
    };
    EXPECT_TRUE(until(reads_all));
    return offsets;
  }

 private:
  std::map<ProducerId, int32_t> sequences_;
};

TEST_F(TierTransactions, AReplicaThatStartsInsideAnAbortedOneHidesNoCommittedRecord) {
  ASSERT_NO_FATAL_FAILURE(move_inside_an_aborted_transaction());
  EXPECT_EQ(committed_offsets(), (std::vector<Offset>{1, 4}));
}

TEST_F(TierTransactions, TheReaderNoticesATransactionThatIsNamedTwice) {
  ASSERT_TRUE(set_mutation("tier-aborted-twice").ok());
  ASSERT_NO_FATAL_FAILURE(move_inside_an_aborted_transaction());
  EXPECT_EQ(committed_offsets(), std::nullopt);
}

TEST_F(TierTransactions, TheNewestRecordIsNotADeletedOneOfTheFirstBatch) {
  begin({1}, {{"local.retention.ms", "500"}, {"retention.ms", "-1"}});
  const WallMillis base = client->machine().wall() - 100'000;
  for (const std::vector<WallMillis>& times : {std::vector<WallMillis>{10, 900, 80, 30}, {40, 70, 50}}) {
    wire::RecordBatchBuilder batch;
    for (const WallMillis t : times) batch.append(base + t, std::nullopt, as_bytes("x"));
    append(batch.build(), log::PartitionLog::Origin::client);
  }
  ASSERT_TRUE(until([&] { return leader()->local_start_offset() == 7; }));
  for (const auto& [start, newest] : {std::pair<Offset, Offset>(1, 1), {2, 2}, {3, 5}, {6, 6}}) {
    ASSERT_EQ(delete_below(start), ErrorCode::none);
    EXPECT_EQ(list_offset(kNewest).offset, newest) << "from " << start;
  }
}

}  // namespace
}  // namespace weir::sim
