#include "processor/job/search/window_search.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>

#include "processor/expr/flat_json.h"
#include "tests/processor/job/searched_log.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

using SearchedValues = std::vector<std::vector<std::string>>;
constexpr const char* kSearchedTumble = "TABLE(TUMBLE(TABLE v, DESCRIPTOR(et), INTERVAL '2' SECOND))";

std::string searched_script(const std::string& windows, const std::string& options = "") {
  return "CREATE TABLE t (ts BIGINT, k STRING, x INT, et AS TO_TIMESTAMP_LTZ(ts, 3), pt AS PROCTIME(), WATERMARK FOR "
         "et "
         "AS et - INTERVAL '1' SECOND) WITH ('connector'='kafka','topic'='t','format'='json'" +
         options +
         ");"
         "CREATE TABLE o (s TIMESTAMP(3), name STRING, even BOOLEAN, n BIGINT, sms BIGINT, ems BIGINT) WITH "
         "('connector'='kafka','topic'='o','format'='json');"
         "CREATE VIEW v AS SELECT et, pt, ts, k, MOD(100 / x, 2) = 0 AS even FROM t WHERE x < 9;"
         "INSERT INTO o SELECT window_start, UPPER(k), even, COUNT(*), "
         "1000 * CAST(TIMESTAMPDIFF(SECOND, TIMESTAMP '1970-01-01 00:00:00', window_start) AS BIGINT), "
         "1000 * CAST(TIMESTAMPDIFF(SECOND, TIMESTAMP '1970-01-01 00:00:00', window_end) AS BIGINT) FROM " +
         windows + " GROUP BY window_start, window_end, k, even";
}

std::string searched_value(int64_t ts, const std::string& k = "\"a\"", int x = 1) {
  return fmt::format(R"({{"ts":{},"k":{},"x":{}}})", ts, k, x);
}

Result<std::unique_ptr<TopicSearch>> search_script(const std::string& script, const SoughtWindow& window) {
  TRY_ASSIGN(CompiledJob job, compile(script));
  return search_window(std::make_shared<const CompiledJob>(std::move(job)), window);
}

std::string found_in(const std::string& script, const SoughtWindow& window, const SearchedValues& values) {
  auto search = search_script(script, window);
  return search ? search_log(**search, values) : search.error().detail;
}

TEST(WindowSearch, LateRecordsAreThoseBehindTheWatermarkOfTheirOwnPartition) {
  const SearchedValues values = {
      {searched_value(2500), searched_value(2600, "\"b\""), searched_value(2700, "\"a\"", 9),
       searched_value(2800, "\"a\"", 0), "broken", searched_value(4999), searched_value(3999)},
      {searched_value(4998), searched_value(2000)}};
  EXPECT_EQ(found_in(searched_script(kSearchedTumble), {"o", 2000, 4000, {{"name", "A"}}, 1}, values),
            R"({"topic":"t","counted":{"count":2,"records":[)"
            R"({"partition":1,"offset":1,"event_time_ms":2000,"value":"{\"ts\":2000,\"k\":\"a\",\"x\":1}"}]},)"
            R"("late":{"count":1,"records":[)"
            R"({"partition":0,"offset":6,"event_time_ms":3999,"value":"{\"ts\":3999,\"k\":\"a\",\"x\":1}"}]},)"
            R"("caveats":[]})");
}

