#pragma once
#include <cctz/time_zone.h>

#include <optional>
#include <string>

namespace weir {

/// A zone of the system's tz database, if there is one of this name. Some systems have no files for old names such as
/// "CET" and "US/Pacific"; these give the zone that they stand for.
std::optional<cctz::time_zone> load_zone(const std::string& name);

}  // namespace weir
