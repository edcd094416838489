// The first stage of a job on the leaders of its input. tests/sql/run_cases.cc compares the rows of whole jobs.
#include "processor/job/scan/scan_stage.h"

#include <gtest/gtest.h>

#include "base/util/crc32c.h"
#include "base/util/rng.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

std::shared_ptr<const CompiledJob> job_of(const std::string& script) {
  auto job = compile(script);
  EXPECT_TRUE(job.ok()) << (job.ok() ? "" : job.error().message());
  return std::make_shared<const CompiledJob>(std::move(*job));
}

Buffer batch_of(const std::vector<std::string>& records, Offset base = 0) {
  wire::RecordBatchBuilder builder({.base_offset = base});
  for (const std::string& r : records) builder.append(500 + builder.count(), std::nullopt, as_bytes(r));
  return builder.build();
}

const std::string kTable = source_table("ev", "k STRING, v INT, d DOUBLE, u STRING");
const std::string kFiltered = kTable + sink_table("k STRING") + "INSERT INTO o SELECT k FROM ev WHERE v > 10;";

std::vector<std::string> names(const CompiledJob& job, const ScanPlan& plan) {
  std::vector<std::string> out;
  for (int c : plan.columns) out.push_back(job.inputs[0].table.columns[static_cast<size_t>(c)].name);
  return out;
}

TEST(ScanPlan, NamesTheColumnsBehindTheFilter) {
  auto job = job_of(kFiltered);
  auto plan = scan_plan(*job, 0);
  ASSERT_TRUE(plan);
  EXPECT_GE(plan->filter, 0);
  EXPECT_EQ(names(*job, *plan), std::vector<std::string>{"k"});
}

TEST(ScanPlan, LeavesAFilterToTheHostIfOthersReadTheTableOrItNeedsTheWatermark) {
  for (const char* query : {"INSERT INTO o SELECT k FROM ev WHERE v > 10; INSERT INTO p SELECT u FROM ev WHERE v > 20;",
                            "INSERT INTO o SELECT k FROM ev WHERE v > 10 AND et > CURRENT_WATERMARK(et);"}) {
    auto job = job_of(kTable + sink_table("k STRING") + sink_table("u STRING", "p") + query);
    auto plan = scan_plan(*job, 0);
    ASSERT_TRUE(plan) << query;
    EXPECT_EQ(plan->filter, -1) << query;
    EXPECT_GT(plan->columns.size(), 1u) << query;
  }
}

TEST(ScanPlan, IsThereOnlyForInputsThatTheHostNeedNotSee) {
  auto upsert = job_of(
      "CREATE TABLE u (k STRING, v INT, PRIMARY KEY (k) NOT ENFORCED) WITH ('connector'='upsert-kafka','topic'='u',"
      "'key.format'='json','value.format'='json');"
      "CREATE TABLE o (k STRING, v INT, PRIMARY KEY (k) NOT ENFORCED) WITH ('connector'='upsert-kafka','topic'='o',"
      "'key.format'='json','value.format'='json');"
      "INSERT INTO o SELECT k, v FROM u;");
  EXPECT_FALSE(scan_plan(*upsert, 0));
}

TEST(ScanPlan, FingerprintTellsScriptsApart) {
  EXPECT_EQ(scan_fingerprint(*job_of(kFiltered)), scan_fingerprint(*job_of(kFiltered)));
  EXPECT_NE(scan_fingerprint(*job_of(kFiltered)), scan_fingerprint(*job_of(kFiltered + " ")));
}

TEST(ScanStage, GivesTheRowsThatPassWithTheWatermarksBeforeThem) {
  auto job = job_of(kFiltered);
  const ScanPlan plan = *scan_plan(*job, 0);
  ScanStage stage(job, 0, plan);
  const Buffer batch = batch_of(
      {R"({"ts":900,"k":"below","v":1})", R"({"ts":100,"k":"a","v":20})", R"({"ts":2000,"v":30})",
       R"({"ts":5000,"k":"c","v":5})", R"({"ts":1,"k":"end","v":99})"},
      40);
  auto message = stage.scan({0, 41, 44, {batch}});
  ASSERT_TRUE(message);
  ASSERT_TRUE(check_scanned_rows(*message, plan, 41).ok());
  EXPECT_FALSE(check_scanned_rows(*message, plan, 40).ok());
  const ScannedRange range = scanned_range(*message);
  EXPECT_EQ(range.end, 45) << "whole batches are read";
  EXPECT_EQ(range.newest, 504);
  ASSERT_EQ(scanned_sections(*message).size(), 1u);
  ScannedBatch rows(plan);
  rows.read(scanned_sections(*message)[0]);
  ASSERT_EQ(rows.size(), 2u);
  EXPECT_EQ(rows.rows_read(), 3);
  const Vector& k = *rows.columns()[static_cast<size_t>(plan.columns[0])];
  EXPECT_EQ(k.strings[0], "a");
  EXPECT_TRUE(k.null[1]);
  EXPECT_EQ(rows.offsets()[1], 42);
  EXPECT_EQ(rows.watermark_before()[0], kNoWatermark);
  EXPECT_EQ(rows.watermark_before()[1], 100);
  EXPECT_EQ(rows.watermark(), 5000) << "filtered rows count";
}

