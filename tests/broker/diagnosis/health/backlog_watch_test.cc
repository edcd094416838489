#include "broker/diagnosis/health/backlog_watch.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace weir::broker::health {
namespace {

using Verdicts = std::vector<std::string>;
constexpr WallMillis kReaderStart = 1'700'000'000'000;

/// A group on one partition, which is looked at every two seconds. Rates are per second.
struct Reader {
  int64_t produced = 100, consumed = 1000, commit_every_s = 5;
  bool member = true, commits = true;
  bool fetches = false, prefetches = false;  // its fetches are known; they are always at the end
  std::optional<int64_t> record_age_ms{};    // instead of the time for which the record has waited
  Offset end = 1000, position = 1000, committed = 1000;
  std::optional<Offset> added_end{};  // A second partition, which nobody reads, ends here.
  bool copied = false, fetches_known = true;
  int64_t retention_ms = -1;
  int64_t second = 0, committed_s = 0;
  std::optional<Offset> fails_at{};  // From there, it goes back by `back` records.
  Offset back = 0;
  std::vector<Offset> ends{};  // by second
  service::GroupView told{.group_id = "g", .state = "Stable", .rebalance_ms = kReaderStart};
  service::GroupView judged{};
  GroupJudge judge{};

  WallMillis now() const { return kReaderStart + second * 1000; }
  void leave(service::DepartureView how = {}) {
    how.time_ms = now();
    told.departure = how;
    ++told.rounds;
    member = how.others_stayed;
  }
  void stop(const service::DepartureView& how = {}) {
    leave(how);
    consumed = 0;
    committed = position;
    fetches = prefetches = false;
  }

  void look() {
    service::GroupOffsetView o{.topic = "t", .log_end = end, .member_id = member ? "m" : "", .log_start = 0};
    o.copied = copied;
    o.fetches_known = fetches_known;
    o.retention_ms = retention_ms;
    if (fetches || prefetches) {
      o.fetched = prefetches ? end : position;
      o.fetched_from = 1000;
    }
    judged = told;
    if (commits) {
      const int64_t waited_s = ends.end() - std::ranges::upper_bound(ends, committed);
      o.committed = committed;
      o.lag = end - committed;
      o.lag_ms = o.lag == 0 ? 0 : record_age_ms.value_or(1000 * waited_s);
      judged.committed_ms = o.committed_ms = kReaderStart + committed_s * 1000 - 1;
    }
    if (member || commits) judged.offsets = {o};
    if (added_end) judged.offsets.push_back({.topic = "t", .partition = 1, .log_end = *added_end += produced});
    judged.members.resize(member ? 1 : 0);
    judge.judge(judged, now());
    judged.backlog = judge.backlog();
  }

  /// The verdicts during that time, without repetitions. A cause takes the place of its kind.
  Verdicts run(int64_t seconds) {
    Verdicts out;
    for (const int64_t last = second + seconds; second < last;) {
      ends.push_back(end += produced);
      position = position == fails_at ? position - back : std::min(fails_at.value_or(end), position + consumed);
      if (++second % commit_every_s == 0 && committed != position) {
        committed = position;
        committed_s = second;
      }
      if (second % 2 != 0) continue;
      look();
      const auto& b = judged.backlog;
      const std::string verdict(!b                                        ? "fine"
                                : b->cause == service::BacklogCause::none ? name_of(b->kind)
                                                                          : name_of(b->cause));
      if (out.empty() || out.back() != verdict) out.push_back(verdict);
    }
    return out;
  }

