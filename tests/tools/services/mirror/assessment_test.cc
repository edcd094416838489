#include "tools/services/mirror/assessment.h"

#include <gtest/gtest.h>

#include "base/text/json_writer.h"
#include "tools/services/mirror/state/group_claims.h"

namespace weir::mirror {
namespace {

/// A mirror of one partition.
struct MirrorAssessment : testing::Test {
  MirrorAssessment() {
    report.mirror = "m";
    report.topic = "t";
    report.topic_id = Uuid().to_string();
    report.copied = 250;
    report.source_end = 1000;
  }
  /// The kinds of its problems after so long. The rates are per second.
  std::string after(int seconds, int written = 0, int copied = 1) {
    for (int i = 0; i < seconds; ++i) {
      facts.now_ms += 1000;
      *report.source_end += written;
      report.copied += copied;
      facts.reports = reports_on(*state, {JsonWriter().value(NodeReport{{report}}).take(), "garbage"});
      status = assessment.look(facts);
    }
    std::string kinds;
    for (const Remark& problem : status.problems) kinds += problem.kind;
    return kinds;
  }
  void happens(const char* kind, Offset from, Offset end) {
    Change change;
    note_incident(*state, {kind, "t", report.topic_id, 0, from, end}, change);
    change.apply_to(*state);
  }

  std::shared_ptr<State> state = std::make_shared<State>(State{{"m"}, {{"t", {}}}});
  MirrorFacts facts{.state = state, .here = {{"t", {{}, 1}}}};
  PartitionReport report;
  Assessment assessment;
  MirrorStatus status;
};

TEST_F(MirrorAssessment, OnlyALagThatIsNotWorkedOffIsAProblem) {
  EXPECT_EQ(after(250), "");
  EXPECT_EQ(status.lag, 500);
  EXPECT_EQ(status.progress, 0.5);
  EXPECT_EQ(after(70, 1000, 1000), "");
  EXPECT_EQ(after(70, 2, 1), "mirror_behind");
  EXPECT_EQ(after(70, 0, 2), "");
}

TEST_F(MirrorAssessment, TheLagIsUnknownWithoutEveryReportAndInTrouble) {
  facts.here["t"].partitions = 2;
  EXPECT_EQ(after(5), "");
  EXPECT_FALSE(status.lag || status.progress || status.topics[0].lag);
  EXPECT_EQ(after(15), "mirror_failing");
  facts.here["t"].partitions = 1;
  EXPECT_EQ(after(1), "");
  report.trouble = "Unreachable.";
  EXPECT_EQ(after(1), "mirror_failing");
  EXPECT_FALSE(status.lag);
}

TEST_F(MirrorAssessment, ADivergenceLastsUntilTheCopyIsReplaced) {
  happens("diverged", 5, 9);
  EXPECT_EQ(after(1), "mirror_halted");
  report.topic_id = "another";
  EXPECT_EQ(after(1), "");
}

TEST_F(MirrorAssessment, ALossCountsOnceAndEndsWithItsAcknowledgement) {
  happens("deleted", 0, 10);
  happens("deleted", 0, 10);
  happens("deleted", 0, 12);
  happens("deleted", 20, 23);
  EXPECT_EQ(loss_of("m", incidents_of(*state, "deleted").at(0)).count, 15);
  facts.open_losses = {"t"};
  EXPECT_EQ(after(1), "records_uncopied");
  facts.open_losses = {};
  EXPECT_EQ(after(1), "");
  EXPECT_EQ(status.notes.size(), 1U);
}

TEST_F(MirrorAssessment, TellsTheTimeLeftAndWhenACutoverWouldPass) {
  facts.activity.synced = std::make_shared<SyncReport>();
  after(25, 0, 10);
  EXPECT_EQ(status.left_ms, 50'000);
  EXPECT_FALSE(status.ready);
  after(25, 10, 10);
  EXPECT_FALSE(status.left_ms || status.ready);
  after(48, 0, 10);
  after(25, 10, 10);
  EXPECT_TRUE(status.ready) << "a busy topic always has a small lag";
  claims_change(*state, {{{"g", "t"}, {{0}, {}, true}}}).apply_to(*state);
  EXPECT_EQ(after(1, 10, 10), "");
  EXPECT_FALSE(status.ready);
  claims_change(*state, {{{"g", "t"}, {{0}}}}).apply_to(*state);
  after(1, 10, 10);
  EXPECT_TRUE(status.ready);
  happens("doubt", 1, 2);
  after(1, 10, 10);
  EXPECT_FALSE(status.ready);
}

TEST_F(MirrorAssessment, ATopicThatTheSourceHasDeletedIsOnlyANote) {
  facts.activity.synced = std::make_shared<SyncReport>();
  state->topics["deleted"].gone = true;
  facts.here["deleted"].partitions = 1;
  EXPECT_EQ(after(20), "");
  EXPECT_EQ(status.lag, 730);
  EXPECT_EQ(status.notes.size(), 1U);
}

TEST_F(MirrorAssessment, TheSourceMayGoAwayAfterTheCutover) {
  facts.activity = {.sync_age_ms = 20'000, .sync_error = "gone"};
  EXPECT_EQ(after(1), "mirror_incomplete");
  state->topics["t"].phase = Phase::cutting;
  facts.activity.tasks = {"cutover"};
  EXPECT_EQ(after(20), "");
  facts.activity.tasks = {};
  EXPECT_EQ(after(20), "copy_abandoned");
  state->topics["t"].phase = Phase::cut;
  EXPECT_EQ(after(1), "");
  happens("written", 7, 8);
  EXPECT_EQ(after(1), "mirror_source_written");
}

}  // namespace
}  // namespace weir::mirror
