#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace weir::processor {

struct RecordField;

/// The options `parquet.*` of a table; see docs/use/parquet.md.
struct ParquetOptions {
  /// With the numbers of CompressionCodec in parquet.thrift.
  enum class Codec : uint8_t { none = 0, snappy = 1, gzip = 2, zstd = 6, lz4_raw = 7 };
  /// The units have the numbers of TimeUnit in parquet.thrift.
  enum class Timestamps : uint8_t { by_precision, millis, micros, nanos, int96 };

  Codec codec = Codec::snappy;
  Timestamps timestamps = Timestamps::by_precision;
  bool dictionaries = true;
  size_t zstd_level = 3;
  size_t group_bytes = 128 << 20, group_rows = 1 << 20;
  size_t page_bytes = 1 << 20, page_rows = 20'000;
  size_t dictionary_bytes = 1 << 20;
  size_t bound_bytes = 64;  // A minimum or maximum in the statistics is at most this long.
};

/// Reads the options that begin with `parquet.`, and checks that a file can hold the fields. Errors: invalid_argument,
/// whose `detail` is for the author of the table.
Result<ParquetOptions> parquet_options(const std::map<std::string, std::string>& options,
                                       const std::vector<RecordField>& fields);

}  // namespace weir::processor