TEST(ScanStage, RefusesWhatTheHostMustReport) {
  auto job = job_of(kFiltered);
  ScanStage stage(job, 0, *scan_plan(*job, 0));
  const std::string good = R"({"ts":1,"k":"a","v":20})";
  EXPECT_FALSE(stage.scan({0, 0, -1, {batch_of({good, "broken"})}}));
  auto next = stage.scan({0, 2, -1, {batch_of({good}, 2)}});
  ASSERT_TRUE(next) << "a refusal leaves nothing behind";
  EXPECT_TRUE(check_scanned_rows(*next, *scan_plan(*job, 0), 2).ok());

  auto failing = job_of(kTable + sink_table("k STRING") + "INSERT INTO o SELECT k FROM ev WHERE CAST(u AS INT) > 1;");
  EXPECT_FALSE(ScanStage(failing, 0, *scan_plan(*failing, 0)).scan({0, 0, -1, {batch_of({R"({"ts":1,"u":"x"})"})}}));
}

TEST(ScanStage, RefusesColumnsAsLargeAsTheRecords) {
  auto job = job_of("CREATE TABLE ev (v STRING) WITH ('connector'='kafka','topic'='ev','format'='raw');" +
                    sink_table("v STRING") + "INSERT INTO o SELECT v FROM ev;");
  ScanStage stage(job, 0, *scan_plan(*job, 0));
  EXPECT_FALSE(stage.scan({0, 0, -1, {batch_of(std::vector<std::string>(1000, std::string(100, 'x')))}}));
  EXPECT_TRUE(stage.scan({0, 0, -1, {batch_of(std::vector<std::string>(10, std::string(100, 'x')))}}));
}

const std::string kGrouped = kTable + sink_table("k STRING, n BIGINT, m INT") +
                             "INSERT INTO o SELECT k, COUNT(*), MAX(v) FROM TABLE(TUMBLE(TABLE ev, DESCRIPTOR(et), "
                             "INTERVAL '1' SECOND)) WHERE v > 10 GROUP BY window_start, window_end, k;";

TEST(ScanPlan, LeadersBeginGroupsWhoseRowsMayComeInAnyOrder) {
  auto job = job_of(kGrouped);
  EXPECT_FALSE(scan_plan(*job, 0)->to_windows.empty());
  for (auto [from, to] :
       {std::pair("MAX(v)", "CAST(SUM(d) AS INT)"), {"MAX(v)", "LAST_VALUE(v)"}, {"TUMBLE", "SESSION"}}) {
    std::string script = kGrouped;
    script.replace(script.find(from), std::string_view(from).size(), to);
    EXPECT_TRUE(scan_plan(*job_of(script), 0)->to_windows.empty()) << to;
  }
}

TEST(ScanStage, SendsGroupsWhileTheyAreMuchSmallerThanTheRows) {
  auto job = job_of(kGrouped);
  const ScanPlan plan = *scan_plan(*job, 0);
  auto form = [&](ScanStage& stage, int keys) {
    std::vector<std::string> records;
    for (int i = 0; i < 1000; ++i) records.push_back(R"({"ts":1,"v":20,"k":")" + std::to_string(i % keys) + "\"}");
    auto message = stage.scan({0, 0, -1, {batch_of(records)}});
    EXPECT_TRUE(message && check_scanned_rows(*message, plan, 0).ok());
    return scanned_form(*message);
  };
  ScanStage stage(job, 0, plan);
  EXPECT_EQ(form(stage, 5), ScannedForm::groups);
  EXPECT_EQ(form(stage, 1000), ScannedForm::rows);
  int rows = 1;
  while (form(stage, 5) == ScannedForm::rows) ++rows;
  EXPECT_GT(rows, 5) << "tried again later";
}

