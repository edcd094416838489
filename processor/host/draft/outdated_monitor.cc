#include "processor/host/draft/outdated_monitor.h"

#include "processor/host/draft/monitor_messages.h"
#include "processor/sql/table_options.h"

namespace weir::processor::host {

std::string outdated_monitor_note(std::string_view script) {
  const bool is_monitor = script.substr(0, script.find('\n')).find(kMonitorMark) != std::string_view::npos;
  if (!is_monitor || script.find(kLateMaxAge) != std::string_view::npos) return "";
  return "This monitor drops late records, such as those of slow requests. Run the same `weir monitor add` again to "
         "renew it; it keeps its history.";
}

}  // namespace weir::processor::host
