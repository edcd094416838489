#pragma once
#include <string>
#include <vector>

#include "processor/expr/type.h"
#include "processor/formats/parquet/parquet_options.h"

namespace weir::processor {

/// A column of a file: a column of the table, or a part of one that has no parts itself.
struct ParquetLeaf {
  /// With the numbers of Type in parquet.thrift. Only DECIMAL is `fixed`.
  enum class Physical : uint8_t { boolean, int32, int64, int96, float32, float64, bytes, fixed };

  Physical physical = Physical::bytes;
  size_t width = 0;  // A value has this many bytes; 0 means that its length precedes it.
  bool is_text = false;
  ParquetOptions::Timestamps unit{};
  uint8_t definition_max = 0, repetition_max = 0;
  std::vector<std::string> path;

  bool is_float() const { return physical == Physical::float32 || physical == Physical::float64; }
};

/// A column of the table, or a part of one. Each may be NULL, except the keys of a MAP.
struct ParquetNode {
  Type type;
  std::string name;
  uint8_t definition = 0;  // the level of a value that is not NULL
  uint8_t repetition = 0;  // the level of a further element of the nearest collection around it
  size_t first_leaf = 0, end_leaf = 0;
  std::vector<ParquetNode> parts{};  // the fields, the element, or the key and the value
};

struct ParquetSchema {
  ParquetOptions options;
  std::vector<ParquetNode> columns;
  std::vector<ParquetLeaf> leaves;
  std::vector<std::string> elements;  // the footer's SchemaElements
  /// Spark refuses a file with TIME or with INT64 nanoseconds, unless the footer has a schema in Spark's own JSON that
  /// calls them integers. Empty if the file has neither.
  std::string spark_schema;
};

}  // namespace weir::processor
