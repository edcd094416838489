// Several workers on one job: the rows, the refusals and the errors are those of one.
#include "processor/job/core/job_core.h"

#include <gtest/gtest.h>

#include "base/io/worker_pool.h"
#include "base/service/shared_records.h"
#include "base/util/rng.h"
#include "base/wire/record_batch.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

struct Outcome {
  std::vector<std::string> rows;  // with their lanes and sequences
  JobStats stats;
  std::string error;
  Offset broken = -1;
};

struct Batch {
  PartitionId partition;
  std::vector<std::string> records;
};

/// Runs a script on the topic `ev` with so many workers; each round gets some batches at once.
Outcome run(const std::string& script, const std::vector<Batch>& batches, int workers, size_t round_batches = SIZE_MAX,
            int restart_with = 0) {
  auto job = compile(script);
  EXPECT_TRUE(job.ok()) << (job.ok() ? "" : job.error().message());
  auto compiled = std::make_shared<const CompiledJob>(std::move(*job));
  io::ThreadPool pool(3);
  JobCoreOptions options;
  options.workers = workers;
  options.pool = &pool;
  options.shared_bytes_min = 0;
  auto core = std::make_unique<JobCore>(compiled, options);
  core->set_partitions(0, std::vector<PartitionProgress>(3));
  Outcome out;
  auto take = [&](const Status& status) {
    for (const OutputRow& r : core->take_output())
      out.rows.push_back(std::to_string(r.lane) + "/" + std::to_string(r.sequence) + " " + r.value);
    if (!status) out.error = status.error().detail;
    if (core->broken_record()) out.broken = core->broken_record()->from;
    return status.ok();
  };
  std::vector<Offset> next(3);
  for (size_t at = 0; at < batches.size();) {
    std::vector<FetchedBatches> fetched;
    for (size_t n = 0; n < round_batches && at < batches.size(); ++n, ++at) {
      Offset& offset = next[static_cast<size_t>(batches[at].partition)];
      const auto compression = at % 2 ? wire::Compression::lz4 : wire::Compression::none;
      wire::RecordBatchBuilder builder({.compression = compression, .base_offset = offset});
      for (const std::string& r : batches[at].records) builder.append(0, std::nullopt, as_bytes(r));
      offset += builder.count();
      fetched.push_back({0, batches[at].partition, builder.build()});
      // What other jobs have decompressed must make no difference.
      if (workers > 1) fetched.back().shared = service::SharedRecords::of(fetched.back().bytes);
    }
    if (!take(core->add(fetched))) return out;
    if (restart_with == 0) continue;
    Buffer checkpoint = core->checkpoint();
    options.workers = std::exchange(restart_with, options.workers);
    core = std::make_unique<JobCore>(compiled, options);
    EXPECT_TRUE(core->restore(checkpoint.bytes()).ok());
  }
  for (PartitionId p = 0; p < 3; ++p) take(core->end_partition(0, p));
  out.stats = core->stats();
  return out;
}

std::string random_record(SplitMix64& random, int64_t i, uint64_t keys) {
  int64_t ts = i * 20 - static_cast<int64_t>(random.below(8000));
  return "{\"ts\":" + std::to_string(std::max<int64_t>(ts, 0)) + ",\"k\":\"key-" + std::to_string(random.below(keys)) +
         "\",\"v\":" + std::to_string(1 + random.below(999)) + ",\"d\":0." + std::to_string(1 + random.below(9999)) +
         ",\"u\":\"user-" + std::to_string(random.below(300)) + "\"}";
}

std::vector<Batch> batches(size_t count, size_t records, uint64_t keys) {
  SplitMix64 random(count + keys);
  std::vector<Batch> out;
  std::vector<int64_t> at(3);
  for (size_t b = 0; b < count; ++b) {
    Batch& batch = out.emplace_back();
    batch.partition = static_cast<PartitionId>(random.below(3));
    for (size_t i = 0; i < records; ++i)
      batch.records.push_back(random_record(random, at[static_cast<size_t>(batch.partition)]++, keys));
  }
  return out;
}

const std::string kTable = source_table("ev", "k STRING, v BIGINT, d DOUBLE, u STRING", "5");

