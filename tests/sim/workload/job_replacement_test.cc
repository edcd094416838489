#include "tests/sim/workload/job_host_fixture.h"

namespace weir::processor::host::simulated {
namespace {

std::string script_with(const std::string& from, const std::string& to) {
  return std::string(kScript).replace(kScript.find(from), from.size(), to);
}

class JobReplacementTest : public JobClusterTest {
 protected:
  service::Reply replace(const std::string& sql, const std::string& query = "", int node = 0) {
    return call({"POST", "/v1/jobs", "replace=true" + query, JsonWriter().value(NewJob{sql, "j"}).take()}, node);
  }
  JobDefinition stored() { return JobDefinition::parse(newest("job/j").value()).value(); }
  void put_at(int64_t ms) { put("in", {}, fmt::format(R"({{"ts":{}}})", ms)); }
  /// The column `n` of all rows, once there are so many.
  std::string results(Offset rows) {
    EXPECT_TRUE(world_.run_until([&] { return leader("out") >= 0 && led("out").high_watermark() >= rows; }, 30s));
    world_.run_for(3s);
    std::optional<std::string> out;
    led("out").log().read({0, led("out").high_watermark(), 1 << 20, true}, [&](Result<log::ReadResult> read) {
      out.emplace();
      for (const Buffer& b : read.value().batches) {
        wire::BatchIterator batches(b);
        while (auto batch = batches.next()) {
          auto records = wire::RecordIterator::open(*batch);
          while (auto r = records->next()) *out += as_string(*r->value).substr(as_string(*r->value).rfind(':') + 1);
        }
      }
    });
    EXPECT_TRUE(world_.run_until([&] { return out.has_value(); }, 10s));
    return out.value_or("");
  }
};

TEST_F(JobReplacementTest, APreviewAndARefusalChangeNothing) {
  ASSERT_TRUE(reaches("running"));
  const service::Reply preview = replace(script_with("COUNT(*)", "MAX(ts)"), "&preview=true");
  EXPECT_EQ(preview.status, 200);
  EXPECT_TRUE(preview.body.contains("is NULL in the windows that are open")) << preview.body;
  const service::Reply refused = replace(script_with("'1' SECOND", "'2' SECOND"));
  EXPECT_EQ(refused.status, 400);
  EXPECT_TRUE(refused.body.contains("has another definition")) << refused.body;
  EXPECT_EQ(replace(script_with("COUNT(*)", "MAX(ts)"), "&revision=7").status, 409);
  ASSERT_TRUE(command("pause"));
  EXPECT_TRUE(replace(script_with("COUNT(*)", "MAX(ts)")).body.contains("weir job resume j"));
  EXPECT_EQ(stored().sql, kScript);
}

TEST_F(JobReplacementTest, AKillAtAnyMomentLeavesEachRowOnce) {
  ASSERT_TRUE(reaches("running"));
  std::string expected;
  put_at(0);
  for (int round = 1; round <= 12; ++round) {
    put_at(round * 1000);  // its row may not be in a checkpoint yet
    expected += fmt::format("{}}}", round);
    ASSERT_EQ(results(round), expected);
    ASSERT_EQ(replace(script_with("COUNT(*)", fmt::format("COUNT(*) + {}", round)), "&wait=false").status, 202);
    world_.run_for(std::chrono::milliseconds((round - 1) * (round - 1)));
    const int host = job()->node.value() - 1;
    cluster_.kill(host);
    world_.run_for(5s);
    ASSERT_TRUE(cluster_.start(host));
    world_.run_for(20s);
    ASSERT_TRUE(reaches("running"));
  }
}

TEST_F(JobReplacementTest, TheOpenWindowsKeepTheirRecords) {
  ASSERT_TRUE(reaches("running"));
  put_at(100);
  ASSERT_TRUE(world_.run_until([&] { return job()->rows_in == 1; }, 10s));
  ASSERT_EQ(replace(script_with("COUNT(*)", "COALESCE(MAX(ts), -COUNT(*))")).status, 201);
  for (const int64_t ms : {200, 1100, 2100}) put_at(ms);
  EXPECT_EQ(results(2), "-2}1100}");
}

TEST_F(JobReplacementTest, OfTwoAtOnceTheFirstCounts) {
  ASSERT_TRUE(reaches("running"));
  const JobDefinition before = stored();
  const std::string first = script_with("COUNT(*)", "COUNT(*) + 10"), second = script_with("COUNT(*)", "COUNT(*) + 20");
  for (const std::string& sql : {first, second}) define(replaced(before, {.sql = sql}));
  define(paused(before));
  world_.run_for(5s);
  put_at(100);
  put_at(1100);
  EXPECT_EQ(results(1), "11}");
}

}  // namespace
}  // namespace weir::processor::host::simulated
