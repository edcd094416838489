#pragma once
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace weir::processor {

/// Reads a table with 'connector' = 'jdbc' (sinks/jdbc_reader.h). A row is a JSON object with the table's physical
/// columns, which Table::format reads like the value of a record. Calls block for a limited time, and connect if
/// necessary.
///
/// Errors of all calls, whose detail does not name the table: retriable ones if the database may answer later; those
/// of `take`; any other if every attempt would fail. Rows that were given before an error are void.
class DatabaseReader {
 public:
  using TakeRow = std::function<Status(size_t key, std::string_view row)>;
  virtual ~DatabaseReader() = default;

  /// Gives the rows whose `columns` have the values of a key, as the database compares them, each with the index of
  /// that key. A key holds these columns in this order, as a typed row (formats/typed_row.h) or a JSON object.
  virtual Status look_up(const std::vector<std::string>& columns, std::span<const std::string> keys,
                         const TakeRow& take) = 0;
  /// Gives all rows that the table has at one moment, with the key 0.
  virtual Status scan(const TakeRow& take) = 0;
  /// How many records of its files look_up() has left out so far.
  virtual int64_t broken_records() const { return 0; }
};

}  // namespace weir::processor
