#include "processor/sql/options/settings.h"

#include <algorithm>
#include <charconv>

#include "base/text/time_zone.h"
#include "processor/sql/options/flink_settings.h"
#include "processor/sql/options/table_options.h"

namespace weir::processor {

namespace {

constexpr int kWorkersMax = 64;

struct Setting {
  const char* key;
  const char* takes;  // completes "it takes"
  bool (*apply)(const std::string& value, CompiledJob& job, int64_t& idle_timeout_ms);
  const char* text;
  const char* otherwise = nullptr;  // the values that mean the same as not to set it, see is_one_of()
};

bool set_duration(const std::string& value, int64_t& into) {
  auto ms = parse_duration_ms(value);
  if (ms) into = *ms;
  return ms.has_value();
}

constexpr const char* kEarlyRows = "table.exec.emit.early-fire.enabled";
bool is_name(const std::string& value, CompiledJob&, int64_t&) { return !value.empty(); }

constexpr Setting kSettings[] = {
    {"pipeline.name", "a name", [](const std::string& v, CompiledJob& job, int64_t&) { return job.name = v, true; },
     "Name of the job. Default: the tables that it writes to."},
    {"execution.checkpointing.interval", "a duration such as '10 s'",
     [](const std::string& v, CompiledJob& job, int64_t&) { return set_duration(v, job.checkpoint_interval_ms); },
     "How often the state is saved."},
    {"table.exec.source.idle-timeout", "a duration such as '10 s'",
     [](const std::string& v, CompiledJob&, int64_t& idle_timeout_ms) { return set_duration(v, idle_timeout_ms); },
     "After this time, a silent partition no longer holds back the watermark. Default: never."},
    {"table.exec.state.ttl", "a duration such as '36 h'",
     [](const std::string& v, CompiledJob& job, int64_t&) { return set_duration(v, job.state_ttl_ms); },
     "State that has not been written for this long is forgotten, see [State](#state). Default: 0, never.", "0"},
    {"table.exec.sink.not-null-enforcer", "'ERROR' or 'DROP'",
     [](const std::string& v, CompiledJob&, int64_t&) { return is_one_of(v, "error drop"); },
     "What a NULL for a column with NOT NULL or in the PRIMARY KEY does. `ERROR`, the default, fails the job; `DROP` "
     "leaves the row out."},
    {"table.exec.sink.type-length-enforcer", "'IGNORE', 'TRIM_PAD' or 'ERROR'",
     [](const std::string& v, CompiledJob&, int64_t&) { return is_one_of(v, "ignore trim_pad error"); },
     "What happens to a value that does not have the length of its column. `IGNORE`, the default, writes it as it is; "
     "`TRIM_PAD` cuts or pads it; `ERROR` fails the job.",
     "ignore"},
    {"table.exec.sink.nested-constraint-enforcer", "'IGNORE', 'ROWS' or 'ROWS_AND_COLLECTIONS'",
     [](const std::string& v, CompiledJob&, int64_t&) { return is_one_of(v, "ignore rows rows_and_collections"); },
     "Whether those two settings hold for nested values, too. Default: `IGNORE`.", "ignore"},
    {kMaterialize, "'AUTO', 'FORCE' or 'NONE'",
     [](const std::string& v, CompiledJob&, int64_t&) { return is_one_of(v, "auto force none"); },
     "`AUTO` and `FORCE` give the same table. `NONE` is refused unless the PRIMARY KEY identifies the rows of the "
     "query.",
     "auto force"},
    {kEarlyRows, "'true' or 'false'",
     [](const std::string& v, CompiledJob&, int64_t&) { return v == "true" || v == "false"; },
     "Windows give rows before they close, too, to a table with `'connector' = 'upsert-kafka'`. Flink has this only "
     "for "
     "`GROUP BY TUMBLE(…)`, its old windows."},
    {"table.exec.emit.early-fire.delay", "a duration such as '10 s'",
     [](const std::string& v, CompiledJob& job, int64_t&) { return set_duration(v, job.early_fire_ms); },
     "How often they do so."},
    {"table.local-time-zone", "a time zone such as 'Europe/Berlin' or '+02:00'",
     [](const std::string& v, CompiledJob& job, int64_t&) {
       std::unique_ptr<TimeZone> zone = TimeZone::compile(v);
       bool known = zone != nullptr;
       if (known && zone->is_utc()) zone.reset();
       job.zone = std::move(zone);
       return known;
     },
     "Time zone in which `TIMESTAMP_LTZ` is converted to `TIMESTAMP` and text, and in which windows over it begin. "
     "Default: UTC; Flink's is that of the machine."},
    {"state.backend.type", "'hashmap' (or 'memory'), or 'rocksdb'",
     [](const std::string& v, CompiledJob&, int64_t&) { return v == "hashmap" || v == "memory" || v == "rocksdb"; },
     "Where the state is kept. `hashmap`, the default, keeps it in memory. With `rocksdb`, the groups of `GROUP BY` "
     "over "
     "`TUMBLE`, `HOP` and `CUMULATE` windows, and without a window, go to disk when their memory is used up."},
    {"execution.state-recovery.path", "the name of a savepoint", is_name,
     "The job starts with the state of this savepoint, see [Savepoints](jobs.md#savepoints)."},
    {"execution.savepoint.path", "the name of a savepoint", is_name,
     "The same under the name that it had before Flink 2."},
    {kAcceptChanges, "'true' or 'false'",
     [](const std::string& v, CompiledJob&, int64_t&) { return v == "true" || v == "false"; },
     "The job starts from its savepoint even if the state was made under other conditions or from other values. "
     "Default: `false`. Not in Flink."},
    {"parallelism.default", "a number from 1 to 64",
     [](const std::string& v, CompiledJob&, int64_t&) {  // JobCore reads it
       int n = 0;
       auto parsed = std::from_chars(v.data(), v.data() + v.size(), n);
       return parsed.ec == std::errc() && parsed.ptr == v.data() + v.size() && n >= 1 && n <= kWorkersMax;
     },
     "How many workers share the job's records, whatever the number of partitions. The rows do not depend on it. "
     "Default: the number of processors. Workers sleep while there is little to do."},
    {"weir.job.state.bytes.max", "a size such as '256 mb'",
     [](const std::string& v, CompiledJob& job, int64_t&) {
       auto bytes = parse_memory_bytes(v);
       if (bytes && *bytes > 0) job.state_bytes_max = *bytes;
       return bytes && *bytes > 0;
     },
     "Memory for the state of each operator. When it is used up, the job fails, see [State](#state). "
     "Default: 1 GiB, or 32 MiB for groups that can go to disk. Not in Flink."},
};

const Setting* find_setting(const std::string& key) {
  const Setting* found = std::ranges::find(kSettings, key, &Setting::key);
  return found == std::end(kSettings) ? nullptr : found;
}

/// In Flink a setting holds for the statements behind it, but a job has one value.
bool comes_too_late(const ast::Option& o, const Setting& setting, const CompiledJob& job) {
  if (job.outputs.empty() || !o.key.starts_with("table.") || job.dialect == Dialect::v0_1) return false;
  const auto before = job.settings.find(o.key);
  if (before != job.settings.end()) return before->second != o.value;
  return setting.otherwise == nullptr || !is_one_of(o.value, setting.otherwise);
}

}  // namespace

Status apply_setting(const ast::Option& o, CompiledJob& job, int64_t& idle_timeout_ms) {
  const Setting* setting = find_setting(o.key);
  if (!setting) {
    std::vector<std::string> keys;
    for (const Setting& s : kSettings) keys.emplace_back(s.key);
    TRY(check_flink_setting(o, std::move(keys)));
  } else if (!setting->apply(o.value, job, idle_timeout_ms)) {
    return sql_error(o.value_at, "'" + o.value + "' is not a value of '" + o.key + "'; it takes " + setting->takes);
  } else if (comes_too_late(o, *setting, job)) {
    return sql_error(o.key_at, "'" + o.key +
                                   "' holds for the whole job; set it before the first query, or run the statements "
                                   "behind it as another job");
  }
  job.settings[o.key] = o.value;
  return {};
}

bool leaves_rows_alone(const ast::Option& o) {
  const Setting* setting = find_setting(o.key);
  if (!setting) return check_flink_setting(o, {}).ok();
  return setting->otherwise != nullptr && is_one_of(o.value, setting->otherwise);
}

const NoEffect* idle_setting(const std::string& key) { return find_setting(key) ? nullptr : idle_flink_setting(key); }

Status check_settings(const CompiledJob& job) {
  if (job.settings.contains(kAcceptChanges) && savepoint_of(job).empty())
    return sql_error(
        {}, std::string("'") + kAcceptChanges + "' needs 'execution.state-recovery.path'; set both or neither");
  const auto materialize = job.settings.find(kMaterialize);
  if (materialize == job.settings.end() || !is_one_of(materialize->second, "none")) return {};
  for (const PlanNode& node : job.nodes) {
    const auto* sink = node.as<SinkNode>();
    if (!sink || !sink->merges || sink->keeps_equal) continue;
    return sql_error({},
                     "'" + materialize->first + "' = 'NONE' is not supported here: the PRIMARY KEY of `" +
                         job.outputs[static_cast<size_t>(sink->output)].table.name +
                         "` does not identify the rows of its query, so that rows could get lost; remove the setting");
  }
  return {};
}

std::string savepoint_of(const CompiledJob& job) {
  for (const char* key : {"execution.state-recovery.path", "execution.savepoint.path"})
    if (auto name = job.settings.find(key); name != job.settings.end()) return name->second;
  return {};
}

bool has_setting(const CompiledJob& job, const std::string& key, std::string_view value) {
  const auto setting = job.settings.find(key);
  return setting != job.settings.end() && is_one_of(setting->second, value);
}

bool wants_early_rows(const CompiledJob& job) {
  auto enabled = job.settings.find(kEarlyRows);
  return enabled != job.settings.end() && enabled->second == "true";
}

std::vector<DocRow> setting_docs() {
  std::vector<DocRow> out;
  for (const Setting& s : kSettings) out.push_back({"SET '" + std::string(s.key) + "' = '…'", s.text, {}});
  return out;
}

}  // namespace weir::processor