  /// Its member stays for some seconds and leaves, ten times. Returns the verdicts of the last five.
  std::set<std::string> come_and_go(int64_t stay_s, const service::DepartureView& how = {}) {
    std::set<std::string> out;
    for (int round = 0; round < 10; ++round) {
      member = true;
      Verdicts seen = run(stay_s);
      leave(how);
      for (const std::string& verdict : run(4)) seen.push_back(verdict);
      if (round >= 5) out.insert(seen.begin(), seen.end());
    }
    return out;
  }
};

TEST(GroupJudge, AGroupThatKeepsUpIsFineWhateverTheTimestampsSay) {
  EXPECT_EQ(Reader{}.run(600), Verdicts{"fine"});
  EXPECT_EQ(Reader{.record_age_ms = 86'400'000}.run(600), Verdicts{"fine"});
}

TEST(GroupJudge, TimestampsInTheFutureHideNothing) {
  EXPECT_EQ((Reader{.consumed = 0, .record_age_ms = 1}.run(40)), (Verdicts{"fine", "stuck"}));
}

TEST(GroupJudge, InACopyOnlyMembersAreJudged) {
  EXPECT_EQ((Reader{.consumed = 0, .member = false, .copied = true}.run(100)), Verdicts{"fine"});
  EXPECT_EQ((Reader{.consumed = 0, .copied = true}.run(100)), (Verdicts{"fine", "stuck"}));
}

TEST(GroupJudge, ASlowGroupIsBehindUntilItCatchesUp) {
  Reader r{.consumed = 20};
  EXPECT_EQ(r.run(50), (Verdicts{"fine", "behind"}));
  EXPECT_EQ(r.judged.trend, "growing");
  EXPECT_NEAR(r.judged.read_rate.value(), 20, 2);
  EXPECT_NEAR(r.judged.write_rate.value(), 100, 2);
  const WallMillis since_ms = r.judged.backlog->since_ms;
  r.consumed = 100;
  EXPECT_EQ(r.run(300), Verdicts{"behind"});
  EXPECT_EQ(r.judged.backlog->since_ms, since_ms);
  r.consumed = 150;
  // The note comes and goes with the commits while the wait is near its limit. The warning does not return.
  const Verdicts later = r.run(200);
  EXPECT_EQ(later.at(1), "catching_up");
  EXPECT_EQ(std::ranges::count(later, "behind"), 1);
  EXPECT_EQ(later.back(), "fine");
}

TEST(GroupJudge, AReaderWithoutCommitsIsJudgedByItsFetches) {
  Reader r{.commits = false, .fetches = true};
  EXPECT_EQ(r.run(600), Verdicts{"fine"});
  r.consumed = 10;
  EXPECT_EQ(r.run(60), (Verdicts{"fine", "behind"}));
  r.consumed = 0;
  EXPECT_EQ(r.run(60), (Verdicts{"behind", "stuck"}));
  EXPECT_EQ(r.judged.backlog->records, r.end - r.position);
}

TEST(GroupJudge, AMemberThatNeverFetchesIsStuckOnceRecordsArrive) {
  Reader r{.produced = 0, .commits = false};
  EXPECT_EQ(r.run(600), Verdicts{"fine"});
  r.produced = 1;
  EXPECT_EQ(r.run(40), (Verdicts{"fine", "stuck"}));
}

TEST(GroupJudge, PrefetchingDoesNotHideThatCommitsHaveStopped) {
  Reader r{.prefetches = true};
  r.run(20);
  r.consumed = 0;
  EXPECT_EQ(r.run(50), (Verdicts{"fine", "stuck"}));
}

TEST(GroupJudge, AReaderThatGoesRoundInCirclesIsStuckUntilItGetsOn) {
  for (const Offset size : {2, 4, 5, 12, 22}) {
    for (const bool commits : {true, false}) {
      SCOPED_TRACE(testing::Message() << size << (commits ? " committed" : " fetched"));
      Reader r{.produced = 1, .consumed = 1, .commit_every_s = 1, .commits = commits, .fetches = true, .end = 1050};
      r.fails_at = 1000 + size;
      r.back = size;
      const Verdicts first = r.run(120);
      EXPECT_EQ(first.back(), "stuck");
      EXPECT_EQ(std::ranges::count(first, "stuck"), 1);
      EXPECT_EQ(r.run(1200), Verdicts{"stuck"});
      EXPECT_EQ(r.judged.trend, "growing");
      EXPECT_GT(r.judged.backlog->times, 3);
      EXPECT_NEAR(static_cast<double>(r.judged.backlog->places.at(0).offset), static_cast<double>(*r.fails_at), 1);
      r.fails_at.reset();
      r.consumed = 10;
      EXPECT_EQ(r.run(20).back(), name_of(r.judged.backlog->kind)) << "it is behind, but no longer stuck";
      EXPECT_EQ(r.run(300).back(), "fine");
    }
  }
}

TEST(GroupJudge, AResetIsNoCircle) {
  const auto is_ever_stuck = [](int resets, bool by_command) {
    Reader r{.produced = 1, .consumed = 100, .end = 1'000'000, .position = 1'000'000, .committed = 1'000'000};
    Verdicts all = r.run(60);
    for (int reset = 0; reset < resets; ++reset) {
      if (by_command) r.stop();
      r.position = r.committed = 0;
      r.run(2);
      r.member = true;
      r.consumed = 100;
      r.told.departure.reset();
      for (const std::string& verdict : r.run(200)) all.push_back(verdict);
    }
    return std::ranges::count(all, "stuck") > 0;
  };
  EXPECT_FALSE(is_ever_stuck(1, false));
  EXPECT_FALSE(is_ever_stuck(2, false));
  EXPECT_FALSE(is_ever_stuck(5, true));
}

TEST(GroupJudge, RetriesThatSucceedAreNoCircleAlsoAfterAReset) {
  for (const int retries : {1, 4}) {
    Reader r{.produced = 0, .consumed = 1, .commit_every_s = 1, .end = 9000, .position = 8000, .committed = 8000};
    r.run(10);
    for (Offset batch = 0; batch < 600; batch += 20) {
      for (int attempt = 0; attempt <= retries; ++attempt) {
        r.position = batch;
        EXPECT_EQ(std::ranges::count(r.run(attempt < retries ? 4 : 20), "stuck"), 0) << retries << " at " << batch;
      }
    }
  }
}

TEST(GroupJudge, AReaderMayCommitRarely) {
  Reader connect{.commit_every_s = 60, .fetches = true};
  EXPECT_EQ(connect.run(600), Verdicts{"fine"});
  connect.consumed = 0;
  EXPECT_EQ(connect.run(120), (Verdicts{"fine", "stuck"}));

  Reader flink{.commit_every_s = 300, .member = false, .fetches = true};
  EXPECT_EQ(flink.run(3000), Verdicts{"fine"});
  flink.consumed = 0;
  flink.fetches = false;
  EXPECT_EQ(flink.run(600), (Verdicts{"fine", "silent"}));
}

TEST(GroupJudge, RareCommitsAreFineInAnyPhaseAndOnASparseTopic) {
  for (const bool member : {true, false}) {
    Reader r{.commit_every_s = member ? 60 : 300, .member = member, .fetches = true};
    r.second = r.commit_every_s - 10;
    r.told.rebalance_ms.reset();
    EXPECT_EQ(r.run(1000), Verdicts{"fine"}) << member;
  }
  Reader sparse{.produced = 0, .commit_every_s = 60, .fetches = true};
  for (int record = 0; record < 12; ++record) {
    ++sparse.end;
    EXPECT_EQ(sparse.run(890), Verdicts{"fine"}) << record;
  }
  EXPECT_EQ((Reader{.commit_every_s = 60, .fetches_known = false}.run(600)), Verdicts{"fine"});
}

TEST(GroupJudge, TheFirstCheckpointMustCome) {
  Reader r{.commit_every_s = 100'000, .member = false, .fetches = true};
  EXPECT_EQ(r.run(590), Verdicts{"fine"});
  EXPECT_EQ(r.run(30), (Verdicts{"fine", "stuck"}));
}

TEST(GroupJudge, AnOutageIsNotItsUsualPause) {
  for (const bool member : {true, false}) {
    Reader r{.member = member, .prefetches = member};
    r.run(60);
    r.consumed = 0;
    r.run(2400);
    r.consumed = 1'000'000;
    EXPECT_EQ(r.run(60).back(), "fine");
    r.consumed = 0;
    EXPECT_EQ(r.run(60), (Verdicts{"fine", member ? "stuck" : "silent"}));
  }
}

TEST(GroupJudge, ATopicWhoseReaderHasFailedCountsUnlessASuccessorHasJoined) {
  const auto verdict = [](bool timed_out, int64_t other_joins_s) {
    GroupJudge judge;
    for (int64_t second = 1; second < 100; ++second) {
      const int64_t last = std::min<int64_t>(second, 10);
      service::GroupView group{.state = "Stable", .committed_ms = last * 1000};
      group.offsets = {{"b", 0, last, second, second - last, (second - last) * 1000, second < 20 ? "m" : ""}};
      group.offsets[0].committed_ms = last * 1000;
      if (second < 20) group.members.push_back({"m"});
      if (second >= 20) group.departure = {20'000, timed_out, "", true};
      if (second >= other_joins_s) {
        group.members.push_back({"other"});
        group.offsets.push_back({"a", 0, 5, 5, 0, 0, "other"});
      }
      judge.judge(group, second * 1000);
    }
    return judge.backlog() ? std::string(name_of(judge.backlog()->cause)) : "fine";
  };
  EXPECT_EQ(verdict(true, 3), "unread");
  EXPECT_EQ(verdict(false, 3), "fine");
  EXPECT_EQ(verdict(true, 15), "fine");
}

TEST(GroupJudge, AfterARestartTheAgeOfTheLastCommitDecides) {
  const auto restarted = [](int32_t generation, int64_t age_s) {
    Reader r{.consumed = 0, .member = false, .retention_ms = 600'000, .committed_s = -age_s};
    r.told = {.generation = generation};
    return r;
  };
  EXPECT_EQ(restarted(0, 4000).run(500), (Verdicts{"fine", "silent"}));
  EXPECT_EQ(restarted(0, 200'000).run(500), (Verdicts{"fine", "idle"}));
  EXPECT_EQ(restarted(3, 4000).run(500), (Verdicts{"fine", "idle", "retention"}));
  EXPECT_EQ(restarted(3, 200'000).run(500), (Verdicts{"fine", "idle"}));
}

TEST(GroupJudge, OffsetsThatACommandHasSetStayIdleOnAnotherCoordinator) {
  Reader r{.consumed = 0, .member = false};
  r.leave();
  EXPECT_EQ(r.run(60), (Verdicts{"fine", "idle"}));
  r.told.departure.reset();
  EXPECT_EQ(r.run(60), Verdicts{"idle"});
}

TEST(GroupJudge, AReaderThatWasAlwaysBehindHasReadRegularly) {
  Reader r{.consumed = 100, .record_age_ms = 60'000, .end = 7000};
  r.run(600);
  r.stop();
  r.run(10);
  EXPECT_FALSE(r.judged.has_ended);
}

TEST(GroupJudge, AScriptThatNeverClosesItsConsumerMayRunAgainAndAgain) {
  Reader r{.produced = 0, .commits = false};
  for (int round = 0; round < 6; ++round) {
    r.member = r.commits = true;
    r.position = r.committed = r.end;
    r.committed_s = r.second;
    EXPECT_EQ(r.run(10), Verdicts{"fine"}) << round;
    r.stop({.timed_out = true});
    r.end += 50;
    EXPECT_EQ(r.run(110), (Verdicts{"fine", "idle"})) << round;
  }
}

TEST(GroupJudge, AnAddedPartitionMustBeReadButNotOneThatWasAlwaysLeftOut) {
  EXPECT_EQ((Reader{.member = false, .added_end = 0}.run(600)), Verdicts{"fine"});
  Reader r{.member = false};
  r.run(10);
  r.added_end = 0;
  EXPECT_EQ(r.run(40), (Verdicts{"fine", "unread"}));
}

TEST(GroupJudge, ATopicThatItNoLongerReadsDoesNotCount) {
  GroupJudge judge;
  for (int64_t second = 1; second < 100; ++second) {
    service::GroupView group{.state = "Stable", .members = {{"m"}}};
    group.offsets = {{"new", 0, 5, 5, 0, 0, "m"}, {"old", 0, 0, second, second, second * 1000}};
    judge.judge(group, second * 1000);
    ASSERT_FALSE(judge.backlog()) << second;
  }
}

TEST(GroupJudge, AnOpenTransactionIsNotTheFaultOfItsReader) {
  GroupJudge judge;
  for (int64_t second = 1; second < 100; ++second) {
    service::GroupView group{.state = "Stable", .members = {{"m"}}};
    group.offsets = {{"t", 0, 4, 10 + second, 6 + second, second * 1000, "m", 0, 5}};
    judge.judge(group, second * 1000);
    ASSERT_FALSE(judge.backlog()) << second;
  }
}

TEST(GroupJudge, AMarkerAtTheEndIsNoBacklog) {
  EXPECT_EQ((Reader{.produced = 0, .consumed = 0, .record_age_ms = 0, .end = 1001}.run(600)), Verdicts{"fine"});
}

TEST(GroupJudge, ARunThatHasEndedIsIdleAndMayComeBack) {
  Reader r{.retention_ms = 3'600'000};
  r.run(14);
  r.stop();
  EXPECT_EQ(r.run(3600), (Verdicts{"fine", "idle"}));
  EXPECT_TRUE(r.judged.has_ended);
  r.member = true;
  r.consumed = 1000;
  EXPECT_EQ(r.run(600), (Verdicts{"fine", "catching_up", "fine"}));
}

TEST(GroupJudge, ARegularReaderThatHasEndedIsNamedBeforeItLosesRecords) {
  Reader r{.retention_ms = 600'000};
  r.run(60);
  r.stop();
  EXPECT_EQ(r.run(500), (Verdicts{"fine", "idle", "retention"}));
  EXPECT_FALSE(r.judged.has_ended);
}

TEST(GroupJudge, AServiceThatHasDiedStaysStoppedAlsoOnAnotherCoordinator) {
  Reader r;
  r.run(20);
  r.stop({.timed_out = true});
  EXPECT_EQ(r.run(7200), (Verdicts{"fine", "timed_out"}));
  r.told.departure.reset();
  EXPECT_EQ(r.run(20), Verdicts{"timed_out"});
}

TEST(GroupJudge, AConsumerThatHangsAndLeavesHasNotEnded) {
  Reader r;
  r.run(20);
  r.consumed = 0;
  r.run(10);
  r.stop({.poll_interval_ms = 10'000});
  EXPECT_EQ(r.run(60), (Verdicts{"fine", "hung"}));
}

TEST(GroupJudge, CommitsWithoutAKnownReaderHaveStoppedOnlyIfRecordsArrive) {
  EXPECT_EQ((Reader{.consumed = 0, .member = false}.run(60)), (Verdicts{"fine", "silent"}));
  EXPECT_EQ((Reader{.produced = 0, .consumed = 0, .member = false, .record_age_ms = 600'000, .end = 9000}.run(60)),
            (Verdicts{"fine", "idle"}));
  Reader brief{.member = false, .fetches = true};
  brief.run(10);
  brief.consumed = 0;
  brief.fetches = false;
  EXPECT_EQ(brief.run(600), (Verdicts{"fine", "idle"}));
}

TEST(GroupJudge, MembersThatKeepRejoiningAreOneLastingProblem) {
  using Seen = std::set<std::string>;
  Reader crashing{.commits = false, .prefetches = true};
  EXPECT_EQ(crashing.come_and_go(4), Seen{"rejoining"});
  EXPECT_LE(crashing.judged.backlog->since_ms, kReaderStart + 6000);
  EXPECT_EQ(Reader{.consumed = 0}.come_and_go(8, {.poll_interval_ms = 7000}), Seen{"overrunning"});
  EXPECT_EQ(Reader{}.come_and_go(8, {.timed_out = true}), Seen{"rejoining"});
  EXPECT_EQ(Reader{}.come_and_go(8, {.others_stayed = true}), Seen{"rejoining"});
  EXPECT_EQ(Reader{}.come_and_go(8), Seen{"fine"}) << "a job that runs again and again";
  EXPECT_EQ(Reader{}.come_and_go(300, {.others_stayed = true}), Seen{"fine"}) << "autoscaling";
}

TEST(GroupJudge, ARebalanceMustEnd) {
  Reader r{.produced = 0};
  r.told.state = "PreparingRebalance";
  EXPECT_EQ(r.run(50), Verdicts{"fine"});
  EXPECT_EQ(r.run(20), (Verdicts{"fine", "rebalancing"}));
}

TEST(GroupJudge, ACommitThatStaysBeyondTheEndIsAhead) {
  const auto is_ahead = [](Offset beyond) {
    GroupJudge judge;
    for (int64_t second = 1; second < 20; ++second) {
      service::GroupView group{
          .offsets = {{.topic = "t", .committed = 10 * second + beyond, .log_end = 10 * second, .lag = 0}}};
      judge.judge(group, second * 1000);
    }
    return judge.backlog() && judge.backlog()->kind == service::BacklogKind::ahead;
  };
  EXPECT_TRUE(is_ahead(5000));
  EXPECT_FALSE(is_ahead(5)) << "the end was read a moment before the commit";
}

}  // namespace
}  // namespace weir::broker::health
