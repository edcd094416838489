#include "processor/table/file_options.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/duration.h"
#include "processor/expr/text.h"

namespace weir::processor {
namespace {

constexpr int64_t kPartFileBytesMax = int64_t{32} << 30;  // fits into the 10,000 parts of an upload
constexpr int64_t kFileDurationMsMax = INT64_MAX / 4;     // so that it can be added to a time

Error bad_file_option(std::string_view key, std::string_view why) {
  return {ErrorCode::invalid_argument, "file", fmt::format("'{}' {}", key, why)};
}

Status read_file_duration(const OutsideTable& table, const std::string& key, int64_t least_ms, int64_t& out) {
  if (table.option(key).empty()) return {};
  out = std::min(parse_duration(table.option(key), DurationStyle::flink).value_or(-1), kFileDurationMsMax);
  return out >= least_ms ? Status() : bad_file_option(key, "is a positive duration such as '10 min'");
}

Status read_rolling_policy(const OutsideTable& table, FileOptions& out) {
  if (const std::string key = "sink.rolling-policy.file-size"; !table.option(key).empty()) {
    out.file_bytes = std::min(parse_memory_size(table.option(key)).value_or(0), kPartFileBytesMax);
    if (out.file_bytes == 0) return bad_file_option(key, "is a positive size such as '128MB'");
  }
  TRY(read_file_duration(table, "sink.rolling-policy.rollover-interval", 1, out.rollover_ms));
  TRY(read_file_duration(table, "sink.rolling-policy.inactivity-interval", 1, out.inactivity_ms));
  return read_file_duration(table, "sink.rolling-policy.check-interval", 1, out.check_ms);
}

Status read_commit_policy(const Table& table, FileOptions& out) {
  const std::string kind = "sink.partition-commit.policy.kind", key = "sink.partition-commit.success-file.name";
  if (table.outside->option(kind).empty()) return {};
  if (!equals_ignore_case(trim_blanks(table.outside->option(kind)), "success-file"))
    return bad_file_option(kind, "can only be 'success-file': Weir has no metastore and runs no Java classes");
  const std::string& name = out.success_file = table.outside->option(key).empty() ? "_SUCCESS"
                                                                                  : table.outside->option(key);
  if (name.size() > 100 || name.find('/') != name.npos || name == "." || name == ".." || name.starts_with("part-"))
    return bad_file_option(key, "is a name of up to 100 bytes, such as '_SUCCESS', without `/` or a leading `part-`");
  // Otherwise a script could create or empty a file of its choice.
  if (table.partition_columns.empty() && !name.starts_with('_'))
    return bad_file_option(key, "has to begin with `_` in a table without PARTITIONED BY");
  return {};
}

Status read_commit_trigger(const OutsideTable& table, FileOptions& out) {
  const std::string trigger = "sink.partition-commit.trigger", zone = "sink.partition-commit.watermark-time-zone";
  out.by_partition_time = equals_ignore_case(table.option(trigger), "partition-time");
  if (!out.by_partition_time && !table.option(trigger).empty() &&
      !equals_ignore_case(table.option(trigger), "process-time"))
    return bad_file_option(trigger, "is 'process-time' or 'partition-time'");
  if (!table.option(zone).empty() && !(out.watermark_zone = TimeZone::compile(table.option(zone))))
    return bad_file_option(zone, "is a time zone such as 'Europe/Berlin' or 'GMT-08:00'");
  return read_file_duration(table, "sink.partition-commit.delay", 0, out.commit_delay_ms);
}

Status read_time_extractor(const Table& table, FileOptions& out) {
  const std::string kind = "partition.time-extractor.kind", pattern = "partition.time-extractor.timestamp-pattern",
                    format = "partition.time-extractor.timestamp-formatter";
  const OutsideTable& given = *table.outside;
  if (!given.option(kind).empty() && given.option(kind) != "default")
    return bad_file_option(kind, "can only be 'default': Weir runs no Java classes. Use '" + pattern + "'");
  if (!out.by_partition_time || table.partition_columns.empty()) return {};
  if (std::string why;
      !given.option(format).empty() && !(out.time_format = TimePattern::compile(given.option(format), why)))
    return bad_file_option(format, "is a pattern such as 'yyyyMMdd HH': " + why);
  std::string_view rest = given.option(pattern);
  if (rest.empty()) out.time_pattern.emplace_back("", 0);
  for (size_t at = 0; (at = rest.find('$')) != rest.npos;) {
    int& column = out.time_pattern.emplace_back(rest.substr(0, at), -1).second;
    rest.remove_prefix(at + 1);
    size_t longest = 0;
    for (size_t c = 0; c < table.partition_columns.size(); ++c) {
      if (const std::string& name = table.partition_columns[c]; rest.starts_with(name) && name.size() > longest) {
        column = static_cast<int>(c);
        longest = name.size();
      }
    }
    if (column < 0)
      return bad_file_option(pattern, "needs a column of PARTITIONED BY after each `$`, as in '$dt $hour:00:00'");
    rest.remove_prefix(longest);
  }
  out.time_pattern.emplace_back(rest, -1);
  return {};
}

}  // namespace

std::optional<int64_t> FileOptions::commit_watermark(const std::vector<std::string>& values) const {
  std::string text;
  for (const auto& [before, column] : time_pattern) {
    text += before;
    if (column >= 0 && column < std::ssize(values)) text += values[static_cast<size_t>(column)];
  }
  const auto time = time_format ? time_format->parse(text) : parse_timestamp(text, TimeLayout::cast);
  if (!time) return std::nullopt;
  return (watermark_zone ? watermark_zone->to_utc(*time) : *time) + commit_delay_ms;
}

Result<FileOptions> file_options(const Table& table) {
  FileOptions out;
  if (const std::string key = "partition.default-name"; !table.outside->option(key).empty()) {
    out.default_partition = table.outside->option(key);
    if (out.default_partition.size() > 64) return bad_file_option(key, "has up to 64 bytes");
  }
  for (const RecordField& field : table.partition_fields())
    if (const Type type = field.column->type;
        type.is_collection() || type.kind == TypeKind::row || type.kind == TypeKind::bytes)
      return Error(ErrorCode::invalid_argument, "file",
                   fmt::format("`{}` is {}, which cannot name a folder; partition by a text, a number or a time",
                               field.name, type_name(type)));
  TRY(read_rolling_policy(*table.outside, out));
  TRY(read_commit_policy(table, out));
  TRY(read_commit_trigger(*table.outside, out));
  TRY(read_time_extractor(table, out));
  return out;
}

std::string file_table_refusal(const Table& table) {
  const auto options = file_options(table);
  return options ? "" : options.error().detail;
}

std::vector<OutsideOption> file_sink_options() {
  using enum OutsideOption::Form;
  std::vector<OutsideOption> out{{.name = "auto-compaction", .text = "", .form = boolean},
                                 {.name = "sink.shuffle-by-partition.enable", .text = "", .form = boolean},
                                 {.name = "sink.parallelism", .text = "", .form = count}};
  for (const char* name :
       {"partition.default-name", "sink.rolling-policy.file-size", "sink.rolling-policy.rollover-interval",
        "sink.rolling-policy.inactivity-interval", "sink.rolling-policy.check-interval",
        "sink.partition-commit.trigger", "sink.partition-commit.delay", "sink.partition-commit.watermark-time-zone",
        "sink.partition-commit.policy.kind", "sink.partition-commit.policy.class",
        "sink.partition-commit.policy.class.parameters", "sink.partition-commit.success-file.name",
        "partition.time-extractor.kind", "partition.time-extractor.class", "partition.time-extractor.timestamp-pattern",
        "partition.time-extractor.timestamp-formatter", "compaction.file-size", "compaction.parallelism"})
    out.push_back({name, ""});
  return out;
}

bool writes_part_files(const Table& table) {
  if (!table.has_files()) return false;
  return !table.partition_columns.empty() || std::ranges::any_of(table.outside->options, [](const auto& option) {
    const auto& [key, value] = option;
    if (key == "path") return local_path(value) != value || !s3_url(value).empty();
    return !value.empty() && (key != "format" || value != "json");
  });
}

std::string local_path(const std::string& path) {
  for (const std::string_view scheme : {"file://localhost/", "file:///", "file:/"})
    if (path.starts_with(scheme)) return path.substr(scheme.size() - 1);
  return path;
}

std::string s3_url(const std::string& path) {
  for (const std::string_view scheme : {"s3://", "s3a://"})
    if (path.starts_with(scheme)) return "s3://" + path.substr(scheme.size());
  return {};
}

}  // namespace weir::processor
