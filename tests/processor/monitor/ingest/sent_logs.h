#pragma once
#include <string>
#include <vector>

#include "tests/processor/monitor/ingest/sent_metrics.h"

/// Builds the requests of OpenTelemetry's logs.
namespace weir::processor {

inline Proto text_value(const std::string& text) { return Proto().bytes(1, text); }
inline Proto log_attribute(const std::string& name, const Proto& value) {
  return Proto().bytes(1, name).message(2, value);
}
inline Proto log_saying(const std::string& text) { return Proto().message(5, text_value(text)); }

/// A request with one resource and one scope.
inline std::string logs_request(const std::vector<Proto>& records, const Proto& resource = {},
                                const Proto& scope = {}) {
  Proto scope_logs = Proto().message(1, scope);
  for (const Proto& record : records) scope_logs.message(2, record);
  return Proto().message(1, Proto().message(2, scope_logs).message(1, resource)).text();
}

}  // namespace weir::processor
