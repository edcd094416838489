#pragma once
#include <optional>
#include <string>

namespace weir {

/// The file that has a zone's rules in the system's tz database, if there is such a zone. Some systems have no files
/// for old names such as "CET" and "US/Pacific"; these give the file of the zone that they stand for.
std::optional<std::string> zone_file(const std::string& name);

}  // namespace weir
