#include "processor/host/handover/flink_readers.h"

#include <gtest/gtest.h>

#include "processor/sql/binders/binder.h"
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
  const CompiledJob job = *compile(R"(
    CREATE TABLE o (n INT) WITH ('connector' = 'kafka', 'topic' = 'out', 'format' = 'json');
    CREATE TABLE i WITH ('topic' = 'in', 'errors.deadletterqueue.topic.name' = 'not-for-flink') LIKE o;
    CREATE TABLE p (n INT) WITH ('connector' = 'print');
    INSERT INTO o SELECT n FROM i; INSERT INTO p SELECT n FROM i)");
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
