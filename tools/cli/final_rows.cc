#include "tools/cli/final_rows.h"

#include "processor/host/result_order.h"

namespace weir::cli {

void FinalRows::add(std::vector<processor::OutputRow> changes) {
  for (processor::OutputRow& row : changes) {
    const std::string key = row.key.value_or("");
    if (row.deletes)
      rows_.erase(key);
    else
      rows_[key] = std::move(row);
  }
}

std::vector<processor::OutputRow> FinalRows::take() {
  std::vector<std::string> keys, values;
  for (auto& [key, row] : rows_) keys.push_back(key), values.push_back(std::move(row.value));
  rows_.clear();
  std::vector<processor::OutputRow> out;
  out.reserve(values.size());
  for (const size_t r : processor::host::ResultOrder(query_).of(values))
    out.push_back({.value = std::move(values[r]), .key = std::move(keys[r])});
  return out;
}

}  // namespace weir::cli
