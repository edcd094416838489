// What the nodes of a cluster remember of idle producers.
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

/// The producer's first batch. Its timestamp is decades old.
Buffer first_batch_of(ProducerId id) {
  wire::RecordBatchBuilder batch({.producer_id = id, .producer_epoch = 0, .base_sequence = 0});
  batch.append(1000, std::nullopt, as_bytes("x"));
  return batch.build();
}

TEST(ProducerIds, AReplicaThatCatchesUpKnowsTheLiveProducersAndNoExpiredOne) {
  NodeWorld w({{"producer.id.expiration.ms", "90000"}}, 3);
  ASSERT_EQ(w.create("t", 1, {{"retention.ms", "-1"}}), 0);
  w.cluster.kill(1);
  w.world.run_for(40s);
  ASSERT_EQ(w.produce("t", first_batch_of(1)).error_code, 0);
  w.world.run_for(95s);
  ASSERT_EQ(w.produce("t", first_batch_of(2)).error_code, 0);
  w.cluster.start_all();
  w.world.run_for(20s);
  const replication::Partition& copy = *w.cluster.node(1)->services().replicas.find({"t", 0});
  ASSERT_EQ(copy.log_end_offset(), 2);
  EXPECT_EQ(w.cluster.node(1)->services().logs.producer_counts().known, 1u);

  w.cluster.kill(0);
  ASSERT_TRUE(w.world.run_until([&] { return copy.leads(); }));
  w.target = 2;
  w.world.run_for(2s);
  EXPECT_EQ(w.produce("t", first_batch_of(2)).base_offset, 1);
  EXPECT_EQ(copy.log_end_offset(), 2);
}

TEST(ProducerIds, ANodeKeepsToItsLimit) {
  NodeWorld w(Settings{{"weir.producer.ids.max", "3"}});
  ASSERT_EQ(w.create("t", 1, {{"retention.ms", "-1"}}), 0);
  for (ProducerId id = 0; id < 5; ++id) ASSERT_EQ(w.produce("t", first_batch_of(id)).error_code, 0);
  w.world.run_for(2s);
  EXPECT_EQ(w.node().services().logs.producer_counts().known, 3u);
  EXPECT_EQ(w.node().services().logs.producer_counts().forgotten_early, 2u);
}

}  // namespace
}  // namespace weir::broker