TEST(ScannedGroups, DamageIsFoundOrDoesNoHarm) {
  auto job = job_of(kGrouped);
  const ScanPlan plan = *scan_plan(*job, 0);
  std::vector<std::string> records;
  for (int i = 0; i < 400; ++i)
    records.push_back("{\"ts\":" + std::to_string(i * 9) + ",\"v\":20,\"k\":\"" + std::to_string(i % 3) + "\"}");
  const Buffer message = *ScanStage(job, 0, plan).scan({0, 0, -1, {batch_of(records)}});
  const ConstBytes section = scanned_sections(message)[0];
  ScannedGroups groups(*job, plan);
  groups.read(section);
  ASSERT_TRUE(groups.sound());
  EXPECT_EQ(groups.rows_read(), 400);
  EXPECT_EQ(groups.windows().stats().groups, 12);
  for (size_t size = kSectionSizeBytes; size < section.size(); ++size) {
    groups.read(section.first(size));
    EXPECT_FALSE(groups.sound()) << size;
  }
  SplitMix64 random(5);
  for (int n = 0; n < 5000; ++n) {
    Buffer bad = Buffer::copy_of(section);
    bad.data()[kSectionSizeBytes + random.below(bad.size() - kSectionSizeBytes)] = static_cast<uint8_t>(random.next());
    groups.read(bad);  // the sanitizers watch
  }
}

/// The host reads them piece by piece, but a message has the rows of all of them.
TEST(ScanStage, RefusesRecordsThatAreVeryLargeWithoutCompression) {
  auto job = job_of(kFiltered);
  ScanStage stage(job, 0, *scan_plan(*job, 0));
  auto batches = [](Offset count) {
    BufferChain out;
    for (Offset base = 0; base < count; ++base) {
      wire::RecordBatchBuilder builder({.compression = wire::Compression::zstd, .base_offset = base});
      builder.append(0, std::nullopt, as_bytes(R"({"ts":1,"k":"a","v":20,"x":")" + std::string(8 << 20, 'x') + "\"}"));
      out.push_back(builder.build());
    }
    return out;
  };
  EXPECT_TRUE(stage.scan({0, 0, -1, batches(4)}));
  EXPECT_FALSE(stage.scan({0, 0, -1, batches(17)}));
}

/// Another node may send anything, with a good CRC too.
TEST(ScannedRows, DamageIsFoundOrDoesNoHarm) {
  auto job = job_of(kTable + sink_table("k STRING, v INT, d DOUBLE, u STRING, t TIMESTAMP_LTZ(3)") +
                    "INSERT INTO o SELECT k, v, d, u, et FROM ev;");
  const ScanPlan plan = *scan_plan(*job, 0);
  SplitMix64 random(3);
  std::vector<std::string> records;
  for (int i = 0; i < 40; ++i)
    records.push_back("{\"ts\":" + std::to_string(random.below(100'000)) + ",\"k\":\"key " +
                      std::to_string(random.below(9)) + "\",\"v\":" + std::to_string(random.below(70'000)) +
                      (random.chance(1, 2) ? ",\"d\":0.5}" : "}"));
  const Buffer message = *ScanStage(job, 0, plan).scan({0, 0, -1, {batch_of(records)}});
  ASSERT_TRUE(check_scanned_rows(message, plan, 0).ok());
  for (size_t size = 0; size < message.size(); ++size)
    EXPECT_FALSE(check_scanned_rows(message.bytes().first(size), plan, 0).ok()) << size;
  int refused = 0;
  for (int n = 0; n < 20'000; ++n) {
    Buffer bad = Buffer::copy_of(message);
    for (uint64_t changes = 1 + random.below(3); changes > 0; --changes)
      bad.data()[random.below(bad.size() - 4)] = static_cast<uint8_t>(random.next());
    store_le(bad.data() + bad.size() - 4, crc32c(bad.bytes().first(bad.size() - 4)));
    if (!check_scanned_rows(bad, plan, 0).ok()) {
      ++refused;
      continue;
    }
    ScannedBatch rows(plan);
    for (ConstBytes section : scanned_sections(bad)) {
      rows.read(section);
      for (size_t i = 0; i < rows.size(); ++i) {
        const std::string_view k = rows.columns()[1]->strings[i];
        if (k.empty()) continue;
        ASSERT_GE(k.data(), reinterpret_cast<const char*>(bad.data()));
        ASSERT_LE(k.data() + k.size(), reinterpret_cast<const char*>(bad.data() + bad.size()));
      }
    }
  }
  EXPECT_GT(refused, 1000);
}

}  // namespace
}  // namespace weir::processor
