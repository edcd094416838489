#include "processor/host/select/rows/select_core.h"

#include <gtest/gtest.h>

#include "processor/sql/binders/binder.h"

namespace weir::processor::host {
namespace {

/// The rows of a query over the keys 2, 1, 3 and 3, which come one by one in September 2001.
std::string selected_rows(const std::string& query, SelectCore::Changes changes) {
  constexpr WallMillis kNow = 1'000'000'000'000;
  const std::string table =
      "CREATE TABLE t (k INT, p AS PROCTIME()) WITH "
      "('connector'='kafka','topic'='t','format'='csv','scan.bounded.mode'='latest-offset');";
  SelectCore select(std::make_shared<const CompiledJob>(compile_any(table + query).value()), changes);
  EXPECT_TRUE(select.begin({{Uuid(), {{.high_watermark = 4}, {.high_watermark = 0}}}}, kNow).ok());
  std::string out;
  Offset offset = 0;
  for (const char* key : {"2", "1", "3", "3"}) {
    EXPECT_TRUE(select.job().add_records(0, 0, {{.offset = offset++, .value = key}}).ok());
    const auto rows = select.step(kNow);
    for (const OutputRow& row : rows.value()) out += row.value;
  }
  EXPECT_TRUE(select.job().finished());
  const auto last = select.take_final_rows();
  for (const OutputRow& row : last.value()) out += row.value;
  return out;
}

TEST(SelectCore, KeepsOnlyTheFinalRows) {
  const std::string query = "SELECT k FROM t GROUP BY k HAVING COUNT(*) = 1";
  EXPECT_EQ(selected_rows(query, SelectCore::Changes::kept_by_key), R"({"k":1}{"k":2})");
  EXPECT_EQ(selected_rows(query, SelectCore::Changes::kept_by_arrival), R"({"k":1}{"k":2})");
}

TEST(SelectCore, SortsAllRowsWithoutALimit) {
  using enum SelectCore::Changes;
  for (const SelectCore::Changes changes : {kept_by_key, kept_by_arrival}) {
    EXPECT_EQ(selected_rows("SELECT k FROM t ORDER BY k DESC", changes), R"({"k":3}{"k":3}{"k":2}{"k":1})");
    EXPECT_EQ(selected_rows("SELECT k FROM t ORDER BY MOD(k, 2), k OFFSET 1 ROWS", changes),
              R"({"k":1}{"k":3}{"k":3})");
    EXPECT_EQ(selected_rows("SELECT k FROM t GROUP BY k ORDER BY COUNT(*) DESC, k", changes),
              R"({"k":3}{"k":1}{"k":2})");
  }
}

TEST(SelectCore, TheFirstRecordHasAProcessingTime) {
  EXPECT_EQ(selected_rows("SELECT YEAR(window_start) AS y, COUNT(*) AS n FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(p), "
                          "INTERVAL '1' HOUR)) GROUP BY window_start, window_end",
                          SelectCore::Changes::given),
            R"({"y":2001,"n":4})");
}

}  // namespace
}  // namespace weir::processor::host
