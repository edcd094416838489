#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "processor/expr/type.h"

namespace weir::processor {

/// How a table with 'connector' = 'datagen' makes the values of a column, or of a part of one.
struct GeneratedField {
  enum class Kind : uint8_t { random, sequence, multiset, uuid, unix_seconds };

  std::string name;
  Type type;
  Kind kind = Kind::random;
  int64_t min = 0, max = 0;                  // inclusive: of integers and of a sequence
  double low = 0, high = 1;                  // These bound FLOAT and DOUBLE.
  std::string min_decimal{}, max_decimal{};  // see decimal_bytes()
  int64_t length = 0;                        // Applies to texts, BYTES and collections.
  bool length_varies = false;
  int64_t past_ms = 0;  // how much earlier than its row a TIMESTAMP may be
  double null_rate = 0;
  std::vector<GeneratedField> parts{};  // the fields of a ROW, the element of an ARRAY, the key and value of a MAP
};

/// A table with 'connector' = 'datagen'; job/generated_records.h makes its records.
struct GeneratedTable {
  int64_t rows_per_second = 10'000;
  std::optional<int64_t> rows;  // none: it has no end
  std::vector<GeneratedField> fields;
};

}  // namespace weir::processor
