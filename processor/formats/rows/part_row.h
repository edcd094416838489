#pragma once
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "processor/formats/row_encoder.h"
#include "processor/table/table.h"

/// Rows on their way to part files: the path of the partition ("dt=2024-03-05/hm=10%3A00/", or "" without PARTITIONED
/// BY), a NUL, and the other columns in the table's format.
namespace weir::processor {

/// `body` writes Table::file_fields(). A row is refused if its path would be too long.
std::unique_ptr<RowEncoder> make_part_row_writer(const Table& table, std::unique_ptr<RowEncoder> body);

/// Escapes what Flink and Hive escape, and bytes that are not UTF-8. path_decode() undoes it.
void escape_partition_name(std::string& out, std::string_view text);
std::vector<std::string> partition_values(std::string_view path);

/// Many rows share one string, each behind its size, so that none needs an allocation.
inline void pack_row(std::string& pack, std::string_view row) {
  const auto size = static_cast<uint32_t>(row.size());
  pack.append(reinterpret_cast<const char*>(&size), sizeof size).append(row);
}
inline std::string_view unpack_row(std::string_view& pack) {
  uint32_t size = 0;
  std::memcpy(&size, pack.data(), sizeof size);
  const std::string_view row = pack.substr(sizeof size, size);
  pack.remove_prefix(sizeof size + size);
  return row;
}

}  // namespace weir::processor
