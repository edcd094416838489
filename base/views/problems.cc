#include "base/views/problems.h"

namespace weir::service {

std::string_view severity_name(Severity severity) {
  return severity == Severity::critical ? "critical" : severity == Severity::warning ? "warning" : "info";
}

bool parse_name(std::string_view name, Severity& out) {
  for (const Severity severity : {Severity::info, Severity::warning, Severity::critical})
    if (severity_name(severity) == name) out = severity;
  return severity_name(out) == name;
}

}  // namespace weir::service
