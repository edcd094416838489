#include "processor/monitor/series/series_overlay.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace weir::processor {
namespace {

/// Both are sorted by labels.
template <class T, class Less>
std::vector<T> united(std::vector<T> upper, std::vector<T> lower, Less less) {
  if (upper.empty()) return lower;
  std::vector<T> out;
  std::set_union(std::make_move_iterator(upper.begin()), std::make_move_iterator(upper.end()),
                 std::make_move_iterator(lower.begin()), std::make_move_iterator(lower.end()), std::back_inserter(out),
                 less);
  return out;
}

}  // namespace

Result<std::vector<Series>> SeriesOverlay::select(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                                  int64_t end_ms, size_t samples_max) const {
  TRY_ASSIGN(std::vector<Series> upper, upper_.select(matchers, start_ms, end_ms, samples_max));
  TRY_ASSIGN(std::vector<Series> lower, lower_.select(matchers, start_ms, end_ms, samples_max));
  return united(std::move(upper), std::move(lower),
                [](const Series& a, const Series& b) { return a.labels < b.labels; });
}

Result<std::vector<Labels>> SeriesOverlay::find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                                int64_t end_ms) const {
  TRY_ASSIGN(std::vector<Labels> upper, upper_.find(matchers, start_ms, end_ms));
  TRY_ASSIGN(std::vector<Labels> lower, lower_.find(matchers, start_ms, end_ms));
  return united(std::move(upper), std::move(lower), std::less<>());
}

}  // namespace weir::processor
