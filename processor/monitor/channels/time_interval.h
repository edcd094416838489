#pragma once
#include <cstdint>
#include <memory>
#include <vector>

#include "base/text/time_zone.h"
#include "processor/monitor/yaml/yaml_fields.h"

namespace weir::processor::alert {

/// Times at which a route is muted or active: Alertmanager's `time_intervals`. A time has to match every field that is
/// given.
class TimeInterval {
 public:
  static TimeInterval parse(const YAML::Node& node, Mistake& mistake);
  bool contains(int64_t time_ms) const;

 private:
  struct Range {
    int first = 0, last = 0;  // inclusive
  };
  std::vector<Range> minutes_, weekdays_, days_, months_, years_;  // days: negative ones count from the month's end
  std::shared_ptr<const TimeZone> zone_;                           // null: UTC
  bool never_ = false;                                             // a list is there, but empty
};

}  // namespace weir::processor::alert