void expect_same(Outcome got, Outcome want, const std::string& what) {
  // How the lanes interleave depends on the rounds.
  for (Outcome* o : {&got, &want})
    std::ranges::stable_sort(o->rows, {}, [](const std::string& row) { return std::stoll(row); });
  ASSERT_EQ(got.rows.size(), want.rows.size()) << what;
  for (size_t i = 0; i < want.rows.size(); ++i) ASSERT_EQ(got.rows[i], want.rows[i]) << what;
  EXPECT_EQ(got.stats.rows_in, want.stats.rows_in) << what;
  EXPECT_EQ(got.stats.rows_late, want.stats.rows_late) << what;
  EXPECT_EQ(got.stats.rows_refused, want.stats.rows_refused) << what;
}

TEST(Workers, GiveTheRowsOfOneAlsoAcrossRestarts) {
  const std::string
      aggregates = "COUNT(*), SUM(d), COUNT(DISTINCT u), LISTAGG(DISTINCT u), FIRST_VALUE(v), PERCENTILE(v, 0.9)";
  const std::string columns = "e TIMESTAMP(3), k STRING, n BIGINT, s DOUBLE, u BIGINT, l STRING, f BIGINT, p DOUBLE";
  std::vector<std::string> scripts;
  for (const char* window : {"TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '10' SECOND)",
                             "HOP(TABLE ev, DESCRIPTOR(et), INTERVAL '5' SECOND, INTERVAL '20' SECOND)",
                             "CUMULATE(TABLE ev, DESCRIPTOR(et), INTERVAL '5' SECOND, INTERVAL '20' SECOND)",
                             "SESSION(TABLE ev PARTITION BY k, DESCRIPTOR(et), INTERVAL '1' SECOND)"}) {
    scripts.push_back(sink_table(columns) + "INSERT INTO o SELECT window_end, k, " + aggregates + " FROM TABLE(" +
                      window + ") WHERE v <> 7 GROUP BY window_start, window_end, k;");
  }
  // The operators of these cannot be shared, or not by all of the key.
  scripts.push_back(sink_table("k STRING, v BIGINT") + "INSERT INTO o SELECT k, v FROM ev WHERE v > 900;");
  scripts.push_back(sink_table("k STRING, n BIGINT") +
                    "INSERT INTO o SELECT UPPER(k), COUNT(*) FROM TABLE(TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL "
                    "'10' SECOND)) GROUP BY window_start, window_end, UPPER(k), u;");
  const std::vector<Batch> input = batches(60, 300, 40);
  for (const std::string& script : scripts) {
    const Outcome one = run(kTable + script, input, 1, 7);
    ASSERT_GT(one.rows.size(), 50u) << script;
    for (int workers : {2, 4}) {
      expect_same(run(kTable + script, input, workers), one, script);
      expect_same(run(kTable + script, input, workers, 5), one, script);
      expect_same(run(kTable + script, input, workers, 9, 5 - workers), one, script + " restarted");
    }
  }
}

std::string counting_script(const std::string& value = "COUNT(*)") {
  return kTable + sink_table("k STRING, n BIGINT") + "INSERT INTO o SELECT k, " + value +
         " FROM TABLE(TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '1' HOUR)) GROUP BY window_start, window_end, k;";
}

TEST(Workers, GroupRowsWhoseOrderDoesNotMatter) {
  std::vector<Batch> input = batches(18, 1100, 3);
  for (Batch& batch : input) batch.records[500] = R"({"ts":1,"k":"late","v":1})";
  for (const char* window : {"TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '10' SECOND)",
                             "HOP(TABLE ev, DESCRIPTOR(et), INTERVAL '2' SECOND, INTERVAL '6' SECOND)"}) {
    const std::string script = kTable + sink_table("e TIMESTAMP(3), k STRING, n BIGINT, s BIGINT, u BIGINT") +
                               "INSERT INTO o SELECT window_end, k, COUNT(*), SUM(v), COUNT(DISTINCT SUBSTRING(u, 1, "
                               "6)) FROM TABLE(" +
                               window + ") WHERE v <> 7 GROUP BY window_start, window_end, k;";
    const Outcome one = run(script, input, 1, 7), two = run(script, input, 2, 7);
    EXPECT_GT(one.stats.rows_late, 10);
    EXPECT_EQ(one.stats.rows_grouped, 0);
    EXPECT_GT(two.stats.rows_grouped, 7000);
    expect_same(two, one, script);
    expect_same(run(script, input, 4, 5, 1), one, script + " restarted");
  }
}

