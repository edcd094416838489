#include "tests/sql/case_file.h"

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <sstream>

#include "processor/expr/text.h"

namespace weir::processor {
namespace {

/// A row with its long floating-point numbers rounded to 12 digits: sums depend on the order of addition.
std::string rounded(const std::string& row) {
  std::string out;
  for (size_t i = 0; i < row.size();) {
    if (row[i] == '"') {
      size_t from = i++;
      while (i < row.size() && row[i] != '"') i += row[i] == '\\' ? 2 : 1;
      out.append(row, from, ++i - from);
      continue;
    }
    size_t end = std::min(row.find_first_not_of("+-.0123456789E", i), row.size());
    std::string number = row.substr(i, end - i);
    if (number.size() > 12 && number.find('.') != std::string::npos) {
      char digits[40];
      // Moved a little, so that a value that ends in 5 there is rounded the same way on both sides.
      std::snprintf(digits, sizeof digits, "%.12g", std::strtod(number.c_str(), nullptr) * (1 + 3e-14));
      append_double(out, std::strtod(digits, nullptr));
      i = end;
    } else {
      size_t n = std::max<size_t>(1, number.size());
      out.append(row, i, n);
      i += n;
    }
  }
  return out;
}

Lines comparable(Lines rows) {
  for (std::string& row : rows) row = rounded(row);
  std::sort(rows.begin(), rows.end());
  return rows;
}

}  // namespace

CaseFile parse_case_file(std::istream& in) {
  CaseFile file;
  Lines* lines = nullptr;
  std::string* text = nullptr;
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with("#")) {
      lines = nullptr;
      text = nullptr;
      std::istringstream words(line);
      std::string word, name;
      words >> word >> name;
      if (word == "#input") {
        lines = &file.input[name].emplace_back();
      } else if (word == "#tables") {
        text = &file.tables;
      } else if (word == "#query") {
        text = &file.queries.emplace_back().script;
        file.queries.back().name = line.substr(std::min(line.size(), word.size() + 1));
      } else if (word == "#rows") {
        lines = &file.queries.back().rows[name];
      } else if (word == "#error") {
        file.queries.back().error = line;
      }
    } else if (lines) {
      lines->push_back(line);
    } else if (text) {
      *text += line + '\n';
    }
    if (file.queries.empty()) file.head += line + '\n';
  }
  return file;
}

std::string case_file_text(const CaseFile& file) {
  std::string text = file.head;
  for (const Query& query : file.queries) {
    text += "#query " + query.name + '\n' + query.script;
    if (!query.error.empty()) text += query.error + '\n';
    for (const auto& [topic, rows] : query.rows) {
      text += "#rows " + topic + '\n';
      for (const std::string& row : rows) text += row + '\n';
    }
  }
  return text;
}

std::string row_difference(const Lines& rows, const Lines& expected) {
  const Lines have = comparable(rows), want = comparable(expected);
  Lines missing, surplus;
  std::ranges::set_difference(want, have, std::back_inserter(missing));
  std::ranges::set_difference(have, want, std::back_inserter(surplus));
  if (missing.empty() && surplus.empty()) return {};
  std::string why = std::to_string(have.size()) + " rows, expected " + std::to_string(want.size());
  for (size_t i = 0; i < std::min<size_t>(missing.size(), 5); ++i) why += "\n  missing " + missing[i];
  for (size_t i = 0; i < std::min<size_t>(surplus.size(), 5); ++i) why += "\n  surplus " + surplus[i];
  return why;
}

}  // namespace weir::processor
