#include "processor/job/core/pipeline.h"

#include <gtest/gtest.h>

#include "base/io/worker_pool.h"
#include "base/util/rng.h"
#include "processor/outside_wait.h"

namespace weir::processor {
namespace {

/// Checks what a Pipeline promises to its steps, which take random times.
class Steps : public PipelineSteps {
 public:
  Steps(size_t pieces, size_t slots, uint64_t seed) : slots_(slots), reads_(pieces), seed_(seed) {}
  void read(size_t piece, size_t slot) override {
    EXPECT_EQ(slots_[slot].exchange(piece + 1), 0u) << "the slot is free";
    dawdle(piece);
    ++reads_[piece];
    if (piece == read_throws_at) throw std::bad_alloc();
  }
  bool take(size_t piece, size_t slot) override {
    EXPECT_EQ(std::this_thread::get_id(), owner_);
    EXPECT_EQ(reads_[piece], 1);
    EXPECT_EQ(taken++, piece) << "in order";
    dawdle(piece * 7);
    EXPECT_EQ(slots_[slot].exchange(0), piece + 1);
    if (piece == take_throws_at) throw std::bad_alloc();
    return piece != breaks_at;
  }
  void run(io::WorkerPool& pool, size_t threads) {
    Pipeline pipeline(*this, reads_.size(), slots_.size());
    pool.run(threads, [&](size_t thread) { thread == 0 ? pipeline.take_all() : pipeline.read_ahead(); });
  }

  size_t taken = 0;
  size_t breaks_at = SIZE_MAX, read_throws_at = SIZE_MAX, take_throws_at = SIZE_MAX;

 private:
  void dawdle(size_t n) const {
    for (uint64_t i = SplitMix64(seed_ + n).below(4); i > 0; --i) std::this_thread::yield();
  }
  std::vector<std::atomic<size_t>> slots_;  // the piece in each, plus 1
  std::vector<std::atomic<int>> reads_;
  const uint64_t seed_;
  const std::thread::id owner_ = std::this_thread::get_id();
};

TEST(Pipeline, ReadsAheadAndTakesInOrderWithAnyNumberOfThreads) {
  io::ThreadPool pool(3);
  uint64_t seed = 0;
  for (size_t slots : {1u, 2u, 9u})
    for (size_t threads : {1u, 2u, 4u, 6u})
      for (size_t pieces : {0u, 1u, 2u, 100u}) {
        Steps steps(pieces, slots, ++seed);
        steps.run(pool, threads);
        ASSERT_EQ(steps.taken, pieces) << "seed " << seed;
      }
}

TEST(Pipeline, OnlyTheThreadThatTakesWaitsForAnotherSystem) {
  struct Outage : Steps {
    using Steps::Steps;
    void read(size_t piece, size_t slot) override {
      if (piece >= 20)
        ask_outside({.text = "it"}, [&] { return over ? Status() : Status(ErrorCode::connection_failed); });
      Steps::read(piece, slot);
    }
    std::atomic<bool> over{false};
  } steps(50, 6, 1);
  OutsideWait wait;
  wait.attach();
  Pipeline pipeline(steps, 50, 6);
  std::thread borrowed([&] { pipeline.read_ahead(), steps.over = true; });
  pipeline.take_all();
  borrowed.join();
  wait.detach();
  EXPECT_EQ(steps.taken, 50u);
}

TEST(Pipeline, NothingIsTakenAfterAFailure) {
  io::ThreadPool pool(3);
  Steps steps(50, 6, 1);
  steps.breaks_at = 20;
  steps.run(pool, 4);
  EXPECT_EQ(steps.taken, 21u);
}

TEST(Pipeline, AnExceptionOnAnyThreadEndsAllOfThemAndReachesTheCaller) {
  io::ThreadPool pool(3);
  for (size_t piece = 0; piece < 40; ++piece) {
    Steps steps(40, 3, piece);
    (piece % 3 == 0 ? steps.take_throws_at : steps.read_throws_at) = piece;
    EXPECT_THROW(steps.run(pool, 4), std::bad_alloc);
    EXPECT_LE(steps.taken, piece + 1);
  }
}

}  // namespace
}  // namespace weir::processor
