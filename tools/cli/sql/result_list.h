#pragma once
#include <string>
#include <vector>

#include "base/views/views.h"

namespace weir::cli {

/// The metrics of a job's results and what is left out, as lines for a terminal. Empty if there are no results.
std::string result_list_text(const std::vector<service::JobResultView>& results);

}  // namespace weir::cli
