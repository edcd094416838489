#pragma once
#include <string>
#include <vector>

#include "processor/formats/parquet/column_bounds.h"

namespace weir::processor {

/// The pages of one column in one row group. Values are collected as they are, and encoded a page at a time: with a
/// dictionary until that is full, and PLAIN from then on. A page begins with a row, whose repetition level is 0.
///
/// If the first page has hardly any value twice, it grows beyond its limit of rows, in case they repeat later. If they
/// still do not, the column gets no dictionary.
class ParquetColumn {
 public:
  ParquetColumn(const ParquetLeaf& leaf, const ParquetOptions& options);

  [[gnu::always_inline]] void add(std::string_view value, uint8_t repetition) {
    begin_entry(repetition);
    values_.add(value);
  }
  /// Adds a NULL or an empty collection, at the depth that `definition` tells.
  void add_null(uint8_t definition, uint8_t repetition);
  /// Appends the pages, which begin at `position` in the file, and returns their ColumnChunk for the footer.
  ThriftStruct finish(std::string& out, size_t position);

  size_t memory_bytes() const;
  /// The finished pages, and the rest without compression.
  size_t size_bytes() const { return stored_bytes_ + values_.bytes().size() + dictionary_.values().bytes().size(); }
  /// The finished pages without compression.
  size_t encoded_bytes() const { return encoded_bytes_; }

 private:
  // Encoding and PageType in parquet.thrift.
  static constexpr uint64_t kPlain = 0, kRuns = 3, kNumbered = 8;
  static constexpr uint64_t kDataPage = 0, kDictionaryPage = 2;

  [[gnu::always_inline]] void begin_entry(uint8_t repetition) {
    if (repetition == 0 &&
        (page_rows_ >= page_rows_max_ || values_.bytes().size() + repetitions_.size() >= options_.page_bytes))
      end_page(false);
    page_rows_ += repetition == 0;
    ++page_entries_;
    if (leaf_.repetition_max > 0) repetitions_.push_back(repetition);
  }
  void end_page(bool is_last);
  void append_levels(std::string& out, std::vector<uint8_t>& levels, uint8_t level_max) const;
  std::string numbered_values(bool is_last);
  void end_dictionary();
  std::string make_page(uint64_t type, const ThriftStruct& details, std::string_view body);

  const ParquetLeaf& leaf_;
  const ParquetOptions& options_;
  // The open page.
  PlainValues values_;
  size_t page_rows_max_, page_rows_ = 0, page_entries_ = 0;
  std::vector<uint8_t> repetitions_, definitions_;  // the latter only up to the last NULL

  bool uses_dictionary_;
  ValueDictionary dictionary_;
  ColumnBounds bounds_;
  std::string dictionary_page_;
  std::vector<std::string> pages_;
  size_t numbered_pages_ = 0, entries_ = 0, nulls_ = 0, encoded_bytes_ = 0, stored_bytes_ = 0;
};

}  // namespace weir::processor
