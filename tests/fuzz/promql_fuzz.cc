// A query, as anybody may send it: parsed, written again, and evaluated on a few series.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/util/check.h"
#include "processor/monitor/promql/query.h"
#include "tests/promql/series_list.h"

using namespace weir::processor;
using namespace weir::processor::promql;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const SeriesList series = [] {
    SeriesList list;
    list.add({{kMetricName, "up"}, {"job", "a"}}, {1, 0, 2, 5, 3}, 60'000);
    list.add({{kMetricName, "up"}, {"job", "b"}}, {1, 1, 4, 0, 9}, 60'000);
    list.add({{kMetricName, "b"}, {"le", "+Inf"}}, {1, 2, 3, 4, 5}, 60'000);
    return list;
  }();
  const auto query = Query::parse({reinterpret_cast<const char*>(data), size});
  if (!query) return 0;
  const auto again = Query::parse(query->text());
  CHECK(again && again->text() == query->text(), "the text of a query means another one");
  const QueryLimits limits{.samples_max = 100'000, .visits_max = 1'000'000};
  (void)query->at(series, 240'000, limits);
  (void)query->over(series, 0, 240'000, 30'000, limits);
  return 0;
}
