#include "processor/formats/parquet/parquet_options.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "base/text/name_hint.h"
#include "processor/expr/text.h"
#include "processor/table/no_effect.h"
#include "processor/table/table.h"

namespace weir::processor {
namespace {

constexpr std::string_view kParquetPrefix = "parquet.";

Error parquet_refusal(std::string why) {
  return Error::complete(ErrorCode::invalid_argument, "parquet", std::move(why));
}

/// Reads options by their names without the prefix. One that is not set leaves `out` alone.
struct ParquetOptionReader {
  const std::string* find(const char* name) {
    const auto it = options.find(known.emplace_back(kParquetPrefix) += name);
    return it == options.end() ? nullptr : &it->second;
  }

  template <class T>
  Status choice(const char* name, T& out, std::initializer_list<std::pair<const char*, T>> choices) {
    const std::string* given = find(name);
    if (!given) return {};
    std::vector<const char*> words;
    for (const auto& [word, value] : choices) {
      if (equals_ignore_case(*given, words.emplace_back(word))) {
        out = value;
        return Status();
      }
    }
    return parquet_refusal(fmt::format("'{}' takes '{}', not '{}'", known.back(), fmt::join(words, "', '"), *given));
  }

  /// Larger numbers count as `most`.
  Status number(const char* name, size_t& out, size_t most) {
    const std::string* given = find(name);
    if (!given) return {};
    const int64_t n = parse_int(trim_blanks(*given)).value_or(0);
    if (n < 1)
      return parquet_refusal(
          fmt::format("'{}' takes a positive number such as '{}', not '{}'", known.back(), out, *given));
    out = std::min(static_cast<size_t>(n), most);
    return {};
  }

  const std::map<std::string, std::string>& options;
  std::vector<std::string> known{};
};

/// Its highest definition level.
int levels_of(const TableColumn& column) {
  if (column.element) return 2 + levels_of(*column.element);
  int most = 0;
  for (const TableColumn& field : column.fields) most = std::max(most, levels_of(field));
  return 1 + most;
}

bool has_empty_row(const TableColumn& column) {
  if (column.element) return has_empty_row(*column.element);
  return column.type.kind == TypeKind::row &&
         (column.fields.empty() || std::ranges::any_of(column.fields, has_empty_row));
}

}  // namespace

Result<ParquetOptions> parquet_options(const std::map<std::string, std::string>& options,
                                       const std::vector<RecordField>& fields) {
  using enum ParquetOptions::Codec;
  using enum ParquetOptions::Timestamps;
  ParquetOptions out;
  ParquetOptionReader in{options};
  TRY(in.choice("compression", out.codec,
                {{"SNAPPY", snappy},
                 {"ZSTD", zstd},
                 {"GZIP", gzip},
                 {"LZ4_RAW", lz4_raw},
                 {"UNCOMPRESSED", none},
                 {"NONE", none}}));
  TRY(in.choice("enable.dictionary", out.dictionaries, {{"true", true}, {"false", false}}));
  TRY(in.choice("timestamp.time.unit", out.timestamps, {{"millis", millis}, {"micros", micros}, {"nanos", nanos}}));
  const auto unit = out.timestamps == by_precision ? micros : out.timestamps;
  TRY(in.choice("write.int64.timestamp", out.timestamps, {{"true", unit}, {"false", int96}}));
  TRY(in.number("compression.codec.zstd.level", out.zstd_level, 19));
  TRY(in.number("block.size", out.group_bytes, 1 << 30));
  TRY(in.number("block.row.count.limit", out.group_rows, INT32_MAX));
  TRY(in.number("page.size", out.page_bytes, 16 << 20));
  TRY(in.number("page.row.count.limit", out.page_rows, 1 << 20));
  TRY(in.number("dictionary.page.size", out.dictionary_bytes, 16 << 20));
  TRY(in.number("statistics.truncate.length", out.bound_bytes, 2048));
  for (const auto& [key, value] : options) {
    if (!key.starts_with(kParquetPrefix) || std::ranges::count(in.known, key) > 0) continue;
    if (find_no_effect(OptionPlace::file_table, key)) continue;
    if (key.starts_with("parquet.encryption.") || key.starts_with("parquet.crypto."))
      return parquet_refusal("option '" + key + "' is not supported; encrypt the disk or the bucket instead");
    return parquet_refusal("unknown option '" + key + "'" + name_hint(key, in.known));
  }
  if (fields.empty()) return parquet_refusal("the format 'parquet' needs a column that is not in PARTITIONED BY");
  for (const RecordField& field : fields) {
    if (levels_of(*field.column) >= UINT8_MAX)
      return parquet_refusal("`" + field.name +
                             "` is nested too deeply for the format 'parquet'; write it as JSON text");
    if (has_empty_row(*field.column))
      return parquet_refusal("the format 'parquet' cannot hold a ROW without fields, as in `" + field.name + "`");
  }
  return out;
}

}  // namespace weir::processor