TEST(WindowSearch, CountsWhatTheJobHasCounted) {
  std::mt19937 random(39);
  SearchedValues values(2);
  std::vector<QueryRun::Record> records;
  for (int i = 0; i < 120; ++i) {
    const auto partition = static_cast<PartitionId>(random() % 2);
    const int64_t ts = 10'000 + i * 60 - static_cast<int64_t>(random() % 4000);
    const char* k = random() % 2 == 0 ? "\"a\"" : "null";
    records.push_back({"t", partition, searched_value(ts, k, static_cast<int>(1 + random() % 9))});
    values[static_cast<size_t>(partition)].push_back(records.back().value);
  }
  for (const char* windows :
       {kSearchedTumble, "TABLE(HOP(TABLE v, DESCRIPTOR(et), INTERVAL '2' SECOND, INTERVAL '4' SECOND))",
        "TABLE(CUMULATE(TABLE v, DESCRIPTOR(et), INTERVAL '2' SECOND, INTERVAL '4' SECOND))"}) {
    const std::string script = searched_script(windows);
    int with_late = 0;
    for (const std::string& row : QueryRun(script).rows(records)) {
      std::map<std::string, std::string> is;
      const auto fields = parse_flat_json(row);
      for (const JsonField& f : *fields) is[std::string(f.name)] = f.kind == JsonField::Kind::null ? "NULL" : f.text;
      const std::string found = found_in(
          script, {"o", std::stol(is["sms"]), std::stol(is["ems"]), {{"name", is["name"]}, {"even", is["even"]}}, 0},
          values);
      EXPECT_NE(found.find(R"("counted":{"count":)" + is["n"] + ","), std::string::npos) << row << found;
      EXPECT_TRUE(found.ends_with(R"("caveats":[]})")) << found;
      with_late += found.find(R"("late":{"count":0)") == std::string::npos ? 1 : 0;
    }
    EXPECT_GT(with_late, 0) << windows;
  }
}

TEST(WindowSearch, SaysWhatItCannotKnow) {
  const auto said = [](const std::string& script, const SoughtWindow& window = {"o", 0, 2000}) {
    const std::string found = found_in(script, window, {{searched_value(1)}});
    return found.starts_with('{') ? found.substr(found.rfind('[')) : found;
  };
  EXPECT_EQ(said(searched_script(kSearchedTumble, ",'scan.watermark.idle-timeout'='1 s'")), R"(["lateness"]})");
  EXPECT_EQ(said(searched_script(kSearchedTumble, ",'scan.watermark.max-wait'='1 s'")), "[]}");
  EXPECT_EQ(said(searched_script(kSearchedTumble, ",'scan.startup.mode'='latest-offset'")), R"(["job_start"]})");
  const std::string twice = std::string("(SELECT * FROM ") + kSearchedTumble + " UNION ALL SELECT * FROM " +
                            kSearchedTumble + ")";
  EXPECT_EQ(said(searched_script(twice)), R"(["time_only"]})");
  EXPECT_EQ(said(searched_script("TABLE(TUMBLE(TABLE v, DESCRIPTOR(pt), INTERVAL '2' SECOND))")),
            "these windows are in processing time, which records do not hold");
  EXPECT_EQ(said(searched_script(kSearchedTumble), {"o", 0, 2000, {{"n", "1"}}}), "`o` has no key column `n`");
  EXPECT_EQ(said(searched_script(kSearchedTumble), {"o", 0, 2000, {}, 1, "m"}), "`o` has no column `m`");
  EXPECT_EQ(said(searched_script(twice), {"o", 0, 2000, {}, 1, "n"}), R"(["time_only"]})");
  EXPECT_EQ(said(searched_script(kSearchedTumble), {"p", 0, 2000}), "the job writes no windows to a table `p`");
}

TEST(WindowSearch, SaysWhichPartOfALargeTopicItHasNotRead) {
  const auto caveats = [](const std::vector<std::string>& read) {
    auto search = search_script(searched_script(kSearchedTumble), {"o", 2000, 4000});
    (*search)->begin({{}, {{0, 1'000'000, 500'000}}});
    (*search)->take(0, searched_batch(read, 500'000 - TopicSearch::kLookBack));
    const std::string found = (*search)->result();
    return found.substr(found.rfind('['));
  };
  EXPECT_EQ(caveats({searched_value(1999), searched_value(9000)}), R"(["late_end","watermark"]})");
  EXPECT_EQ(caveats({searched_value(2000)}), R"(["start","end","watermark"]})");
}

}  // namespace
}  // namespace weir::processor
