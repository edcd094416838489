#include "processor/sql/settings.h"

#include <algorithm>
#include <charconv>

#include "processor/expr/time_zone.h"
#include "processor/sql/table_options.h"

namespace weir::processor {

namespace {

constexpr int kWorkersMax = 64;

struct Setting {
  const char* key;
  const char* takes;  // completes "it takes"
  bool (*apply)(const std::string& value, CompiledJob& job, int64_t& idle_timeout_ms);
  const char* text;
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
     "The job starts with the state of this savepoint (`weir job savepoint`). The topics that it reads, and the steps "
     "that keep state, must be those of the job that the savepoint is of: `GROUP BY` with its window, keys and "
     "aggregates, joins, Top-N and `OVER`. Conditions, the expressions of the result, the tables that are written and "
     "the topics for records that a job cannot use may differ. Otherwise the job fails and says what is different."},
    {"execution.savepoint.path", "the name of a savepoint", is_name,
     "The same under the name that it had before Flink 2."},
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
     "Memory for the state of each operator. When it is used up, new keys are refused and counted, unless they can go "
     "to "
     "disk (`state.backend.type`). Default: 1 GiB, or 32 MiB for groups that can go to disk. Not in Flink."},
};

/// Settings that tune Flink's runtime: accepted without effect, so that a script runs on both.
bool is_flinks(std::string_view key) {
  constexpr std::string_view kPrefixes[] = {"table.",           "execution.",   "pipeline.",
                                            "state.",           "parallelism.", "sql-client.",
                                            "restart-strategy", "taskmanager.", "jobmanager."};
  return std::any_of(std::begin(kPrefixes), std::end(kPrefixes), [&](auto prefix) { return key.starts_with(prefix); });
}

}  // namespace

Status apply_setting(const ast::Option& o, CompiledJob& job, int64_t& idle_timeout_ms) {
  std::vector<std::string> keys;
  for (const Setting& s : kSettings) {
    keys.push_back(s.key);
    if (o.key != s.key) continue;
    if (!s.apply(o.value, job, idle_timeout_ms))
      return sql_error(o.value_at, "'" + o.value + "' is no value of '" + o.key + "'; it takes " + s.takes);
    job.settings[o.key] = o.value;
    return {};
  }
  if (!is_flinks(o.key)) return sql_error(o.key_at, "unknown setting '" + o.key + "'" + name_hint(o.key, keys));
  job.settings[o.key] = o.value;
  return {};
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
