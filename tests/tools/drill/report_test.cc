#include "tools/drill/report.h"

#include <gtest/gtest.h>

namespace weir::drill {
namespace {

Report of_a_kill() {
  Report r;
  r.drill = "kill";
  r.topic = "drill";
  r.nodes = 3;
  r.partitions = 2;
  r.duration_ms = 9500;
  r.records.acknowledged = 1000;
  r.rounds.push_back({"node 2 is killed",
                      1000,
                      4000,
                      5000,
                      {Outage{412, 20, 412}, Outage{5100, 30, 5100}, Outage{1600, 30, 1600}},
                      {2}});
  r.changes = {{300, 0, 2, {1, 2, 3}}, {310, 1, 1, {1, 2, 3}}, {1400, 0, 1, {1, 3}}, {1420, 1, 1, {1, 3}}};
  return r;
}

bool has(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

TEST(Report, TellsTheOutageAndTheTimeline) {
  const Report r = of_a_kill();
  EXPECT_TRUE(r.passed());
  const std::string text = r.text();
  EXPECT_TRUE(has(text, "Drill kill: passed.")) << text;
  EXPECT_TRUE(has(text, "1.00  node 2 is killed")) << text;
  EXPECT_TRUE(has(text, "1.40    partitions 0,1: leader 1, in sync 1,3")) << text;
  EXPECT_TRUE(has(r.json(), R"("unavailable_ms":{"led_by_victim":412,"others":20,"all":412})")) << r.json();
}

TEST(Report, AnyLossFails) {
  for (int64_t Verdict::*count :
       {&Verdict::lost, &Verdict::doubled, &Verdict::reordered, &Verdict::torn, &Verdict::vanished}) {
    Report r = of_a_kill();
    r.records.*count = 1;
    EXPECT_FALSE(r.passed());
    EXPECT_TRUE(has(r.text(), "FAILED"));
    EXPECT_TRUE(has(r.json(), R"("passed":false)"));
  }
}

TEST(Report, RecordsThatCannotBeReadAreNotCalledLost) {
  Report r = of_a_kill();
  r.records.lost = 1000;
  r.records.examples = {"partition 0: record 0 was acknowledged and is not there"};
  r.read_back = false;
  EXPECT_FALSE(r.passed());
  EXPECT_TRUE(has(r.text(), "1000 records; whether they are still there is unknown")) << r.text();
  EXPECT_FALSE(has(r.text(), "is not there")) << r.text();
  EXPECT_TRUE(has(r.json(), R"("acknowledged":1000,"lost":null)")) << r.json();
  EXPECT_TRUE(has(r.json(), R"("examples":[])")) << r.json();
}

TEST(Report, AWrongJobAStepBackOrAProblemFails) {
  Report r = of_a_kill();
  r.job = JobVerdict{.windows = 5, .doubled = 1};
  EXPECT_FALSE(r.passed());
  r.job->doubled = 0;
  EXPECT_TRUE(r.passed());
  r.commits_went_back = 1;
  EXPECT_FALSE(r.passed());
  r.commits_went_back = 0;
  r.problems.push_back("the fault could not be made");
  EXPECT_FALSE(r.passed());
}

TEST(Report, ADrillWithoutAFaultProvesNothing) {
  Report r = of_a_kill();
  r.rounds.clear();
  EXPECT_FALSE(r.passed());
  EXPECT_EQ(r.outcome(), "inconclusive");
  EXPECT_TRUE(has(r.json(), R"("unavailable_ms":{"led_by_victim":null,"others":null,"all":0})")) << r.json();
  r.records.lost = 1;
  EXPECT_EQ(r.outcome(), "failed");
}

TEST(Report, NamesTheClientOfEachFigureAndTheSettings) {
  const Report r = of_a_kill();
  for (const char* part : {"412   Weir's own", "5100   librdkafka with standard timeouts",
                           "1600   librdkafka with the tuned", "socket.timeout.ms=1000", "request.timeout.ms=1000"})
    EXPECT_TRUE(has(r.text(), part)) << r.text();
  EXPECT_TRUE(has(r.json(), R"("standard_client_unavailable_ms":{"led_by_victim":5100,"others":30,"all":5100})"));
}

TEST(Report, IsReadBackAsItWasWritten) {
  Report r = of_a_kill();
  r.id = 7;
  r.job = JobVerdict{.windows = 5, .wrong = 1, .examples = {"a window is wrong"}};
  r.transactions = TransactionVerdict{.committed = 9, .partial = 2};
  r.records.torn = r.commits = 3;
  r.stalls.standard = {{1000, 6100, 5100}};
  r.throughput.records = {4, 0, 8};
  for (const auto state : {Report::State::finished, Report::State::running, Report::State::interrupted}) {
    r.state = state;
    r.read_back = state == Report::State::finished;
    const auto read = Report::parse(r.json());
    ASSERT_TRUE(read);
    EXPECT_EQ(read->json(), r.json());
    EXPECT_EQ(read->text(), r.text());
  }
  for (const char* other : {"", "[]", "{}", R"({"drill":"kill","rounds":3})"}) EXPECT_FALSE(Report::parse(other));
}

TEST(Report, OfAnOlderVersionIsRead) {
  const auto read = Report::parse(R"({"drill":"kill","passed":true,"acknowledged":8,"lost":0,"rounds":[{"fault":"f",
      "begin_ms":1,"end_ms":2,"healed_ms":3,"unavailable_ms":{"led_by_victim":40,"others":null,"all":40}}]})");
  ASSERT_TRUE(read);
  EXPECT_TRUE(read->passed());
  EXPECT_EQ(read->worst().weir->all_ms, 40);
  EXPECT_FALSE(read->worst().standard);
}

}  // namespace
}  // namespace weir::drill