TEST(Workers, StopGroupingWhenMostKeysDiffer) {
  const std::vector<Batch> input = batches(6, 3000, 1'000'000);
  EXPECT_EQ(run(counting_script(), input, 2, 2).stats.rows_grouped, 6000) << "only those of the first round";
  EXPECT_EQ(run(counting_script(), batches(1, 60'000, 1'000'000'000), 2).stats.rows_grouped, 0)
      << "too much for a worker";
}

// Otherwise, the state and the rows of a long round would all be in memory at once.
TEST(Workers, WindowsFireAndRowsLeaveDuringALongRound) {
  auto job = compile(R"(
    CREATE TABLE ev (k INT, ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et)
      WITH ('connector' = 'kafka', 'topic' = 'ev', 'format' = 'json');
    CREATE TABLE o (k INT, n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'o', 'format' = 'json');
    INSERT INTO o SELECT k, COUNT(*) FROM TABLE(TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '1' SECOND))
      GROUP BY k, window_start, window_end;)");
  ASSERT_TRUE(job.ok()) << job.error().message();
  io::ThreadPool pool(1);
  JobCore core(std::make_shared<const CompiledJob>(std::move(*job)), {.workers = 2, .pool = &pool});
  core.set_partitions(0, std::vector<PartitionProgress>(2));
  constexpr int kRecords = 20'000;  // 6 MB in each partition
  std::vector<FetchedBatches> fetched;
  for (PartitionId partition : {0, 1}) {
    for (int from = 0; from < kRecords; from += 1000) {
      wire::RecordBatchBuilder batch({.base_offset = from});
      for (int i = from; i < from + 1000; ++i)
        batch.append(0, std::nullopt, as_bytes(fmt::format(R"({{"k":{0},"ts":{0},"x":"{1:270}"}})", i, "")));
      fetched.push_back({0, partition, batch.build()});
    }
  }
  size_t rows = 0;
  std::vector<Offset> read;  // of the first partition, whenever rows left
  ASSERT_TRUE(core.add(fetched,
                       [&] {
                         rows += core.take_output().size();
                         read.push_back(core.partitions(0)[0].next_offset);
                       })
                  .ok());
  ASSERT_GE(read.size(), 3u);
  EXPECT_LT(read[0], kRecords / 2) << "the partitions take turns";
  EXPECT_EQ(rows + core.take_output().size(), size_t{kRecords});
}

TEST(Workers, FailAtAFullState) {
  const std::string script = "SET 'weir.job.state.bytes.max' = '300 kb';" + counting_script();
  const std::vector<Batch> input = batches(100, 150, 1'000'000);
  for (int workers : {1, 4})
    EXPECT_NE(run(script, input, workers, 3).error.find("weir.job.state.bytes.max"), std::string::npos) << workers;
}

TEST(Workers, ReportTheFirstRecordThatBreaksTheJob) {
  std::vector<Batch> input{{0, {}}};
  SplitMix64 random(1);
  for (int64_t i = 0; i < 9000; ++i) input[0].records.push_back(random_record(random, i, 50));
  for (size_t broken : {8111u, 4321u, 4322u, 4350u})
    input[0].records[broken] = "{\"ts\":1,\"k\":\"" + std::to_string(broken) + "\",\"v\":0}";
  for (int workers : {1, 2, 4}) {
    Outcome r = run(counting_script("SUM(1 / v)"), input, workers);
    EXPECT_EQ(r.broken, 4321) << workers << r.error;
    EXPECT_EQ(r.error.rfind("ev/0/4321: ", 0), 0u) << r.error;
  }
  input[0].records[8000] = "{";
  for (int workers : {1, 2, 4}) EXPECT_EQ(run(counting_script("SUM(1 / v)"), input, workers).broken, 4321) << workers;
  for (int workers : {1, 2, 4}) EXPECT_EQ(run(counting_script(), input, workers).broken, 8000) << workers;
}

