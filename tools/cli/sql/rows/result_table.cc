#include "tools/cli/sql/rows/result_table.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "base/text/printable_json.h"
#include "base/text/quantity.h"
#include "processor/expr/flat_json.h"
#include "processor/expr/text.h"
#include "tools/cli/table.h"

namespace weir::cli {

namespace {

/// A long text is cut, so that one value does not push the others away.
constexpr size_t kCellWidthMax = 60;

std::string cut(const std::string& text, size_t width) {
  if (text_width(text) <= width) return text;
  size_t end = 0;
  for (size_t shown = 0; end < text.size(); ++end) {
    const bool begins_character = (text[end] & 0xc0) != 0x80;
    if (begins_character && ++shown == width) break;
  }
  return text.substr(0, end) + "…";
}

std::string on_one_line(std::string text) {
  for (char& c : text)
    if (static_cast<unsigned char>(c) < ' ') c = ' ';
  return printable(text);
}

std::string without_exponent(std::string_view number) {
  const bool has_exponent = number.find_first_of("Ee") != std::string_view::npos;
  const std::optional<double> value = has_exponent ? processor::parse_double(number) : std::nullopt;
  return value ? exact_decimal(*value) : std::string(number);
}

}  // namespace

ResultTable::Cells ResultTable::cells_of(const std::string& json) const {
  Cells out(output_.table.columns.size(), "NULL");
  auto fields = processor::parse_flat_json(json);
  if (!fields) return out;
  for (size_t c = 0; c < out.size() && c < fields->size(); ++c) {
    const processor::JsonField& f = (*fields)[c];
    if (f.kind == processor::JsonField::Kind::null) continue;
    const bool is_plain = options_.avoids_exponents && output_.table.columns[c].type.is_numeric();
    out[c] = cut(on_one_line(is_plain ? without_exponent(f.text) : std::string(f.text)), kCellWidthMax);
  }
  return out;
}

void ResultTable::widen(const Cells& cells) {
  widths_.resize(cells.size());
  for (size_t c = 0; c < cells.size(); ++c) widths_[c] = std::max(widths_[c], text_width(cells[c]));
}

std::string ResultTable::line(const Cells& cells) const {
  std::string out;
  for (size_t c = 0; c < cells.size(); ++c) {
    const std::string pad(widths_[c] - text_width(cells[c]), ' ');
    const processor::Type type = output_.table.columns[c].type;
    out += c > 0 ? "  " : "";
    out += type.is_numeric() || type.is_decimal() ? pad + cells[c] : cells[c] + pad;
  }
  out.erase(out.find_last_not_of(' ') + 1);
  // A line that wraps would make redraw() lose count.
  return (replaces() ? cut(out, options_.screen_columns) : out) + "\n";
}

std::string ResultTable::head() {
  Cells names;
  for (const processor::TableColumn& c : output_.table.columns) names.push_back(on_one_line(c.name));
  widen(names);
  return line(names);
}

bool ResultTable::apply(const processor::OutputRow& change) {
  const std::string key = change.key.value_or("");
  const bool was_there = row_of_key_.contains(key);
  if (change.deletes) {
    remove(key);
  } else {
    const size_t at = row_of_key_.try_emplace(key, rows_.size()).first->second;
    if (replaces()) (was_there ? rows_[at] : rows_.emplace_back()) = change.value;
  }
  // Of a row that came and went, or went and came, at one time, only the last change is left.
  return !options_.numbers_equal_rows || was_there == change.deletes;
}

std::string ResultTable::add(const std::vector<processor::OutputRow>& rows) {
  if (rows.empty()) return {};
  size_ += rows.size();
  const bool first = widths_.empty();
  std::vector<std::pair<const processor::OutputRow*, Cells>> printed;
  for (const processor::OutputRow& r : rows) {
    if (rows_change() && !apply(r)) continue;
    Cells& cells = printed.emplace_back(&r, Cells()).second;
    if (!r.deletes && !options_.json) widen(cells = cells_of(r.value));
  }
  if (replaces()) return redraw();
  std::string out = first && !widths_.empty() ? head() : "";
  for (const auto& [r, cells] : printed) {
    if (r->deletes)  // without the number of an equal row
      out += "{\"deleted\":" + printable_json(r->key->substr(0, r->key->rfind('}') + 1)) + "}\n";
    else
      out += options_.json ? printable_json(r->value) + "\n" : line(cells);
  }
  return out;
}

void ResultTable::remove(const std::string& key) {
  auto row = row_of_key_.find(key);
  if (row == row_of_key_.end()) return;
  const size_t gone = row->second;
  row_of_key_.erase(row);
  if (!replaces()) return;
  rows_.erase(rows_.begin() + static_cast<ptrdiff_t>(gone));
  for (auto& [other, at] : row_of_key_)
    if (at > gone) --at;
}

/// Goes back to the first line of what was drawn before, and writes over it.
std::string ResultTable::redraw() {
  const std::vector<size_t> order = options_.order.of(rows_);
  std::string out = drawn_lines_ > 0 ? "\x1b[" + std::to_string(drawn_lines_) + "A\x1b[J" : "";
  out += head();
  const size_t shown = std::min(rows_.size(), options_.screen_lines > 4 ? options_.screen_lines - 4 : 1);
  for (size_t r = 0; r < shown; ++r) out += line(cells_of(rows_[order[r]]));
  drawn_lines_ = shown + 1;
  if (shown == rows_.size()) return out;
  ++drawn_lines_;
  return out + "… and " + std::to_string(rows_.size() - shown) + " more rows\n";
}

}  // namespace weir::cli
