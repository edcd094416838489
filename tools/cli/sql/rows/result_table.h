#pragma once
#include <map>
#include <string>
#include <vector>

#include "processor/host/select/rows/result_order.h"
#include "processor/ops/rows/sink_rows.h"

namespace weir::cli {

/// Prints the rows of a SELECT as they come: in columns, or one JSON document for each row.
///
/// A query whose rows replace each other (GROUP BY without a window) is drawn anew on a terminal; elsewhere every
/// change is a line, in the order of the changes.
class ResultTable {
 public:
  struct Options {
    bool json = false;
    size_t screen_lines = 0, screen_columns = 0;  // of the terminal; 0: the output is none
    bool numbers_equal_rows = false;              // SinkNode::keeps_equal: readers have to count the rows and deletions
    processor::host::ResultOrder order{};         // of a table that is drawn anew
    bool avoids_exponents = false;                // 0.0005 instead of 5.0E-4
    bool is_final = false;                        // no row changes, whatever the query
  };
  ResultTable(const processor::OutputPlan& output, Options options) : output_(output), options_(std::move(options)) {}

  /// The text to print for more rows.
  std::string add(const std::vector<processor::OutputRow>& rows);
  /// How many rows the result has now.
  size_t size() const { return rows_change() ? row_of_key_.size() : size_; }

 private:
  using Cells = std::vector<std::string>;
  Cells cells_of(const std::string& json) const;
  /// Takes a change into the result. False if it must not be printed.
  bool apply(const processor::OutputRow& change);
  void remove(const std::string& key);
  void widen(const Cells& cells);
  std::string line(const Cells& cells) const;
  std::string head();
  std::string redraw();
  bool rows_change() const { return output_.updating && !options_.is_final; }
  bool replaces() const { return rows_change() && options_.screen_lines > 0 && !options_.json; }

  const processor::OutputPlan& output_;
  Options options_;
  std::vector<size_t> widths_;  // by column; empty: nothing is printed yet
  size_t size_ = 0;
  std::vector<std::string> rows_;             // the JSON of a table that is drawn anew
  std::map<std::string, size_t> row_of_key_;  // of rows that change; the index counts only with `rows_`
  size_t drawn_lines_ = 0;
};

}  // namespace weir::cli
