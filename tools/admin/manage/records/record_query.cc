#include "tools/admin/manage/records/record_query.h"

#include <zlib.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/util/murmur2.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"

namespace weir::manage {
namespace {

/// Takes a number from the start of `text`.
template <class T>
bool take_integer(std::string_view& text, T& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  return error == std::errc();
}

bool take_sign(std::string_view& text, char sign) {
  if (!text.starts_with(sign)) return false;
  text.remove_prefix(1);
  return true;
}

}  // namespace

Result<RecordBound> RecordBound::parse(std::string_view option, const std::string& text) {
  if (text == "start" || text == "beginning" || text == "earliest") return RecordBound{Kind::start};
  if (text == "end" || text == "latest") return RecordBound{Kind::end};
  std::string_view rest = text;
  const bool is_time = take_sign(rest, '@');
  int64_t number = 0;
  if (std::string_view digits = rest; take_integer(digits, number) && digits.empty()) {
    if (!is_time) return RecordBound{number < 0 ? Kind::before_end : Kind::offset, number};
    // As in ListOffsets.
    if (number == -1 || number == -2) return RecordBound{number == -1 ? Kind::end : Kind::start};
    return RecordBound{Kind::time, std::max<int64_t>(number, 0)};
  }
  if (const auto time = parse_time_ms(std::string(rest))) return RecordBound{Kind::time, *time};
  return usage(
      fmt::format("{} {}: expected start, end, an offset, -N for the last N, an age such as 5m or 1h, or @TIME such as "
                  "@2026-01-31T12:00:00Z",
                  option, text));
}

std::vector<PartitionId> key_partitions(std::string_view key, size_t partition_count) {
  const ConstBytes bytes = as_bytes(key);
  uint32_t fnv = 2166136261U;
  for (const uint8_t byte : bytes) fnv = (fnv ^ byte) * 16777619U;
  const auto signed_fnv = static_cast<uint64_t>(std::abs(int64_t{static_cast<int32_t>(fnv)}));
  const std::set<PartitionId> found = {
      static_cast<PartitionId>(partition_of_key(bytes, partition_count)),
      static_cast<PartitionId>(::crc32_z(0, bytes.data(), bytes.size()) % partition_count),
      static_cast<PartitionId>(signed_fnv % partition_count)};
  return {found.begin(), found.end()};
}

std::string cursor_text(const std::vector<ScanRange>& ranges) {
  std::string out;
  for (const ScanRange& r : ranges)
    out += fmt::format("{}{}.{}.{}{}", out.empty() ? "" : "_", r.partition, r.from, r.end, r.last ? "-" : "");
  return out;
}

Result<std::vector<ScanRange>> parse_cursor(std::string_view text) {
  std::vector<ScanRange> out;
  bool sound = true;
  do {
    ScanRange& r = out.emplace_back();
    sound = take_integer(text, r.partition) && take_sign(text, '.') && take_integer(text, r.from) &&
            take_sign(text, '.') && take_integer(text, r.end) && r.partition >= 0 && r.from >= 0 && r.from < r.end;
    r.last = take_sign(text, '-');
  } while (sound && take_sign(text, '_'));
  if (!sound || !text.empty()) return usage("the cursor must be the `next` of an earlier response");
  return out;
}

Status check_topic_has(const std::string& topic, size_t partition_count, PartitionId partition) {
  if (partition >= 0 && std::cmp_less(partition, partition_count)) return {};
  return usage(fmt::format("topic {} has partitions 0 to {}, not {}", topic, partition_count - 1, partition));
}

}  // namespace weir::manage