TEST(Workers, ShareBatchesWithMoreRowsThanAreReadAhead) {
  std::vector<Batch> input = batches(3, 20'000, 30);
  // A record of many rows, which do not fit into one batch of them.
  std::string array = "[";
  for (int i = 0; i < 5000; ++i)
    array += (i ? ",{\"ts\":" : "{\"ts\":") + std::to_string(400'000 + i) + ",\"k\":\"a\"}";
  input.push_back({0, {array + "]", "{\"ts\":500000,\"k\":\"b\"}"}});
  const Outcome one = run(counting_script(), input, 1, 1);
  EXPECT_EQ(one.stats.rows_in, 65'001);
  for (int workers : {2, 4}) expect_same(run(counting_script(), input, workers), one, std::to_string(workers));
}

constexpr const char* kLenientSums = R"(
CREATE TABLE ev (ts BIGINT, v INT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et)
WITH ('connector' = 'kafka', 'topic' = 'ev', 'properties.bootstrap.servers' = 'x', 'format' = 'json',
      'scan.startup.mode' = 'earliest-offset', 'json.ignore-parse-errors' = 'true');
CREATE TABLE sums (v INT) WITH ('connector' = 'print');
INSERT INTO sums SELECT SUM(v) FROM TABLE(TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '1' SECOND))
GROUP BY window_start, window_end;)";

TEST(JobCoreStats, OnlyBrokenRecordsCountAsDropped) {
  for (const int workers : {1, 3}) {
    const JobStats stats = run(kLenientSums, {{0, {R"({"ts":1,"v":1})", "", "[]", "text"}}, {1, {"{"}}}, workers).stats;
    EXPECT_EQ(stats.rows_skipped, 4);
    EXPECT_EQ(stats.rows_dropped, 2);
  }
}

TEST(JobCoreStats, WhatIsLeftOutIsCountedByPartitionAndApartFromTheBacklog) {
  JobCore core(std::make_shared<const CompiledJob>(compile(R"(
    CREATE TABLE ev (ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH ('connector' = 'kafka',
      'topic' = 'ev', 'format' = 'json', 'scan.watermark.hold-backlog' = 'true', 'errors.deadletterqueue.topic.name' = 'bad');
    CREATE TABLE counts (n BIGINT) WITH ('connector' = 'print');
    INSERT INTO counts SELECT COUNT(*) FROM TABLE(TUMBLE(TABLE ev, DESCRIPTOR(et), INTERVAL '1' SECOND))
    GROUP BY window_start, window_end;)")
                                                       .value()));
  core.set_partitions(0, {{}, {.backlog_end = 3}});
  BufferChain batches;
  Offset offset = 0;
  for (const std::vector<std::string>& values :
       {std::vector<std::string>{R"({"ts":9000})", "old", "old"}, {"new", "", R"({"ts":1})"}}) {
    wire::RecordBatchBuilder batch({.base_offset = offset});
    for (const std::string& value : values) batch.append_at(offset++, 0, std::nullopt, as_bytes(value));
    batches.push_back(batch.build());
  }
  const std::string fetched = std::string(as_string(batches[0].bytes())).append(as_string(batches[1].bytes()));
  ASSERT_TRUE(core.add_batches(0, 1, Buffer::copy_of(as_bytes(fetched))));
  EXPECT_EQ(core.stats().rows_set_aside, 3);
  EXPECT_EQ(core.stats().backlog.records, 3);
  EXPECT_EQ(core.stats().backlog.unreadable, 2);
  EXPECT_EQ(core.partitions(0)[0].left_out, 0);
  EXPECT_EQ(core.partitions(0)[1].left_out, 2) << "one is unreadable, and one is late";
  EXPECT_EQ(core.partitions(0)[1].left_out_at, 5);
}

TEST(JobCoreStats, AColumnIsEmptiedOnlyIfItWasHardlyEverNull) {
  const Batch whole{0, std::vector<std::string>(12, R"({"ts":1,"v":1})")};
  const Batch renamed{0, std::vector<std::string>(12, R"({"ts":1,"w":1})")};
  EXPECT_EQ(run(kLenientSums, {whole, renamed}, 1, 1).stats.emptied.value().index, 1u);
  EXPECT_FALSE(run(kLenientSums, {whole, renamed, whole, renamed}, 1, 1).stats.emptied);
  EXPECT_FALSE(run(kLenientSums, {renamed}, 1, 1).stats.emptied);
}

}  // namespace
}  // namespace weir::processor
