#include "processor/job/search/column_cause.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <simdjson.h>

#include "processor/job/search/window_search.h"
#include "tests/processor/job/searched_log.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

/// The records of one window. Their offsets are 0 to 4.
const std::vector<std::string> kRequests = {R"({"ts":1,"status":200,"ms":30})", R"({"ts":2,"status":502,"ms":10})",
                                            R"({"ts":3,"status":200})", R"({"ts":4,"status":404,"ms":0})",
                                            R"({"ts":5,"status":504,"ms":9007199254740993})"};

std::string cause_script(const std::string& expression, const std::string& outer = "c") {
  return source_table("t", "status INT, ms BIGINT") + sink_table("s TIMESTAMP(3), c DOUBLE") +
         fmt::format(
             "INSERT INTO o SELECT window_start, CAST({} AS DOUBLE) FROM (SELECT window_start, COUNT(*) AS n, {} AS c "
             "FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '1' SECOND)) GROUP BY window_start, window_end)",
             outer, expression);
}

/// "FILTER ORDER COUNT: OFFSET[=VALUE] …"
std::string behind_column(const std::string& script, size_t limit = 100) {
  const auto job = std::make_shared<const CompiledJob>(QueryRun(script).job());
  const std::string found = search_log(*search_window(job, {"o", 0, 1000, {}, limit, "c"}).value(), {kRequests});
  simdjson::dom::parser parser;
  const simdjson::dom::element reply = parser.parse(found), selected = reply["selected"];
  EXPECT_EQ(static_cast<int64_t>(reply["counted"]["count"]), 5);
  std::string out = fmt::format("{} {} {}:", std::string_view(selected["filter"]), std::string_view(selected["order"]),
                                static_cast<int64_t>(selected["count"]));
  for (const simdjson::dom::element record : simdjson::dom::array(selected["records"])) {
    const auto offset = static_cast<uint64_t>(record["offset"]);
    EXPECT_EQ(std::string_view(record["value"]), kRequests[offset]);
    out += fmt::format(" {}", offset);
    if (simdjson::dom::element value; record["ranked_value"].get(value) == simdjson::SUCCESS)
      out += "=" + simdjson::minify(value);
  }
  return out;
}

TEST(ColumnCause, ACountSelectsAsManyRecordsAsTheJobHasCounted) {
  std::vector<QueryRun::Record> records;
  records.reserve(std::size(kRequests));
  for (const std::string& value : kRequests) records.push_back({"t", 0, value});
  for (const auto& [expression, count, offsets] : std::vector<std::tuple<std::string, int, std::string>>{
           {"COUNT(*) FILTER (WHERE status >= 500)", 2, "1 4"},
           {"SUM(CASE WHEN status >= 500 THEN 1 ELSE 0 END)", 2, "1 4"},
           {"SUM(IF(status < 500, 0, 1))", 2, "1 4"},
           {"SUM(CAST(status >= 500 AS INT))", 2, "1 4"},
           {"COUNT(CASE WHEN status = 404 THEN 1 END)", 1, "3"},
           {"COUNT(ms)", 4, "0 1 3 4"},
           {"COUNT(ms) FILTER (WHERE status = 200)", 1, "0"},
           {"COUNT(*) - COUNT(*) FILTER (WHERE ms < 20)", 3, "0 2 4"},
           {"COUNT(*) FILTER (WHERE status = 404) + COUNT(*) FILTER (WHERE status = 504)", 2, "3 4"}}) {
    const std::string script = cause_script(expression);
    EXPECT_EQ(behind_column(script), fmt::format("condition earliest {}: {}", count, offsets)) << expression;
    EXPECT_TRUE(QueryRun(script).rows(records).at(0).ends_with(fmt::format(R"("c":{}.0}})", count))) << expression;
  }
}

TEST(ColumnCause, ARateSelectsTheRecordsOfItsNumerator) {
  const std::string errors = "COUNT(*) FILTER (WHERE status >= 500)";
  for (const std::string& rate :
       {"CAST(" + errors + " AS DOUBLE) / COUNT(*)", "100.0 * " + errors + " / NULLIF(COUNT(ms), 0)",
        "CASE WHEN COUNT(ms) = 0 THEN 0 ELSE " + errors + " / COUNT(ms) END",
        std::string("AVG(CASE WHEN status >= 500 THEN 1.0 ELSE 0.0 END)"),
        std::string("1 - COUNT(*) FILTER (WHERE status < 500) / COUNT(*)")})
    EXPECT_EQ(behind_column(cause_script(rate)), "condition earliest 2: 1 4") << rate;
  EXPECT_EQ(behind_column(cause_script(errors, "ROUND(1e0 * c / n, 2)")), "condition earliest 2: 1 4");
}

TEST(ColumnCause, NumbersRankTheirRecords) {
  for (const char* largest : {"MAX(ms)", "SUM(ms)", "AVG(ms)", "APPROX_PERCENTILE(ms, 0.95)", "PERCENTILE(ms, 0.5)",
                              "SUM(ms) / COUNT(ms)", "MAX(ms) - MIN(ms)"})
    EXPECT_EQ(behind_column(cause_script(largest), 2), "none largest 4: 4=9007199254740993 0=30") << largest;
  EXPECT_EQ(behind_column(cause_script("MIN(ms)"), 2), "none smallest 4: 3=0 1=10");
  EXPECT_EQ(behind_column(cause_script("MIN(ms / 4.0)"), 2), "none smallest 4: 3=0 1=2.5");
  EXPECT_EQ(behind_column(cause_script("MAX(-ms / 4e0) FILTER (WHERE status < 504)")),
            "condition largest 3: 3=0 1=-2.5 0=-7.5");
  EXPECT_EQ(behind_column(cause_script("SUM(60 / ms) FILTER (WHERE ms > 0)"), 1), "condition largest 3: 1=6");
}

TEST(ColumnCause, OtherColumnsHaveAllRecords) {
  for (const char* other : {"COUNT(*)", "COUNT(*) / 60e0", "COUNT(DISTINCT ms)", "STDDEV_POP(status)",
                            "COUNT(*) / COUNT(ms)", "COUNT(*) - MAX(status)"})
    EXPECT_EQ(behind_column(cause_script(other), 2), "none earliest 5: 0 1") << other;
}

}  // namespace
}  // namespace weir::processor
