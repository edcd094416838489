// What is left of a job after an exception. Each test has a process of its own, because such a job may leak.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <thread>

#include "base/service/fault_scope.h"
#include "tests/processor/job/job_world.h"

namespace {
thread_local int64_t t_allocations_left = -1;  // negative: no limit
}

// Where a sanitizer has its own, the tests of this program keep that one.
#ifndef WEIR_SANITIZED
[[gnu::noinline]] void* operator new(size_t bytes) {
  void* memory = t_allocations_left >= 0 && t_allocations_left-- == 0 ? nullptr : std::malloc(bytes);
  return memory ? memory : throw std::bad_alloc();
}
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, size_t) noexcept { std::free(memory); }
#endif

namespace weir::processor {
namespace {

void expect_in_own_process(const std::function<void()>& test) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto run_and_exit = [&] {
    test();
    std::_Exit(::testing::Test::HasFailure());
  };
  EXPECT_EXIT(run_and_exit(), ::testing::ExitedWithCode(0), "");
}

#ifndef WEIR_SANITIZED
/// Lets every seventh allocation fail in turn, each in a new runner, which is then destroyed.
void fail_allocations_of(const std::string& query) {
  const auto compiled = compile_job(
      "CREATE TABLE t (ts BIGINT, k STRING, v BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH "
      "('connector'='kafka','topic'='in','format'='json','scan.bounded.mode'='latest-offset');"
      "CREATE TABLE r (k STRING, a BIGINT, b DOUBLE, c STRING, PRIMARY KEY (k) NOT ENFORCED) WITH "
      "('connector'='upsert-kafka','topic'='out','key.format'='json','value.format'='json');"
      "INSERT INTO r SELECT k, COUNT(DISTINCT v), PERCENTILE(v, 0.5), MAX(CAST(v AS STRING)) FROM " +
      query);
  std::vector<std::string> records(16);
  for (int64_t i = 0; i < 16; ++i) records[static_cast<size_t>(i)] = record(i * 700 - i % 3 * 900, i % 3, i % 7);
  for (int64_t limit = 0;; limit += 7) {
    World w({records});
    w.compiled = compiled;
    w.host = std::make_unique<Process>(w);
    try {
      t_allocations_left = limit;
      w.runtime.settle();
    } catch (const std::bad_alloc&) {
      w.host->runner.reset();
    }
    const bool failed = std::exchange(t_allocations_left, -1) < 0;
    if (!failed) {
      EXPECT_EQ(w.info().state, JobState::finished);
      return;
    }
    w.host.reset();  // what is still posted never runs, as under a FaultScope that has failed
  }
}

TEST(FailedAllocation, LeavesARunnerThatCanBeDestroyed) {
  expect_in_own_process([] {
    const std::string by = ")) GROUP BY window_start, window_end, k";
    fail_allocations_of("TABLE(HOP(TABLE t, DESCRIPTOR(et), INTERVAL '2' SECOND, INTERVAL '4' SECOND" + by);
    fail_allocations_of("TABLE(SESSION(TABLE t PARTITION BY k, DESCRIPTOR(et), INTERVAL '2' SECOND" + by);
    fail_allocations_of("TABLE(SESSION(TABLE t, DESCRIPTOR(et), INTERVAL '1' SECOND" + by);
    fail_allocations_of("t GROUP BY k");
  });
}
#endif

TEST(FailedAllocation, OnAThreadOfRocksDbFailsOnlyItsState) {
  expect_in_own_process([] {
    static const std::thread::id own_thread = std::this_thread::get_id();
    const std::string folder = ::testing::TempDir() + "weir_failed_allocation_" + std::to_string(::getpid());
    service::g_inject_fault = [](const service::FaultScope&) {
      if (std::this_thread::get_id() != own_thread) throw std::bad_alloc();
    };
    ManualRuntime loop;
    const std::shared_ptr<DiskState> other = make_rocks_state(folder + "-other");
    ASSERT_TRUE(other->open().ok());
    // The first waits for a flush, and the second for room to write.
    for (const int rows : {1, 5000}) {
      std::shared_ptr<DiskState> disk;
      service::FaultScope::make(loop, "job a")->run([&] {
        disk = make_rocks_state(folder + std::to_string(rows), 1 << 20);
      });
      ASSERT_TRUE(disk->open().ok());
      for (int i = 0; i < rows; ++i) disk->put(std::to_string(i), std::string(1000, 'x'));
      disk->freeze();
      EXPECT_EQ(disk->status().code(), ErrorCode::unknown_server_error);
      disk->drop_table(1);
      disk.reset();
      EXPECT_FALSE(std::filesystem::exists(folder + std::to_string(rows)));
    }
    other->put("key", "value");
    EXPECT_FALSE(other->freeze().empty());
  });
}

}  // namespace
}  // namespace weir::processor
