#pragma once
#include <optional>
#include <string>

namespace weir::processor {

/// A header of a record that a job writes.
struct RecordHeader {
  std::string key;
  std::optional<std::string> value;
};

/// Headers of a record that a job could not use: the reason, and where the record comes from. Its key, value and other
/// headers are unchanged, except that headers of rows that a job has written (`weir.…`) are left out.
inline constexpr const char* kErrorMessageHeader = "weir.errors.message";
inline constexpr const char* kErrorTopicHeader = "weir.errors.topic";
inline constexpr const char* kErrorPartitionHeader = "weir.errors.partition";
inline constexpr const char* kErrorOffsetHeader = "weir.errors.offset";
inline constexpr const char* kErrorTimestampHeader = "weir.errors.timestamp";
/// Of a row that a system outside the cluster has refused: the table. It has only this one and the reason.
inline constexpr const char* kErrorTableHeader = "weir.errors.table";

}  // namespace weir::processor
