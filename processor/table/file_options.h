#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/time_zone.h"
#include "base/util/result.h"
#include "processor/expr/time_parser.h"
#include "processor/table/table.h"

namespace weir::processor {

/// How a `filesystem` table writes part files; see docs/use/files.md.
struct FileOptions {
  std::string default_partition = "__DEFAULT_PARTITION__";
  int64_t file_bytes = 128 << 20;
  int64_t rollover_ms = 1'800'000, inactivity_ms = 1'800'000, check_ms = 60'000;
  std::string success_file;  // empty: partitions are not committed
  bool by_partition_time = false;
  int64_t commit_delay_ms = 0;
  std::shared_ptr<const TimeZone> watermark_zone;  // null: UTC
  /// Each text is followed by the value of a partition column, given by its position, or by nothing (-1).
  std::vector<std::pair<std::string, int>> time_pattern;
  std::optional<TimePattern> time_format;

  /// The watermark beyond which the partition with these values is committed. Empty if they give no time.
  std::optional<int64_t> commit_watermark(const std::vector<std::string>& values) const;
};
/// Errors: invalid_argument, whose `detail` is for the author of the table.
Result<FileOptions> file_options(const Table& table);
/// That detail, or "".
std::string file_table_refusal(const Table& table);

/// The options of writing, besides those of the format.
std::vector<OutsideOption> file_sink_options();
/// False for other connectors, and for the form that writes TABLE.jsonl.
bool writes_part_files(const Table& table);

/// The option 'path' without `file:`.
std::string local_path(const std::string& path);
/// The option 'path' as s3://BUCKET/PREFIX; "" if it is not in S3.
std::string s3_url(const std::string& path);

}  // namespace weir::processor
