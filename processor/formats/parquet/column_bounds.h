#pragma once
#include <string>

#include "processor/formats/parquet/parquet_schema.h"
#include "processor/formats/parquet/plain_values.h"
#include "processor/formats/parquet/thrift_struct.h"

namespace weir::processor {

/// The least and the greatest value of a column in a row group, by the rules of ColumnOrder in parquet.thrift.
/// Readers skip row groups by them, so they may be too wide or missing, but never too narrow.
class ColumnBounds {
 public:
  /// Texts and bytes are cut to `bytes_max`.
  ColumnBounds(const ParquetLeaf& leaf, size_t bytes_max) : leaf_(leaf), bytes_max_(bytes_max) {}

  void add(const PlainValues& values);
  ThriftStruct statistics(size_t nulls) const;
  size_t memory_bytes() const { return min_.capacity() + max_.capacity(); }

 private:
  template <class Key>
  void widen(const PlainValues& values, Key key);
  template <class Number>
  void widen_numbers(const PlainValues& values);

  const ParquetLeaf& leaf_;
  size_t bytes_max_;
  std::string min_, max_;  // a long value keeps one byte more than `bytes_max_`
  bool has_values_ = false, has_nan_ = false;
};

}  // namespace weir::processor
