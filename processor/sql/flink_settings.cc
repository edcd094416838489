#include "processor/sql/flink_settings.h"

#include <algorithm>
#include <array>

#include "processor/sql/table_options.h"

namespace weir::processor {

namespace {

/// Keys that begin like this change how fast Flink is, where it runs, or how many changes lead to a table, but not the
/// rows. Some are for features that a script cannot use here, and some are the names of older versions.
constexpr auto kTuningPrefixes = std::to_array<std::string_view>({
    "execution.allow-client-job-configurations",
    "execution.async-state.",
    "execution.attached",
    "execution.batch",
    "execution.buffer-timeout",
    "execution.checkpointing.",
    "execution.job-",
    "execution.max-parallelism",
    "execution.parallelism",
    "execution.program-config.",
    "execution.restart-strategy",
    "execution.result-mode",
    "execution.savepoint-restore-mode",
    "execution.savepoint.ignore-unclaimed-state",
    "execution.shutdown-on-",
    "execution.sort",
    "execution.state-recovery.approximate-local-recovery",
    "execution.state-recovery.claim-mode",
    "execution.state-recovery.from-local",
    "execution.state-recovery.ignore-unclaimed-state",
    "execution.state-recovery.without-channel-state.",
    "execution.submit-failed-job-on-application-error",
    "execution.target",
    "execution.terminate-application-",
    "jobmanager.",
    "parallelism.",
    "pipeline.",
    "restart-strategy",
    "sql-client.",
    "state.",
    "table.builtin-",
    "table.catalog-",
    "table.display.",
    "table.dml-sync",
    "table.dynamic-table-options.enabled",
    "table.exec.async-",
    "table.exec.deduplicate.",
    "table.exec.delta-join.",
    "table.exec.disabled-operators",
    "table.exec.dynamic-filtering.",
    "table.exec.emit.late-fire.delay",
    "table.exec.local-hash-agg.",
    "table.exec.mini-batch.",  // but see Catalog::replaces_first_rows()
    "table.exec.operator-fusion-codegen.",
    "table.exec.rank.topn-cache-size",
    "table.exec.resource.",
    "table.exec.simplify-operator-name-enabled",
    "table.exec.sink.keyed-shuffle",
    "table.exec.sink.require-on-conflict",
    "table.exec.sink.rowtime-inserter",
    "table.exec.sink.upsert-materialize-strategy.",
    "table.exec.sort.async-merge-enabled",
    "table.exec.sort.max-num-file-handles",
    "table.exec.source.cdc-events-duplicate",  // see change_plan.cc
    "table.exec.spill-compression.",
    "table.exec.uid.",
    "table.exec.unbounded-over.version",
    "table.exec.window-agg.buffer-size-limit",
    "table.generated-code.",
    "table.optimizer.",
    "table.plan",
    "table.resources.",
    "table.rtas-ctas.",
    "taskmanager.",
});

/// More of them, which release 0.2.0 refuses: those of Flink's cluster, and those that Flink 2 no longer reads.
constexpr auto kLaterPrefixes = std::to_array<std::string_view>({"akka.",
                                                                 "classloader.",
                                                                 "client.",
                                                                 "cluster.",
                                                                 "env.",
                                                                 "execution.current-",
                                                                 "execution.detached",
                                                                 "execution.max-idle-state-retention",
                                                                 "execution.max-table-result-rows",
                                                                 "execution.min-idle-state-retention",
                                                                 "execution.periodic-watermarks-interval",
                                                                 "execution.planner",
                                                                 "execution.time-characteristic",
                                                                 "heartbeat.",
                                                                 "high-availability",
                                                                 "kubernetes.",
                                                                 "metrics.",
                                                                 "pekko.",
                                                                 "python.",
                                                                 "rest.",
                                                                 "slot.",
                                                                 "slotmanager.",
                                                                 "table.exec.hive.",
                                                                 "table.exec.legacy-transformation-uids",
                                                                 "table.exec.shuffle-mode",
                                                                 "table.exec.topn.cache-size",
                                                                 "web.",
                                                                 "yarn."});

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

Status check_flink_setting(const ast::Option& setting, std::vector<std::string> implemented, Dialect dialect) {
  const std::string& key = setting.key;
  for (const FixedSetting& fixed : kFixedSettings) {
    implemented.emplace_back(fixed.key);
    if (key != fixed.key) continue;
    if (is_one_of(setting.value, fixed.value)) return {};
    return sql_error(setting.value_at, "'" + key + "' = '" + setting.value +
                                           "' changes the rows in Flink and is not supported: " + fixed.instead);
  }
  const auto begins = [&](std::string_view prefix) { return key.starts_with(prefix); };
  if (std::ranges::any_of(kTuningPrefixes, begins) ||
      (dialect >= Dialect::v0_3 && std::ranges::any_of(kLaterPrefixes, begins)))
    return {};
  const std::string hint = name_hint(key, implemented);
  return sql_error(setting.key_at, "unknown setting '" + key + "'" + (hint.empty() ? "; remove it" : hint));
}

}  // namespace weir::processor
