#include "processor/monitor/ingest/metric_writer.h"

#include <optional>

#include "broker/local/local_node.h"
#include "tests/broker/node_world.h"

namespace weir::processor::monitor {
namespace {

TEST(MetricWriter, ItsTopicSurvivesTheLossOfANode) {
  broker::NodeWorld nodes({{"default.replication.factor", "1"}}, 3);
  broker::LocalNode node(nodes.node().services());
  MetricWriter writer(node, node.runtime, "metrics");
  std::optional<Status> written;
  writer.write({{{{"__name__", "up"}}, {node.runtime.wall_now(), 1}, ""}}, [&](Status s) { written = std::move(s); });
  ASSERT_TRUE(nodes.world.run_until([&] { return written.has_value(); }));
  EXPECT_TRUE(written->ok());
  EXPECT_EQ(node.services().image().partition({"metrics", 0})->replicas.size(), 3u);
}

TEST(MetricWriter, ManyMetricsBecomeBatchesOfModestSize) {
  const Metrics metrics(20'000, {{{"__name__", "up"}}, {1'700'000'000'000, 1}, ""});
  const MetricWriter::Batches batches = MetricWriter::encode(metrics, 1, 0);
  ASSERT_GT(batches.size(), 1u);
  EXPECT_EQ(batches.back().records.back(), 19'999u);
}

}  // namespace
}  // namespace weir::processor::monitor
