#include "processor/job/fetch_turns.h"

#include <gtest/gtest.h>

#include "base/util/memory_account.h"
#include "tests/processor/job/job_world.h"

namespace weir::processor {
namespace {

TEST(FetchTurns, PartitionsTakeTurnsWithinTheLimit) {
  FetchTurns turns;
  for (const size_t p : {0U, 1U, 0U, 2U}) turns.add({0, p});
  EXPECT_EQ(turns.next(10, 25), FetchTurns::Key(0, 0));
  EXPECT_EQ(turns.next(10, 25), FetchTurns::Key(0, 1));
  EXPECT_FALSE(turns.next(10, 25));
  turns.count({0, 0}, 0);
  turns.add({0, 0});
  EXPECT_EQ(turns.next(10, 25), FetchTurns::Key(0, 2));
  turns.forget_bytes();
  EXPECT_EQ(turns.next(100, 25), FetchTurns::Key(0, 0));
  EXPECT_FALSE(turns.has_waiting());
}

/// While it lives, the jobs of this thread have one byte to read ahead.
class NoReadAhead final : public MemoryAccount {
 public:
  NoReadAhead() { t_memory_account = this; }
  ~NoReadAhead() override { t_memory_account = nullptr; }
  void add(int64_t) noexcept override {}
  void set(int64_t) override {}
  int64_t bytes() const override { return 0; }
  void admit(size_t) override {}
  size_t read_ahead_bytes() const override { return 1; }
  bool is_tight() const override { return false; }
};

std::vector<std::vector<std::string>> eight_partitions() {
  std::vector<std::vector<std::string>> partitions(8);
  for (int64_t i = 0; i < 800; ++i) partitions[static_cast<size_t>(i % 8)].push_back(record(i * 100, i % 5));
  return partitions;
}

TEST(FetchTurns, AJobWithoutMemoryGivesTheSameRows) {
  World roomy(eight_partitions());
  roomy.start();
  ASSERT_GT(roomy.rows().size(), 30U);
  const NoReadAhead account;
  World w(eight_partitions());
  w.start();
  EXPECT_EQ(w.rows(), roomy.rows());
}

TEST(FetchTurns, APartitionThatDoesNotAnswerGivesUpItsTurn) {
  const NoReadAhead account;
  World w(eight_partitions());
  w.compiled = compile_job(  // a window would wait for that partition, and leave the others in the log
      "CREATE TABLE i (v BIGINT) WITH ('connector'='kafka','topic'='in','format'='json');"
      "CREATE TABLE o (v BIGINT) WITH ('connector'='kafka','topic'='out','format'='json');"
      "INSERT INTO o SELECT v FROM i;");
  w.host = std::make_unique<Process>(w);
  w.host->source.hold_back();
  w.runtime.settle();
  w.host->source.pass_on();
  EXPECT_EQ(w.rows_in(), 0);
  w.runtime.advance(1s);
  EXPECT_EQ(w.rows_in(), 700);
  w.host->source.deliver();
  w.runtime.settle();
  EXPECT_EQ(w.rows_in(), 800);
}

}  // namespace
}  // namespace weir::processor
