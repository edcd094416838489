#pragma once
#include <string>
#include <vector>

namespace weir::cli {

/// Approximate width on a terminal: the number of code points.
size_t text_width(const std::string& s);

/// Rows in aligned columns under a line of titles. Columns whose title begins with '>' are aligned to the right.
/// Control characters in cells are escaped.
class Table {
 public:
  explicit Table(std::vector<std::string> titles) : titles_(std::move(titles)) {}
  void add(std::vector<std::string> row);
  bool empty() const { return rows_.empty(); }
  std::string text() const;
  void print() const;

 private:
  std::vector<std::string> titles_;
  std::vector<std::vector<std::string>> rows_;
};

}  // namespace weir::cli
