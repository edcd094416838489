#include "processor/host/flink_readers.h"

#include <gtest/gtest.h>

#include "tests/base/service/listed_rights.h"

namespace weir::processor::host {
namespace {

TEST(FlinkReaders, EveryPartitionMustBeFetched) {
  JobStatus job;
  job.inputs = {{"in", 0}, {"in", 1}};
  service::ClientsView view;
  EXPECT_FALSE(flink_reads_all(view, job));
  view.clients.emplace_back().topics = {{.topic = "in", .partitions = {0, 0}}, {.topic = "other", .partitions = {1}}};
  EXPECT_FALSE(flink_reads_all(view, job));
  view.clients.emplace_back().topics = {{.topic = "in", .partitions = {1}}};
  EXPECT_TRUE(flink_reads_all(view, job));
}

TEST(FlinkReaders, TheirUserNeedsEveryRightBeforeTheFirstRow) {
  JobStatus job;
  job.inputs = {{"in", 0}};
  job.outputs = {{"o", "out"}};
  const service::ClientsView view{.clients = {{.user = "flink", .topics = {{"in"}}}}};
  service::ListedRights acls;
  for (const char* right : {"flink Read in", "flink Write out", "flink Read group"}) {
    EXPECT_FALSE(require_flink_rights(view, job, "group", acls).ok()) << right;
    acls.allow(right);
  }
  EXPECT_TRUE(require_flink_rights(view, job, "group", acls).ok());
}

}  // namespace
}  // namespace weir::processor::host
