#include "processor/job/core/side_records.h"

#include <gtest/gtest.h>

#include "tests/processor/job/job_world.h"

namespace weir::processor {
namespace {

constexpr const char* kTopics = ",'errors.deadletterqueue.topic.name'='bad','scan.watermark.late-records.topic'='late'";

std::string header(const std::vector<RecordHeader>& headers, const std::string& key) {
  for (const RecordHeader& h : headers)
    if (h.key == key) return h.value.value_or("null");
  return "none";
}

/// "OFFSET VALUE" of the records in a topic, one partition after the other.
std::vector<std::string> records(const World& w, const std::string& topic) {
  std::vector<std::string> out;
  for (const auto& part : w.outputs.at(topic))
    for (const World::Written& r : part) out.push_back(header(r.headers, kErrorOffsetHeader) + " " + r.value);
  return out;
}

TEST(SideRecords, UnreadableAndLateOnesGoToTheirTopics) {
  const std::string broken = "{\"ts\":oops}", timeless = "{\"k\":\"no time\"}", late = record(3000);
  World w({{record(1000), broken, record(2000), timeless, record(30'000), late, record(40'000)}}, kTopics);
  w.batch_rows = 1;
  w.start();
  ASSERT_EQ(w.info().state, JobState::running) << w.info().failure;
  EXPECT_EQ(records(w, "bad"), (std::vector<std::string>{"1 " + broken, "3 " + timeless}));
  EXPECT_EQ(records(w, "late"), std::vector<std::string>{"5 " + late});
  EXPECT_EQ(w.rows().size(), 1u);
  EXPECT_EQ(w.info().stats.rows_in, 5);
  EXPECT_EQ(w.info().stats.rows_skipped, 2);
  EXPECT_EQ(w.info().stats.rows_late, 1);
  EXPECT_EQ(w.info().stats.rows_out, 1);
  EXPECT_EQ(w.info().outputs.size(), 3u);
  for (const auto& part : w.outputs.at("bad")) {
    for (const World::Written& r : part) {
      EXPECT_EQ(header(r.headers, kErrorTopicHeader), "in");
      EXPECT_EQ(header(r.headers, kErrorPartitionHeader), "0");
      EXPECT_EQ(header(r.headers, kErrorTimestampHeader), header(r.headers, kErrorOffsetHeader) + "0");
      const char* why = r.value == broken ? "a value is malformed" : "the event time `et` is null";
      EXPECT_NE(header(r.headers, kErrorMessageHeader).find(why), std::string::npos)
          << header(r.headers, kErrorMessageHeader);
    }
  }
}

/// Rows with a window are late if all windows of their record have closed.
TEST(SideRecords, LateOnesOfWindowsWithoutGroupByToo) {
  const std::string sql =
      "CREATE TABLE t (ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH ('connector'='kafka',"
      "'topic'='t','format'='json','scan.watermark.late-records.topic'='late');"
      "CREATE TABLE o (ts BIGINT) WITH ('connector'='kafka','topic'='o','format'='json');"
      "CREATE VIEW w AS SELECT * FROM TABLE(HOP(TABLE t, DESCRIPTOR(et), INTERVAL '1' SECOND, INTERVAL '2' SECOND));"
      "INSERT INTO o SELECT ";
  auto late = [&](const std::string& query) {
    JobCore core(compile_job(sql + query));
    core.set_partitions(0, {PartitionProgress{}});
    std::vector<JobCore::Record> records;
    const std::vector<std::string> values = {R"({"ts":5000})", R"({"ts":4500})", R"({"ts":3500})", R"({"ts":100})"};
    for (const std::string& v : values) records.push_back({static_cast<Offset>(records.size()), v});
    EXPECT_TRUE(core.add_records(0, 0, records).ok());
    std::vector<std::string> out;
    for (const OutputRow& r : core.take_output())
      if (r.output == 1) out.push_back(r.value);
    return out;
  };
  const std::vector<std::string> expected = {R"({"ts":3500})", R"({"ts":100})"};
  EXPECT_EQ(late("a.ts FROM w AS a JOIN w AS b ON a.ts = b.ts AND a.window_start = b.window_start AND "
                 "a.window_end = b.window_end;"),
            expected);
  EXPECT_EQ(
      late("ts FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY ts) AS n FROM w) "
           "WHERE n <= 2;"),
      expected);
  EXPECT_EQ(late("MAX(ts) FROM w GROUP BY window_start, window_end;"), expected);
}

TEST(SideRecords, ATopicThatCannotBeWrittenEndsTheJob) {
  World w({{record(1000), "{\"ts\":oops}"}}, kTopics);
  w.append_error = ErrorCode::topic_authorization_failed;
  w.start();
  EXPECT_EQ(w.info().state, JobState::failed);
  EXPECT_NE(w.info().failure.find("cannot write to topic `bad`"), std::string::npos) << w.info().failure;
}

/// Hosts that die at random moments write each record once.
TEST(SideRecords, AreWrittenOnceThroughRestarts) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    SplitMix64 random(seed);
    std::vector<std::vector<std::string>> in(2);
    std::vector<std::string> unreadable;
    for (size_t p = 0; p < in.size(); ++p) {
      for (int64_t i = 0; i < 150; ++i) {
        const int64_t time = i * 1000 - (random.chance(1, 8) ? 60'000 : 0);
        in[p].push_back(record(time, static_cast<int64_t>(random.below(3))));
        if (random.chance(1, 5)) in[p].back() = "broken " + std::to_string(p) + "/" + std::to_string(i);
        if (in[p].back()[0] == 'b') unreadable.push_back(std::to_string(i) + " " + in[p].back());
      }
    }
    std::vector<std::string> late;
    for (bool crashes : {false, true}) {
      World w(in, std::string(kTopics) + ",'scan.bounded.mode'='latest-offset'");
      w.random = SplitMix64(seed + 100);
      bool finished = false;
      for (int life = 0; life < 100 && !finished; ++life) {
        w.host = std::make_unique<Process>(w);
        const size_t turns = !crashes || life == 99 ? SIZE_MAX : 3 + random.below(60);
        for (size_t t = 0; t < turns && w.runtime.turn(); ++t) {
          if (random.chance(1, 4)) w.host->runner->savepoint([](Status) {});
          if (turns - t < 4 && random.chance(1, 2)) w.host->sink.lose_from_now_on();
        }
        finished = w.host->runner->state() == JobState::finished;
        ASSERT_NE(w.host->runner->state(), JobState::failed) << w.info().failure;
        w.crash();
      }
      ASSERT_TRUE(finished) << "seed " << seed;
      std::vector<std::string> bad = records(w, "bad");
      std::sort(bad.begin(), bad.end());
      std::sort(unreadable.begin(), unreadable.end());
      EXPECT_EQ(bad, unreadable) << "seed " << seed;
      std::vector<std::string> these = records(w, "late");
      EXPECT_FALSE(these.empty());
      if (crashes) {
        EXPECT_EQ(these, late) << "seed " << seed;
      }
      late = these;
    }
  }
}

std::vector<OutputRow> run(const std::string& sql, const Buffer& batch) {
  JobCore core(compile_job(sql));
  core.set_partitions(0, {PartitionProgress{}});
  Status added = core.add_batches(0, 0, batch);
  EXPECT_TRUE(added.ok()) << (added.ok() ? "" : added.error().message());
  return core.take_output();
}

constexpr const char* kCast =
    "CREATE TABLE t (a STRING) WITH ('connector'='kafka','topic'='t','format'='json',"
    "'errors.deadletterqueue.topic.name'='bad');"
    "CREATE TABLE o (a INT) WITH ('connector'='kafka','topic'='o','format'='json');"
    "INSERT INTO o SELECT CAST(a AS INT) FROM t;";

TEST(SideRecords, KeepTheirKeyAndHeaders) {
  wire::RecordBatchBuilder batch;
  const std::string value = "{\"a\": \"x\"}";
  const wire::RecordHeaderView headers[] = {
      {"trace", as_bytes("7")}, {kJobHeader, as_bytes("another job")}, {"none", std::nullopt}};
  batch.append(5, as_bytes("key"), as_bytes(value), headers);
  std::vector<OutputRow> rows = run(kCast, batch.build());
  ASSERT_EQ(rows.size(), 1u);
  EXPECT_EQ(rows[0].output, 1);
  EXPECT_EQ(rows[0].key, "key");
  EXPECT_EQ(rows[0].value, value);
  EXPECT_EQ(header(rows[0].headers, "trace"), "7");
  EXPECT_EQ(header(rows[0].headers, "none"), "null");
  EXPECT_EQ(header(rows[0].headers, kJobHeader), "none");
}

/// Whether its other rows count does not depend on where a batch of rows ends.
TEST(SideRecords, ARecordWithSeveralRowsIsWrittenOnceAndItsGoodRowsCount) {
  std::string value = "[";
  for (int i = 0; i < 5000; ++i) value += "{\"a\":\"" + (i % 1000 == 0 ? "x" : std::to_string(i)) + "\"},";
  value.back() = ']';
  wire::RecordBatchBuilder batch;
  batch.append(0, std::nullopt, as_bytes(value));
  std::vector<OutputRow> rows = run(kCast, batch.build());
  ASSERT_EQ(rows.size(), 4996u);
  EXPECT_EQ(std::count_if(rows.begin(), rows.end(), [](const OutputRow& r) { return r.output == 1; }), 1);
}

TEST(SideRecords, TheirTopicIsNoOtherEndOfTheJob) {
  auto error = [](const std::string& topic) {
    std::string sql = kCast;
    sql.replace(sql.find("'bad'"), 5, "'" + topic + "'");
    auto job = compile(sql);
    return job ? "no error" : job.error().detail;
  };
  EXPECT_EQ(error("bad"), "no error");
  EXPECT_EQ(error("t"), "1:117: the job would read what it writes: it has a table on this topic");
  EXPECT_EQ(error("o"), "1:117: an INSERT writes to topic `o`; choose another one here");
  EXPECT_EQ(error("a b"), "1:117: 'a b' is not a topic name");
}

}  // namespace
}  // namespace weir::processor
