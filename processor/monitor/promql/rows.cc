#include "processor/monitor/promql/rows.h"

#include <algorithm>
#include <unordered_map>

namespace weir::processor::promql {

namespace {

Error duplicate(const Labels& labels) {
  return Error(ErrorCode::invalid_request, "promql",
               "the result has two series with the labels " + labels_text(labels) +
                   "; aggregate them with sum or another aggregation, or keep a label that tells them apart");
}

/// Calls `same(i, j)` for each row j with the labels of an earlier row i, the first of its kind.
template <class Same>
Status for_equal_rows(const Rows& rows, Same same) {
  std::unordered_multimap<uint64_t, size_t> seen(rows.size());
  for (size_t j = 0; j < rows.size(); ++j) {
    uint64_t hash = hash_labels(rows[j].labels);
    auto [from, to] = seen.equal_range(hash);
    auto first = std::find_if(from, to, [&](const auto& s) { return rows[s.second].labels == rows[j].labels; });
    if (first == to) {
      seen.emplace(hash, j);
    } else {
      TRY(same(first->second, j));
    }
  }
  return {};
}

}  // namespace

void keep_labels(Labels& labels, const std::vector<std::string>& sorted_names) {
  std::erase_if(labels,
                [&](const Label& l) { return !std::binary_search(sorted_names.begin(), sorted_names.end(), l.name); });
}

void remove_labels(Labels& labels, const std::vector<std::string>& sorted_names) {
  std::erase_if(labels,
                [&](const Label& l) { return std::binary_search(sorted_names.begin(), sorted_names.end(), l.name); });
}

Status merge_equal(Rows& rows) {
  std::erase_if(rows, [](const Row& row) { return std::all_of(row.values.begin(), row.values.end(), is_absent); });
  bool merged = false;
  TRY(for_equal_rows(rows, [&](size_t first, size_t other) -> Status {
    std::vector<double>&into = rows[first].values, &from = rows[other].values;
    for (size_t i = 0; i < into.size(); ++i) {
      if (is_absent(from[i])) continue;
      if (!is_absent(into[i])) return duplicate(rows[first].labels);
      into[i] = from[i];
    }
    from.clear();
    merged = true;
    return {};
  }));
  if (merged) std::erase_if(rows, [](const Row& row) { return row.values.empty(); });
  return {};
}

Status check_distinct(const Rows& rows) {
  return for_equal_rows(rows, [&](size_t first, size_t) -> Status { return duplicate(rows[first].labels); });
}

}  // namespace weir::processor::promql
