#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/admin/client/producer.h"
#include "tools/admin/manage/records/record_decoder.h"

/// Records as JSON and CSV. docs/use/records.md specifies both.
namespace weir::manage {

/// One line of JSON, without `topic` if that is not given. Bytes that are not UTF-8 become U+FFFD; `key_base64`,
/// `value_base64` or `headers_base64` then has them exactly. No character is left that a terminal would obey.
/// The key, the value and all headers together keep at most `bytes_max` each. A record that loses something has the
/// field `cut`, so it cannot be written back by mistake. `decoded` adds `key_decoded` and `value_decoded`.
std::string record_json(std::optional<std::string_view> topic, PartitionId partition, const wire::RecordView& whole,
                        size_t bytes_max = SIZE_MAX, const DecodedRecord& decoded = {});

inline constexpr std::string_view kRecordCsvHeader = "partition,offset,timestamp,time,key,value,headers\r\n";
/// One row, for people and their spreadsheets: it is not exact.
std::string record_csv(PartitionId partition, const wire::RecordView& record);

/// A record that is to be written.
struct IncomingRecord {
  client::OutRecord record;
  std::optional<PartitionId> partition{};
  /// Where it was read, if it is a copy.
  std::optional<Offset> offset{};
  /// The texts of a copy that was decoded.
  std::optional<std::string> decoded_key{}, decoded_value{};
};

/// Reads what record_json() writes. Only `value` is required; the timestamp defaults to `now_ms`. Errors:
/// invalid_argument.
Result<IncomingRecord> parse_record_json(std::string_view json, WallMillis now_ms);
/// The same for `{"records":[…]}`.
Result<std::vector<IncomingRecord>> parse_record_list(std::string_view json, WallMillis now_ms);
/// Whether this has all the fields that record_json() writes and no others, so that it is hardly a user's own JSON.
bool is_exported_record(std::string_view json);
/// Whether the text is one whole JSON object or array.
bool is_json_container(std::string_view text);

}  // namespace weir::manage
