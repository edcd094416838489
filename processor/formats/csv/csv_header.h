#pragma once
#include <bitset>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "processor/table/table.h"

namespace weir::processor {

/// "Order ID" names the column order_id.
bool is_column_name(std::string_view field, std::string_view column);

/// What a line of CSV seems to be.
struct CsvLine {
  enum class Kind : uint8_t {
    row,
    title,     // a row, unless a header follows: it is at the top of a file, and has at most one value
    header,    // it names each column in its place
    doubtful,  // it looks like a header, but has other names
    misfit     // a header by which the rows after it would fill the wrong columns
  };
  Kind kind = Kind::row;
  std::string problem{};  // For the last two kinds, this says what is wrong and names the next step.
};

/// Tells headers from rows.
class CsvHeaders {
 public:
  CsvHeaders(const CsvFormat& format, const std::vector<RecordField>& columns);

  struct Cells {
    std::vector<std::string_view> texts;
    // How many fields are values of their columns, and how many are not. Empty fields and texts count as neither.
    size_t values = 0, misfits = 0;
  };
  /// `at_top`: it is where a file has its header, so less evidence is enough.
  CsvLine judge(const Cells& cells, bool at_top) const;
  bool names_column(std::string_view field) const;
  bool may_begin_name(char c) const { return initials_[static_cast<uint8_t>(c)]; }

 private:
  /// Empty if each name of a column stands in that column's place.
  std::string misplaced_name(std::span<const std::string_view> fields) const;

  const bool is_declared_, ignores_errors_, is_of_file_;
  std::vector<std::string> names_;
  std::bitset<256> initials_;        // the bytes with which a field that names a column can begin
  bool names_may_be_values_ = true;  // as one word may be, or single letters
};

}  // namespace weir::processor
