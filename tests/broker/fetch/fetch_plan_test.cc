#include "broker/fetch/fetch_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "base/util/rng.h"

namespace weir::broker {
namespace {

using PlanKind = FetchPlan::Kind;
using PlanVerdict = FetchPlan::Verdict;
constexpr size_t kPlanKiB = 1024;
constexpr MonoTime kPlanNow{1'000'000'000};

struct PlannedLog : FetchPlan::Entry {
  std::deque<size_t> batches;  // that the reader lacks
  PlanKind kind = PlanKind::current;
  size_t in_memory = SIZE_MAX;  // how many of them
  size_t got = 0;               // bytes in the present response
};

/// Drives a plan as FetchOp does, on logs that are lists of sizes. What a read brings stays in memory.
struct PlannedSession {
  struct Read {
    PlannedLog* log;
    size_t batches;
    FetchPlan::Reservation reservation;
  };
  PlannedLog& add(size_t batches, size_t bytes, PlanKind kind = PlanKind::current, size_t in_memory = SIZE_MAX) {
    PlannedLog& log = logs.emplace_back();
    log.batches.assign(batches, bytes);
    log.kind = kind;
    log.in_memory = in_memory;
    plan.named(log);
    return log;
  }
  void begin(const FetchPlan::Limits& limits) {
    for (PlannedLog& log : logs) log.got = 0;
    served.clear();
    plan.begin_look(limits);
  }
  PlanVerdict look(MonoTime now = kPlanNow) {
    while (FetchPlan::Entry* entry = plan.next(now)) visit(static_cast<PlannedLog&>(*entry));
    just_read = nullptr;
    EXPECT_EQ(plan.check_invariants(), "");
    return plan.verdict(now, false);
  }
  void visit(PlannedLog& log) {
    if (log.batches.empty()) return plan.settle(log);
    size_t all_bytes = 0;
    for (const size_t bytes : log.batches) all_bytes += bytes;
    const FetchPlan::Offer offer{log.kind, partition_bytes, log.in_memory > 0 ? 0 : all_bytes, &log == just_read};
    const auto grant = plan.offer(log, offer);
    if (!grant) return;
    size_t count = 0, bytes = 0;
    for (const size_t size : log.batches) {
      const bool fits = bytes + size <= grant->max_bytes || (count == 0 && grant->whole_first);
      if (!fits || (log.in_memory > 0 && count == log.in_memory)) break;
      bytes += size;
      ++count;
    }
    if (log.in_memory == 0 && count > 0) return reads.push_back({&log, count, plan.began_read(log, offer, *grant)});
    plan.took(log, offer, *grant, {bytes, count < log.batches.size(), log.in_memory < SIZE_MAX / 2});
    log.got = bytes;
    if (count > 0) served.emplace_back(&log, count);
  }
  void end_read(size_t which = 0) {
    const Read read = reads.at(which);
    reads.erase(reads.begin() + static_cast<ptrdiff_t>(which));
    read.log->in_memory = read.batches;
    just_read = read.log;
    plan.read_ended(read.log, read.reservation);
  }
  void respond() {
    plan.responded();
    for (const auto& [log, count] : served) {
      plan.sent(*log, false);
      log->batches.erase(log->batches.begin(), log->batches.begin() + static_cast<ptrdiff_t>(count));
      log->in_memory -= count;
    }
  }
  void fetch(const FetchPlan::Limits& limits) {
    begin(limits);
    ASSERT_EQ(look(), PlanVerdict::respond);
    respond();
  }

  FetchPlan plan;
  std::deque<PlannedLog> logs;
  std::vector<Read> reads;
  const PlannedLog* just_read = nullptr;
  std::vector<std::pair<PlannedLog*, size_t>> served;
  size_t partition_bytes = 1024 * kPlanKiB;
};

TEST(FetchPlan, AnAppendDoesNotCostAPartitionItsTurn) {
  PlannedSession s;
  for (int i = 0; i < 6; ++i) s.add(10, 100);
  s.partition_bytes = 100;
  for (size_t fetch = 0; fetch < 12; ++fetch) {
    s.fetch({.bytes = 250});
    for (size_t i = 0; i < 6; ++i) EXPECT_EQ(s.logs[i].got, i / 2 == fetch % 3 ? 100U : 0U) << fetch << " " << i;
    for (PlannedLog& log : s.logs) s.plan.touch(log);
  }
}

TEST(FetchPlan, APartitionThatGetsRecordsAfterItsVisitStaysInTheQueue) {
  PlannedSession s;
  PlannedLog& late = s.add(0, 0);
  s.begin({.bytes = 1000});
  ASSERT_EQ(s.plan.next(kPlanNow), &late);
  late.batches = {100};
  s.plan.touch(late);
  s.plan.responded();
  s.plan.sent(late, false);
  s.fetch({.bytes = 1000});
  EXPECT_EQ(late.got, 100U);
}

TEST(FetchPlan, AResponseThatTakesNoMoreDoesNotWaitForMinBytes) {
  const FetchPlan::Limits limits{.bytes = 1000, .min_bytes = 1000, .wait_until = kPlanNow + 1s};
  for (const auto& [batches, partition_bytes, verdict] :
       {std::tuple(9, 5000, PlanVerdict::respond), {9, 400, PlanVerdict::respond}, {3, 1000, PlanVerdict::wait}}) {
    PlannedSession s;
    s.partition_bytes = partition_bytes;
    s.add(batches, 300);
    s.begin(limits);
    EXPECT_EQ(s.look(), verdict) << batches << " " << partition_bytes;
  }
}

TEST(FetchPlan, ReadsRunSideBySideUpToALimit) {
  PlannedSession s;
  for (int i = 0; i < 10; ++i) s.add(1, 1000 * kPlanKiB, PlanKind::current, 0);
  s.begin({.bytes = 50 << 20, .may_be_empty = false, .read_until = kPlanNow + 1s});
  for (size_t left = 10; left > 0; --left) {
    ASSERT_EQ(s.look(), PlanVerdict::read_on);
    EXPECT_EQ(s.reads.size(), std::min<size_t>(left, 4));
    s.end_read();
  }
  EXPECT_EQ(s.look(), PlanVerdict::respond);
  EXPECT_EQ(s.served.size(), 10U);
}

TEST(FetchPlan, WhenItsTimeIsUpAFetchHasWhatIsInMemory) {
  PlannedSession s;
  const PlannedLog &cold = s.add(1, 100, PlanKind::current, 0), &hot = s.add(1, 100);
  const FetchPlan::Limits limits{.bytes = 1000, .may_be_empty = false, .read_until = kPlanNow + 1s};
  s.begin(limits);
  EXPECT_EQ(s.look(), PlanVerdict::read_on);
  EXPECT_EQ(s.look(kPlanNow + 1s), PlanVerdict::respond);
  EXPECT_EQ(hot.got, 100U);
  s.respond();
  s.begin(limits);
  EXPECT_EQ(s.look(kPlanNow + 5s), PlanVerdict::read_on) << "a consumer gets no empty response meanwhile";
  ASSERT_EQ(s.reads.size(), 1U) << "the read of the earlier fetch goes on";
  s.end_read();
  EXPECT_EQ(s.look(), PlanVerdict::respond);
  EXPECT_EQ(cold.got, 100U);
}

TEST(FetchPlan, RecordsInMemoryDoNotTakeTheRoomOfThoseThatAreBeingRead) {
  PlannedSession s;
  s.partition_bytes = 100 * kPlanKiB;
  for (const size_t in_memory : {size_t{0}, size_t{0}, size_t{0}, SIZE_MAX})
    s.add(5, s.partition_bytes, PlanKind::current, in_memory);
  for (size_t fetch = 0; fetch < 4; ++fetch) {
    s.begin({.bytes = 2 * s.partition_bytes, .may_be_empty = false, .read_until = kPlanNow + 1s});
    while (s.look() == PlanVerdict::read_on) s.end_read();
    EXPECT_EQ(s.logs[3].got, fetch % 2 == 1 ? s.partition_bytes : 0U) << fetch;
    s.respond();
  }
}

TEST(FetchPlan, WhenTheFirstPartitionDropsOutTheNextOneIsFirst) {
  PlannedSession s;
  PlannedLog &gone = s.add(1, 100, PlanKind::current, 0), &next = s.add(1, 8 << 20, PlanKind::current, 0);
  s.partition_bytes = 16 << 20;
  s.begin({.bytes = 50 << 20, .may_be_empty = false, .read_until = kPlanNow + 1s});
  ASSERT_EQ(s.look(), PlanVerdict::read_on);
  s.plan.hurry(true);  // from here on, only the first partition's read is not cancelled
  gone.batches.clear();
  s.end_read();
  ASSERT_EQ(s.look(), PlanVerdict::read_on);
  s.end_read();
  EXPECT_EQ(s.look(), PlanVerdict::respond);
  EXPECT_EQ(next.got, 8U << 20);
}

TEST(FetchPlan, ABacklogGetsWhatIsLeftAndAlwaysAdvances) {
  PlannedSession s;
  const PlannedLog& backlog = s.add(100, 100, PlanKind::backlog);
  PlannedLog& current = s.add(2, 100);
  s.fetch({.bytes = 1000, .backlog_bytes = 500});
  EXPECT_EQ(std::pair(current.got, backlog.got), (std::pair<size_t, size_t>(200, 500)));
  current.batches.assign(1000, 100);
  constexpr int kRound = FetchPlan::kBacklogEvery + 1;  // it takes a response to return to its queue
  for (int response = 1; response <= 3 * kRound; ++response) {
    s.fetch({.bytes = 1000, .backlog_bytes = 500});
    EXPECT_EQ(current.got, 1000U);
    EXPECT_EQ(backlog.got, response % kRound == 0 ? 100U : 0U) << response;
  }
  current.batches.clear();
  s.fetch({.bytes = 1000, .backlog_bytes = 0});
  EXPECT_EQ(backlog.got, 0U);
}

/// Whatever the sizes, and whenever reads end: the reader gets everything without a further append, and a response
/// exceeds its limit by no more than a batch of each queue.
TEST(FetchPlan, EverythingThatIsOwedArrives) {
  for (uint64_t seed = 1; seed <= 400; ++seed) {
    SplitMix64 random(seed);
    const bool follower = random.chance(1, 2);
    const size_t batch_max = (1 + random.below(900)) * kPlanKiB;
    PlannedSession s;
    s.partition_bytes = 1 + random.below(4 * batch_max);
    size_t batches = 0;
    for (uint64_t n = 1 + random.below(12); n > 0; --n) {
      const PlanKind kind = follower && random.chance(1, 2) ? PlanKind::backlog : PlanKind::current;
      const size_t in_memory = random.chance(1, 2) ? 0 : SIZE_MAX;
      batches += s.add(random.below(8), 1 + random.below(batch_max), kind, in_memory).batches.size();
    }
    const auto is_done = [&] { return std::ranges::all_of(s.logs, [](auto& log) { return log.batches.empty(); }); };
    for (size_t fetch = 0; !is_done(); ++fetch) {
      ASSERT_LE(fetch, 2 * batches) << "seed " << seed;
      const size_t bytes = random.below(6 * batch_max);
      s.begin({.bytes = bytes,
               .backlog_bytes = 1 + random.below(bytes + 1),
               .may_be_empty = follower,
               .read_until = follower || random.chance(1, 4) ? kPlanNow : kPlanNow + 1s});
      while (s.look() == PlanVerdict::read_on) s.end_read(random.below(s.reads.size()));
      EXPECT_LE(s.plan.bytes(), bytes + 2 * batch_max) << "seed " << seed;
      s.respond();
      if (!s.reads.empty()) s.end_read(random.below(s.reads.size()));
    }
  }
}

}  // namespace
}  // namespace weir::broker
