#include "tools/cli/table.h"

#include <algorithm>
#include <cstdio>

#include "base/text/printable.h"

namespace weir::cli {

size_t text_width(const std::string& s) {
  return static_cast<size_t>(
      std::count_if(s.begin(), s.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

void Table::add(std::vector<std::string> row) {
  for (std::string& cell : row) cell = printable(cell);
  rows_.push_back(std::move(row));
}

std::string Table::text() const {
  std::vector<bool> right(titles_.size());
  std::vector<std::string> titles = titles_;
  std::vector<size_t> widths(titles.size());
  for (size_t c = 0; c < titles.size(); ++c) {
    right[c] = titles[c].starts_with('>');
    if (right[c]) titles[c].erase(0, 1);
    widths[c] = text_width(titles[c]);
    for (const auto& row : rows_) {
      if (c < row.size()) widths[c] = std::max(widths[c], text_width(row[c]));
    }
  }
  std::string out;
  auto line = [&](const std::vector<std::string>& cells) {
    std::string text;
    for (size_t c = 0; c < cells.size() && c < widths.size(); ++c) {
      std::string pad(widths[c] - text_width(cells[c]), ' ');
      text += (c > 0 ? "  " : "") + (right[c] ? pad + cells[c] : cells[c] + pad);
    }
    text.erase(text.find_last_not_of(' ') + 1);
    out += text + "\n";
  };
  line(titles);
  for (const auto& row : rows_) line(row);
  return out;
}

void Table::print() const { std::fputs(text().c_str(), stdout); }

}  // namespace weir::cli
