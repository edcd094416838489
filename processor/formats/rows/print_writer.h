#pragma once
#include <string>
#include <vector>

#include "processor/formats/row_encoder.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Writes the rows of a table with 'connector' = 'print' for people: `NAME> +I[1, a, null]`. A row is one line of
/// UTF-8, without anything that a terminal would act on.
class PrintWriter final : public RowEncoder {
 public:
  explicit PrintWriter(const Table& table);
  void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const override {
    append_change(out, values, row, RowKind::insert);
  }
  void append_change(std::string& out, const std::vector<const Vector*>& values, size_t row,
                     RowKind kind) const override;

 private:
  std::string prefix_;
};

}  // namespace weir::processor
