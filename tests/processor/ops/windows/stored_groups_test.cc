// GROUP BY whose groups do not fit into memory: the rows are those of a job that keeps everything there.
#include "processor/ops/windows/stored_groups.h"

#include <gtest/gtest.h>

#include <map>

#include "base/util/rng.h"
#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"
#include "processor/state/checkpoint_parts.h"

namespace weir::processor {
namespace stored_groups_test {

const std::string kSource =
    "CREATE TABLE ev (ts BIGINT, k STRING, n INT, d DOUBLE, u STRING, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et "
    "AS "
    "et - INTERVAL '5' SECOND) WITH ('connector'='kafka','topic'='in','format'='json');";

/// The same records, whatever runs on them: many keys, some of them often, in no order of time.
std::vector<std::string> records(uint64_t seed) {
  SplitMix64 random(seed);
  std::vector<std::string> out;
  for (int i = 0; i < 3000; ++i) {
    auto number = [&](uint64_t below) { return std::to_string(random.below(below)); };
    std::string ts = std::to_string(i * 20 + static_cast<int>(random.below(4000)));
    std::string k = random.chance(1, 10) ? "null" : "\"k" + number(random.chance(1, 2) ? 10 : 800) + "\\u0000x\"";
    out.push_back("{\"ts\":" + ts + ",\"k\":" + k + ",\"n\":-" + number(7) + ",\"d\":" + number(1000) + "." +
                  number(97) + ",\"u\":\"u" + number(40) + "\"}");
  }
  return out;
}

struct Outcome {
  std::vector<std::string> rows;
  int64_t most_bytes = 0;  // of state in memory
  int64_t groups_left = 0;
};

/// Runs a job with its state in memory, or with very little memory beside a disk. Restarts it from a checkpoint from
/// time to time.
Outcome run(const std::string& insert, bool disk, size_t restart_every, uint64_t seed = 1) {
  const std::string settings = disk ? "SET 'state.backend.type' = 'rocksdb'; SET 'weir.job.state.bytes.max' = '30 kb';"
                                    : "";
  auto compiled = compile(settings + kSource + insert);
  CHECK(compiled.ok(), compiled.ok() ? "" : compiled.error().message().c_str());
  auto job = std::make_shared<const CompiledJob>(std::move(*compiled));
  int disks = 0;
  auto new_disk = [&]() -> std::shared_ptr<DiskState> {
    if (!disk) return nullptr;
    return make_rocks_state(
        ::testing::TempDir() + "weir_stored_groups_" + std::to_string(::getpid()) + "_" + std::to_string(++disks),
        1 << 20);
  };
  std::shared_ptr<DiskState> state = new_disk();
  if (state) CHECK(state->open().ok(), "no disk");
  auto core = std::make_unique<JobCore>(job, JobCoreOptions{.disk = state});
  core->set_partitions(0, std::vector<PartitionProgress>(2));
  Outcome out;
  auto take = [&] {
    for (;; CHECK(core->resume().ok(), "resume")) {
      for (OutputRow& r : core->take_output()) out.rows.push_back(r.key.value_or("") + r.value);
      if (!core->busy()) break;
    }
    out.most_bytes = std::max(out.most_bytes, core->stats().state_bytes);
  };
  size_t n = 0;
  Offset next[2] = {0, 0};
  for (const std::string& record : records(seed)) {
    auto partition = static_cast<PartitionId>(n % 2);
    CHECK(core->add_records(0, partition, {{next[partition]++, record}}).ok(), "add");
    take();
    if (++n, restart_every == 0 || n % restart_every != 0) continue;
    uint64_t id = 0;
    NewParts parts({}, id);
    Buffer last = core->checkpoint(&parts);
    std::shared_ptr<DiskState> restored = new_disk();
    if (disk) {
      for (const DiskState::File& f : state->freeze())
        CHECK(restored->restore_file(f.name, *state->read_frozen(f.name, 0, f.bytes)).ok(), "restore a file");
      CHECK(restored->open().ok(), "open");
    }
    std::vector<Buffer> stored;
    for (const auto& p : parts.missing) stored.push_back(*p.read());
    StoredParts from(parts.list.state, stored);
    core = std::make_unique<JobCore>(job, JobCoreOptions{.disk = restored});
    state = restored;
    CHECK(core->restore(last, &from).ok(), "restore");
  }
  for (PartitionId p : {0, 1}) {
    CHECK(core->end_partition(0, p).ok(), "end");
    take();
  }
  out.groups_left = core->stats().groups;
  EXPECT_EQ(core->stats().rows_refused, 0);
  return out;
}

std::string windows(const std::string& columns, const std::string& select, const std::string& window) {
  return "CREATE TABLE o (e TIMESTAMP(3), k STRING, n INT, " + columns +
         ") WITH ('connector'='kafka','topic'='out','format'='json'); INSERT INTO o SELECT window_end, k, n, " +
         select + " FROM TABLE(" + window + ") GROUP BY window_start, window_end, k, n;";
}

TEST(StoredGroups, GiveTheRowsOfAStateInMemory) {
  const std::string tumble = "TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '20' SECOND)";
  const std::string hop = "HOP(TABLE ev, DESCRIPTOR(et), INTERVAL '5' SECOND, INTERVAL '20' SECOND)";
  const std::string cumulate = "CUMULATE(TABLE ev, DESCRIPTOR(et), INTERVAL '5' SECOND, INTERVAL '20' SECOND)";
  const std::string sums = "COUNT(*), SUM(d), AVG(d), MIN(u)", sum_columns = "c BIGINT, s DOUBLE, a DOUBLE, m STRING";
  for (const std::string& insert :
       {windows(sum_columns, sums, tumble), windows(sum_columns, sums, hop), windows(sum_columns, sums, cumulate),
        windows("c BIGINT, f STRING, l DOUBLE", "COUNT(DISTINCT u), FIRST_VALUE(u), LAST_VALUE(d)", hop),
        windows("c BIGINT, p DOUBLE, t STRING", "COUNT(DISTINCT d), PERCENTILE(d, 0.5), LISTAGG(u)", tumble)}) {
    Outcome want = run(insert, false, 0);
    ASSERT_GT(want.rows.size(), 1500u);
    EXPECT_GT(want.most_bytes, 100'000);
    for (size_t restart_every : {0, 700}) {
      Outcome have = run(insert, true, restart_every);
      EXPECT_EQ(have.rows, want.rows) << insert;
      EXPECT_LT(have.most_bytes, 40'000);
      EXPECT_EQ(have.groups_left, 0);
    }
  }
}

TEST(StoredGroups, ServeGroupsWithoutAWindow) {
  const std::string insert =
      "CREATE TABLE o (k STRING, c BIGINT, s DOUBLE, u BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH "
      "('connector'='upsert-kafka','topic'='out','key.format'='json','value.format'='json');"
      "INSERT INTO o SELECT k, COUNT(*), SUM(d), COUNT(DISTINCT u) FROM ev WHERE k IS NOT NULL GROUP BY k;";
  Outcome want = run(insert, false, 0);
  for (size_t restart_every : {0, 700}) {
    Outcome have = run(insert, true, restart_every);
    EXPECT_EQ(have.rows, want.rows);
    EXPECT_EQ(have.groups_left, want.groups_left) << "each group counts once, wherever it is";
    EXPECT_LT(have.most_bytes, 40'000);
  }
}

TEST(StoredGroups, AScanThatEndsEarlyIsAFailure) {
  const auto disk = make_rocks_state(::testing::TempDir() + "weir_short_scan_" + std::to_string(::getpid()), 1 << 20);
  ASSERT_TRUE(disk->open().ok());
  const std::vector<AggregateCall> calls;
  const GroupKeyCodec keys(std::vector<Type>{});
  StoredGroups groups(calls, keys, *disk, {{.table = disk->new_table(), .groups = 1}}, 0, 1000);
  EXPECT_FALSE(groups.next({}));
  EXPECT_FALSE(disk->status().ok());
}

}  // namespace stored_groups_test
}  // namespace weir::processor
