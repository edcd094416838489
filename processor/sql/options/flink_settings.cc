#include "processor/sql/options/flink_settings.h"

#include <algorithm>
#include <array>

#include "processor/sql/options/table_options.h"

namespace weir::processor {

namespace {

/// These have no row in settings.cc, and take any value: see change_plan.cc, and binder.cc for the other two.
constexpr auto kReadByBinders = std::to_array<std::string_view>(
    {"table.exec.source.cdc-events-duplicate", "table.exec.mini-batch.enabled", "pipeline.auto-watermark-interval"});

/// A setting that changes rows, of which Weir has one value.
struct FixedSetting {
  std::string_view key, value;
  const char* instead;
};

constexpr const char* kStreamsOnly =
    "every job is a streaming job; it ends by itself if it reads files, or topics with 'scan.bounded.mode' = "
    "'latest-offset'";
constexpr const char* kNoLateWindows =
    "a window that has closed takes no more records; let its WATERMARK wait longer, or keep late records with "
    "'scan.watermark.late-records.topic'";

constexpr auto kFixedSettings = std::to_array<FixedSetting>({
    {"execution.runtime-mode", "streaming", kStreamsOnly},
    {"execution.type", "streaming", kStreamsOnly},
    {"table.column-expansion-strategy", "", "name the columns instead of *"},
    {"table.exec.emit.allow-lateness", "0", kNoLateWindows},
    {"table.exec.emit.late-fire.enabled", "false", kNoLateWindows},
    {"table.exec.interval-join.min-cleanup-interval", "0", "to keep rows longer, let the WATERMARK wait longer"},
    {"table.exec.legacy-cast-behaviour", "disabled", "TRY_CAST gives NULL where CAST fails"},
    {"table.exec.sort.default-limit", "-1", "write the LIMIT in the query"},
    {"table.exec.sort.non-temporal.enabled", "false", "ORDER BY takes any values if it has a LIMIT"},
    {"table.legacy-nested-row-nullability", "false", "leave out NOT NULL in the fields of a ROW"},
    {"table.sql-dialect", "default", "the dialect is Flink's own"},
});

}  // namespace

bool is_one_of(std::string_view value, std::string_view values) {
  for (size_t from = 0; from <= values.size();) {
    const std::string_view word = values.substr(from, values.find(' ', from) - from);
    if (equals_ignore_case(value, word) || (word == "0" && parse_duration_ms(value) == 0)) return true;
    from += word.size() + 1;
  }
  return false;
}

const NoEffect* idle_flink_setting(std::string_view key) {
  if (std::ranges::count(kReadByBinders, key) > 0) return nullptr;
  return find_no_effect(OptionPlace::setting, key);
}

Status check_flink_setting(const ast::Option& setting, std::vector<std::string> implemented) {
  const std::string& key = setting.key;
  for (const FixedSetting& fixed : kFixedSettings) {
    implemented.emplace_back(fixed.key);
    if (key != fixed.key) continue;
    if (is_one_of(setting.value, fixed.value)) return {};
    return sql_error(setting.value_at, "'" + key + "' = '" + setting.value +
                                           "' changes the rows in Flink and is not supported: " + fixed.instead);
  }
  if (std::ranges::count(kReadByBinders, key) > 0 || idle_flink_setting(key)) return {};
  const std::string hint = name_hint(key, implemented);
  return sql_error(setting.key_at, "unknown setting '" + key + "'" + (hint.empty() ? "; remove it" : hint));
}

}  // namespace weir::processor
