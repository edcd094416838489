#include "tools/services/console/panels.h"

#include <gtest/gtest.h>

namespace weir::console {
namespace {

Result<Panel> new_panel(const PanelChange& change, const std::string& id = "a", int64_t created_ms = 1) {
  Panel fresh;
  fresh.id = id;
  fresh.created_ms = created_ms;
  return changed_panel(fresh, change);
}

void replay_panel(Panels& panels, const service::StateRecord& record) {
  const auto value = record.value ? std::optional(as_string(record.value->bytes())) : std::nullopt;
  ASSERT_TRUE(panels.replay(record.key, value).ok());
}

std::string panel_ids(const Panels& panels) {
  std::string ids;
  for (const Panel& panel : panels.list()) ids += panel.id;
  return ids;
}

TEST(Panels, TheQueryTellsItsLanguageAndTitle) {
  for (const char* sql : {"select 1", " SELECT* FROM t", "-- mine\nSELECT 1", "WITH a AS (SELECT 1) SELECT * FROM a"})
    EXPECT_EQ(new_panel({.query = sql})->language, "sql") << sql;
  for (const char* promql : {"up", "selected_total", "with_errors / 2", "set{a=\"b\"}"})
    EXPECT_EQ(new_panel({.query = promql})->language, "promql") << promql;
  EXPECT_EQ(new_panel({.query = "SELECT a\n\t FROM t\n"})->title, "SELECT a FROM t");
  std::string wide;
  for (int i = 0; i < 100; ++i) wide += "温";
  EXPECT_EQ(new_panel({.query = wide})->title, wide.substr(0, 81) + "…");
}

TEST(Panels, AChangeKeepsWhatItLeavesOut) {
  const Panel titled = *new_panel({.title = "Mine", .query = "up", .range = "1h"});
  const Panel changed = *changed_panel(titled, {.query = "SELECT 1"});
  EXPECT_EQ(changed.title + changed.language + changed.range, "Minesql1h");
  EXPECT_EQ(changed_panel(*new_panel({.query = "up"}), {.query = "down"})->title, "down");
}

TEST(Panels, BadFieldsAreRefused) {
  const std::vector<PanelChange> bad = {{},
                                        {.query = " \n"},
                                        {.query = std::string(Panels::kQueryBytesMax + 1, 'a')},
                                        {.title = "a\x1b[2J", .query = "up"},
                                        {.title = std::string(Panels::kTitleBytesMax + 1, 'a'), .query = "up"},
                                        {.language = "java", .query = "up"},
                                        {.query = "up", .range = "all"},
                                        {.query = "up", .range = "0"},
                                        {.query = "up", .range = "soon"}};
  for (size_t i = 0; i < bad.size(); ++i) EXPECT_EQ(new_panel(bad[i]).code(), ErrorCode::invalid_argument) << i;
  EXPECT_FALSE(new_panel({.query = "up"}, "a/b").ok());
  EXPECT_TRUE(new_panel({.query = "SELECT 1", .range = "all"}).ok());
}

TEST(Panels, TheOrderSurvivesACopyOfTheState) {
  Panels panels;
  int64_t now = 0;
  for (const char* id : {"c", "b", "a"}) replay_panel(panels, Panels::put(*new_panel({.query = "up"}, id, ++now)));
  EXPECT_EQ(panel_ids(panels), "cba");
  replay_panel(panels, *panels.move("a", 1));
  replay_panel(panels, Panels::put(*new_panel({.query = "up"}, "d", ++now)));
  replay_panel(panels, Panels::remove("c"));
  EXPECT_EQ(panel_ids(panels), "abd");
  EXPECT_FALSE(panels.move("a", 0).ok() || panels.move("a", 4).ok());
  replay_panel(panels, *panels.move("a", 3));
  Panels copy;
  for (const service::StateRecord& record : panels.records()) replay_panel(copy, record);
  EXPECT_EQ(panel_ids(copy), "bda");
}

TEST(Panels, RecordsOfOtherWritersChangeNothingOrStayWithinTheLimit) {
  Panels panels;
  for (const char* value : {"", "[]", "{}", R"({"query":7})"}) EXPECT_FALSE(panels.replay("panel/a", value).ok());
  EXPECT_FALSE(panels.replay("other", "{}").ok());
  EXPECT_EQ(panels.size(), 0U);
  for (int i = 0; i < 200; ++i) {
    const Status taken = panels.replay("panel/" + std::to_string(i), R"({"title":"t","language":"sql","query":"q"})");
    EXPECT_EQ(taken.ok(), i < 100);
  }
}

}  // namespace
}  // namespace weir::console
