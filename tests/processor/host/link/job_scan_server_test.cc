#include "processor/host/link/job_scan_server.h"

#include <gtest/gtest.h>

#include "base/io/task_runtime.h"
#include "base/text/diag.h"
#include "base/wire/record_batch.h"
#include "processor/job/scan/scanned_rows.h"
#include "tests/sim/loop_thread.h"
#include "tests/sim/sim_cluster.h"

namespace weir::processor::host {
namespace {

/// A topic of two records. The thread of the job that is asked for first works only when it is told to.
class JobScanServerTest : public testing::Test {
 protected:
  using Scans = std::vector<wire::WeirScanResponse::Scanned>;

  void SetUp() override {
    diag::set_level(diag::Level::off);
    ASSERT_TRUE(cluster_.start(0));
    ASSERT_TRUE(world_.run_until([&] { return cluster_.node(0)->ready(); }, 30s));
    node().ensure_topic("in", [](ErrorCode) {});
    world_.run_for(3s);
    partitions_ = node().partitions();
    wire::RecordBatchBuilder batch;
    for (const std::string_view value : {R"({"n":1})", R"({"n":2})"}) batch.append(0, {}, as_bytes(value));
    partitions_->append({{"in", 0}, node().topic("in")->id}, batch.build(), 5s, [](const Result<Offset>&) {});
    world_.run_for(3s);
    server_.emplace(node(), *partitions_, threads_, [this](const std::string&) {
      return JobScanServer::Script{script_, 0, [this] { return service::FaultScope::make(node().runtime, "job"); }};
    });
  }
  service::Node& node() { return cluster_.local(0); }

  /// `from` is the offset for all jobs.
  void ask(const std::vector<std::string>& jobs, Offset from = 0) {
    wire::WeirScanRequest request{.max_wait_ms = 1000};
    for (const std::string& job : jobs)
      request.scans.push_back(
          {job, static_cast<int64_t>(script_->fingerprint), 0, node().topic("in")->id, "in", 0, from, -1, 1000});
    got_.clear();
    server_->scan(this, request, [this](wire::WeirScanResponse r) { got_ = std::move(r.scans); });
    world_.run_for(50ms);
  }
  void let_slow_work() {
    slow_->stop();
    slow_->run();
    world_.run_for(50ms);
  }

  sim::SimWorld world_{7};
  sim::SimCluster cluster_{world_, {.nodes = 1, .jobs = true}};
  const ScriptPtr script_ = *compile_and_explain(
      "CREATE TABLE i (n INT) WITH ('connector'='kafka','topic'='in','format'='json');"
      "CREATE TABLE o (n INT) WITH ('connector'='blackhole'); INSERT INTO o SELECT n FROM i");
  const std::unique_ptr<io::Runtime> slow_ = io::make_task_runtime();
  JobThreads threads_{
      [this, made = 0]() mutable { return std::make_unique<sim::LoopThread>(made++ == 0 ? *slow_ : node().runtime); }};
  std::shared_ptr<service::Partitions> partitions_;
  Scans got_;
  std::optional<JobScanServer> server_;
};

TEST_F(JobScanServerTest, SlowJobDelaysNoOtherAndGetsItsRowsLater) {
  ask({"slow", "quick"});
  ASSERT_EQ(got_.size(), 2U);
  EXPECT_EQ(got_[0].error_code, 0);
  EXPECT_FALSE(got_[0].rows);
  EXPECT_TRUE(got_[1].rows);
  world_.run_for(10s);
  let_slow_work();
  ask({"slow"});
  ASSERT_TRUE(got_.size() == 1 && got_[0].rows);
  EXPECT_EQ(got_[0].high_watermark, 2);
}

TEST_F(JobScanServerTest, RowsFromAnotherOffsetAreNotGiven) {
  ask({"slow"});
  server_->scan(this, {}, [](const wire::WeirScanResponse&) {});
  ASSERT_EQ(got_.size(), 1U);
  ask({"slow"}, 1);
  let_slow_work();
  EXPECT_TRUE(got_.empty());
  let_slow_work();
  ASSERT_TRUE(got_.size() == 1 && got_[0].rows);
  EXPECT_EQ(scanned_range(got_[0].rows->front()).from, 1);
}

}  // namespace
}  // namespace weir::processor::host
