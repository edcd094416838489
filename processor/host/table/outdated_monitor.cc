#include "processor/host/table/outdated_monitor.h"

#include "processor/sql/options/table_options.h"

namespace weir::processor::host {

std::string outdated_monitor_note(std::string_view script) {
  if (!is_monitor_file(script) || script.find(kLateMaxAge) != std::string_view::npos) return "";
  return "This monitor drops late records, such as those of slow requests. Run the same `weir monitor add` again to "
         "renew it; it keeps its history.";
}

}  // namespace weir::processor::host
