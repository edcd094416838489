#include "processor/job/table_copies.h"

#include <gtest/gtest.h>

#include "tests/processor/job/job_world.h"

namespace weir::processor {
namespace {

constexpr int kCopiedRows = 60;

/// A table without a key that has other values each time, and whose database is sometimes down.
auto changing_table(SplitMix64& random) {
  return [&random](const InputPlan&, size_t) -> PendingCopy {
    return [&random]() -> std::optional<Result<TableCopy>> {
      if (random.chance(1, 5)) return std::nullopt;
      if (random.chance(1, 4)) return ErrorCode::connection_failed;
      const std::string row = record(0, 1, static_cast<int64_t>(random.below(1'000'000)));
      TableCopy out;
      while (out.end < kCopiedRows) {
        wire::RecordBatchBuilder batch({.base_offset = out.end});
        for (int n = 0; n < 3; ++n, ++out.end) batch.append(0, std::nullopt, as_bytes(row));
        out.batches[out.end] = batch.build();
      }
      return out;
    };
  };
}

TEST(TableCopies, EveryHostReadsTheSameRowsAlthoughTheTableChanges) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SplitMix64 random(seed);
    World w({{record(0)}});
    w.compiled = compile_job(
        "CREATE TABLE d (k STRING, v BIGINT) WITH ('connector'='jdbc', 'url'='jdbc:mysql://h/d', 'table-name'='t');"
        "CREATE TABLE i (k STRING) WITH ('connector'='kafka', 'topic'='in', 'format'='json');"
        "CREATE TABLE o (v BIGINT) WITH ('connector'='kafka', 'topic'='out', 'format'='json');"
        "INSERT INTO o SELECT v FROM d" +
        std::string(seed % 2 == 0 ? "" : " JOIN i ON d.k = i.k"));
    JobRunnerOptions options;
    options.copier.copy = changing_table(random);
    for (int hosts = 0; hosts < 12; ++hosts) {
      JobRunner& runner = w.start(options);
      for (uint64_t turns = random.below(50); turns > 0; --turns) {
        if (random.chance(1, 10)) runner.savepoint([](const Status&) {});
        if (!w.runtime.turn()) w.runtime.fire_timers();
      }
    }
    for (int n = 0; n < 50; ++n) w.runtime.advance(std::chrono::seconds(10));
    const std::vector<std::string> rows = w.rows();
    ASSERT_EQ(std::ssize(rows), kCopiedRows) << seed << w.info().failure;
    EXPECT_EQ(rows.front(), rows.back()) << seed;
  }
}

}  // namespace
}  // namespace weir::processor
