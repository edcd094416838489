#include "tools/cli/sql/result_list.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/printable.h"

namespace weir::cli {

std::string result_list_text(const std::vector<service::JobResultView>& results) {
  std::string out;
  for (const service::JobResultView& result : results) {
    if (!result.metrics.empty()) {
      const std::string keys = result.keys.empty() ? "" : fmt::format(", by {}", fmt::join(result.keys, ", "));
      out += printable(fmt::format("Metrics of {}{}: {}", result.table, keys, fmt::join(result.metrics, ", "))) + '\n';
    }
    for (const std::string& why : result.left_out) out += printable(why) + '\n';
  }
  return out;
}

}  // namespace weir::cli
