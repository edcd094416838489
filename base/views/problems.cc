#include "base/views/problems.h"

namespace weir::service {

std::string_view severity_name(Severity severity) {
  return severity == Severity::critical ? "critical" : severity == Severity::warning ? "warning" : "info";
}

}  // namespace weir::service
