#include "web/live/views_json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/web/fake_backend.h"

namespace weir::web {
namespace {
using testing::HasSubstr;

TEST(ViewsJson, ASilentNodeLeadsNothingAndIsInSyncWithNothing) {
  ClusterView view = FakeBackend::sample(100);
  view.nodes[1].alive = true;
  EXPECT_THAT(cluster_items(view)["health"], HasSubstr(R"("nodes_alive":2)"));
  EXPECT_THAT(topic_items(view)["topic/orders"], HasSubstr(R"("states":"ou")"));

  view.nodes[1].silent_ms = 400;  // one late answer
  EXPECT_THAT(cluster_items(view)["health"], HasSubstr(R"("nodes_alive":2)"));
  view.nodes[1].silent_ms = 2500;
  EXPECT_THAT(cluster_items(view)["health"], HasSubstr(R"("nodes_alive":1)"));
  EXPECT_THAT(cluster_items(view)["health"], HasSubstr(R"("in_sync":2)"));
  EXPECT_THAT(topic_items(view)["topic/orders"], HasSubstr(R"("states":"uu")"));

  view.nodes[0].silent_ms = 2500;
  EXPECT_THAT(topic_items(view)["topic/orders"], HasSubstr(R"("states":"ll")"));
  EXPECT_THAT(replication_items(view)["orders/000000"], HasSubstr(R"("state":"l")"));
}

TEST(ViewsJson, FewerInSyncThanMinIsrAreTold) {
  ClusterView view = FakeBackend::sample(100);
  view.topics[0].min_insync_replicas = 2;
  EXPECT_THAT(topic_items(view)["topic/orders"], HasSubstr(R"("states":"om")"));
  view.topics[0].min_insync_replicas = 5;  // more than there are replicas: all of them are enough
  EXPECT_THAT(topic_items(view)["topic/orders"], HasSubstr(R"("states":"om")"));
}

}  // namespace
}  // namespace weir::web
