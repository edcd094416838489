#pragma once
#include <string>

namespace weir::processor {

/// One row of a table in the manual, which is generated from the tables in the code (sql/reference.h).
struct DocRow {
  std::string usage;    // as a script writes it: "SUM([DISTINCT] number)"
  std::string text;     // what it does, and how it differs from Flink if it does
  std::string example;  // may be empty
};

}  // namespace weir::processor
